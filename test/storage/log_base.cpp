// The start of a log: compaction, and snapshots that replace a log.

#include "caf/raft/storage/storage_error.hpp"
#include "storage/child.hpp"
#include "storage/fixture.hpp"
#include "storage/io.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <thread>
#include <unistd.h>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace {

log_write beginning_after(const entry_id& id, uint64_t members_index = 0) {
  log_write result;
  result.group = group;
  result.base = log_base{id, voters({1, 2}), index_t{members_index}};
  return result;
}

log_write with_entries(log_write write, entries xs) {
  write.append = std::move(xs);
  return write;
}

/// A store with 60 entries of term 1 and 40 of term 2.
struct fixture {
  temp_dir dir;
  store_settings settings = settings_for(dir.path());
  store_ptr store = open_store(settings);
  entries xs = make_entries(1, 1, 60);

  fixture() {
    put(*store, appending(xs));
    put(*store, appending(make_entries(61, 2, 40)));
    auto ys = make_entries(61, 2, 40);
    xs.insert(xs.end(), ys.begin(), ys.end());
  }

  void reopen() {
    store.reset();
    store = open_store(settings);
  }

  errc reading(uint64_t index) {
    auto read = store->read(group, index_t{index}, index_t{index + 1}, all);
    return read ? errc::none : read.error().code;
  }

  entries after(size_t index) const {
    return {xs.begin() + static_cast<ptrdiff_t>(index), xs.end()};
  }
};

/// Appends to a log and compacts it, over and over.
/// @returns By how many bytes the file has grown.
uint64_t grow_and_compact(log_store& store, const std::string& file,
                          uint64_t& last) {
  auto size = std::filesystem::file_size(file);
  for (int round = 0; round < 40; ++round) {
    put(store, with_entries(beginning_after(id_of(1, last)),
                            make_entries(last + 1, 1, 100, 2000)));
    last += 100;
    reclaim_space(store);
  }
  return std::filesystem::file_size(file) - size;
}

} // namespace

TEST_CASE("pages that a dead process was reading are reused") {
  fast_io fast;
  hooked hook{fast};
  temp_dir dir;
  auto settings = settings_for(dir.path());
  settings.reserve_bytes = 4 << 20;
  auto store = open_store(settings);
  uint64_t last = 100;
  put(*store, appending(make_entries(1, 1, last, 2000)));
  // As mdb_dump(1) does.
  child tool{[&](int out) {
    auto env = open_as_tool(dir, MDB_RDONLY);
    lmdb::transaction txn{env, lmdb::transaction::access::read};
    if (write(out, "x", 1) == 1)
      child::wait();
  }};
  REQUIRE(tool.read() == 'x');
  auto file = dir / "log/data.mdb";
  constexpr uint64_t all_of_it = 40 * 100 * 2000;
  CHECK(grow_and_compact(*store, file, last) > all_of_it / 2);
  tool.kill();
  tool.join();
  // The store looks for dead readers when its reserved space runs low.
  grow_and_compact(*store, file, last);
  CHECK(grow_and_compact(*store, file, last) == 0);
}

TEST_CASE_FIXTURE(fixture, "readers of dead processes do not block ours") {
  child tool{[&](int out) {
    auto env = open_as_tool(dir, MDB_RDONLY | MDB_NOTLS);
    std::vector<lmdb::transaction> txns;
    try {
      for (;;)
        txns.emplace_back(env, lmdb::transaction::access::read);
    } catch (const storage_error& x) {
      if (x.code() == MDB_READERS_FULL && write(out, "x", 1) == 1)
        child::wait();
    }
  }};
  REQUIRE(tool.read() == 'x');
  CHECK(reading(1) == errc::overloaded);
  tool.kill();
  tool.join();
  CHECK(reading(1) == errc::none);
}

TEST_CASE_FIXTURE(fixture,
                  "compaction removes the entries up to the new base") {
  auto at = size_t{70};
  SUBCASE("in the middle") {
  }
  SUBCASE("at the end of a term") {
    at = 60;
  }
  SUBCASE("the first entry") {
    at = 1;
  }
  SUBCASE("all but the last entry") {
    at = 99;
  }
  SUBCASE("the last entry") {
    at = 100;
  }
  auto id = xs[at - 1].id();
  put(*store, beginning_after(id, 17));
  for (auto is_new : {false, true}) {
    CAPTURE(is_new);
    if (is_new)
      reopen();
    CHECK(reading(1) == errc::compacted);
    CHECK(reading(at) == errc::compacted);
    CHECK(reading(at + 1) == (at == 100 ? errc::compacted : errc::none));
    auto log = recovered(*store);
    CHECK(log.base == id);
    CHECK(*log.base_configuration == *voters({1, 2}));
    CHECK(log.base_configuration_index == index_t{17});
    CHECK(log.last_index == index_t{100});
    CHECK(same(log.recent, after(at)));
    if (at < 60)
      CHECK(log.term_starts == std::vector{id_of(1, at + 1), id_of(2, 61)});
    else if (at < 100)
      CHECK(log.term_starts == std::vector{id_of(2, at + 1)});
    else
      CHECK(log.term_starts.empty());
  }
  put(*store, appending(make_entries(101, 3, 5)));
  CHECK(recovered(*store).last_index == index_t{105});
}

TEST_CASE_FIXTURE(fixture,
                  "a log without the entry of its new base is replaced") {
  auto id = id_of(3, 150);
  SUBCASE("the log ends long before it") {
  }
  SUBCASE("the log ends right before it") {
    id = id_of(3, 101);
  }
  SUBCASE("the log has another entry there") {
    id = id_of(3, 70);
  }
  SUBCASE("the log has another entry there, its last one") {
    id = id_of(3, 100);
  }
  SUBCASE("the log has an entry of a newer term there") {
    id = id_of(1, 70);
  }
  put(*store, beginning_after(id, 4));
  for (auto is_new : {false, true}) {
    CAPTURE(is_new);
    if (is_new)
      reopen();
    for (uint64_t i = 1; i < 160; ++i)
      CHECK(reading(i) == errc::compacted);
    auto log = recovered(*store);
    CHECK(log.base == id);
    CHECK(log.base_configuration_index == index_t{4});
    CHECK(log.last_index == id.index);
    CHECK(log.term_starts.empty());
    CHECK(log.recent.empty());
  }
  auto next = make_entries(id.index + 1, term_t{4}, 3);
  put(*store, appending(next));
  CHECK(same(recovered(*store).recent, next));
}

TEST_CASE_FIXTURE(fixture, "setting the current base again changes nothing") {
  put(*store, beginning_after(id_of(1, 30), 5));
  put(*store, beginning_after(id_of(1, 30), 9));
  auto log = recovered(*store);
  CHECK(log.base_configuration_index == index_t{5});
  CHECK(same(log.recent, after(30)));
  put(*store, beginning_after(id_of(2, 100)));
  put(*store, beginning_after(id_of(2, 100)));
  CHECK(recovered(*store).last_index == index_t{100});
}

TEST_CASE_FIXTURE(fixture, "a base below the current one stops the process") {
  put(*store, beginning_after(id_of(1, 30)));
  auto after_that = [&](const entry_id& id) {
    child process{[&](int) { (void) commit(*store, beginning_after(id)); }};
    return process.join();
  };
  CHECK(after_that(id_of(1, 29)) == SIGABRT);
  CHECK(after_that(id_of(2, 30)) == SIGABRT);
}

TEST_CASE_FIXTURE(fixture, "within a write the base is applied first") {
  auto next = make_entries(81, 5, 2);
  auto write = with_entries(beginning_after(id_of(2, 70)), next);
  SUBCASE("then the truncation, then the append") {
    write.truncate_from = index_t{81};
    put(*store, write);
    auto log = recovered(*store);
    CHECK(log.base == id_of(2, 70));
    CHECK(log.last_index == index_t{82});
    CHECK(log.term_starts == std::vector{id_of(2, 71), id_of(5, 81)});
  }
  SUBCASE("then there may be nothing to truncate") {
    write.base->id = id_of(5, 80);
    write.truncate_from = index_t{81};
    put(*store, write);
    CHECK(same(recovered(*store).recent, next));
  }
  SUBCASE("each write of a batch acts on the result of the one before") {
    std::vector<log_write> batch{appending(make_entries(101, 2, 1)),
                                 beginning_after(id_of(2, 101)),
                                 appending(make_entries(102, 2, 8)),
                                 beginning_after(id_of(2, 104), 2),
                                 beginning_after(id_of(2, 106), 3)};
    REQUIRE(store->commit(batch));
    auto log = recovered(*store);
    CHECK(log.base == id_of(2, 106));
    CHECK(log.base_configuration_index == index_t{3});
    CHECK(same(log.recent, make_entries(107, 2, 3)));
  }
}

TEST_CASE_FIXTURE(fixture, "a group may begin with a snapshot") {
  auto write = beginning_after(id_of(7, 1000), 900);
  write.group = group_id{2};
  put(*store, write);
  reopen();
  auto log = recovered(*store, group_id{2});
  CHECK(log.base == id_of(7, 1000));
  CHECK(log.last_index == index_t{1000});
  CHECK(log.base_configuration_index == index_t{900});
  CHECK(same(recovered(*store).recent, xs));
}

TEST_CASE_FIXTURE(fixture, "a group may have no configuration of its own") {
  auto write = beginning_after(id_of(1, 20));
  write.base->members = nullptr;
  put(*store, write);
  reopen();
  CHECK(recovered(*store).base == id_of(1, 20));
  CHECK(recovered(*store).base_configuration == nullptr);
}

TEST_CASE_FIXTURE(fixture,
                  "configurations up to the base are not among the entries") {
  auto value = voters({1, 2, 3});
  auto members = entry::make(index_t{101}, term_t{2}, value,
                             plain_codec().encode(*value));
  put(*store, appending({members}));
  put(*store, appending(make_entries(102, 2, 2)));
  put(*store, beginning_after(id_of(2, 100)));
  CHECK(recovered(*store).configurations.size() == 1);
  put(*store, beginning_after(id_of(2, 101), 101));
  CHECK(recovered(*store).configurations.empty());
}

TEST_CASE_FIXTURE(fixture, "pages that compaction freed are reused") {
  uint64_t next = 101;
  for (auto i = 0; i < 40; ++i) {
    put(*store, appending(make_entries(next, 2, 100, 1000)));
    next += 100;
    put(*store, beginning_after(id_of(2, next - 20)));
  }
  store.reset();
  auto env = open_as_tool(dir, MDB_NOTLS);
  // A hundred entries take 34 pages, so all of them would take 1360.
  CHECK(env.used() < 400 * 4096);
}

TEST_CASE_FIXTURE(fixture,
                  "a read during a compaction returns all entries or none") {
  put(*store, appending(make_entries(101, 2, 900, 100)));
  std::atomic<bool> stop = false;
  std::atomic<size_t> wrong = 0;
  std::atomic<size_t> reads = 0;
  std::thread other{[&] {
    while (!stop || reads < 10) {
      auto found = store->read(group, index_t{500}, index_t{1001}, all);
      if (found ? found->size() != 501 : found.error().code != errc::compacted)
        ++wrong;
      ++reads;
    }
  }};
  for (uint64_t i = 110; i < 1000; i += 10)
    put(*store, beginning_after(id_of(2, i)));
  stop = true;
  other.join();
  CHECK(wrong == 0);
}

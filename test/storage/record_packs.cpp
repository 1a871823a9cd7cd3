// Entries that share a value of LMDB. Several other files here run with packs, too
// (fixture.hpp).

#include "caf/raft/storage/record_packs.hpp"

#include "caf/raft/storage/examination.hpp"
#include "storage/contents.hpp"
#include "storage/io.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <filesystem>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace {

bytes pack_of(const entries& xs) {
  bytes result;
  for (auto& x : xs)
    append_bytes(result, x.record());
  return result;
}

struct packed_log {
  packed_log() {
    settings.reserve_bytes = 8 << 20;
    reopen();
  }

  void reopen() {
    store = nullptr;
    store = open_store(settings);
    reclaim_space(*store);
  }

  struct layout {
    uint64_t format;
    size_t values;
    size_t bytes;
  };

  layout close() {
    store = nullptr;
    auto env = open_as_tool(dir, MDB_RDONLY);
    lmdb::transaction txn{env, lmdb::transaction::access::read};
    auto table = *txn.open_table("log.1", false);
    return {decode_format(*txn.get(txn.main_table(), format_key)),
            txn.size(table), txn.bytes_of(table)};
  }

  fast_io fast;
  hooked hook{fast};
  temp_dir dir;
  store_settings settings = settings_for(dir.path());
  store_ptr store;
};

} // namespace

TEST_CASE("a pack ends at its limit of records or of bytes") {
  CHECK(next_pack(make_entries(1, 1, 3)) == 3);
  CHECK(next_pack(make_entries(1, 1, 200)) == max_pack_records);
  CHECK(next_pack(make_entries(1, 1, 20, 4096)) == 15);
  CHECK(next_pack(make_entries(1, 1, 2, max_pack_bytes)) == 1);
}

TEST_CASE("a wrong size in a pack does not affect the other records") {
  CHECK(records_of(index_t{7}, {}).size() == 1);
  // Records of 64 bytes: some wrong sizes end where another record begins.
  auto xs = make_entries(7, 1, 6, 64 - entry::header_size);
  for (; !xs.empty(); xs.pop_back()) {
    for (size_t place = 0; place < 32 * xs.size(); ++place) {
      CAPTURE(place);
      auto hit = place / 32;
      auto bit = place % 32;
      auto pack = pack_of(xs);
      pack[hit * 64 + sizeof(uint32_t) + bit / 8] ^= std::byte{1} << bit % 8;
      auto found = records_of(index_t{7}, pack);
      REQUIRE(found.size() == xs.size());
      for (size_t i = 0; i < xs.size(); ++i)
        CHECK(!entry::parse(xs[i].index(), found[i], nullptr) == (i == hit));
    }
  }
}

TEST_CASE_FIXTURE(
  packed_log,
  "a log has no packs before it is allowed to, and keeps them then") {
  put(*store, appending(make_entries(1, 1, 10)));
  auto found = close();
  CHECK(found.format == 1);
  CHECK(found.values == 10);
  reopen();
  CHECK(store->use_newest_format());
  put(*store, appending(make_entries(11, 1, 10)));
  CHECK(!store->use_newest_format());
  reopen();
  put(*store, appending(make_entries(21, 1, 10)));
  put(*store, appending(make_entries(1, 1, 1), group_id{2}));
  found = close();
  CHECK(found.format == 4);
  CHECK(found.values == 12);
  // Also in the shared table.
  settings.own_tables = 0;
  reopen();
  CHECK(same(recovered(*store).recent, make_entries(1, 1, 30)));
  CHECK(same(*store->read(group, index_t{25}, index_t{27}, all),
             make_entries(25, 1, 2)));
}

TEST_CASE_FIXTURE(packed_log,
                  "entries of 4 KB take little more than one page each") {
  store->use_newest_format();
  put(*store, appending(make_entries(1, 1, 300, 4096)));
  CHECK(close().bytes < 330 * 4096);
}

TEST_CASE_FIXTURE(packed_log,
                  "without reserved space, entries are stored alone") {
  store = nullptr;
  std::filesystem::remove_all(dir / "log");
  settings.reserve_bytes = 0;
  reopen();
  store->use_newest_format();
  put(*store, appending(make_entries(1, 1, 10)));
  CHECK(close().values == 10);
}

TEST_CASE_FIXTURE(packed_log, "a log can be read and cut anywhere in a pack") {
  store->use_newest_format();
  put(*store, appending(make_entries(1, 1, 300)));
  auto examined = examine(dir.path(), plain_codec()).groups.at(group);
  for (uint64_t first : {1, 2, 128, 129, 130, 300}) {
    CAPTURE(first);
    auto expected = make_entries(first, 1, 301 - first);
    CHECK(
      same(*store->read(group, index_t{first}, index_t{400}, all), expected));
    entries found;
    read_examined(dir.path(), examined, index_t{first}, plain_codec(),
                  [&](auto& x) {
                    found.push_back(x);
                    return true;
                  });
    CHECK(same(found, expected));
  }
  auto write = truncating(200);
  write.base = log_base{id_of(1, 50), nullptr, {}};
  put(*store, write);
  reopen();
  CHECK(same(recovered(*store).recent, make_entries(51, 1, 149)));
  for (uint64_t gone : {50, 200})
    CHECK(store->read(group, index_t{gone}, index_t{400}, all).error().code
          == errc::compacted);
}

TEST_CASE_FIXTURE(packed_log, "a log can be cut beside damage in a pack") {
  store->use_newest_format();
  auto xs = make_entries(1, 1, 300);
  put(*store, appending(xs));
  auto data = file::open(dir / "log/data.mdb", O_RDWR);
  bytes image(data.size());
  data.read_at(0, image);
  auto at = as_text(image).find(as_text(xs[9].record()));
  // Of the records from the tenth on, so many are zeros. 119 reach the end of the pack.
  for (uint64_t zeros : {0, 3, 119}) {
    SUBCASE(("zeros: " + std::to_string(zeros)).c_str()) {
      data.write_at(at + sizeof(uint32_t), view_of(uint32_t{999}));
      data.write_at(at, bytes(zeros * xs[9].record().size()));
      REQUIRE(store->read(group, index_t{10}, index_t{14}, all).error().cause
              == failure_cause::damage);
      auto write = with_state(1, 0);
      auto kept = make_entries(1, 1, 9);
      for (uint64_t base : {13, 128, 200}) {
        if (base < 10 + zeros)
          continue;
        SUBCASE(std::to_string(base).c_str()) {
          write.base = log_base{id_of(1, base), nullptr, {}};
          kept = make_entries(base + 1, 1, 300 - base);
        }
      }
      SUBCASE("truncated") {
        write = truncating(10);
      }
      put(*store, write);
      reopen();
      CHECK(same(recovered(*store).recent, kept));
    }
  }
}

TEST_CASE_FIXTURE(packed_log,
                  "packs of any size reuse the pages that compaction frees") {
  settings.own_tables = 8;
  reopen();
  store->use_newest_format();
  generator numbers{3};
  std::map<group_id, uint64_t> last;
  auto size_after = [&](size_t commits) {
    for (; commits > 0; --commits) {
      group_id id{1 + numbers.below(settings.own_tables)};
      auto count = 1 + numbers.below(30);
      auto write = appending(
        make_entries(last[id] + 1, 1, count, numbers.below(5000)), id);
      if (last[id] > 100 && numbers.one_in(3))
        write.base = log_base{id_of(1, last[id] - 100), nullptr, {}};
      last[id] += write.append.size();
      put(*store, std::move(write));
      reclaim_space(*store);
    }
    return std::filesystem::file_size(dir / "log/data.mdb");
  };
  auto settled = size_after(500);
  // These add about 40 MB.
  CHECK(size_after(1000) <= settled + (2 << 20));
}

// Snapshot files: taking, receiving, reading and replacing them.

#include "caf/raft/storage/snapshot_files.hpp"
#include "caf/raft/storage/lmdb.hpp"
#include "caf/raft/storage/snapshot_file.hpp"

#include "storage/child.hpp"
#include "storage/io.hpp"
#include "storage/snapshots.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <optional>
#include <unistd.h>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

using names = std::vector<std::string>;

constexpr size_t some_bytes = 5 * chunk_bytes + 77;

/// How many chunks of this snapshot a new process finds.
uint64_t received(const temp_dir& dir, const snapshot_head& head) {
  return *open_snapshots(dir)->receive(group, head);
}

/// The name of the file in which this snapshot is received.
std::string part_name(const snapshot_head& head) {
  temp_dir dir;
  REQUIRE(received(dir, head) == 0);
  return names_of_snapshots(dir).at(0);
}

/// Opens the file of a snapshot behind the back of the store.
lmdb::environment open_file(const std::string& path) {
  return lmdb::environment::open(path, {.flags = MDB_NOSUBDIR | MDB_NOLOCK
                                                 | MDB_NOTLS,
                                        .map_size = 64 << 20,
                                        .max_tables = 2});
}

/// The records and the chunks in the file of a snapshot.
std::vector<bytes> values_in(const std::string& path) {
  auto env = open_file(path);
  lmdb::transaction txn{env, lmdb::transaction::access::read};
  std::vector<bytes> result;
  for (auto* key : {"head", "whole", "time"})
    if (auto x = txn.get(txn.main_table(), key))
      result.emplace_back(x->begin(), x->end());
  lmdb::cursor at{txn, *txn.open_table("chunks", false)};
  for (auto found = at.move(MDB_FIRST); found; found = at.move(MDB_NEXT))
    result.emplace_back(at.value().begin(), at.value().end());
  return result;
}

void make_file(const std::string& path) {
  std::ofstream{path} << "something";
}

} // namespace

TEST_CASE("a relative path stays valid if the working directory changes") {
  temp_dir dir;
  auto before = fs::current_path();
  fs::current_path(dir.path());
  auto store = open_snapshot_files(".", plain_codec());
  fs::current_path(before);
  REQUIRE(store);
  auto content = made_up_content(1, some_bytes);
  for (uint64_t index : {7, 8})
    take_all(**store, index, content);
  CHECK(*newest_content(**store) == content);
  CHECK(names_of_snapshots(dir).size() == 1);
}

TEST_CASE("a snapshot can be read after it is taken, and after a restart") {
  fast_io fast;
  hooked hook{fast};
  for (size_t size :
       {size_t{0}, size_t{1}, chunk_bytes - 1, chunk_bytes, chunk_bytes + 1,
        4 * chunk_bytes, 9 * chunk_bytes + 1000, 100 * chunk_bytes}) {
    CAPTURE(size);
    temp_dir dir;
    auto content = made_up_content(size, size);
    {
      auto store = open_snapshots(dir);
      CHECK_FALSE(*store->newest(group));
      take_chunks(*store, 9, content);
      CHECK_FALSE(*store->newest(group));
      REQUIRE(store->finish(group));
      CHECK(*newest_content(*store) == content);
    }
    CHECK(names_of_snapshots(dir) == names{"1-3-9.snapshot"});
    auto file_size = fs::file_size(dir / "snapshots/1-3-9.snapshot");
    CHECK(file_size < size + size / 33 + 64 * 1024);
    auto store = open_snapshots(dir);
    CHECK(*newest_content(*store) == content);
    auto head = (*store->newest(group))->head();
    CHECK(head.last == entry_id{term_t{3}, index_t{9}});
    CHECK(*head.members == *voters({1, 2, 3}));
    CHECK(head.members_index == index_t{2});
    CHECK((head.time == head_at(9).time));
    CHECK_FALSE(*store->newest(group_id{2}));
  }
}

TEST_CASE("only a snapshot with a ledger has the format that 0.1.0 refuses") {
  for (uint64_t ledger_size : {uint64_t{0}, uint64_t{chunk_bytes + 1}}) {
    temp_dir dir;
    auto content = made_up_content(1, some_bytes);
    auto head = head_of(9, content);
    head.ledger_size = ledger_size;
    auto store = open_snapshots(dir);
    receive_chunks(*store, head, content);
    REQUIRE(store->finish(group));
    store.reset();
    auto head_record = values_in(dir / "snapshots/1-3-9.snapshot").at(0);
    // The format follows the checksum.
    CHECK(std::to_integer<int>(head_record.at(8)) == (ledger_size > 0 ? 2 : 1));
    store = open_snapshots(dir);
    CHECK((*store->newest(group))->head().ledger_size == ledger_size);
    CHECK(*newest_content(*store) == content);
  }
}

TEST_CASE("a checkpoint has a format that no release takes for a snapshot") {
  temp_dir dir;
  auto content = made_up_content(1, some_bytes);
  auto head = head_of(9, content);
  head.is_checkpoint = true;
  auto store = open_snapshots(dir);
  receive_chunks(*store, head, content);
  REQUIRE(store->finish(group));
  store.reset();
  auto head_record = values_in(dir / "snapshots/1-3-9.snapshot").at(0);
  CHECK(std::to_integer<int>(head_record.at(8)) == 3);
  store = open_snapshots(dir);
  CHECK((*store->newest(group))->head().is_checkpoint);
  CHECK(*newest_content(*store) == content);
}

TEST_CASE("a snapshot of 35a3175 is read whole, wherever it was split") {
  for (size_t split : {size_t{1}, chunk_bytes - 1, chunk_bytes, chunk_bytes + 1,
                       2 * chunk_bytes, some_bytes - 1, some_bytes}) {
    CAPTURE(split);
    temp_dir dir;
    auto content = made_up_content(split, some_bytes);
    write_as_released(dir / "snapshots/1-3-9.snapshot", content, split);
    auto store = open_snapshots(dir);
    CHECK(*newest_content(*store) == content);
    CHECK_FALSE((*store->newest(group))->head().is_of_first_release);
  }
}

TEST_CASE("a snapshot of the first release is read, and known as such") {
  temp_dir dir;
  auto content = made_up_content(1, some_bytes);
  write_as_released(dir / "snapshots/1-3-9.snapshot", content, std::nullopt);
  auto store = open_snapshots(dir);
  CHECK(*newest_content(*store) == content);
  auto head = (*store->newest(group))->head();
  CHECK(head.is_of_first_release);
  // Also by a member that it is sent to.
  temp_dir other;
  store = open_snapshots(other);
  receive_chunks(*store, head, content);
  REQUIRE(store->finish(group));
  CHECK((*store->newest(group))->head().is_of_first_release);
}

TEST_CASE("a snapshot is stored as 35a3175 stored one that it did not split") {
  temp_dir dir;
  auto content = made_up_content(1, some_bytes);
  take_all(*open_snapshots(dir), 9, content);
  write_as_released(dir / "released", content, some_bytes);
  CHECK(values_in(dir / "snapshots/1-3-9.snapshot")
        == values_in(dir / "released"));
}

TEST_CASE("a transfer that 35a3175 began continues unless it was split") {
  for (size_t split : {some_bytes, chunk_bytes + 1}) {
    CAPTURE(split);
    temp_dir dir;
    auto content = made_up_content(1, some_bytes);
    auto head = head_of(9, content);
    write_as_released(dir / "snapshots/" + part_name(head), content, split,
                      false);
    auto store = open_snapshots(dir);
    CHECK(*store->receive(group, head)
          == (split == some_bytes ? head.chunks() : 0));
    receive_chunks(*store, head, content);
    REQUIRE(store->finish(group));
    CHECK(*newest_content(*store) == content);
  }
}

TEST_CASE("the age of a snapshot is known after a restart") {
  temp_dir dir;
  auto store = open_snapshots(dir);
  take_all(*store, 9, made_up_content(1, some_bytes));
  auto file = dir / "snapshots/1-3-9.snapshot";
  fs::last_write_time(file, fs::last_write_time(file) - std::chrono::hours(3));
  store.reset();
  store = open_snapshots(dir);
  auto newest = *store->newest(group);
  REQUIRE(newest->age().has_value());
  CHECK(*newest->age() >= std::chrono::hours(3));
  CHECK(*newest->age() < std::chrono::hours(4));
  // The machine's clock was set back.
  fs::last_write_time(file, fs::last_write_time(file) + std::chrono::hours(9));
  CHECK(*newest->age() == timespan{});
}

TEST_CASE("a received snapshot becomes the newest one") {
  temp_dir dir;
  auto content = made_up_content(1, some_bytes);
  auto head = head_of(9, content);
  auto store = open_snapshots(dir);
  receive_chunks(*store, head, content);
  CHECK_FALSE(*store->newest(group));
  REQUIRE(store->finish(group));
  CHECK(*newest_content(*store) == content);
  CHECK(names_of_snapshots(dir) == names{"1-3-9.snapshot"});
  // An older one is refused.
  CHECK(store->take(group, head_at(8)).error().code == errc::invalid_argument);
  CHECK(store->receive(group, head_of(8, content)).error().code
        == errc::invalid_argument);
}

TEST_CASE("an interrupted transfer continues") {
  temp_dir dir;
  auto content = made_up_content(1, 20 * chunk_bytes + 5);
  auto head = head_of(9, content);
  uint64_t there = 0;
  SUBCASE("in the same process") {
    auto store = open_snapshots(dir);
    receive_chunks(*store, head, content, 7);
    store->abandon(group);
    CHECK(*store->receive(group, head) == 7);
    there = 7;
  }
  SUBCASE("after a restart") {
    receive_chunks(*open_snapshots(dir), head, content, 10);
    there = 10;
  }
  SUBCASE("after kill -9") {
    child process{[&](int out) {
      auto store = open_snapshots(dir);
      auto next = *store->receive(group, head);
      if (write_chunks(*store, content, next, 11) && write(out, "a", 1) == 1)
        child::wait();
    }};
    REQUIRE(process.read() == 'a');
    process.kill();
    process.join();
    there = 11;
  }
  CHECK(received(dir, head) == there);
  auto store = open_snapshots(dir);
  receive_chunks(*store, head, content);
  REQUIRE(store->finish(group));
  CHECK(*newest_content(*store) == content);
}

TEST_CASE("an interrupted transfer continues after its last valid chunk") {
  temp_dir dir;
  auto content = made_up_content(1, 20 * chunk_bytes + 5);
  auto head = head_of(9, content);
  receive_chunks(*open_snapshots(dir), head, content, 12);
  {
    auto env = open_file(dir / "snapshots/" + part_name(head));
    lmdb::transaction txn{env, lmdb::transaction::access::write};
    auto table = *txn.open_table("chunks", false);
    // Chunk 6 takes the place of chunk 5.
    bytes record;
    if (lmdb::cursor at{txn, table}; at.find(6))
      record.assign(at.value().begin(), at.value().end());
    uint64_t number = 5;
    MDB_val key{sizeof(number), &number};
    MDB_val value{record.size(), record.data()};
    REQUIRE(mdb_put(txn.native(), table, &key, &value, 0) == 0);
    txn.commit();
  }
  auto store = open_snapshots(dir);
  CHECK(*store->receive(group, head) == 5);
  receive_chunks(*store, head, content);
  REQUIRE(store->finish(group));
  CHECK(*newest_content(*store) == content);
}

TEST_CASE("a partly received snapshot is removed after a reboot") {
  temp_dir dir;
  auto content = made_up_content(1, 20 * chunk_bytes);
  auto head = head_of(9, content);
  receive_chunks(*open_snapshots(dir), head, content, 12);
  CHECK(received(dir, head) == 12);
  auto path = dir / "snapshots/";
  auto name = part_name(head);
  fs::rename(path + name, path + name.substr(0, name.rfind('-')) + "-5.part");
  auto store = open_snapshots(dir);
  CHECK(names_of_snapshots(dir).empty());
  CHECK(*store->receive(group, head) == 0);
}

TEST_CASE("another snapshot starts without chunks") {
  temp_dir dir;
  auto content = made_up_content(1, some_bytes);
  auto store = open_snapshots(dir);
  auto head = head_of(9, content);
  receive_chunks(*store, head, content, 4);
  SUBCASE("of another entry") {
    CHECK(*store->receive(group, head_of(10, content)) == 0);
  }
  SUBCASE("of the same entry, with other content") {
    auto other = head_of(9, made_up_content(2, some_bytes));
    CHECK(*store->receive(group, other) == 0);
  }
  SUBCASE("taken by this member") {
    REQUIRE(store->take(group, head_at(9)));
    CHECK(names_of_snapshots(dir) == names{"1.new"});
  }
  CHECK(*store->receive(group, head) == 0);
  // Other groups are not affected.
  group_id other{2};
  REQUIRE(store->receive(other, head));
  REQUIRE(store->write(other, chunk_of(content, 0)));
  take_all(*store, 11, content);
  for (uint64_t i = 1; i < head.chunks(); ++i)
    CHECK(store->write(other, chunk_of(content, i)));
  CHECK(store->finish(other));
}

TEST_CASE("a snapshot that is abandoned while it is taken is removed") {
  temp_dir dir;
  auto store = open_snapshots(dir);
  auto content = made_up_content(1, some_bytes);
  take_chunks(*store, 9, content, 2);
  store->abandon(group);
  CHECK(names_of_snapshots(dir).empty());
  CHECK(store->write(group, chunk_of(content, 2)).error().code
        == errc::invalid_argument);
  CHECK(store->finish(group).error().code == errc::invalid_argument);
}

TEST_CASE("a snapshot that does not match its head is refused and removed") {
  temp_dir dir;
  auto content = made_up_content(1, some_bytes);
  auto store = open_snapshots(dir);
  auto head = head_of(9, content);
  REQUIRE(store->receive(group, head));
  auto code = [&](bytes_view x) { return store->write(group, x).error().code; };
  CHECK(code(bytes_view{content}.first(5)) == errc::invalid_argument);
  CHECK(code(bytes_view{content}.first(chunk_bytes + 1))
        == errc::invalid_argument);
  CHECK(code({}) == errc::invalid_argument);
  SUBCASE("too few chunks") {
    receive_chunks(*store, head, content, 5);
  }
  SUBCASE("other content") {
    receive_chunks(*store, head, made_up_content(2, some_bytes));
    CHECK(code(bytes_view{content}.first(1)) == errc::invalid_argument);
  }
  auto result = store->finish(group);
  REQUIRE_FALSE(result);
  CHECK(result.error().code == errc::invalid_argument);
  CHECK_FALSE(store->finish(group));
  CHECK(names_of_snapshots(dir).empty());
  CHECK_FALSE(*store->newest(group));
  CHECK(*store->receive(group, head_of(9, content)) == 0);
}

TEST_CASE("a replaced snapshot stays readable") {
  temp_dir dir;
  auto store = open_snapshots(dir);
  auto first = made_up_content(1, some_bytes);
  auto second = made_up_content(2, some_bytes);
  take_all(*store, 9, first);
  auto reader = *store->newest(group);
  auto another = *store->newest(group);
  take_all(*store, 10, second);
  CHECK(names_of_snapshots(dir) == names{"1-3-10.snapshot"});
  CHECK(*read_all(*reader) == first);
  CHECK(*newest_content(*store) == second);
  // Taken again for the same entry.
  take_all(*store, 10, first);
  store.reset();
  CHECK(*read_all(*another) == first);
  CHECK(*newest_content(*open_snapshots(dir)) == first);
}

TEST_CASE("obsolete files are removed at the start") {
  temp_dir dir;
  auto content = made_up_content(1, some_bytes);
  REQUIRE(open_snapshots(dir)->take(group, head_at(5)));
  CHECK(names_of_snapshots(dir).empty());
  take_all(*open_snapshots(dir), 9, content);
  auto path = dir / "snapshots/";
  fs::copy_file(path + "1-3-9.snapshot", path + "1-2-8.snapshot");
  for (auto* name :
       {"1.new", "2.new", "README", "1-2.snapshot", "01.new", "1-3.new"})
    make_file(path + name);
  // Not newer than the complete snapshot.
  make_file(path + part_name(head_of(9, content)));
  auto newer = part_name(head_of(10, content));
  make_file(path + newer);
  auto store = open_snapshots(dir);
  CHECK(names_of_snapshots(dir)
        == names{"01.new", "1-2.snapshot", newer, "1-3-9.snapshot", "1-3.new",
                 "README"});
  CHECK(*newest_content(*store) == content);
  // The file had no valid chunks.
  CHECK(*store->receive(group, head_of(10, content)) == 0);
}

TEST_CASE("a snapshot larger than the limit is refused") {
  temp_dir dir;
  auto store = open_snapshot_files(dir.path(), plain_codec(), 32 << 20);
  REQUIRE(store);
  auto head = head_at(9);
  head.size = (32 << 20) + 1;
  CHECK((*store)->receive(group, head).error().code == errc::too_large);
  REQUIRE((*store)->take(group, head_at(9)));
  uint64_t next = 0;
  auto written = write_chunks(**store, bytes(64 << 20), next);
  REQUIRE_FALSE(written);
  CHECK(written.error().code == errc::no_space);
}

TEST_CASE("a snapshot that somebody removes is stored again, each time") {
  temp_dir dir;
  auto content = made_up_content(1, 9 * chunk_bytes + 77);
  auto store = open_snapshots(dir);
  take_all(*store, 9, content);
  for (auto* name : {"snapshots/1-3-9.snapshot", "snapshots", "snapshots"}) {
    // A folder that has not changed for long is examined only once.
    fs::last_write_time(dir / "snapshots", fs::file_time_type::clock::now()
                                             - std::chrono::hours(1));
    CHECK(store->restore_removed_files().empty());
    fs::remove_all(dir / name);
    CHECK(store->restore_removed_files().at(group));
    CHECK(names_of_snapshots(dir) == names{"1-3-9.snapshot"});
  }
  store = nullptr;
  CHECK(*newest_content(*open_snapshots(dir)) == content);
}

TEST_CASE("no snapshot goes into a directory that has lost its log") {
  temp_dir dir;
  fs::create_directory(dir / "log");
  make_file(dir / "log/data.mdb");
  auto store = open_snapshots(dir);
  take_all(*store, 9, made_up_content(1, some_bytes));
  fs::remove_all(dir / "log");
  fs::remove_all(dir / "snapshots");
  CHECK(store->restore_removed_files().empty());
  CHECK(!store->take(group, head_at(10)));
  CHECK(fs::is_empty(dir.path()));
}

TEST_CASE("a hard link to a snapshot stays whole when that is replaced") {
  temp_dir dir;
  auto store = open_snapshots(dir);
  take_all(*store, 9, made_up_content(1, 2 * removals::slice));
  fs::create_hard_link(dir / "snapshots/1-3-9.snapshot", dir / "kept");
  auto size = fs::file_size(dir / "kept");
  take_all(*store, 10, made_up_content(1, some_bytes));
  while (store->free_some())
    ; // nop
  CHECK(fs::file_size(dir / "kept") == size);
}

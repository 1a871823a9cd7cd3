// Reserved space, and what happens when the disk is full.

#include "caf/raft/storage/snapshot_files.hpp"
#include "storage/contents.hpp"
#include "storage/io.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/stat.h>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace {

constexpr size_t MiB = 1 << 20;

/// A disk that can be full. Then only existing blocks can be written, and a
/// write that goes beyond them is cut short there.
class full_disk : public fast_io {
public:
  bool is_full = false;

  ssize_t write(int fd, std::span<const std::byte> data,
                off_t offset) override {
    if (!is_data_file(fd))
      return io_hooks::write(fd, data, offset);
    auto end = offset + static_cast<off_t>(data.size());
    if (is_full && end > written_) {
      if (offset >= written_) {
        errno = ENOSPC;
        return -1;
      }
      data = data.first(static_cast<size_t>(written_ - offset));
    }
    written_ = std::max(written_, offset + static_cast<off_t>(data.size()));
    return io_hooks::write(fd, data, offset);
  }

private:
  /// The end of the written blocks. LMDB leaves no hole before it that it later
  /// reads.
  off_t written_ = 0;
};

/// A directory on a disk that is not full yet.
struct fixture {
  full_disk disk;
  hooked hook{disk};
  temp_dir dir;
  store_settings settings = settings_for(dir.path());
};

/// An entry whose record has this size, including the header.
entry of_size(size_t record_size, uint64_t index) {
  return make_entries(index, 1, 1, record_size - entry::header_size).front();
}

} // namespace

TEST_CASE_FIXTURE(fixture,
                  "space is reserved in small steps, up to the configured size"
                    * doctest::skip(wants_packs())) {
  settings.reserve_bytes = 8 * MiB;
  {
    auto store = open_store(settings);
    CHECK(store->free_space() == 0);
    CHECK(reclaim_space(*store) == 8);
    CHECK(store->free_space() > 3 * MiB);
    CHECK(store->free_space() < 4 * MiB);
    // These are real blocks.
    struct stat info;
    REQUIRE(stat((dir / "log/data.mdb").c_str(), &info) == 0);
    CHECK(info.st_blocks * 512 >= static_cast<blkcnt_t>(8 * MiB));
    auto before = store->free_space();
    put(*store, appending(make_entries(1, 1, 1000, 2000)));
    CHECK(store->free_space() < before - MiB);
    reclaim_space(*store);
    CHECK(store->free_space() >= before - MiB);
  }
  // A new process finds the space that is reserved.
  CHECK(open_store(settings)->free_space() > 3 * MiB);
  settings.reserve_bytes = 16 * MiB;
  auto store = open_store(settings);
  CHECK_FALSE(store->reclaim_space());
  CHECK(reclaim_space(*store) < 8);
}

TEST_CASE_FIXTURE(fixture, "the reserve can be raised, but not lowered") {
  settings.reserve_bytes = 8 * MiB;
  SUBCASE("without a journal") {
    settings.journal_bytes = 0;
  }
  SUBCASE("with writes in the journal") {
    settings.journal_bytes = 16 * MiB;
  }
  auto store = open_store(settings);
  for (uint64_t i = 1; i <= 10; ++i)
    put(*store, appending(make_entries(i, 1, 1, 100'000)));
  store->raise_reserve(10 * MiB);
  store->raise_reserve(MiB);
  reclaim_space(*store);
  CHECK(store->free_space() >= 10 * MiB);
  CHECK(store->free_space() < 11 * MiB);
}

TEST_CASE_FIXTURE(fixture, "no space is reserved beyond max_log_bytes") {
  uint64_t most = 4 * MiB;
  settings.max_log_bytes = [&] { return most; };
  settings.reserve_bytes = 16 * MiB;
  auto store = open_store(settings);
  for (auto size : {4 * MiB, 8 * MiB}) {
    most = size;
    reclaim_space(*store);
    CHECK(std::filesystem::file_size(dir / "log/data.mdb") == size);
  }
}

TEST_CASE_FIXTURE(fixture, "large entries do not lift max_log_bytes") {
  settings.max_log_bytes = [] { return 32 * MiB; };
  settings.reserve_bytes = 16 * MiB;
  auto restarts = false;
  SUBCASE("in one run") {
  }
  SUBCASE("with a restart after each") {
    restarts = true;
  }
  auto store = open_store(settings);
  uint64_t count = 0;
  for (reclaim_space(*store); store->free_space() > 2 * MiB && count < 32;
       reclaim_space(*store)) {
    put(*store, appending(make_entries(++count, 1, 1, 2 * MiB)));
    if (restarts) {
      store = nullptr;
      store = open_store(settings);
    }
  }
  CHECK(count < 16);
}

TEST_CASE_FIXTURE(fixture, "the limit is raised only as far as it is asked") {
  settings.max_log_bytes = [] { return 12 * MiB; };
  settings.reserve_bytes = 32 * MiB;
  SUBCASE("without a journal") {
    settings.journal_bytes = 0;
  }
  SUBCASE("with writes in the journal") {
    settings.journal_bytes = 16 * MiB;
  }
  auto store = open_store(settings);
  for (uint64_t i = 1; i <= 10; ++i)
    put(*store, appending(make_entries(i, 1, 1, 100'000)));
  for (int i = 0; i < 3; ++i) {
    store->raise_reserve(6 * MiB);
    store->raise_limit(6 * MiB);
    reclaim_space(*store);
    CHECK(store->free_space() >= 6 * MiB);
    CHECK(store->free_space() < 7 * MiB);
  }
  // This would take more than twice the limit, so nothing is added.
  store->raise_reserve(12 * MiB);
  store->raise_limit(12 * MiB);
  reclaim_space(*store);
  CHECK(store->free_space() < 7 * MiB);
}

TEST_CASE_FIXTURE(
  fixture, "a restart keeps the reserve although max_log_bytes has shrunk") {
  settings.reserve_bytes = 8 * MiB;
  settings.journal_bytes = MiB;
  reclaim_space(*open_store(settings));
  // Whether space that is only reserved looks like a hole depends on the page cache.
  auto data = storage::file::open(dir / "log/data.mdb", O_RDWR);
  REQUIRE(fallocate(data.descriptor(),
                    FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, MiB, 64 << 10)
          == 0);
  settings.max_log_bytes = [] { return uint64_t{1}; };
  auto store = open_store(settings);
  reclaim_space(*store);
  CHECK(store->free_space() > 3 * MiB);
}

TEST_CASE_FIXTURE(fixture, "a thousand groups leave space for commands") {
  settings.reserve_bytes = 8 * MiB;
  auto store = open_store(settings);
  std::vector<log_write> first;
  for (uint64_t id = 1; id <= 1024; ++id)
    first.push_back(appending(make_entries(1, 1, 1), group_id{id}));
  REQUIRE(store->commit(first));
  CHECK(store->groups().size() == 1024);
  reclaim_space(*store);
  CHECK(store->free_space() > 3 * MiB);
}

TEST_CASE_FIXTURE(fixture, "a store works without reserved space"
                             * doctest::skip(wants_packs())) {
  auto store = open_store(settings);
  CHECK(store->reclaim_space());
  CHECK(store->free_space() == 0);
  put(*store, appending(make_entries(1, 1, 10)));
}

TEST_CASE(
  "free_space() never exceeds what fits, whatever the size of the entries") {
  for (size_t record_size : {24, 32, 264, 1344, 1352, 2016, 2024, 2032, 4080,
                             4088, 8176, 8184, 100'000, 1'000'000})
    for (size_t batch_bytes : {size_t{1}, size_t{64} << 10, MiB}) {
      CAPTURE(record_size);
      CAPTURE(batch_bytes);
      fixture f;
      // The worst size needs the most space.
      f.settings.reserve_bytes = (record_size == 4088 ? 32 : 6) * MiB;
      auto store = open_store(f.settings);
      reclaim_space(*store);
      f.disk.is_full = true;
      uint64_t index = 1;
      auto per_batch = std::clamp<size_t>(batch_bytes / record_size, 1, 2000);
      // There may be too many tiny commits to make all of them.
      auto commits = std::min(store->free_space() / (per_batch * record_size),
                              repeats(1000));
      for (size_t i = 0; i < commits; ++i) {
        entries xs;
        for (size_t j = 0; j < per_batch; ++j)
          xs.push_back(of_size(record_size, index++));
        put(*store, appending(std::move(xs)));
        if (i % 16 == 0)
          CHECK(store->read(group, index_t{1}, index_t{index}, 1000));
      }
      CHECK(recovered(*store).last_index == index_t{index - 1});
    }
}

TEST_CASE_FIXTURE(
  fixture, "free_space() leaves space for the page copies of many groups") {
  settings.reserve_bytes = 16 * MiB;
  auto store = open_store(settings);
  constexpr uint64_t groups = 100;
  constexpr size_t record_size = 4088;
  uint64_t round = 0;
  auto write_all = [&] {
    ++round;
    std::vector<log_write> batch;
    for (uint64_t i = 1; i <= groups; ++i)
      batch.push_back(appending({of_size(record_size, round)}, group_id{i}));
    return store->commit(batch);
  };
  REQUIRE(write_all());
  reclaim_space(*store);
  disk.is_full = true;
  auto rounds = store->free_space() / (groups * record_size);
  CHECK(rounds > 5);
  for (size_t i = 0; i < rounds; ++i) {
    auto result = write_all();
    if (!result)
      FAIL(result.error().text);
  }
}

TEST_CASE_FIXTURE(fixture,
                  "a full disk refuses commits, loses nothing and recovers") {
  auto store = open_store(settings);
  uint64_t index = 1;
  auto next = [&] { return appending(make_entries(index, 1, 10, 500)); };
  for (; index < 1000; index += 10)
    put(*store, next());
  disk.is_full = true;
  auto result = commit(*store, next());
  for (; result; result = commit(*store, next()))
    index += 10;
  CHECK(result.error().code == errc::no_space);
  CHECK(store->free_space() == 0);
  // The commit may be repeated as often as one likes.
  for (auto i = 0; i < 3; ++i)
    CHECK(commit(*store, next()).error().code == errc::no_space);
  CHECK(store->reclaim_space());
  REQUIRE(store->sync());
  CHECK(recovered(*store).last_index == index_t{index - 1});
  CHECK(store->read(group, index_t{1}, index_t{2}, 1));
  SUBCASE("when there is free space again") {
    disk.is_full = false;
    put(*store, next());
    CHECK(recovered(*store).last_index == index_t{index + 9});
  }
  SUBCASE("after a restart") {
    store.reset();
    store = open_store(settings);
    CHECK(recovered(*store).last_index == index_t{index - 1});
    CHECK(commit(*store, next()).error().code == errc::no_space);
    disk.is_full = false;
    put(*store, next());
  }
  auto log = recovered(*store);
  CHECK(same(log.recent, [&] {
    entries xs;
    for (uint64_t i = 1; i < index + 10; i += 10)
      for (auto& x : make_entries(i, 1, 10, 500))
        xs.push_back(x);
    return xs;
  }()));
}

TEST_CASE_FIXTURE(fixture,
                  "on a full disk terms are stored in the reserved space") {
  settings.reserve_bytes = 4 * MiB;
  auto store = open_store(settings);
  reclaim_space(*store);
  disk.is_full = true;
  uint64_t index = 1;
  for (; store->free_space() > 10'000; index += 10)
    put(*store, appending(make_entries(index, 1, 10, 500)));
  for (uint64_t term = 2; term < 300; ++term)
    put(*store, with_state(term, 1));
  put(*store, truncating(2));
}

TEST_CASE_FIXTURE(fixture,
                  "on a full disk compaction makes space for new entries") {
  settings.reserve_bytes = 6 * MiB;
  size_t payload_size = 500;
  SUBCASE("without a journal") {
  }
  SUBCASE("without a journal, large entries") {
    payload_size = 3000;
  }
  SUBCASE("without a journal, entries of several pages") {
    payload_size = 20'000;
  }
  SUBCASE("with a journal") {
    settings = with_journal(settings);
  }
  auto store = open_store(settings);
  reclaim_space(*store);
  disk.is_full = true;
  uint64_t next = 1;
  auto fill = [&] {
    auto first = next;
    for (; store->free_space() > 11 * payload_size; next += 10)
      put(*store, appending(make_entries(next, 1, 10, payload_size)));
    CHECK((next - first) * payload_size > MiB);
  };
  auto begin_after = [&](uint64_t term, uint64_t index) {
    log_write write;
    write.group = group;
    write.base = log_base{{term_t{term}, index_t{index}}, voters({1}), {}};
    put(*store, write);
  };
  uint64_t base = 0;
  for (auto round = 0; round < 4; ++round) {
    CAPTURE(round);
    fill();
    CHECK(store->reclaim_space());
    if (round == 2) {
      // A snapshot replaces the whole log, and covers more.
      base = next += 1000;
      begin_after(1, next++);
    }
    // Most of these steps end inside of a pack.
    uint64_t step = payload_size > 3000 ? 7 : 97;
    for (; base + step + 1 < next; begin_after(1, base))
      base += step;
    CHECK(store->free_space() > MiB);
  }
  auto log = recovered(*store);
  CHECK(log.base.index == index_t{base});
  CHECK(log.last_index == index_t{next - 1});
}

TEST_CASE_FIXTURE(
  fixture,
  "on a full disk existing directories open and new ones are refused") {
  disk.is_full = true;
  auto why = why_not(settings);
  CHECK(why.code == errc::no_space);
  disk.is_full = false;
  open_store(settings);
  disk.is_full = true;
  open_store(settings);
}

TEST_CASE_FIXTURE(fixture, "a full map does not make the store fail") {
  settings.map_size = 4 * MiB;
  settings.reserve_bytes = 16 * MiB;
  auto store = open_store(settings);
  reclaim_space(*store);
  // The rest is kept for transactions that free space.
  CHECK(store->free_space() < 4 * MiB);
  uint64_t index = 1;
  auto next = [&] { return appending(make_entries(index, 1, 10, 1000)); };
  auto result = commit(*store, next());
  for (; result; result = commit(*store, next())) {
    index += 10;
    reclaim_space(*store);
  }
  CHECK(result.error().code == errc::no_space);
  CHECK(store->free_space() == 0);
  CHECK(recovered(*store).last_index == index_t{index - 1});
  put(*store, truncating(index - 100));
  // Freed pages are reused after two further commits.
  REQUIRE(store->commit({}));
  REQUIRE(store->commit({}));
  index -= 100;
  put(*store, next());
}

TEST_CASE("a full disk is called that, wherever a write is cut short") {
  /// Has room for so many more bytes, in whichever file.
  struct small_disk : fast_io {
    size_t room = 0;

    ssize_t write(int fd, std::span<const std::byte> data,
                  off_t offset) override {
      if (room == 0) {
        errno = ENOSPC;
        return -1;
      }
      data = data.first(std::min(data.size(), room));
      room -= data.size();
      return io_hooks::write(fd, data, offset);
    }
  };
  auto fill = [](const temp_dir& dir) -> result_of<done> {
    auto settings = settings_for(dir.path());
    auto log = open_log_store(settings).value();
    auto snapshots = open_snapshot_files(dir.path(), settings.codec).value();
    *commit(*log, appending(make_entries(1, 1, 100)));
    *snapshots->take(group, {});
    return snapshots->write(group, bytes(30'000));
  };
  for (size_t room = 3000;; room += 3000) {
    CAPTURE(room);
    temp_dir dir;
    small_disk disk;
    disk.room = room;
    hooked hook{disk};
    auto result = guarded([&] { return fill(dir); });
    if (result)
      break;
    CAPTURE(result.error().text);
    CHECK(contains(result.error().text, "space"));
  }
}

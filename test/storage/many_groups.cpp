// Groups that share a table, their removal, and the migration of directories in
// which every group has a table.

#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/examination.hpp"
#include "caf/raft/storage/snapshot_files.hpp"
#include "storage/child.hpp"
#include "storage/contents.hpp"
#include "storage/counting_io.hpp"
#include "storage/volatile_disk.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <fcntl.h>
#include <filesystem>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

constexpr size_t MiB = 1 << 20;

/// Refuses to write beyond the first bytes of the data file.
struct small_disk : fast_io {
  off_t size = INT64_MAX;

  ssize_t write(int fd, std::span<const std::byte> data,
                off_t offset) override {
    if (!is_data_file(fd) || offset + std::ssize(data) <= size)
      return io_hooks::write(fd, data, offset);
    errno = ENOSPC;
    return -1;
  }
};

struct grouped_directory {
  small_disk disk;
  hooked hook{disk};
  temp_dir dir;
  std::string data = dir / "log/data.mdb";
  store_settings settings = settings_for(dir.path());
  contents expected;

  void write(log_store& store, const std::vector<log_write>& batch) {
    REQUIRE(store.commit(batch));
    expected.apply(batch);
  }

  /// Gives each group further entries, in one commit.
  void extend(log_store& store, uint64_t groups, size_t count,
              size_t size = 40) {
    std::vector<log_write> batch;
    for (group_id id{1}; id.value <= groups; ++id) {
      auto next = expected.groups[id].last() + 1;
      batch.push_back(
        appending(make_entries(next, term_t{1}, count, size), id));
    }
    write(store, batch);
  }

  /// Writes what earlier releases do: a table for each group.
  void write_old_format(uint64_t groups, size_t count) {
    auto old = settings;
    old.own_tables = 1024;
    auto store = open_store(old);
    extend(*store, groups, count);
    // With a journal, these stay there.
    extend(*store, groups, 2);
    settings.reserve_bytes = 4 * MiB;
  }

  bool is_complete(log_store& store) const {
    auto found = contents_of(store);
    return found && same(*found, expected);
  }

  /// The store must be closed.
  main_records records() const {
    auto env = open_as_tool(dir, MDB_RDONLY);
    lmdb::transaction txn{env, lmdb::transaction::access::read};
    main_records result;
    for (lmdb::cursor at{txn, txn.main_table()}; at.move(MDB_NEXT);)
      result.add(as_text(at.key()), at.value(), plain_codec());
    return result;
  }

  /// Flips a bit in each copy of an entry.
  void spoil(const entry& x) const {
    auto image = read_file(data);
    auto text = as_text(image.data);
    auto wanted = as_text(x.record());
    for (auto i = text.find(wanted); i != text.npos; i = text.find(wanted, i))
      image.data[i + entry::header_size] ^= std::byte{1};
    write_file(data, image);
  }
};

/// These logs have bases without snapshots; all other damage counts.
bool is_damaged(const examination& found) {
  return std::ranges::any_of(found.damage, [](auto& x) {
    return !contains(x, "the snapshot of group");
  });
}

} // namespace

TEST_CASE_FIXTURE(grouped_directory,
                  "groups in one table do not disturb each other") {
  SUBCASE("without a journal") {
  }
  SUBCASE("with a journal") {
    settings = with_journal(settings);
  }
  generator numbers{1};
  for (size_t life = 0; life < repeats(20); ++life) {
    {
      auto store = open_store(settings);
      for (auto i = 0; i < 200; ++i) {
        auto batch = random_batch(expected, numbers, 20);
        write(*store, batch);
        auto id = batch.front().group;
        auto log = expected.groups.find(id);
        auto first = log == expected.groups.end()
                       ? index_t{1}
                       : log->second.base.id.index + 1;
        auto read = store->read(id, first, first + 1000, all);
        if (log == expected.groups.end() || log->second.xs.empty())
          REQUIRE(read.error().code == errc::compacted);
        else
          REQUIRE(same(read.value().front(), log->second.xs.front()));
      }
      REQUIRE(is_complete(*store));
    }
    auto found = examine(dir.path(), plain_codec());
    REQUIRE_FALSE(is_damaged(found));
    REQUIRE(found.groups.size() == expected.groups.size());
    for (auto& [id, log] : expected.groups) {
      entries xs;
      read_examined(dir.path(), found.groups.at(id), log.base.id.index + 1,
                    plain_codec(), [&](auto& x) {
                      xs.push_back(x);
                      return true;
                    });
      REQUIRE(same(xs, log.xs));
    }
  }
}

TEST_CASE_FIXTURE(grouped_directory, "thousands of groups need two tables") {
  auto groups = repeats(10'000);
  counting_io counts;
  {
    auto store = open_store(settings);
    hooked counted{counts};
    extend(*store, groups, 2);
    CHECK(counts.flushes == 1);
    counts.forget();
    write(*store,
          {with_state(1, 1, group_id{groups + 1}), dropping(group_id{9})});
    CHECK(counts.log_writes < 16);
  }
  CHECK(records().tables.size() == 2);
  CHECK(examine(dir.path(), plain_codec()).damage.empty());
  CHECK(is_complete(*open_store(settings)));
}

TEST_CASE_FIXTURE(grouped_directory,
                  "a directory keeps its format while earlier releases can "
                  "describe it") {
  settings.own_tables = store_settings{}.own_tables;
  extend(*open_store(settings), 8, 5);
  open_store(settings);
  CHECK(records().format == 1);
  SUBCASE("until it has a ninth group") {
    extend(*open_store(settings), 9, 5);
  }
  SUBCASE("until a group is dropped") {
    write(*open_store(settings), {dropping(group)});
  }
  CHECK(records().format == 3);
  CHECK(is_complete(*open_store(with_journal(settings))));
  CHECK(records().format == 3);
}

TEST_CASE_FIXTURE(grouped_directory, "a dropped group gives its space back") {
  settings.reserve_bytes = 8 * MiB;
  auto store = open_store(settings);
  extend(*store, 3, 2000, 1000);
  reclaim_space(*store);
  disk.size = static_cast<off_t>(fs::file_size(data));
  for (auto id : {group_id{2}, group_id{1}}) {
    auto before = store->free_space();
    write(*store, {dropping(id), dropping(group_id{77})});
    CHECK(store->free_space() > before + MiB / 2);
    CHECK(recovered(*store, id).last_index == index_t{});
  }
  CHECK(store->groups() == std::vector{group_id{3}});
  CHECK(is_complete(*store));
}

TEST_CASE_FIXTURE(
  grouped_directory,
  "a dropped group loses its snapshots and types, and only it") {
  auto files = open_snapshot_files(dir.path(), plain_codec()).value();
  snapshot_head head;
  head.last = id_of(1, 5);
  for (auto id : {group_id{1}, group_id{11}}) {
    REQUIRE(keep_types(dir.path(), id, "machine m\n", false));
    REQUIRE(files->take(id, head));
    REQUIRE(files->write(id, as_bytes("state")));
    REQUIRE(files->finish(id));
    REQUIRE(files->take(id, head));
  }
  SUBCASE("at the first attempt") {
  }
  SUBCASE("after an attempt that has failed") {
    files->abandon(group);
    fs::rename(dir / "snapshots", dir / "away");
    CHECK(!files->drop(group));
    fs::rename(dir / "away", dir / "snapshots");
  }
  flush_recorder flushes;
  hooked recorded{flushes};
  REQUIRE(files->drop(group_id{2}));
  CHECK(flushes.paths.empty());
  REQUIRE(files->drop(group));
  CHECK(flushes.first(fs::canonical(dir / "snapshots")) > 0);
  CHECK(files->newest(group).value() == nullptr);
  std::set<std::string> left;
  for (auto& x : fs::recursive_directory_iterator{dir.path()})
    left.insert(x.path().filename());
  CHECK(left
        == std::set<std::string>{"snapshots", "11.types", "11.new",
                                 "11-1-5.snapshot"});
}

TEST_CASE_FIXTURE(grouped_directory,
                  "damage in the shared table is blamed on its group") {
  {
    auto store = open_store(settings);
    extend(*store, 4, 200);
    write(*store, {appending(make_entries(201, 2, 3), group_id{3})});
  }
  auto search = [&] {
    return scrub(dir.path(), plain_codec(), [](size_t) { return true; });
  };
  CHECK(search().empty());
  spoil(make_entries(202, 2, 1).front());
  CHECK(contains(search(), "entry 202 of group 3 fails its checksum"));
  for (auto& [id, x] : examine(dir.path(), plain_codec()).groups)
    CHECK(x.summary.damage.size() == (id.value == 3 ? 1 : 0));
}

TEST_CASE_FIXTURE(grouped_directory,
                  "the journal takes only what fits, however sparse the shared "
                  "pages become") {
  settings.own_tables = 0;
  settings.journal_bytes = 16 * MiB;
  settings.reserve_bytes = 4 * MiB;
  {
    auto store = open_store(settings);
    extend(*store, 1, 1, 0);
    // These follow the newest entries of group 1 from page to page.
    write(*store, {appending(make_entries(1, 1, 3, 1150), group_id{2})});
    reclaim_space(*store);
    disk.size = static_cast<off_t>(fs::file_size(data));
    for (uint64_t next = 2; next < 100'000; next += 500) {
      std::vector batch{appending(make_entries(next, 1, 500, 0))};
      if (!store->commit(batch))
        break;
      expected.apply(batch);
    }
  }
  CHECK(is_complete(*open_store(settings)));
}

// -- migration ----------------------------------------------------------------

TEST_CASE_FIXTURE(grouped_directory, "old groups move to the shared table") {
  uint64_t format = 1;
  SUBCASE("from format 1") {
  }
  SUBCASE("from format 2") {
    settings = with_journal(settings);
    format = 2;
  }
  write_old_format(12, 300);
  CHECK(records().format == format);
  CHECK(is_complete(*open_store(settings)));
  CHECK(records().format == 3);
  CHECK(records().tables.size() == 2);
  extend(*open_store(settings), 13, 1);
  CHECK(examine(dir.path(), plain_codec()).damage.empty());
  CHECK(is_complete(*open_store(settings)));
}

TEST_CASE_FIXTURE(grouped_directory, "a damaged log stays where it is") {
  write_old_format(4, 10);
  auto old = settings;
  old.own_tables = 4;
  put(*open_store(old), appending(make_entries(13, 2, 1), group_id{3}));
  spoil(make_entries(13, 2, 1).front());
  CHECK_FALSE(open_store(settings)->recover(group_id{3}, all));
  CHECK(records().table_of(group_id{3}) == "log.3");
  CHECK(records().table_of(group_id{4}) == "logs");
}

TEST_CASE("a migration on a full disk loses nothing, and goes on later") {
  std::set<size_t> tables;
  for (auto is_reserved : {false, true})
    for (off_t room = 0; room < 3 << 20;
         room += room < 256 << 10 ? 32 << 10 : 1 << 20) {
      CAPTURE(room);
      grouped_directory f;
      // A file system that copies on write refuses even reserved blocks.
      f.settings.reserve_bytes = is_reserved ? 4 * MiB : 0;
      f.write_old_format(6, 1000);
      if (auto old = f.settings; is_reserved) {
        old.own_tables = 6;
        reclaim_space(*open_store(old));
      }
      auto used = open_as_tool(f.dir, MDB_RDONLY).used();
      f.disk.size = room + static_cast<off_t>(used);
      CHECK(f.is_complete(*open_store(f.settings)));
      tables.insert(f.records().tables.size());
      f.disk.size = INT64_MAX;
      CHECK(f.is_complete(*open_store(f.settings)));
      CHECK(f.records().tables.size() == 2);
    }
  // Some had no room at all, some for a part, some for everything.
  CHECK(tables.contains(6));
  CHECK(tables.contains(2));
  CHECK(tables.size() > 2);
}

TEST_CASE_FIXTURE(grouped_directory,
                  "a power failure during a migration loses nothing") {
  SUBCASE("from format 1") {
  }
  SUBCASE("from format 2") {
    settings = with_journal(settings);
  }
  write_old_format(5, 100);
  settings.reserve_bytes = 2 * MiB;
  auto real = fs::canonical(dir.path()).string();
  generator numbers{1};
  std::vector<disk_image> images;
  {
    volatile_disk failing{{real + "/log/data.mdb", real + "/journal"}, 512};
    failing.before_flush = [&] {
      for (size_t i = 0; i < repeats(16); ++i)
        images.push_back(failing.after_power_loss(numbers));
    };
    hooked volatile_hook{failing};
    open_store(settings);
  }
  CHECK(records().tables.size() == 2);
  auto restart = [&](size_t i) {
    for (auto& [path, image] : images[i])
      write_file(path, image);
    if (!examine(real, plain_codec()).damage.empty())
      return 'r';
    auto store = open_log_store(settings);
    return store && is_complete(**store) ? 'k' : 'l';
  };
  outcomes result;
  run_cases(images.size(), restart, result);
  CHECK(images.size() >= 5 * repeats(16));
  CHECK(count(result, 'k') == images.size());
}

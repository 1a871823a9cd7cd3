// Reading a directory without LMDB, to find damage.

#include "caf/raft/storage/examination.hpp"

#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/records.hpp"
#include "storage/contents.hpp"
#include "storage/io.hpp"
#include "storage/snapshots.hpp"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <filesystem>
#include <functional>
#include <sys/resource.h>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

constexpr size_t page = 4096;

/// Runs a step during which no file can be opened.
void without_descriptors(const std::function<void()>& step) {
  rlimit usual{};
  REQUIRE(getrlimit(RLIMIT_NOFILE, &usual) == 0);
  rlimit none{0, usual.rlim_max};
  setrlimit(RLIMIT_NOFILE, &none);
  CHECK_NOTHROW(step());
  setrlimit(RLIMIT_NOFILE, &usual);
}

bytes image_of(const std::string& path) {
  auto from = file::open(path, O_RDONLY);
  bytes result(from.size());
  from.read_at(0, result);
  return result;
}

void flip(const std::string& path, uint64_t offset, std::byte mask) {
  auto target = file::open(path, O_RDWR);
  std::byte x{};
  target.read_at(offset, {&x, 1});
  x ^= mask;
  target.write_at(offset, {&x, 1});
}

/// Flips two bits in each copy of an entry.
void spoil(const std::string& path, const entry& x) {
  auto image = image_of(path);
  auto text = as_text(image);
  auto wanted = as_text(x.record());
  REQUIRE(text.find(wanted) != text.npos);
  for (auto i = text.find(wanted); i != text.npos; i = text.find(wanted, i + 1))
    flip(path, i + entry::header_size, std::byte{3});
}

struct examined_directory {
  fast_io fast;
  hooked hook{fast};
  temp_dir dir;
  store_settings settings = settings_for(dir.path());
  std::string data = dir / "log/data.mdb";

  examination look() const {
    return examine(dir.path(), plain_codec());
  }

  std::string search() const {
    return scrub(dir.path(), plain_codec(), [](size_t) { return true; });
  }

  entries entries_of(const examined_group& x) const {
    entries result;
    read_examined(dir.path(), x, x.summary.base.index + 1, plain_codec(),
                  [&](auto& y) {
                    result.push_back(y);
                    return true;
                  });
    return result;
  }

  /// Random logs have no snapshots for their bases; all other damage counts.
  static size_t real_damage(const examination& found) {
    return std::ranges::count_if(found.damage, [](auto& x) {
      return !contains(x, "the snapshot of group");
    });
  }

  bool shows(const examination& found, const contents& expected) const {
    for (auto& [id, log] : expected.groups) {
      auto& x = found.groups.at(id);
      if (x.summary.term != log.state.term || x.summary.base != log.base.id
          || !same(entries_of(x), log.xs))
        return false;
    }
    return true;
  }

  void write_entries() const {
    put(*open_store(settings), appending(make_entries(1, 1, 300)));
  }

  std::string take_snapshot(uint64_t index) const {
    auto files = open_snapshots(dir);
    snapshot_head head;
    head.last = id_of(1, index);
    REQUIRE(files->take(group, head));
    for (auto i = 0; i < 2; ++i)
      REQUIRE(files->write(group, bytes(snapshot_chunk_bytes, std::byte{7})));
    REQUIRE(files->finish(group));
    return dir / ("snapshots/1-1-" + std::to_string(index) + ".snapshot");
  }

  void compact(uint64_t index) const {
    auto write = with_state(1, 0);
    write.base = log_base{id_of(1, index), nullptr, {}};
    put(*open_store(settings), write);
  }
};

} // namespace

TEST_CASE_FIXTURE(
  examined_directory,
  "whatever a store has written is intact, and is read as it is") {
  SUBCASE("with a journal") {
    settings = with_journal(settings);
  }
  SUBCASE("without one") {
  }
  generator numbers{7};
  contents now;
  auto store = open_store(settings);
  for (size_t i = 0; i < repeats(1000); ++i) {
    CAPTURE(i);
    auto batch = random_batch(now, numbers);
    REQUIRE(store->commit(batch));
    now.apply(batch);
    auto found = look();
    CAPTURE(found.damage.empty() ? "" : found.damage.back());
    REQUIRE(real_damage(found) == 0);
    REQUIRE(found.remarks.empty());
    REQUIRE(shows(found, now));
  }
}

TEST_CASE_FIXTURE(
  examined_directory,
  "a flipped bit in the log is found, or LMDB works on as before") {
  generator numbers{11};
  contents now;
  {
    auto store = open_store(settings);
    for (auto i = 0; i < 80; ++i) {
      auto batch = random_batch(now, numbers);
      REQUIRE(store->commit(batch));
      now.apply(batch);
    }
  }
  auto image = image_of(data);
  auto meta = read_as<uint64_t>(bytes_view{image}.subspan(page + 144))
                  > read_as<uint64_t>(bytes_view{image}.subspan(144))
                ? page
                : 0;
  auto pages = read_as<uint64_t>(bytes_view{image}.subspan(meta + 136)) + 1;
  size_t named = 0;
  for (size_t i = 0; i < repeats(1600); ++i) {
    auto where = numbers.below(pages * page);
    if (i % 4 == 0)
      where = numbers.below(2) * page + numbers.below(152);
    else if (i % 4 == 1)
      where = where / page * page + numbers.below(32);
    auto mask = static_cast<std::byte>(1 << numbers.below(8));
    CAPTURE(where);
    flip(data, where, mask);
    if (real_damage(look()) > 0) {
      ++named;
      flip(data, where, mask);
      continue;
    }
    auto later = now;
    auto store = open_store(settings);
    for (auto j = 0; j < 3; ++j) {
      auto batch = random_batch(later, numbers);
      REQUIRE(store->commit(batch));
      later.apply(batch);
    }
    REQUIRE(same(*contents_of(*store), later));
    store.reset();
    file::open(data, O_RDWR).write_at(0, image);
  }
  CHECK(named > repeats(150));
}

TEST_CASE_FIXTURE(examined_directory,
                  "a newest commit that looks older is found and read") {
  {
    auto store = open_store(settings);
    for (uint64_t i = 1; i <= 5; ++i)
      put(*store, appending(make_entries(i, 1, 1)));
  }
  auto image = image_of(data);
  auto at = read_as<uint64_t>(bytes_view{image}.subspan(144)) == 6 ? 144
                                                                   : page + 144;
  REQUIRE(read_as<uint64_t>(bytes_view{image}.subspan(at)) == 6);
  flip(data, at, std::byte{2});
  auto found = look();
  CHECK(contains(found.damage.at(0), "the number of an older commit"));
  CHECK(found.groups.at(group).summary.last == id_of(1, 5));
}

TEST_CASE_FIXTURE(
  examined_directory,
  "damaged entries are named, with what is known of their commit") {
  write_entries();
  take_snapshot(100);
  spoil(data, make_entries(50, 1, 1).front());
  spoil(data, make_entries(200, 1, 1).front());
  auto found = look();
  REQUIRE(found.damage.size() == 2);
  CHECK(found.damage[0]
        == data
             + " is damaged: entry 50 of group 1 fails its checksum (known to "
               "be committed)");
  CHECK(contains(
    found.damage[1],
    "entry 200 of group 1 fails its checksum (not known to be committed)"));
  CHECK(search() == found.damage[0]);
  auto& log = found.groups.at(group);
  CHECK(log.summary.written == index_t{300});
  CHECK(same(entries_of(log), make_entries(52, 1, 148)));
}

TEST_CASE_FIXTURE(examined_directory,
                  "a damaged or missing snapshot is named") {
  write_entries();
  auto path = take_snapshot(100);
  compact(90);
  CHECK(search() == "");
  flip(path, as_text(image_of(path)).rfind("\7\7\7\7\7\7\7\7"), std::byte{1});
  CHECK(search() == path + " is damaged: chunk 1 fails its checksum");
  CHECK(look().damage == std::vector{search()});
  fs::remove(path);
  CHECK(
    contains(search(), "the snapshot of group 1 up to entry 90 is missing"));
}

TEST_CASE_FIXTURE(examined_directory,
                  "the end of the journal is never left out in silence") {
  settings = with_journal(settings);
  {
    auto store = open_store(settings);
    for (uint64_t i = 1; i <= 4; ++i)
      put(*store, appending(make_entries(i, 1, 1)));
  }
  spoil(dir / "journal", make_entries(4, 1, 1).front());
  auto found = look();
  CHECK(found.damage.empty());
  CHECK(contains(found.remarks.at(0), "its entries are left out"));
  spoil(dir / "journal", make_entries(3, 1, 1).front());
  spoil(dir / "journal", make_entries(2, 1, 1).front());
  CHECK(look().remarks.size() == 3);
}

TEST_CASE_FIXTURE(examined_directory,
                  "a sealed write does not pass for an interrupted one") {
  settings = with_journal(settings);
  {
    auto store = open_store(settings);
    for (uint64_t i = 1; i <= 2; ++i)
      put(*store, appending(make_entries(i, 1, 1)));
    REQUIRE(store->needs_seal());
    REQUIRE(store->seal());
    CHECK(!store->needs_seal());
  }
  CHECK(look().groups.at(group).summary.last.index == index_t{2});
  spoil(dir / "journal", make_entries(2, 1, 1).front());
  CHECK(look().damage.size() == 1);
  CHECK(open_log_store(settings).error().cause == failure_cause::damage);
}

TEST_CASE_FIXTURE(examined_directory,
                  "a directory in use or of another member has no damage") {
  auto store = open_store(settings);
  CHECK(open_log_store(settings).error().cause == failure_cause::other);
  store.reset();
  ++settings.id;
  CHECK(open_log_store(settings).error().cause == failure_cause::other);
}

TEST_CASE_FIXTURE(examined_directory, "a newer format is no damage") {
  write_entries();
  {
    auto env = open_as_tool(dir, MDB_NOTLS);
    lmdb::transaction txn{env, lmdb::transaction::access::write};
    txn.put(txn.main_table(), format_key, seal(format_key, format_version + 1));
    txn.commit();
  }
  CHECK_THROWS_WITH(look(), doctest::Contains("it has format 5"));
  CHECK(open_log_store(settings).error().cause == failure_cause::other);
}

TEST_CASE_FIXTURE(examined_directory,
                  "an entry of a newer release is no damage") {
  SUBCASE("in the journal") {
    settings = with_journal(settings);
  }
  SUBCASE("in the log") {
  }
  auto store = open_store(settings);
  put(*store, appending(make_entries(1, 1, 1)));
  put(*store,
      appending({entry::make(index_t{2}, term_t{1}, entry_kind{200}, {})}));
  CHECK_THROWS_WITH(look(), doctest::Contains("this version does not know"));
}

TEST_CASE_FIXTURE(examined_directory,
                  "a distrusted directory is damaged, and can be read") {
  write_entries();
  write_distrust(dir.path(), "it has diverged");
  auto found = look();
  CHECK(contains(found.damage.at(0), "it has diverged"));
  CHECK(found.groups.at(group).summary.damage == found.damage);
  CHECK(entries_of(found.groups.at(group)).size() == 300);
}

TEST_CASE_FIXTURE(examined_directory,
                  "a scrub takes no write of the member for damage") {
  take_snapshot(1'000'000);
  auto store = open_store(settings);
  generator numbers{5};
  uint64_t next = 1;
  auto write = [&](size_t) {
    for (auto n = numbers.one_in(6) ? numbers.below(6) : 0; n > 0; --n) {
      auto x = appending(make_entries(next, 1, 20, 300));
      if (next > 200)
        x.base = log_base{id_of(1, next - 200), nullptr, {}};
      put(*store, x);
      next += 20;
    }
    return true;
  };
  size_t complete = 0;
  for (size_t i = 0; i < repeats(80); ++i) {
    auto found
      = guarded([&] { return scrub(dir.path(), plain_codec(), write); });
    REQUIRE(
      (found ? found->empty() : found.error().code == errc::outcome_unknown));
    complete += found ? 1 : 0;
  }
  CHECK(complete > repeats(20));
}

TEST_CASE_FIXTURE(examined_directory,
                  "a scrub that was always overtaken calls nothing intact") {
  take_snapshot(1'000'000);
  auto store = open_store(settings);
  uint64_t next = 1;
  auto rewrite_all = [&](size_t) {
    for (auto n = 0; n < 4; ++n, next += 20) {
      auto x = appending(make_entries(next, 1, 20, 300 + 8 * (next % 49)));
      x.base = log_base{id_of(1, next - 1), nullptr, {}};
      put(*store, x);
    }
    return true;
  };
  put(*store, appending(make_entries(next++, 1, 1)));
  auto found
    = guarded([&] { return scrub(dir.path(), plain_codec(), rewrite_all); });
  REQUIRE(!found);
  CHECK(found.error().code == errc::outcome_unknown);
}

TEST_CASE_FIXTURE(examined_directory,
                  "a scrub finds an entry that was replaced before") {
  write_entries();
  auto image = image_of(data);
  auto at
    = as_text(image).find(as_text(make_entries(9, 1, 1).front().record()));
  auto impostor = entry::make(index_t{9}, term_t{1}, entry_kind::command,
                              bytes(40, std::byte{1}));
  file::open(data, O_RDWR).write_at(at, impostor.record());
  CHECK(contains(search(), "an entry that was replaced before"));
  CHECK(!look().has_all_that_counts);
}

TEST_CASE_FIXTURE(examined_directory,
                  "a log whose place in the snapshot is damaged is not kept") {
  write_entries();
  // It was received, and the member has crashed before it replaced its log.
  auto files = open_snapshots(dir);
  snapshot_head head;
  head.last = id_of(2, 100);
  REQUIRE(files->take(group, head));
  REQUIRE(files->finish(group));
  spoil(data, make_entries(100, 1, 1).front());
  CHECK(!look().has_all_that_counts);
  auto write = truncating(101);
  write.base = log_base{head.last, nullptr, {}};
  auto store = open_store(settings);
  put(*store, write);
  CHECK(recovered(*store).last_index == index_t{100});
}

TEST_CASE_FIXTURE(
  examined_directory,
  "files are set aside even after a crash, and two sets are kept") {
  CHECK(finish_setting_aside(dir.path(), before_repair) == 0);
  file::open(dir / "notes", O_WRONLY | O_CREAT);
  for (uint64_t i = 1; i <= 3; ++i) {
    write_entries();
    take_snapshot(100);
    write_distrust(dir.path(), "why");
    CHECK(finish_setting_aside(dir.path(), before_repair) == i - 1);
    CHECK(contains(read_distrust(dir.path()).value(), "why"));
    // A process has come so far.
    fs::create_directory(dir / "damaged.new");
    fs::rename(dir / "log", dir / "damaged.new/log");
    CHECK(finish_setting_aside(dir.path(), before_repair) == i);
    CHECK(!read_distrust(dir.path()));
    CHECK(!fs::exists(dir / "snapshots"));
  }
  CHECK(!fs::exists(dir / "damaged-1"));
  CHECK(fs::exists(dir / "notes"));
  for (auto* name : {"damaged-2", "damaged-3"})
    CHECK(examine(dir / name, plain_codec()).groups.at(group).summary.last
          == id_of(1, 300));
}

TEST_CASE_FIXTURE(examined_directory,
                  "all data that was set aside for a recovery is kept") {
  CHECK(set_aside(dir.path(), before_recovery).empty());
  for (auto* name :
       {"before-recovery-1", "before-recovery-2", "before-recovery-3"}) {
    write_entries();
    // An earlier attempt has come so far.
    fs::create_directory(dir / "damaged.new");
    fs::rename(dir / "log", dir / "damaged.new/log");
    CHECK(set_aside(dir.path(), before_recovery) == dir / name);
  }
  CHECK(fs::exists(dir / "before-recovery-1/log"));
  CHECK(finish_setting_aside(dir.path(), before_repair) == 0);
}

TEST_CASE_FIXTURE(examined_directory,
                  "a scrub finds a wrong count of the pages of an entry") {
  auto xs = make_entries(1, 1, 8, 5000);
  put(*open_store(settings), appending({xs[0]}));
  put(*open_store(settings), appending({xs.begin() + 1, xs.end()}));
  auto at = as_text(image_of(data)).find(as_text(xs[0].record()));
  flip(data, at - sizeof(uint32_t), std::byte{1});
  CHECK(contains(search(), "has an invalid header"));
}

TEST_CASE_FIXTURE(examined_directory,
                  "no damage hides that a cluster has grown") {
  settings = with_journal(settings);
  settings.notes_members = true;
  auto grown = voters({1, 2, 3});
  auto change = entry::make(index_t{3}, term_t{1}, grown,
                            plain_codec().encode(*grown));
  auto begin = [&] {
    auto store = open_store(settings);
    REQUIRE(store->bootstrap(cluster_id{3}, voters({1})));
    put(*store, appending(make_entries(1, 1, 2)));
    return store;
  };
  auto write = [&] { put(*begin(), appending({change})); };
  SUBCASE("the disk had no room for a new file") {
    auto store = begin();
    fs::create_symlink("/dev/full", dir / "members.new");
    put(*store, appending({change}));
    store = nullptr;
    fs::remove_all(dir / "log");
  }
  SUBCASE("there was no file descriptor for a while") {
    auto store = begin();
    without_descriptors([&] { put(*store, appending({change})); });
    REQUIRE(store->restore_removed_files());
    store = nullptr;
    fs::remove_all(dir / "log");
  }
  SUBCASE("the journal is lost") {
    write();
    fs::remove(dir / "journal");
  }
  SUBCASE("the log is lost") {
    write();
    fs::remove_all(dir / "log");
  }
  SUBCASE("an earlier release has stored the entry") {
    settings.notes_members = false;
    write();
    settings.notes_members = true;
    recovered(*open_store(settings));
    spoil(data, change);
  }
  auto found = look();
  CHECK(!found.damage.empty());
  CHECK(found.owner.cluster == cluster_id{3});
  CHECK(found.groups.at(group).summary.members->voters == grown->voters);
}

TEST_CASE("a directory is marked even if no file can be created") {
  using mark = std::pair<decltype(&mark_outdated), decltype(&why_outdated)>;
  for (auto x : {mark{mark_outdated, why_outdated},
                 mark{write_distrust, read_distrust}}) {
    temp_dir dir;
    {
      auto locked = directory::open(dir.path());
      without_descriptors([&] { x.first(dir.path(), "a reason"); });
      CHECK_THROWS(directory::open(dir.path()));
    }
    auto locked = directory::open(dir.path());
    CHECK(x.second(dir.path()));
  }
}

TEST_CASE("a repair neither rewrites a mark nor leaves one without a reason") {
  temp_dir dir;
  fs::create_symlink("/dev/full", dir / "DAMAGED.new");
  CHECK_THROWS(explain_damage(dir.path(), "a page is damaged"));
  CHECK_FALSE(read_distrust(dir.path()));
  fs::remove(dir / "DAMAGED.new");
  write_distrust(dir.path(), "");
  explain_damage(dir.path(), "a page is damaged");
  CHECK(fs::is_empty(dir / "DAMAGED"));
}

TEST_CASE("an interrupted recovery leaves the old data or the new") {
  const std::string fresh = "unfinished-cluster/";
  const std::vector<std::pair<std::string, std::string>> moves{
    {"1.types", fresh + "former/1.types"},
    {"snapshots", fresh + "former/snapshots"},
    {"journal", fresh + "former/journal"},
    {"log", fresh + "former/log"},
    {fresh + "snapshots", "snapshots"},
    {fresh + "1.types", "1.types"},
    {fresh + "2.types", "2.types"},
    {fresh + "log", "log"}};
  for (size_t count = 0; count <= moves.size(); ++count) {
    CAPTURE(count);
    temp_dir dir;
    fs::create_directories(dir / (fresh + "former"));
    for (auto& [from, to] : moves)
      write_whole(dir / from, as_bytes(from));
    for (auto& [from, to] : std::span{moves}.first(count))
      fs::rename(dir / from, dir / to);
    settle_unfinished_cluster(dir.path());
    auto is_new = count == moves.size();
    for (std::string name : {"1.types", "snapshots", "log"})
      CHECK(read_whole(dir / name) == (is_new ? fresh + name : name));
    CHECK(fs::exists(dir / "2.types") == is_new);
    CHECK(fs::exists(dir / (is_new ? "before-recovery-1/journal" : "journal")));
    CHECK(!fs::exists(dir / fresh));
    // As if the removal of the empty folders had failed.
    if (is_new)
      fs::create_directories(dir / (fresh + "former"));
    CHECK_FALSE(is_half_installed(dir.path()));
  }
}

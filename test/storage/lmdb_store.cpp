#include "caf/raft/storage/lmdb_store.hpp"

#include "caf/raft/storage/lmdb_pages.hpp"
#include "caf/raft/storage/records.hpp"
#include "storage/child.hpp"
#include "storage/contents.hpp"
#include "storage/counting_io.hpp"
#include "storage/fixture.hpp"

#include <doctest/doctest.h>

#include <array>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

std::string data_path(const temp_dir& dir) {
  return dir / "log/data.mdb";
}

/// Replaces bytes of a file.
void patch(const std::string& path, off_t offset,
           std::span<const std::byte> to) {
  auto data = file::open(path, O_RDWR);
  auto n = pwrite(data.descriptor(), to.data(), to.size(), offset);
  REQUIRE(n == static_cast<ssize_t>(to.size()));
}

/// Stores a record without the store's knowledge.
void plant(const temp_dir& dir, std::string_view key, bytes_view value) {
  auto env = open_as_tool(dir, MDB_NOTLS);
  lmdb::transaction txn{env, lmdb::transaction::access::write};
  txn.put(txn.main_table(), key, value);
  txn.put(txn.main_table(), commit_key, seal(commit_key, txn.id()));
  txn.commit();
}

} // namespace

TEST_CASE("opening flushes the log and the directories above it") {
  temp_dir tmp;
  auto top = fs::canonical(tmp.path()).string();
  auto settings = settings_for(top + "/a/b");
  auto names = {top, top + "/a", top + "/a/b", top + "/a/b/log"};
  for (auto is_new : {true, false}) {
    CAPTURE(is_new);
    flush_recorder flushes;
    hooked hook{flushes};
    open_store(settings);
    // An earlier process may have created them and died before it flushed them.
    for (auto& name : names)
      CHECK(flushes.first(name) > 0);
    CHECK(flushes.first(top + "/a/b/log/data.mdb") > 0);
    CHECK(flushes.paths.back() == top + "/a/b/log/data.mdb");
    // A log is complete before it gets its name.
    auto aside = top + "/a/b/log.new";
    CHECK((flushes.first(aside) > 0) == is_new);
    if (is_new)
      CHECK(flushes.first(aside + "/data.mdb") < flushes.first(aside));
    CHECK(flushes.first(aside) < flushes.first(top + "/a/b/log"));
  }
}

TEST_CASE("a new directory gets an incarnation and keeps it") {
  temp_dir dir;
  auto settings = settings_for(dir / "new");
  {
    auto store = open_store(settings);
    CHECK(store->owner().id == server_id{1});
    CHECK(store->owner().incarnation == incarnation_t{77});
    CHECK_FALSE(store->owner().cluster);
    CHECK(store->owner().initial == nullptr);
    CHECK(store->durable_commits() == 0);
  }
  settings.incarnation = incarnation_t{78};
  CHECK(open_store(settings)->owner().incarnation == incarnation_t{77});
}

TEST_CASE("a log whose creation was interrupted is created again") {
  temp_dir dir;
  fs::create_directories(dir / "log.new");
  { file::open(dir / "log.new/data.mdb", O_RDWR | O_CREAT); }
  CHECK(open_store(settings_for(dir.path()))->owner().id == server_id{1});
  CHECK_FALSE(fs::exists(dir / "log.new"));
}

TEST_CASE("a store can be bootstrapped only once") {
  temp_dir dir;
  auto initial = voters({1, 2, 3});
  {
    auto store = open_store(settings_for(dir.path()));
    REQUIRE(store->bootstrap(cluster_id{5}, initial));
    CHECK(store->bootstrap(cluster_id{5}, initial));
    auto other = store->bootstrap(cluster_id{6}, initial);
    REQUIRE_FALSE(other);
    CHECK(other.error().code == errc::wrong_cluster);
    CHECK(store->owner().cluster == cluster_id{5});
  }
  auto store = open_store(settings_for(dir.path()));
  CHECK(store->owner().cluster == cluster_id{5});
  CHECK(store->owner().incarnation == incarnation_t{77});
  REQUIRE(store->owner().initial != nullptr);
  CHECK(*store->owner().initial == *initial);
}

TEST_CASE("a bootstrap makes earlier commits durable and is not counted") {
  temp_dir dir;
  auto store = open_store(settings_for(dir.path()));
  put(*store, appending(make_entries(1, 1, 3)));
  REQUIRE(store->bootstrap(cluster_id{5}, voters({1})));
  CHECK(store->durable_commits() == 1);
}

TEST_CASE("the directory of another server is refused") {
  temp_dir dir;
  auto settings = settings_for(dir.path());
  open_store(settings);
  settings.id = server_id{2};
  auto why = why_not(settings);
  CHECK(why.code == errc::storage_failed);
  CHECK(contains(why.text, dir.path()));
  CHECK(contains(why.text, "belongs to server 1, not to 2"));
}

TEST_CASE("a directory keeps a founder's promises, but not for another id") {
  temp_dir dir;
  auto settings = settings_for(dir.path());
  settings.takes_unformed = true;
  bytes record(24, std::byte{7});
  REQUIRE(open_store(settings)->store_founding(record));
  CHECK(open_store(settings)->owner().founding == record);
  settings.id = server_id{2};
  settings.incarnation = incarnation_t{99};
  CHECK(open_store(settings)->owner().incarnation == settings.incarnation);
  CHECK(open_store(settings)->owner().founding.empty());
  REQUIRE(open_store(settings)->bootstrap(cluster_id{5}, voters({2})));
  settings.id = server_id{1};
  CHECK(contains(why_not(settings).text, "belongs to server 2, not to 1"));
}

TEST_CASE("a newer format is refused before its records are read") {
  temp_dir dir;
  open_store(settings_for(dir.path()));
  auto record = seal(format_key, uint64_t{5});
  plant(dir, format_key, record);
  plant(dir, "something", record);
  auto why = why_not(settings_for(dir.path()));
  CHECK(why.code == errc::storage_failed);
  CHECK(contains(why.text, "it has format 5, but this version supports only"
                           " formats 1 to 4"));
}

TEST_CASE("unknown and missing records are refused") {
  temp_dir dir;
  open_store(settings_for(dir.path()));
  SUBCASE("unknown") {
    plant(dir, "something", as_bytes("else"));
    CHECK(contains(why_not(settings_for(dir.path())).text,
                   "has an unknown record"));
  }
  SUBCASE("a group without a log") {
    auto key = key_of(state_prefix, group_id{3});
    plant(dir, key, seal(key, group_state{}));
    CHECK(contains(why_not(settings_for(dir.path())).text, "are missing"));
  }
  SUBCASE("a record under the key of another group") {
    plant(dir, "state.3", seal("state.4", group_state{}));
    CHECK(contains(why_not(settings_for(dir.path())).text,
                   "state.3 fails its checksum"));
  }
}

TEST_CASE("a file of the other byte order is refused") {
  temp_dir dir;
  open_store(settings_for(dir.path()));
  std::array<std::byte, 4> swapped{std::byte{0xbe}, std::byte{0xef},
                                   std::byte{0xc0}, std::byte{0xde}};
  patch(data_path(dir), 16, swapped);
  auto why = why_not(settings_for(dir.path()));
  CHECK(contains(why.text, "another byte order"));
}

TEST_CASE("a truncated file is refused") {
  temp_dir dir;
  auto settings = settings_for(dir.path());
  {
    auto store = open_store(settings);
    put(*store, appending(make_entries(1, 1, 500)));
  }
  uint64_t used = 0;
  {
    auto env = open_as_tool(dir, 0);
    used = env.used();
  }
  fs::resize_file(data_path(dir), used);
  open_store(settings);
  for (auto size : {used - 1, used - 4096, uint64_t{8192}, uint64_t{4100},
                    uint64_t{100}, uint64_t{0}}) {
    fs::resize_file(data_path(dir), size);
    auto why = why_not(settings);
    CHECK(why.code == errc::storage_failed);
    CHECK(contains(why.text, "is truncated"));
  }
  fs::remove(data_path(dir));
  CHECK(contains(why_not(settings).text, "data.mdb: No such file"));
}

TEST_CASE("a file does not look truncated if pages were never written") {
  fast_io fast;
  hooked hook{fast};
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    temp_dir dir;
    auto store = open_store(settings_for(dir.path()));
    auto data = file::open(data_path(dir), O_RDONLY);
    generator numbers{seed};
    uint64_t last = 0;
    for (auto i = 0; i < 40; ++i) {
      // Pages of entries that the same batch removes are freed before they are
      // written.
      std::vector<log_write> batch;
      for (auto j = 0; j < 3; ++j) {
        auto xs = make_entries(last + 1, 1, numbers.below(200), 500);
        last += xs.size();
        batch.push_back(appending(std::move(xs)));
        if (last > 0 && numbers.one_in(2)) {
          last = numbers.below(last);
          batch.emplace_back().group = group;
          batch.back().truncate_from = index_t{last + 1};
        }
      }
      REQUIRE(store->commit(batch));
      CHECK_NOTHROW(check_meta_pages(data));
    }
  }
}

TEST_CASE("a store cannot be opened twice") {
  temp_dir dir;
  auto settings = settings_for(dir.path());
  auto store = open_store(settings);
  auto why = why_not(settings);
  CHECK(contains(why.text, dir.path()));
  CHECK(contains(why.text, "in use by this process"));
  store.reset();
  child other{[&](int out) {
    auto mine = open_log_store(settings);
    if (write(out, mine ? "y" : "n", 1) == 1)
      child::wait();
  }};
  REQUIRE(other.read() == 'y');
  CHECK(contains(why_not(settings).text, "in use by another process"));
}

TEST_CASE("meta pages of commits that are not consecutive are refused") {
  temp_dir dir;
  {
    auto store = open_store(settings_for(dir.path()));
    for (uint64_t i = 1; i < 10; ++i)
      put(*store, appending(make_entries(i, 1, 1)));
  }
  // Commit 10 is the newest, and the number is the last one in its meta page.
  constexpr off_t number = 16 + 128;
  std::array<std::byte, 8> commit{};
  for (auto x : {12, 6, 11, 9}) {
    commit[0] = static_cast<std::byte>(x);
    patch(data_path(dir), number, commit);
    CHECK(contains(why_not(settings_for(dir.path())).text, "is damaged"));
  }
  commit[0] = std::byte{10};
  patch(data_path(dir), number, commit);
  CHECK(recovered(*open_store(settings_for(dir.path()))).last_index
        == index_t{9});
}

TEST_CASE("the store takes none of its own writes for damage") {
  fast_io fast;
  hooked hook{fast};
  temp_dir dir;
  auto settings = settings_for(dir.path());
  settings.own_tables = 2;
  settings.reserve_bytes = 4 << 20;
  lmdb_store store{settings};
  generator numbers{9};
  contents now;
  for (size_t i = 0; i < repeats(1200); ++i) {
    if (i == repeats(600))
      store.use_newest_format();
    store.reclaim_space();
    // Enough groups for several pages of the main table.
    auto batch = random_batch(now, numbers, i % 3 == 0 ? 80 : 4);
    store.commit(batch);
    now.apply(batch);
    REQUIRE(!store.has_met_damage());
  }
}

TEST_CASE(
  "a large entry with a damaged checksum is compacted without a trace") {
  temp_dir dir;
  auto settings = settings_for(dir.path());
  auto store = open_store(settings);
  auto xs = make_entries(1, 1, 3, 300'000);
  put(*store, appending(xs));
  auto data = file::open(data_path(dir), O_RDONLY);
  bytes image(data.size());
  data.read_at(0, image);
  auto at = as_text(image).find(as_text(xs[0].record()));
  image.at(at) ^= std::byte{1};
  patch(data_path(dir), static_cast<off_t>(at), {&image[at], 1});
  auto write = with_state(1, 0);
  write.base = log_base{id_of(1, 2), nullptr, {}};
  put(*store, write);
  CHECK(same(recovered(*store).recent, entries{xs[2]}));
}

// Files that were copied in from another directory.

#include "caf/raft/catalog.hpp"
#include "caf/raft/storage/examination.hpp"
#include "caf/raft/storage/snapshot_file.hpp"
#include "storage/snapshots.hpp"

#include <doctest/doctest.h>

#include <filesystem>

using namespace caf::raft;
using namespace caf::raft::storage;
using namespace caf::raft::test;

namespace fs = std::filesystem;

namespace {

configuration_ptr with_incarnations(std::initializer_list<uint64_t> xs) {
  auto result = std::make_shared<configuration>();
  for (auto x : xs)
    result->members.push_back(
      {server_id{result->members.size() + 1}, "", incarnation_t{x}});
  return result;
}

/// The directory of a member with one snapshot.
struct member_files {
  member_files(uint64_t cluster, uint64_t index) {
    auto settings = with_journal(settings_for(dir.path()));
    settings.incarnation = incarnation_t{cluster * 1000 + index};
    settings.notes_members = true;
    auto log = open_store(settings);
    REQUIRE(log->bootstrap(cluster_id{cluster}, voters({1})));
    owner = log->owner();
    take_all(*open().value(), index, made_up_content(cluster, 100));
    snapshot = "snapshots/" + names_of_snapshots(dir).at(0);
  }

  result_of<snapshots_ptr> open() const {
    return open_snapshot_files(dir.path(), plain_codec(), usual_snapshot_limit,
                               {owner});
  }

  void copy_from(const member_files& other, const std::string& name) const {
    fs::copy(other.dir / name, dir / name,
             fs::copy_options::overwrite_existing);
  }

  examination look() const {
    return examine(dir.path(), plain_codec());
  }

  std::string search() const {
    return scrub(dir.path(), plain_codec(), [](size_t) { return true; });
  }

  temp_dir dir;
  identity owner;
  std::string snapshot;
};

} // namespace

TEST_CASE("a snapshot is foreign only if that is certain") {
  auto absent = absent_incarnation.value;
  identity owner{server_id{1}, incarnation_t{11}, cluster_id{7},
                 with_incarnations({11, 13, absent})};
  auto others = with_incarnations({21, 23, absent});
  struct row {
    uint64_t cluster;
    configuration_ptr members;
    uint64_t members_index;
    group_id of;
    bool expected;
  };
  for (const auto& x :
       {row{7, others, 0, group, false}, row{8, owner.initial, 0, group, true},
        row{0, owner.initial, 0, group, false}, row{0, others, 0, group, true},
        row{0, others, 5, group, false}, row{0, nullptr, 0, group, false},
        row{0, others, 0, in_catalog::own_group, true},
        row{0, others, 0, in_catalog::own_group + 1, false}}) {
    snapshot_record record{x.of,
                           {id_of(1, 9), x.members, index_t{x.members_index}},
                           true,
                           cluster_id{x.cluster}};
    CHECK(is_foreign(record, owner) == x.expected);
    CHECK(!is_foreign(record, {}));
    // A member that has no cluster yet.
    CHECK(is_foreign(record, {owner.id, owner.incarnation, {}, nullptr})
          == (x.cluster != 0));
  }
}

TEST_CASE("a snapshot of another cluster is refused until it is removed") {
  member_files ours{7, 9};
  member_files theirs{8, 20};
  ours.copy_from(theirs, theirs.snapshot);
  SUBCASE("by the log") {
    fs::remove(ours.dir / "members");
  }
  SUBCASE("by the note of the members") {
    fs::remove_all(ours.dir / "log");
  }
  CHECK(!ours.open());
  CHECK_THROWS_WITH(ours.look(), doctest::Contains("another cluster"));
  CHECK_THROWS_WITH(ours.search(), doctest::Contains("another cluster"));
  fs::remove(ours.dir / theirs.snapshot);
  CHECK(ours.look().groups.at(group).has_intact_snapshot);
  CHECK(newest_content(*ours.open().value()).value()
        == made_up_content(7, 100));
}

TEST_CASE("a log or a journal of another cluster is refused") {
  member_files theirs{8, 20};
  using names = std::vector<std::string>;
  for (const auto& copied : {names{"journal"}, names{"log/data.mdb"},
                             names{"journal", "log/data.mdb", "members"}}) {
    member_files ours{7, 9};
    for (const auto& name : copied)
      ours.copy_from(theirs, name);
    CHECK_THROWS_WITH(ours.look(), doctest::Contains(" another "));
  }
}

TEST_CASE("files that can do no harm are not refused") {
  member_files ours{7, 5};
  SUBCASE("the note of the members of another cluster") {
    ours.copy_from({8, 20}, "members");
  }
  SUBCASE("the snapshot of another member") {
    member_files peer{7, 20};
    ours.copy_from(peer, peer.snapshot);
  }
  SUBCASE("a snapshot of an earlier release") {
    write_as_released(ours.dir / "snapshots/1-3-9.snapshot",
                      made_up_content(1, 100), std::nullopt);
  }
  CHECK(ours.look().damage.empty());
  CHECK(ours.search().empty());
  CHECK(newest_content(*ours.open().value()));
}

TEST_CASE("a snapshot under the name of another group is damage") {
  member_files ours{7, 9};
  fs::copy(ours.dir / ours.snapshot, ours.dir / "snapshots/2-3-9.snapshot");
  CHECK(contains(ours.look().damage.at(0), "does not match its name"));
  CHECK(contains(ours.search(), "does not match its name"));
  CHECK(!ours.open().value()->newest(group_id{2}));
}

TEST_CASE(
  "a received snapshot names the cluster that was joined after the start") {
  temp_dir dir;
  cluster_id joined;
  auto files = open_snapshot_files(dir.path(), plain_codec(),
                                   usual_snapshot_limit,
                                   {.joined = [&] { return joined; }})
                 .value();
  joined = cluster_id{7};
  auto content = made_up_content(1, 100);
  REQUIRE(files->receive(group, head_of(9, content)));
  REQUIRE(files->write(group, content));
  REQUIRE(files->finish(group));
  snapshot_file stored{dir / "snapshots/1-3-9.snapshot", plain_codec()};
  CHECK(stored.record().cluster == joined);
}

TEST_CASE("a snapshot that was written over and removed does not come back") {
  member_files ours{7, 9};
  auto files = ours.open().value();
  ours.copy_from({8, 9}, ours.snapshot);
  fs::remove(ours.dir / ours.snapshot);
  CHECK(!files->restore_removed_files().at(group));
  CHECK(names_of_snapshots(ours.dir).empty());
}

#include "kvnode/offline/restored_start.hpp"

#include "fixtures/scratch_directory.hpp"
#include "kvnode/offline/new_cluster.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <filesystem>
#include <fstream>

using namespace kvnode;
using namespace std::chrono;

namespace {

/// @param source None: as a recovery does, which leaves an ordinary member.
bool write_cluster(const std::string& directory, raft::cluster_id source) {
  replayed_store store;
  return bool{create_cluster(store, {.data_dir = directory,
                                     .members = {"127.0.0.1:1"},
                                     .now = sys_days{2030y / 1 / 2},
                                     .restored_from = source})};
}

/// Reads the note as that release does.
bool is_accepted_by_0_3_0(const std::string& directory) {
  std::string stage;
  uint64_t own = 0;
  uint64_t joined = 0;
  std::ifstream file{directory + "/restored"};
  return !(file >> stage >> std::hex >> own >> joined).fail();
}

} // namespace

TEST_CASE("restored data does not start without its note") {
  scratch_directory home;
  REQUIRE(write_cluster(home.path, raft::cluster_id{1}));
  SUBCASE("before the first start") {
    // nop
  }
  SUBCASE("after it") {
    REQUIRE(folder_of_restored(home.path));
  }
  REQUIRE(std::filesystem::remove(home.path + "/restored"));
  CHECK_THROWS(folder_of_restored(home.path));
}

TEST_CASE("the note of an earlier restore does not count") {
  for (const auto* stage : {"waits", "offers", "joins", "yields", "began"}) {
    scratch_directory home;
    REQUIRE(write_cluster(home.path, raft::cluster_id{1}));
    std::ofstream{home.path + "/restored"} << stage << " 7 7\n";
    CHECK_THROWS(folder_of_restored(home.path));
  }
}

TEST_CASE("a member that has begun a restored cluster with 0.3.0 goes on") {
  scratch_directory home;
  REQUIRE(write_cluster(home.path, raft::cluster_id{1}));
  // In place of "waits".
  std::fstream{home.path + "/restored"} << "began";
  CHECK(!folder_of_restored(home.path));
  CHECK(std::filesystem::exists(home.path + "/log"));
}

TEST_CASE("a restored member does not go on in a cluster with another state") {
  scratch_directory home;
  scratch_directory other;
  REQUIRE(write_cluster(home.path, raft::cluster_id{1}));
  REQUIRE(folder_of_restored(home.path));
  REQUIRE(write_cluster(other.path, {}));
  std::filesystem::rename(other.path + "/log", home.path + "/log");
  CHECK_THROWS(folder_of_restored(home.path));
}

TEST_CASE("a late restore leaves a directory alone that was used meanwhile") {
  scratch_directory home;
  REQUIRE(write_cluster(home.path, {}));
  CHECK(!write_cluster(home.path, raft::cluster_id{1}));
  CHECK(!folder_of_restored(home.path));
}

TEST_CASE("0.3.0 refuses a directory whose restored data has moved") {
  scratch_directory home;
  REQUIRE(write_cluster(home.path, raft::cluster_id{1}));
  CHECK(is_accepted_by_0_3_0(home.path));
  SUBCASE("completely") {
    REQUIRE(folder_of_restored(home.path));
  }
  SUBCASE("in part") {
    // The last step cannot replace this link.
    std::filesystem::create_symlink("nowhere", home.path + "/restored-state");
    CHECK_THROWS(folder_of_restored(home.path));
    std::filesystem::remove(home.path + "/restored-state");
  }
  CHECK(!std::filesystem::exists(home.path + "/log"));
  CHECK(!is_accepted_by_0_3_0(home.path));
  CHECK(folder_of_restored(home.path));
}

TEST_CASE("0.3.0 refuses a directory that needs a majority, from the start") {
  scratch_directory home;
  raft::offline::first_member member{.data_dir = home.path, .members = {}};
  mark_as_restored(member, raft::cluster_id{1}, true);
  member.on_locked();
  REQUIRE(std::filesystem::exists(home.path + "/restored"));
  CHECK(!is_accepted_by_0_3_0(home.path));
}

TEST_CASE("tools find the restored data before the member has a log") {
  scratch_directory home;
  REQUIRE(write_cluster(home.path, raft::cluster_id{1}));
  auto folder = folder_of_restored(home.path).value();
  CHECK(folder_with_data(home.path) == folder);
}

TEST_CASE("the data of another restore is not offered") {
  scratch_directory home;
  scratch_directory other;
  REQUIRE(write_cluster(home.path, raft::cluster_id{1}));
  REQUIRE(write_cluster(other.path, raft::cluster_id{2}));
  auto folder = folder_of_restored(home.path).value();
  std::filesystem::remove_all(folder);
  std::filesystem::rename(folder_of_restored(other.path).value(), folder);
  raft::node_settings cfg;
  cfg.data_dir = home.path;
  cfg.members = {"127.0.0.1:1"};
  CHECK_THROWS_WITH(offer_restored_state(cfg),
                    doctest::Contains("two different restores"));
}

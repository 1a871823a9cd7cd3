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
  for (const auto* stage : {"waits", "offers", "joins", "began"}) {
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

#include "kvnode/process/origin_note.hpp"

#include "kvnode/offline/new_cluster.hpp"
#include "kvnode/support/temporary_file.hpp"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

#include <chrono>
#include <filesystem>
#include <string>

using namespace kvnode;
using namespace std::chrono;

TEST_CASE("the first start of a restored cluster logs who has made it") {
  kvnode::testing::temporary_file place{""};
  auto directory = place.name() + ".data";
  replayed_store store;
  auto made = create_cluster(store, {.data_dir = directory,
                                     .members = {"127.0.0.1:1"},
                                     .now = sys_days{2030y / 1 / 2}});
  REQUIRE(made);
  log_output lines{raft::log_level::error};
  log_origin_note(directory, lines);
  log_origin_note(directory, lines);
  std::filesystem::remove_all(directory);
  auto log = nlohmann::json::parse(lines.recent().report({})).at("log");
  REQUIRE(log.size() == 1);
  auto action = log[0].at("audit").at("action").get<std::string>();
  CAPTURE(action);
  CHECK(action.starts_with("begin cluster " + to_string(made->cluster)
                           + " with 0 keys"));
  CHECK(action.find("at 2030-01-02T00:00:00Z, user ") != action.npos);
  CHECK(action.find("test_kvnode") != action.npos);
}

#include "caf/raft/node.hpp"

#include <caf/actor_system_config.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <sstream>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

struct config : caf::actor_system_config {
  node_settings node;
  settings group;

  config() {
    configure(*this);
    add_options(*this, node);
    add_options(*this, group);
  }
};

} // namespace

TEST_CASE("the configuration of an actor system can contain the settings") {
  config cfg;
  SUBCASE("set by the program") {
    cfg.set("raft.id", uint64_t{2});
    cfg.set("raft.members", std::vector<std::string>{"a:1", "b:2"});
    cfg.set("raft.election-timeout", timespan{3s});
    cfg.set("raft.poll-time", timespan{});
    cfg.set("raft.pre-vote", false);
    cfg.set("raft.priority", uint64_t{7});
    CHECK_FALSE(cfg.group.pre_vote);
    CHECK(cfg.group.priority == 7);
  }
  SUBCASE("given on the command line") {
    std::istringstream no_file;
    auto problem
      = cfg.parse({"--raft.id=2", R"(--raft.members=["a:1","b:2"])",
                   "--raft.election-timeout=3s", "--raft.poll-time=0s"},
                  no_file);
    CHECK(to_string(problem) == to_string(caf::error{}));
  }
  CHECK(cfg.node.id == server_id{2});
  CHECK(cfg.node.members == std::vector<std::string>{"a:1", "b:2"});
  CHECK(cfg.group.election_timeout == 3s);
  CHECK(caf::get_or(cfg, "raft.poll-time", timespan{1s}) == 0s);
  // What is not set keeps its default.
  CHECK(cfg.node.data_dir == node_settings{}.data_dir);
  CHECK(cfg.group.heartbeat_interval == settings{}.heartbeat_interval);
}

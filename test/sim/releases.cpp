// Simulated clusters whose members run different releases.

#include "caf/raft/testing/sim_cluster.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};
constexpr server_id first{1};
constexpr server_id third{3};

/// Three members, of which the third changes its release.
struct mixed_cluster {
  explicit mixed_cluster(uint64_t seed) : sim{settings_with(seed)} {
    sim.start_all();
    REQUIRE(sim.run_until([this] { return bool{sim.leader()}; }, 30s));
    sim.run_for(1s);
  }

  cluster_settings settings_with(uint64_t seed) {
    cluster_settings result;
    result.seed = seed;
    result.log = [this](log_level, std::string_view line) {
      lines.emplace_back(line);
    };
    return result;
  }

  void restart_third(sim_release release) {
    sim.crash(third, crash_kind::process);
    sim.run_for(100ms);
    lines.clear();
    sim.set_release(third, release);
    sim.start(third);
    sim.run_for(10s);
  }

  status status_of(server_id id) {
    std::optional<status> found;
    auto with_connections = true;
    sim.ask_status(
      id, one, [&](const status& x) { found = x; }, with_connections);
    REQUIRE(sim.run_until([&] { return found.has_value(); }, 5s));
    return *found;
  }

  connection_status link(server_id from, server_id to) {
    auto all = status_of(from).symptoms.connections;
    auto i = std::ranges::find(all, to, &connection_status::id);
    REQUIRE(i != all.end());
    return *i;
  }

  auto lines_with(std::string_view part) const {
    return std::ranges::count_if(lines, [&](const std::string& line) {
      return line.find(part) != std::string::npos;
    });
  }

  std::vector<std::string> lines;
  sim_cluster sim;
};

} // namespace

TEST_CASE("a member of the previous release takes part, and shows as 0.3.0") {
  mixed_cluster x{1};
  CHECK(x.status_of(first).version == to_string(this_release));
  CHECK(x.link(first, third).version == to_string(this_release));
  x.restart_third(sim_release::previous);
  CHECK(x.link(first, third).version == "0.3.0");
  CHECK(x.link(third, first).connected);
  CHECK(x.status_of(third).leader == x.sim.leader());
  CHECK(x.lines_with("too old") == 0);
}

TEST_CASE("a member with 0.1.0 is refused in both directions") {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    CAPTURE(seed);
    mixed_cluster x{seed};
    x.restart_third(sim_release::first);
    auto advice = release_problem(library_release{});
    CHECK(x.link(first, third).problem == advice);
    CHECK(x.link(first, third).version.empty());
    CHECK(x.link(third, first).problem.ends_with(advice));
    CHECK(x.lines_with(advice) > 0);
    CHECK_FALSE(x.status_of(third).leader);
    CHECK(x.sim.leader());
    // It is not admitted again, and nobody dials without a pause.
    x.lines.clear();
    x.sim.run_for(10s);
    CHECK(x.lines_with("member 3 connected from") == 0);
    // The others try at most twice a second. The old one answers each attempt
    // with a few of its own.
    CHECK(x.lines_with("the connection from member 1") <= 21);
    CHECK(x.lines_with("the connection from member 2") <= 21);
    CHECK(x.lines_with("the connection from member 3") <= 2 * 21 * 5);
  }
}

TEST_CASE("a refused member is not taken for too old once it is updated") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    mixed_cluster x{seed};
    x.restart_third(sim_release::first);
    x.restart_third(sim_release::previous);
    CHECK(x.lines_with("too old") == 0);
    CHECK(x.link(first, third).connected);
    CHECK(x.link(third, first).connected);
    CHECK(x.status_of(third).leader == x.sim.leader());
  }
}

TEST_CASE("a directory gets the newest format without waiting for others") {
  sim_cluster sim{cluster_settings{}};
  sim.start(first);
  sim.run_for(1s);
  CHECK(sim.disk(first).has_newest_format());
}

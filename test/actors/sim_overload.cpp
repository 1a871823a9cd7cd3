// Clients that write more than the links of a cluster carry.

#include "sim_fixture.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id group{1};

/// The links from the leader, or to it, carry 128 KB a second.
struct overloaded_cluster : sim_cluster {
  std::map<errc, size_t> outcomes;

  explicit overloaded_cluster(bool to_leader) : sim_cluster(make_settings()) {
    start_and_elect(*this);
    run_for(1s);
    auto first = leader(group);
    for (auto id : ids())
      if (id != first)
        network().limit_rate(to_leader ? id : first, to_leader ? first : id,
                             128'000);
  }

  static cluster_settings make_settings() {
    cluster_settings result;
    result.seed = 11;
    return result;
  }

  void write(server_id at, const std::string& value) {
    submit(at, group, request_kind::command, to_bytes("put k " + value), 5s,
           [this](const outcome& x) { ++outcomes[x.code]; });
  }

  /// Writes 8 values of 64 KB a second.
  void write_for(timespan time, bool at_leader) {
    std::string value(64'000, 'x');
    for (auto end = now() + time; now() < end; run_for(125ms)) {
      auto at = leader(group);
      if (!at_leader)
        at = at == ids()[0] ? ids()[1] : ids()[0];
      write(at, value);
    }
  }
};

} // namespace

TEST_CASE("an overloaded cluster commits as much as its links carry and "
          "refuses the rest") {
  overloaded_cluster sim{false};
  auto at_leader = true;
  SUBCASE("for clients of the leader") {
    at_leader = true;
  }
  SUBCASE("for clients of another member") {
    at_leader = false;
  }
  auto first = sim.leader(group);
  // Longer than any request waits. Only the second half is representative.
  sim.write_for(30s, at_leader);
  sim.outcomes.clear();
  sim.write_for(30s, at_leader);
  // A value takes half a second on the link.
  CHECK(sim.outcomes[errc::none] > 45);
  CHECK(sim.outcomes[errc::overloaded] > 100);
  CHECK(sim.outcomes[errc::outcome_unknown] == 0);
  CHECK(sim.leader(group) == first);
  // No commands are left whose clients have given up.
  REQUIRE(sim.run_until([&] { return sim.open_requests() == 0; }, 5s));
  auto committed = sim.view(first).commit_index;
  sim.run_for(10s);
  CHECK(sim.view(first).commit_index == committed);
}

TEST_CASE("commands that queue before the answers of followers do not depose "
          "the leader") {
  overloaded_cluster sim{true};
  auto first = sim.leader(group);
  auto term = sim.view(first).term;
  // Each link would need eight seconds. While a large message arrives, its
  // sender counts as alive, but these are small.
  std::string value(1000, 'x');
  for (int i = 0; i < 1000; ++i)
    for (auto id : sim.ids())
      if (id != first) {
        sim.write(id, value);
        sim.run_for(10us);
      }
  REQUIRE(sim.run_until([&] { return sim.open_requests() == 0; }, 10s));
  CHECK(sim.leader(group) == first);
  CHECK(sim.view(first).term == term);
  CHECK(sim.outcomes[errc::none] > 200);
  CHECK(sim.outcomes[errc::overloaded] > 200);
  CHECK(sim.outcomes[errc::outcome_unknown] == 0);
}

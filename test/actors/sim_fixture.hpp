#pragma once

// The steps that many tests take with a simulated cluster. Each returns when
// the step is done, or fails the test.

#include "caf/raft/core/membership.hpp"
#include "caf/raft/testing/sim_cluster.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <optional>
#include <utility>

namespace caf::raft::testing {

inline cluster_settings seeded(uint64_t seed) {
  cluster_settings result;
  result.seed = seed;
  return result;
}

/// Waits until the group has a leader, and returns it.
inline server_id elected(sim_cluster& sim, group_id group = group_id{1}) {
  REQUIRE(sim.run_until([&] { return bool{sim.leader(group)}; },
                        std::chrono::seconds(30)));
  return sim.leader(group);
}

/// Starts all members, and returns the leader of the first group.
inline server_id start_and_elect(sim_cluster& sim) {
  sim.start_all();
  return elected(sim);
}

/// Sends a request to the first group.
inline outcome outcome_at(sim_cluster& sim, server_id at, request_kind kind,
                          bytes payload, timespan time_left) {
  std::optional<outcome> result;
  sim.submit(at, group_id{1}, kind, std::move(payload), time_left,
             [&](const outcome& x) { result = x; });
  REQUIRE(sim.run_until([&] { return result.has_value(); },
                        time_left + std::chrono::seconds(1)));
  return *result;
}

/// Returns the status of the first group.
inline status status_at(sim_cluster& sim, server_id at) {
  std::optional<status> result;
  sim.ask_status(at, group_id{1}, [&](const status& x) { result = x; });
  REQUIRE(
    sim.run_until([&] { return result.has_value(); }, std::chrono::seconds(1)));
  return *result;
}

/// Changes the members, and waits for new voters.
inline errc change_at(sim_cluster& sim, server_id at, change request,
                      group_id group = group_id{1}) {
  std::optional<errc> result;
  sim.change(at, group, std::move(request), true, std::chrono::seconds(10),
             [&](const members_changed& x) { result = x.code; });
  REQUIRE(sim.run_until([&] { return result.has_value(); },
                        std::chrono::seconds(20)));
  return *result;
}

/// A cluster whose members change.
struct members_fixture {
  explicit members_fixture(cluster_settings cfg) : sim(std::move(cfg)) {
    // nop
  }

  /// Returns the leader's newest configuration; none without a leader.
  configuration members(group_id group = group_id{1}) {
    auto leader = sim.leader(group);
    return leader ? *newest_members(sim.disk(leader), group).value
                  : configuration{};
  }

  /// Checks that the member is a voter under its present incarnation.
  bool votes(server_id id, group_id group = group_id{1}) {
    auto conf = members(group);
    return core::names(conf, {id, sim.disk(id).incarnation()})
           && core::is_voter(conf, id) && !core::is_joint(conf);
  }

  sim_cluster sim;
};

} // namespace caf::raft::testing

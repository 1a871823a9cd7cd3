#pragma once

#include "caf/raft/all.hpp"
#include "caf/raft/testing/sim_catalog.hpp"

#include <doctest/doctest.h>

#include <stdexcept>

/// The state machine and the fixture of the simulations of the catalog.
namespace sharded_test {

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

/// A negative amount makes `apply` throw, after it has changed the state.
struct add {
  int64_t amount = 1;
  std::string ballast{};
};

struct total {};

/// Returns the version that has applied the first command.
struct first_version {};

struct tally_v1 {
  using commands = list<add>;
  using queries = list<total, first_version>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, const add& x) {
    begun_by = std::max<int64_t>(begun_by, 1);
    sum += x.amount;
    ballast += x.ballast;
    if (x.amount < 0)
      throw std::domain_error{"negative"};
    return sum;
  }

  int64_t query(total) const {
    return sum;
  }

  int64_t query(first_version) const {
    return begun_by;
  }

  int64_t sum = 0;
  int64_t begun_by = 0;
  std::string ballast;
};

struct tally : in_machine::next_version<tally_v1> {
  int64_t apply(index_t index, const add& x) {
    begun_by = begun_by == 0 ? 2 : begun_by;
    return tally_v1::apply(index, x);
  }
};

/// The program after version 1 was dropped.
struct tally_alone : tally {
  using version = in_machine::version<2>;
};

} // namespace sharded_test

CAF_RAFT_REGISTER_FROM(raft::first_application_type_id + 1100,
                       sharded_test::tally)

namespace sharded_test {

using catalog_handle = in_catalog::handle_of<tally>;
using door = sim_catalog::door;
using in_actor::task;

inline std::vector<server_id> ids(const std::vector<uint64_t>& xs) {
  return {xs.begin(), xs.end()};
}

/// A cluster whose nodes can be given other programs.
struct sharded_cluster {
  explicit sharded_cluster(in_catalog::options cfg = {}, size_t size = 5,
                           uint64_t seed = 1, uint64_t zone_count = 0)
    : options(std::move(cfg)),
      zones(zone_count),
      all(settings_for(size, seed), [this](server_id id) {
        auto own = options;
        if (zones > 0)
          own.zone = std::to_string(id.value % zones);
        auto result = programs[id] == 0   ? program_of<tally_v1>(own)
                      : programs[id] == 1 ? program_of<tally>(own)
                                          : program_of<tally_alone>(own);
        if (other_machine)
          result.make = other_machine;
        return result;
      }) {
    // nop
  }

  cluster_settings settings_for(size_t size, uint64_t seed) {
    cluster_settings result;
    result.members = size;
    result.seed = seed;
    result.events = [this](const run_event& x) {
      if (auto* y = std::get_if<message_sent>(&x.what))
        sent += y->group != in_catalog::own_group ? 1 : 0;
      if (auto* y = std::get_if<member_failed>(&x.what))
        sim.rules().complain("a node has ended: " + y->why);
    };
    return result;
  }

  /// Repeats a request to the catalog while it has no leader.
  template <class Request>
  auto call(uint64_t at, const Request& x, door by = door::node) {
    auto result = all.ask(server_id{at}, x, by);
    for (auto i = 0; i < 5 && !result && may_pass(result.error()); ++i)
      result = all.ask(server_id{at}, x, by);
    return result;
  }

  static bool may_pass(const failure& x) {
    return x.code == errc::no_leader || x.code == errc::outcome_unknown;
  }

  template <class... Ts>
  result_of<int64_t>
  use(uint64_t at, const std::string& name, const Ts&... xs) {
    return all.ask_group<tally>(server_id{at}, name, xs...);
  }

  in_catalog::overview settle(uint64_t at = 1) {
    return *all.settle(server_id{at}, 120s);
  }

  void restart(server_id id) {
    if (sim.is_up(id))
      sim.crash(id, crash_kind::process);
    sim.start(id);
  }

  /// Restarts a node with its next program.
  void update(server_id id) {
    ++programs[id];
    restart(id);
  }

  /// Checks that the nodes have the data of their groups, and no other.
  void check_disks(uint64_t at = 1) {
    sim.run_for(3s);
    std::map<server_id, size_t> expected;
    for (auto& x : *call(at, in_catalog::list{}))
      for (auto id : x.nodes) {
        CAPTURE(x.name);
        ++expected[id];
        CHECK(newest_members(sim.disk(id), x.id).value->voters == x.nodes);
      }
    for (auto id : sim.ids())
      if (sim.is_up(id))
        CHECK(sim.disk(id).groups().size() == expected[id] + 1);
  }

  in_catalog::options options;
  uint64_t zones;
  /// How often each node was updated.
  std::map<server_id, int> programs;
  /// If set, nodes that start make their state machines with it.
  caf::raft::detail::catalog_factory other_machine;
  /// The number of messages within the groups of the catalog.
  size_t sent = 0;
  sim_catalog all;
  sim_cluster& sim = all.cluster();
};

} // namespace sharded_test

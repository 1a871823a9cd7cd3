#include "caf/raft/testing/swarm.hpp"
#include "caf/raft/testing/swarm/swarm_recovery.hpp"
#include "caf/raft/testing/swarm_faults.hpp"
#include "seeds.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <string>

// CAF_RAFT_SECONDS=T sets how long faults happen, in virtual time.

using namespace caf::raft;
using namespace caf::raft::testing;

namespace {

uint64_t fault_seconds() {
  const auto* value = std::getenv("CAF_RAFT_SECONDS");
  return value == nullptr ? 20 : std::stoull(value);
}

swarm_options options() {
  swarm_options result;
  result.duration = std::chrono::seconds(fault_seconds());
  return result;
}

/// The commands that show a run, and that look for a smaller failure.
std::string examine(uint64_t seed, bool services) {
  auto command = fmt::format("build/raft-scenario --seed {} --seconds {}{}",
                             seed, fault_seconds(),
                             services ? " --services" : "");
  return fmt::format("trace: {} --trace\nshrink: {} --shrink", command,
                     command);
}

void add(swarm_report& to, const swarm_report& x) {
  to.messages += x.messages;
  to.passed += x.passed;
  to.faults += x.faults;
  for (size_t i = 0; i < fault_kinds; ++i)
    to.faults_by_kind[i] += x.faults_by_kind[i];
  to.bytes_sent += x.bytes_sent;
  to.bytes_sent_again += x.bytes_sent_again;
  to.operations += x.operations;
  to.done += x.done;
  to.undecided += x.undecided;
  to.lost += x.lost;
  to.sessions.answered_again += x.sessions.answered_again;
  to.sessions.found_applied += x.sessions.found_applied;
  to.sessions.cancelled += x.sessions.cancelled;
  to.sessions.too_late += x.sessions.too_late;
  for (size_t i = 0; i < x.reads.size(); ++i)
    to.reads[i] += x.reads[i];
  to.priority_transfers += x.priority_transfers;
  to.timers_by_time += x.timers_by_time;
  to.timers_for_clients += x.timers_for_clients;
}

std::string summary(const swarm_report& x, double seconds) {
  auto result = fmt::format(
    "{:.0f} s of virtual time in {:.1f} s of CPU; {} operations, {} done; {} "
    "messages "
    "({:.0f} a second); {} MB of entries and snapshots sent, {:.1f} % of it "
    "again; {} histories undecided; "
    "{} clusters lost; {} faults:",
    std::chrono::duration<double>(x.passed).count(), seconds, x.operations,
    x.done, x.messages, x.messages / seconds, x.bytes_sent / 1'000'000,
    100.0 * x.bytes_sent_again / std::max<uint64_t>(x.bytes_sent, 1),
    x.undecided, x.lost, x.faults);
  for (size_t i = 0; i < fault_kinds; ++i)
    result += fmt::format(" {} {}", to_string(static_cast<fault_kind>(i)),
                          x.faults_by_kind[i]);
  for (size_t i = 0; i < x.reads.size(); ++i)
    if (x.reads[i] > 0)
      result += fmt::format("; {} reads as {}", x.reads[i],
                            to_string(static_cast<read_as::kind>(i)));
  return result;
}

swarm_report run_seeds(const seed_range& seeds, bool services) {
  swarm_report all;
  auto start = std::clock();
  seeds.run([&](uint64_t seed) {
    auto plan = services ? with_services(draw_plan(seed)) : draw_plan(seed);
    try {
      add(all, run_swarm(plan, options()));
    } catch (const std::exception& x) {
      FAIL_CHECK(std::string{x.what()}, "\n", describe(plan), "\n",
                 examine(seed, services));
    }
  });
  auto passed = static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
  MESSAGE(summary(all, passed));
  // A history that takes too long to check proves nothing, so only few are
  // allowed.
  CHECK(all.undecided <= 2 + seeds.size() / 20);
  // The same holds for clusters that lost too many disks at once.
  CHECK(all.lost <= 2 + seeds.size() / 50);
  return all;
}

} // namespace

TEST_CASE("a cluster keeps its promises whatever goes wrong") {
  run_seeds({"swarm", 30}, false);
}

TEST_CASE("services keep their promises whatever goes wrong") {
  seed_range seeds{"services", 10};
  auto all = run_seeds(seeds, true);
  MESSAGE(all.timers_by_time, " timers fired by their time, ",
          all.timers_for_clients, " for clients that were gone; ",
          all.priority_transfers, " transfers for priorities");
  if (!seeds.is_representative())
    return;
  CHECK(std::ranges::min(all.reads) > 0);
  auto& x = all.sessions;
  CHECK(std::min({x.answered_again, x.found_applied, x.cancelled, x.too_late})
        > 0);
  CHECK(std::min(all.timers_by_time, all.timers_for_clients)
        >= (seeds.size() - 1) / 2);
  CHECK(all.priority_transfers > 0);
}

TEST_CASE("the same seed gives the same run") {
  swarm_options how;
  how.duration = std::chrono::seconds(5);
  auto first = run_swarm(draw_plan(7), how);
  auto second = run_swarm(draw_plan(7), how);
  CHECK(first.trace_hash == second.trace_hash);
  CHECK(first.messages == second.messages);
  CHECK(first.passed == second.passed);
  CHECK(run_swarm(draw_plan(8), how).trace_hash != first.trace_hash);
}

TEST_CASE("members that move before the first election find each other") {
  auto plan = draw_plan(65489);
  // Member 1 knows the others only from its configuration.
  plan.cluster.formed = true;
  plan.began_alone = true;
  plan.faults.kinds = {fault_kind::move};
  // Links as fast as when this seed failed.
  plan.cluster.network.bytes_per_second = 10'740'647;
  swarm_options how;
  how.duration = std::chrono::milliseconds(2300);
  CHECK_NOTHROW(run_swarm(plan, how));
}

TEST_CASE("while faults rest, one member may be away, and the others work") {
  sim_cluster sim{cluster_settings{}};
  swarm_faults faults{sim, fault_plan{}};
  sim.start_all();
  faults.start();
  size_t cut_off = 0;
  for (auto i = 0; i < 20; ++i) {
    sim.run_for(std::chrono::seconds(2));
    faults.rest();
    auto id = faults.cut_off();
    cut_off += id ? 1 : 0;
    CHECK_NOTHROW(swarm_recovery(sim, {}).demand_leaders(id));
    CHECK((!id || sim.leader() != id));
    faults.end_rest();
    CHECK(!sim.network().is_cut(server_id{1}, server_id{2}));
  }
  CHECK(cut_off > 0);
  CHECK(cut_off < 20);
}

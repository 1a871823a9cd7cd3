#include "store/support/incidents.hpp"

#include "kvnode/capacity/shares.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <vector>

namespace kvnode::testing {

namespace {

using raft::server_id;
using raft::testing::crash_kind;
using raft::testing::sim_cluster;

/// Returns the voters of the leader that are up, beginning with the leader.
std::vector<server_id> running_voters(sim_cluster& sim) {
  REQUIRE(sim.run_until([&] { return !!sim.leader(); }, 120s));
  std::optional<raft::status> found;
  sim.ask_status(sim.leader(), only_group, [&](auto& x) { found = x; });
  REQUIRE(sim.run_until([&] { return found.has_value(); }, 10s));
  std::vector result{found->id};
  for (auto id : found->members.value->voters)
    if (id != found->id && sim.is_up(id) && !sim.has_ended(id))
      result.push_back(id);
  return result;
}

void fill_all_disks(store_cluster& cluster) {
  constexpr lease_id abandoned = 1;
  auto& sim = cluster.sim;
  for (auto i = 0; i < 60 && !cluster.truth.has_lease(abandoned); ++i) {
    cluster.ask(sim.leader(), grant_lease{abandoned, 12});
    sim.run_for(500ms);
  }
  REQUIRE(cluster.truth.has_lease(abandoned));
  for (auto id : sim.ids())
    sim.fill_disk(id, 1 << 20);
  // Leaders may hand over until they know of all disks, and each gives the full time.
  CHECK_MESSAGE(
    sim.run_until([&] { return !cluster.truth.has_lease(abandoned); }, 60s),
    "with full disks, a lease does not end");
  for (auto id : sim.ids())
    sim.clear_disk(id);
  ++cluster.seen["all disks full"];
}

void stall_all_disks(store_cluster& cluster) {
  auto& sim = cluster.sim;
  for (auto id : sim.ids())
    sim.stall_disk(id);
  sim.run_for(5s + cluster.draw(10) * 1s);
  for (auto id : sim.ids())
    sim.release_disk(id);
  ++cluster.seen["all disks stalled"];
}

void cut_all_power(store_cluster& cluster) {
  auto& sim = cluster.sim;
  auto ids = sim.ids();
  std::erase_if(ids, [&](auto id) { return !sim.is_up(id); });
  for (auto i = 0; i < 5; ++i) {
    for (auto id : ids)
      sim.crash(id, crash_kind::power);
    sim.run_for(cluster.draw(1000) * 1ms);
    for (auto id : ids)
      sim.start(id);
    sim.run_for(cluster.draw(3000) * 1ms);
  }
  ++cluster.seen["blackout"];
}

/// Lets the leader commit more entries than lie between two snapshots.
void write_much(store_cluster& cluster, server_id leader) {
  for (auto i = 0; i < 100; ++i) {
    cluster.ask(leader, transaction{.success = {put_key{"filler", ""}}});
    cluster.sim.run_for(20ms);
  }
}

void damage_what_is_needed(store_cluster& cluster, incident kind) {
  auto& sim = cluster.sim;
  auto voters = running_voters(sim);
  if (voters.size() < 3)
    return;
  auto leader = voters.front();
  auto away = voters.back();
  sim.crash(away, crash_kind::process);
  sim.run_for(3s);
  write_much(cluster, leader);
  if (sim.leader() != leader)
    return sim.start(away);
  auto needed = sim.view(leader).commit_index;
  if (kind == incident::damaged_entry)
    sim.damage(leader, only_group, needed - cluster.draw(50));
  else
    sim.disk(leader).snapshots().damage(only_group);
  sim.start(away);
  CHECK_MESSAGE(
    sim.run_until([&] { return sim.view(away).commit_index >= needed; }, 60s),
    "a member does not catch up");
  REQUIRE_MESSAGE(sim.is_up(leader),
                  "damage ends a leader whose memory is intact");
  ++cluster.seen["damage that the leader meets"];
}

void copy_disputed_state(comparing_cluster& x) {
  auto& sim = x.sim;
  auto voters = running_voters(sim);
  if (voters.size() != 3)
    return;
  sim.crash(voters.back(), crash_kind::process);
  sim.run_for(3s);
  if (sim.leader() == voters.front()) {
    x.diverge(voters.front());
    write_much(x.cluster, voters.front());
  }
  sim.start(voters.back());
  sim.run_for(15s);
  x.seen["disputed state copied"] += x.has_stray_card(voters.back()) ? 1 : 0;
}

} // namespace

raft::settings settings_for(incident x) {
  auto result = raft::testing::settings_with_snapshots();
  result.frees_space = adds_no_data;
  if (x == incident::damaged_entry) {
    result.recent_log_bytes = 0;
    result.snapshot_keep_entries = 1000;
  } else if (x == incident::damaged_snapshot || x == incident::disputed_copy) {
    result.snapshot_keep_entries = 0;
  }
  return result;
}

void go_through(incident x, comparing_cluster& in) {
  switch (x) {
    case incident::full_disks:
      return fill_all_disks(in.cluster);
    case incident::stalled_disks:
      return stall_all_disks(in.cluster);
    case incident::blackouts:
      return cut_all_power(in.cluster);
    case incident::damaged_snapshot:
    case incident::damaged_entry:
      return damage_what_is_needed(in.cluster, x);
    case incident::disputed_copy:
      return copy_disputed_state(in);
  }
}

} // namespace kvnode::testing

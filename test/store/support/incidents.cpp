#include "store/support/incidents.hpp"

#include "kvnode/capacity/shares.hpp"
#include "store/support/rotting_disks.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace kvnode::testing {

namespace {

using raft::server_id;
using raft::testing::crash_kind;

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
  if (!sim.run_until([&] { return !cluster.truth.has_lease(abandoned); },
                     60s)) {
    // The values that were under way may exceed the memory for them, which is tiny here. The
    // members then apply nothing until they have space (docs/operate/capacity.md).
    for (auto id : cluster.running_voters())
      CHECK_MESSAGE(!cluster.process(id)->content->state()->values->has_room(),
                    "with full disks, a lease does not end");
    ++cluster.seen["values beyond the memory of a full disk"];
  }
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
  auto voters = cluster.running_voters();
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
  auto voters = x.cluster.running_voters();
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
  x.seen["disputed state copied"] += x.has_stray_record(voters.back()) ? 1 : 0;
}

void rot_value(store_cluster& cluster) {
  auto& sim = cluster.sim;
  auto voters = cluster.running_voters();
  auto content = cluster.process(voters.back())->content;
  if (voters.size() < 2 || !content->present().expects_values_on_disk)
    return;
  constexpr std::string_view value = "this value will rot";
  auto& files = cluster.values_of(voters.back()).files;
  for (auto i = 0; files.spoil(value) == 0; ++i) {
    REQUIRE_MESSAGE(i < 100, "a value does not reach the disk");
    cluster.ask(sim.leader(),
                transaction{.success = {put_key{"filler", value}}});
    sim.run_for(500ms);
  }
  auto order = content->upkeep().scrubs.give();
  CHECK_MESSAGE(sim.run_until(
                  [&] {
                    return content->upkeep().scrubs.is_done(order)
                           && content->shared_state()->damage.size() == 0;
                  },
                  60s),
                "a damaged value is not repaired");
  cluster.seen["value repaired"] += content->shared_state()->damage.repaired();
}

} // namespace

store_options options_for(incident x) {
  auto result = raft::testing::settings_with_snapshots();
  result.frees_space = adds_no_data;
  if (x == incident::damaged_entry) {
    result.recent_log_bytes = 0;
    result.snapshot_keep_entries = 1000;
  } else if (x == incident::damaged_snapshot || x == incident::disputed_copy) {
    result.snapshot_keep_entries = 0;
  } else if (x == incident::rotten_disks) {
    // Frequent snapshots would mend the damage before the scrubber finds it.
    result.snapshot_entries = 2000;
  }
  return {.kept_garbage = kept_for_watches,
          .group = result,
          .real_files = x == incident::rotten_journal};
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
    case incident::rotten_disks:
      return rot_all_disks(in);
    case incident::rotten_journal:
      return rot_end_of_journal(in.cluster);
    case incident::rotten_value:
      return rot_value(in.cluster);
  }
}

} // namespace kvnode::testing

#include "store/support/incidents.hpp"

#include "kvnode/capacity/shares.hpp"
#include "kvnode/store/paced_view.hpp"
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

/// Returns the size of the values that a member has in its memory although they are compacted.
uint64_t compacted_bytes(const kv_content& x) {
  uint64_t result = 0;
  auto end = x.present().compacted;
  auto count = [&](const key_change& change) {
    if (change.now.modified < end)
      result += change.now.value.size();
  };
  auto go_on = [] { return true; };
  // Only a read from the oldest revision that is kept gives anything.
  for (version_t first{1}; x.read(first, count, go_on).compacted;)
    ++first;
  return result;
}

void stall_snapshots(store_cluster& cluster) {
  auto& sim = cluster.sim;
  auto leader = cluster.running_voters().front();
  cluster.are_snapshots_stalled = true;
  // One that began after the large values would need them, as its history.
  for (auto i = 0; !cluster.with_stalled_snapshot.contains(leader); ++i) {
    REQUIRE_MESSAGE(i < 600, "no snapshot begins");
    sim.snapshot(leader, only_group, 1s, [](auto&) {});
    sim.run_for(100ms);
  }
  auto complete = [&](const store_request& request) {
    auto is_done = std::make_shared<bool>(false);
    cluster.ask(leader, request, [is_done](auto&) { *is_done = true; });
    sim.run_until([&] { return *is_done; }, 2s);
  };
  std::string value(512 << 10, 'v');
  for (size_t i = 0; i * value.size() < 3 * paced_view::slack / 2; ++i) {
    value.replace(0, 4, fmt::format("{:4}", i));
    complete(transaction{.success = {put_key{"filler", value}}});
  }
  complete(transaction{.success = {put_key{"filler", ""}}});
  cluster.truth.allow_compaction(cluster.truth.newest());
  complete(compact_history{cluster.truth.newest()});
  // Commands free the garbage, and a backup that pins it is cut off by then.
  for (auto i = 0; i < 30; ++i) {
    cluster.ask(leader, transaction{.success = {put_key{"filler", ""}}});
    sim.run_for(5ms);
  }
  CHECK_MESSAGE(compacted_bytes(*cluster.process(leader)->content)
                  <= paced_view::slack * 5 / 4,
                "a snapshot that stalls pins all that is written");
  cluster.are_snapshots_stalled = false;
  ++cluster.seen["snapshots stalled"];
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
          .real_files = x == incident::rotten_journal,
          .compares_states = x != incident::stalled_snapshots};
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
    case incident::stalled_snapshots:
      return stall_snapshots(in.cluster);
  }
}

} // namespace kvnode::testing

#include "caf/raft/testing/swarm/swarm_plan_special.hpp"

#include <algorithm>

namespace caf::raft::testing {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

/// Draws a state of several chunks over links on which each chunk takes about
/// an election timeout, and faults after which members need it.
void draw_large_state(random_source& rng, swarm_plan& to) {
  auto& load = to.workload;
  auto& group = to.cluster.group;
  load = {};
  load.clients = 2;
  load.keys = 8;
  load.read_percent = 20;
  load.max_padding = snapshot_chunk_bytes;
  auto takes = group.election_timeout * static_cast<int64_t>(40 + rng() % 100)
               / 100;
  load.usual_pause = takes * static_cast<int64_t>(load.clients);
  load.timeout = 10 * takes;
  to.cluster.network.bytes_per_second = bytes_per_second(snapshot_chunk_bytes,
                                                         takes);
  to.cluster.tls = tls_mode::off;
  to.faults.distance = {};
  group.snapshot_entries = 3 + rng() % 10;
  group.snapshot_keep_entries = 0;
  group.snapshot_window = 2 + rng() % 4;
  add(to.faults, {fault_kind::crash, fault_kind::wipe});
  to.applications.updated_library = true;
}

/// Draws two groups whose clients write more than the links carry, in values of
/// which each takes about an election timeout, and faults after which both need
/// a new leader. With two members, each vote takes a busy link.
void draw_busy_links(random_source& rng, swarm_plan& to) {
  auto& load = to.workload;
  auto& group = to.cluster.group;
  to.cluster.groups = {group_id{1}, group_id{2}};
  to.cluster.members = 2;
  to.quiet_between = true;
  load = {};
  load.clients = 20 + rng() % 20;
  load.keys = 8;
  load.read_percent = 20;
  load.max_padding = 100'000 + rng() % 200'000;
  auto takes = group.election_timeout * static_cast<int64_t>(100 + rng() % 150)
               / 100;
  load.usual_pause = takes;
  load.timeout = 10 * takes;
  to.cluster.network.bytes_per_second = bytes_per_second(load.max_padding,
                                                         takes);
  to.cluster.tls = tls_mode::off;
  to.faults.distance = {};
  to.applications.leader_works = false;
  // Otherwise one group could fill a link for many seconds.
  group.max_inflight_messages = 1 + rng() % 4;
  add(to.faults, {fault_kind::crash, fault_kind::pause});
}

/// Draws two groups of which the first one loses members, so that some servers
/// belong only to the other one. Members of both lose their directories and must
/// be readmitted by both.
void draw_uneven_groups(random_source& rng, swarm_plan& to) {
  to.cluster.groups = {group_id{1}, group_id{2}};
  to.cluster.members = 5 + rng() % 3;
  to.cluster.formed = true;
  to.began_alone = false;
  using kind = fault_kind;
  // Most faults are connections that break, since members judge each other when
  // they connect.
  to.faults.kinds = {kind::remove,
                     kind::demote,
                     kind::promote,
                     kind::wipe,
                     kind::wipe,
                     kind::wipe,
                     kind::crash,
                     kind::break_connection,
                     kind::break_connection};
  to.faults.votes_change_in_last_group = true;
  to.faults.usual_gap = milliseconds(100 + rng() % 200);
  to.faults.longest = milliseconds(100 + rng() % 400);
  to.faults.distance = {};
}

/// Draws two groups that can do without two members in the end, when one loses
/// its directory and another one stops a group.
void draw_readmission(random_source& rng, swarm_plan& to) {
  to.cluster.groups = {group_id{1}, group_id{2}};
  to.cluster.members = 5 + rng() % 3;
  to.cluster.formed = true;
  to.began_alone = false;
  to.ends_with_readmission = true;
  // Without two members, the others may need longer than this for an election.
  to.faults.distance = {};
  std::erase_if(to.faults.kinds, [](fault_kind x) {
    return x >= first_change || x == fault_kind::rot;
  });
}

/// Draws disks that take longer than an election timeout for a large value,
/// although they are as fast as members expect.
void draw_slow_disks(random_source& rng, swarm_plan& to) {
  auto& group = to.cluster.group;
  to.cluster.disk_bytes_per_second = (9 + rng() % 4) * 1'000'000;
  to.cluster.write_through = false;
  to.cluster.real_files = false;
  group.election_timeout = milliseconds(150 + rng() % 100);
  group.heartbeat_interval = milliseconds(20);
  group.max_command_bytes = 8 << 20;
  to.cluster.network.bytes_per_second = 0;
  to.cluster.network.max_latency = milliseconds(1);
  to.faults.distance = {};
}

/// Draws four groups that are asleep most of the time, and the faults that sleepers
/// have to notice.
void draw_sleeping_groups(random_source& rng, swarm_plan& to) {
  to.cluster.groups = {group_id{1}, group_id{2}, group_id{3}, group_id{4}};
  to.quiet_between = true;
  to.workload.clients = 1 + rng() % 2;
  to.workload.usual_pause = 2 * to.cluster.group.election_timeout;
  to.workload.rush_gap = {};
  to.workload.rush_operations = 0;
  // `while_leading` cannot stop the work of a suspended process.
  to.applications.leader_works = false;
  using kind = fault_kind;
  add(to.faults, {kind::crash, kind::pause, kind::transfer, kind::one_way_cut,
                  kind::break_connection, kind::stop_group});
}

} // namespace

bool chance(random_source& rng, unsigned percent) {
  return rng() % 100 < percent;
}

bool has(const fault_plan& faults, fault_kind kind) {
  auto& all = faults.kinds;
  return std::find(all.begin(), all.end(), kind) != all.end();
}

void add(fault_plan& faults, std::initializer_list<fault_kind> kinds) {
  for (auto x : kinds)
    if (!has(faults, x))
      faults.kinds.push_back(x);
}

size_t bytes_per_second(size_t bytes, timespan time) {
  return bytes * static_cast<size_t>(timespan{seconds(1)}.count())
         / static_cast<size_t>(time.count());
}

void draw_special(random_source& rng, swarm_plan& to) {
  switch (to.seed % 32) {
    case 5:
      return draw_uneven_groups(rng, to);
    case 11:
      return draw_large_state(rng, to);
    case 13:
      return draw_slow_disks(rng, to);
    case 21:
      return draw_busy_links(rng, to);
    case 29:
      return draw_readmission(rng, to);
    case 31:
      return draw_sleeping_groups(rng, to);
    default:
      return;
  }
}

} // namespace caf::raft::testing

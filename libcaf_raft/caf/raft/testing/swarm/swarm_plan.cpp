#include "caf/raft/testing/swarm_plan.hpp"
#include "caf/raft/net/transport.hpp"

#include "caf/raft/testing/swarm/swarm_plan_special.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace caf::raft::testing {

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::array<std::string_view, fault_kinds> names{
  "crash",
  "power",
  "power-of-all",
  "pause",
  "clock",
  "transfer",
  "isolate",
  "one-way-cut",
  "two-way-cut",
  "split",
  "bridge",
  "slow-link",
  "break",
  "abandon",
  "garble",
  "stranger",
  "stall-disk",
  "slow-disk",
  "stall-reader",
  "fail-disk",
  "full-disk",
  "rot",
  "wipe",
  "stop",
  "rolling-restart",
  "other-settings",
  "move",
  "other-tls",
  "stop-group",
  "add",
  "remove",
  "demote",
  "promote",
  "replace",
};

size_t draw_members(random_source& rng) {
  constexpr std::array<size_t, 12> sizes{3, 3, 3, 3, 3, 3, 5, 5, 5, 4, 6, 7};
  return sizes[rng() % sizes.size()];
}

/// Draws the limits of replication and of open requests.
void draw_limits(random_source& rng, settings& result) {
  if (chance(rng, 50))
    result.max_append_entries = 1 + rng() % 16;
  if (chance(rng, 50))
    result.max_append_bytes = 64 + rng() % 1000;
  if (chance(rng, 50))
    result.max_inflight_messages = 1 + rng() % 4;
  if (chance(rng, 25))
    result.max_inflight_bytes = 64 + rng() % 2000;
  if (chance(rng, 50)) {
    result.min_pipelined_entries = 1 + rng() % 4;
    result.min_pipelined_bytes = 1 + rng() % 200;
  }
  // Small values make members read old entries from the disk.
  if (chance(rng, 50))
    result.recent_log_bytes = rng() % 10'000;
  if (chance(rng, 25))
    result.max_open_requests = 1 + rng() % 4;
}

settings draw_settings(random_source& rng) {
  settings result;
  result.heartbeat_interval = milliseconds(10 + rng() % 90);
  result.election_timeout = result.heartbeat_interval * (3 + rng() % 10);
  result.pre_vote = !chance(rng, 25);
  result.check_quorum = !chance(rng, 25);
  result.request_timeout = seconds(2);
  draw_limits(rng, result);
  return result;
}

network_conditions draw_network(random_source& rng) {
  network_conditions result;
  result.min_latency = microseconds(20 + rng() % 200);
  result.max_latency = microseconds(200 + rng() % 20'000);
  result.split_percent = rng() % 50;
  if (chance(rng, 30))
    result.slow_permille = 1 + rng() % 100;
  if (chance(rng, 30))
    result.loss_permille = 1 + rng() % 50;
  result.resend_after = milliseconds(5 + rng() % 200);
  return result;
}

cluster_settings draw_cluster(random_source& rng, uint64_t seed) {
  cluster_settings result;
  result.max_clock_offset = std::chrono::seconds(1000);
  result.seed = seed;
  result.members = draw_members(rng);
  result.group = draw_settings(rng);
  result.formed = !chance(rng, 25);
  result.network = draw_network(rng);
  result.min_sync = microseconds(10 + rng() % 1000);
  result.max_sync = result.min_sync + microseconds(rng() % 10'000);
  result.max_drift_ppm = chance(rng, 50) ? 100 : 20'000;
  if (chance(rng, 20))
    result.groups = {group_id{1}, group_id{2}};
  // An election takes several times the latency of network and disk.
  auto& timeout = result.group.election_timeout;
  timeout = std::max(timeout,
                     10 * (result.network.max_latency + result.max_sync));
  return result;
}

/// Draws snapshots so frequent that members need one after a short absence.
void draw_snapshots(random_source& rng, settings& group) {
  if (chance(rng, 30))
    return;
  group.snapshot_entries = 3 + rng() % 60;
  group.snapshot_keep_entries = rng() % 10;
  group.snapshot_window = 1 + rng() % 4;
}

/// Draws changes of the members of the first group. Other groups keep theirs,
/// so that groups differ.
void draw_changes(random_source& rng, swarm_plan& to) {
  if (chance(rng, 40))
    return;
  auto percent = static_cast<unsigned>(20 + rng() % 81);
  for (auto i = static_cast<size_t>(first_change); i < fault_kinds; ++i)
    if (chance(rng, percent))
      to.faults.kinds.push_back(static_cast<fault_kind>(i));
}

void draw_storage(random_source& rng, cluster_settings& to) {
  to.real_files = chance(rng, 25);
}

fault_plan draw_faults(random_source& rng) {
  fault_plan result;
  auto percent = static_cast<unsigned>(10 + rng() % 60);
  for (size_t i = 0; i < static_cast<size_t>(first_restart); ++i)
    if (chance(rng, percent))
      result.kinds.push_back(static_cast<fault_kind>(i));
  if (result.kinds.empty())
    result.kinds.push_back(fault_kind::crash);
  result.usual_gap = milliseconds(100 + rng() % 1500);
  result.longest = milliseconds(200 + rng() % 4000);
  result.abrupt_percent = rng() % 100;
  return result;
}

workload_plan draw_workload(random_source& rng) {
  workload_plan result;
  result.clients = 1 + rng() % 10;
  result.keys = 1 + rng() % 5;
  result.usual_pause = milliseconds(5 + rng() % (rng() % 2 == 0 ? 40 : 400));
  result.read_percent = 10 + rng() % 80;
  result.conditional_percent = rng() % 60;
  if (chance(rng, 30))
    result.max_padding = 1 + rng() % 2000;
  result.roam_percent = chance(rng, 50) ? 100 : rng() % 100;
  result.timeout = milliseconds(300 + rng() % 3000);
  return result;
}

/// Draws members so far apart that a round trip takes from a fifth of an
/// election timeout to one and a half.
void draw_distance(random_source& rng, swarm_plan& to) {
  if (chance(rng, 15))
    to.faults.distance = to.cluster.group.election_timeout
                         * static_cast<int64_t>(10 + rng() % 65) / 100;
}

/// Draws links on which a large value takes from a twentieth of an election
/// timeout to one and a half, and clients that write about as much as the links
/// carry.
void draw_bandwidth(random_source& rng, swarm_plan& to) {
  if (!chance(rng, 20))
    return;
  auto& group = to.cluster.group;
  auto& load = to.workload;
  load.max_padding = 4096 << rng() % 7;
  auto takes = group.election_timeout * static_cast<int64_t>(5 + rng() % 150)
               / 100;
  // Heartbeats must get through easily.
  auto least = bytes_per_second(2000, group.heartbeat_interval);
  to.cluster.network.bytes_per_second
    = std::max(least, bytes_per_second(load.max_padding, takes));
  load.usual_pause = std::max(load.usual_pause,
                              takes * static_cast<int64_t>(load.clients));
}

/// Makes slow links fast enough for a part of what the clients write:
/// - a tenth of a rush of one group before the next one starts. Members must
///   refuse the rest instead of forwarding it;
/// - a value of several megabytes in half a second, since everything waits for
///   it.
void fit_bandwidth(swarm_plan& to) {
  auto& rate = to.cluster.network.bytes_per_second;
  if (rate == 0)
    return;
  auto& load = to.workload;
  // Values have half of the maximal length on average.
  constexpr size_t overhead = 300;
  auto operation = load.max_padding / 2 + overhead;
  if (load.rush_operations > 0)
    rate = std::max(
      rate, bytes_per_second(load.clients * load.rush_operations * operation,
                             10 * load.rush_gap));
  if (load.large_values > 0)
    rate = std::max<size_t>(rate, 10'000'000);
}

/// Draws restarts in order, as operators do them.
void draw_restarts(random_source& rng, fault_plan& to) {
  for (auto x : {fault_kind::stop, fault_kind::rolling_restart,
                 fault_kind::other_settings})
    if (chance(rng, 25))
      to.kinds.push_back(x);
}

/// Draws so many concurrent clients that commands wait for each other, share
/// messages, overtake large ones and reach the limits of open requests.
void draw_rush(random_source& rng, swarm_plan& to) {
  if (!chance(rng, 20))
    return;
  auto& work = to.workload;
  work.clients = 10 + rng() % 70;
  work.keys = 10 + rng() % 40;
  work.rush_gap = milliseconds(1000 + rng() % 4000);
  work.rush_operations = 2 + rng() % 15;
  // Group commit pays off if batches are fast.
  if (chance(rng, 50)) {
    to.cluster.network.min_latency = microseconds(20);
    to.cluster.network.max_latency = microseconds(100 + rng() % 400);
    to.cluster.max_sync = to.cluster.min_sync + microseconds(rng() % 500);
    work.rush_operations += 30;
  }
  // Higher rates find no more errors but would take most of the time of all
  // seeds.
  constexpr int64_t operations_per_second = 300;
  auto operations = static_cast<int64_t>(work.clients * work.rush_operations);
  work.rush_gap = std::max<timespan>(work.rush_gap, seconds(operations)
                                                      / operations_per_second);
  auto& group = to.cluster.group;
  if (chance(rng, 50))
    group.max_open_requests = 5 + rng() % 100;
  if (chance(rng, 25))
    group.max_open_bytes = 500 + rng() % 10'000;
}

/// Draws what clients and operators do occasionally.
void draw_seldom_done(random_source& rng, swarm_plan& to) {
  if (chance(rng, 25))
    to.faults.kinds.push_back(fault_kind::move);
  if (chance(rng, 50))
    to.workload.local_percent = 1 + rng() % 50;
  // On slow links everything would wait for them.
  if (chance(rng, 10) && to.cluster.network.bytes_per_second == 0)
    to.workload.long_percent = 1 + rng() % 20;
  to.quiet_between = chance(rng, 25);
  // If groups have different members, a server that was removed from one of
  // them and lost its directory is readmitted by the members of the other.
  if (to.cluster.groups.size() > 1 && chance(rng, 50))
    for (auto x : {fault_kind::remove, fault_kind::wipe})
      if (!has(to.faults, x))
        to.faults.kinds.push_back(x);
}

/// Draws encrypted connections. Not over distances where their handshake, of
/// three round trips, would not end in time.
void draw_tls(random_source& rng, swarm_plan& to) {
  auto wanted = chance(rng, 30);
  auto mode = chance(rng, 50) ? tls_mode::required : tls_mode::optional;
  if (wanted && 7 * to.faults.distance < handshake_timeout)
    to.cluster.tls = mode;
}

void draw_applications(random_source& rng, swarm_plan& to) {
  auto& x = to.applications;
  x.subscribers = chance(rng, 30);
  x.monitoring = chance(rng, 40);
  // Over long distances, the work would end with its lease again and again.
  auto may_work = !has(to.faults, fault_kind::pause)
                  && !has(to.faults, fault_kind::clock)
                  && to.faults.distance == timespan{};
  x.leader_works = chance(rng, 50) && may_work;
  x.remote_clients = chance(rng, 20);
  x.two_releases = to.seed % 4 == 2;
  x.unknown_commands = to.seed % 8 == 3;
  x.updated_library = to.seed % 8 == 7;
  x.machines_on_disk = to.seed % 16 == 12;
  // Each member gets a clock of its own in place of this one.
  if (chance(rng, 30))
    to.cluster.group.wall_clock = [] { return wall_time{}; };
  if (to.cluster.tls != tls_mode::off)
    to.faults.kinds.push_back(fault_kind::other_tls);
}

void draw_incident(swarm_plan& to) {
  random_source rng{to.seed * 0xa0761d6478bd642f};
  constexpr auto kinds = static_cast<uint64_t>(incident::full_follower);
  if (chance(rng, 30) && !to.ends_with_move && !to.ends_with_readmission)
    to.ends_with = static_cast<incident>(1 + rng() % kinds);
}

} // namespace

settings draw_other_settings(random_source& rng, const settings& usual) {
  auto result = usual;
  // The heartbeat interval only shrinks and the election timeout only grows, so
  // that leaders always send heartbeats often enough for every member.
  auto percent = [&](timespan x, uint64_t from, uint64_t to) {
    return x * static_cast<int64_t>(from + rng() % (to - from + 1)) / 100;
  };
  result.heartbeat_interval = percent(usual.heartbeat_interval, 50, 100);
  result.election_timeout = percent(usual.election_timeout, 100, 200);
  result.pre_vote = chance(rng, 50);
  result.check_quorum = chance(rng, 50);
  draw_limits(rng, result);
  draw_snapshots(rng, result);
  return result;
}

std::string_view to_string(fault_kind kind) {
  return names[static_cast<size_t>(kind)];
}

std::optional<fault_kind> find_fault_kind(std::string_view name) {
  auto i = std::find(names.begin(), names.end(), name);
  if (i == names.end())
    return std::nullopt;
  return static_cast<fault_kind>(i - names.begin());
}

swarm_plan draw_plan(uint64_t seed) {
  // Not seeded like the cluster itself, which would draw the same numbers.
  random_source rng{seed * 0x9e3779b97f4a7c15};
  swarm_plan result;
  result.seed = seed;
  result.cluster = draw_cluster(rng, seed);
  result.faults = draw_faults(rng);
  result.workload = draw_workload(rng);
  result.cluster.write_through = chance(rng, 50);
  if (chance(rng, 30))
    result.cluster.network.repeat_permille = 1 + rng() % 50;
  draw_snapshots(rng, result.cluster.group);
  draw_changes(rng, result);
  draw_distance(rng, result);
  draw_bandwidth(rng, result);
  // Large values take much time, so only few runs have them.
  if (seed % 16 == 3) {
    result.workload.large_values = 2;
    result.cluster.group.max_command_bytes = 8 << 20;
  }
  result.began_alone = result.cluster.formed && chance(rng, 50);
  // Later additions draw from sources of their own, so that earlier draws of a
  // seed stay the same.
  random_source more{seed * 0xbf58476d1ce4e5b9};
  draw_restarts(more, result.faults);
  draw_rush(more, result);
  draw_storage(more, result.cluster);
  random_source newest{seed * 0x94d049bb133111eb};
  draw_seldom_done(newest, result);
  fit_bandwidth(result);
  draw_tls(newest, result);
  random_source latest{seed * 0xd6e8feb86659fd93};
  draw_applications(latest, result);
  if (result.cluster.groups.size() > 1 && chance(latest, 50))
    result.faults.kinds.push_back(fault_kind::stop_group);
  draw_special(latest, result);
  if (chance(latest, 30))
    result.workload.barrier_percent = 10 + latest() % 91;
  result.ends_with_move = seed % 8 == 1;
  draw_incident(result);
  return result;
}

std::string describe(const swarm_plan& plan) {
  auto ms = [](timespan x) { return x / milliseconds(1); };
  auto& group = plan.cluster.group;
  auto distance = ms(plan.faults.distance);
  auto per_second = [](const char* what, size_t bytes) {
    return bytes == 0 ? "" : fmt::format("{} {} KB/s", what, bytes / 1000);
  };
  auto result = fmt::format(
    "{} members{}, {} group(s), heartbeat {} ms, election timeout {} ms{}{}, "
    "a snapshot every {} entries, "
    "latency up to {} ms{}{}, {} clients{}, {} keys, faults every {} ms:",
    plan.cluster.members, plan.cluster.formed ? "" : " (unformed)",
    plan.cluster.groups.size(), ms(group.heartbeat_interval),
    ms(group.election_timeout), group.pre_vote ? "" : ", no pre-vote",
    group.check_quorum ? "" : ", no check-quorum", group.snapshot_entries,
    ms(plan.cluster.network.max_latency),
    distance == 0 ? "" : fmt::format(" and {} ms more", distance),
    per_second(",", plan.cluster.network.bytes_per_second)
      + per_second(", disks with", plan.cluster.disk_bytes_per_second),
    plan.workload.clients,
    plan.workload.rush_operations > 0 ? " at a time" : "", plan.workload.keys,
    ms(plan.faults.usual_gap));
  for (auto x : plan.faults.kinds)
    result += fmt::format(" {}", to_string(x));
  auto& uses = plan.applications;
  std::array<std::pair<bool, std::string_view>, 11> others{{
    {plan.cluster.real_files, "logs in real files"},
    {plan.cluster.tls != tls_mode::off, "TLS"},
    {group.wall_clock != nullptr, "times in the log"},
    {uses.two_releases, "two releases of the application"},
    {uses.updated_library, "members of the previous release"},
    {uses.unknown_commands, "unknown commands"},
    {uses.subscribers, "subscribers"},
    {uses.leader_works, "work of the leader"},
    {uses.remote_clients, "remote clients"},
    {uses.monitoring, "monitoring"},
    {uses.machines_on_disk, "machines with disks"},
  }};
  for (auto& [is_used, name] : others)
    if (is_used)
      result += fmt::format("; {}", name);
  return result;
}

} // namespace caf::raft::testing

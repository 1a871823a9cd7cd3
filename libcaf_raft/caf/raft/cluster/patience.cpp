#include "caf/raft/cluster/patience.hpp"

#include "caf/raft/cluster/awaited_snapshot.hpp"
#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/cluster/placement.hpp"
#include "caf/raft/data/snapshot.hpp"

#include <fmt/format.h>

namespace caf::raft::in_catalog {

namespace {

// In seconds, or in election timeouts if these are longer.
constexpr int stuck_disk_after = 10;
constexpr int stalled_voter_after = 10;
constexpr int broken_link_after = 10;
constexpr int late_start_after = 10;
constexpr int stuck_move_after = 30;
constexpr int next_try_after = 120;

/// Keeps one command small.
constexpr size_t max_places_at_once = 128;

timespan stretched(int seconds, timespan election_timeout) {
  return seconds
         * std::clamp<timespan>(election_timeout, std::chrono::seconds(1),
                                std::chrono::hours(24));
}

/// Returns the nodes whose members are to become voters.
std::set<server_id> awaited_nodes(const table& state, const record& group) {
  std::set<server_id> result;
  for (auto id : state.details_of(group.name).wanted)
    if (core::find_member(group.members, id) == nullptr)
      result.insert(id);
  for (auto& x : group.members.members)
    if (x.promote)
      result.insert(x.id);
  return result;
}

member_progress progress_of(const status& leader, server_id id) {
  member_progress result;
  result.awaited_bytes = awaited_snapshot_bytes(leader, id).value_or(0);
  for (auto& x : leader.peers)
    if (x.id == id)
      result.match_index = x.match_index;
  for (auto& x : leader.symptoms.snapshots_sent)
    if (x.to == id)
      result.stored_chunks = x.stored;
  return result;
}

/// A node without groups has nothing to say to the other followers of the catalog.
bool sends_node_heartbeats(const table& state, server_id id) {
  return answers(state, id) && state.load.contains(id) && state.load.at(id) > 0;
}

std::string why_stalled(const status& leader, server_id id) {
  auto& own = leader.symptoms;
  if (awaits_snapshot(leader, id)
      && (own.snapshot_bytes || !own.snapshot_problem.empty()))
    return fmt::format("the member waits for a snapshot that makes no progress "
                       "at node {}: run kvctl explain for this group there",
                       leader.id.value);
  auto needs_snapshot = std::ranges::count(leader.symptoms.snapshots_sent, id,
                                           &snapshot_transfer::to)
                        > 0;
  return fmt::format(
    "the member does not store the {} that it needs: check its "
    "disk space, and its connection to node {}",
    needs_snapshot ? "snapshot" : "entries", leader.id.value);
}

} // namespace

std::string disk_problem_of(const status& own) {
  auto limit = stretched(stuck_disk_after, own.symptoms.election_timeout);
  if (own.trouble.empty() && own.symptoms.log_waits > limit)
    return "the disk is stuck: it stores nothing although writes wait";
  return own.trouble;
}

bool follows_catalog(const status& own) {
  // Without commits, no report of a fault gets into the table.
  if (own.symptoms.commit_waits > 3 * own.symptoms.election_timeout)
    return false;
  return reaches_leader(own) && own.waiting_for.empty()
         && !own.symptoms.is_machine_stuck && disk_problem_of(own).empty();
}

timespan patience_with_start(const options& cfg) {
  return stretched(late_start_after, cfg.groups.election_timeout);
}

// -- progress_watch -----------------------------------------------------------

progress_watch::progress_watch(const options& cfg)
  : patience_(stretched(stuck_move_after, cfg.groups.election_timeout)) {
  // A move pauses after each piece, to keep to its rate.
  auto piece
    = std::max<size_t>({snapshot_chunk_bytes, cfg.groups.max_append_bytes,
                        cfg.groups.max_command_bytes});
  if (auto rate = cfg.placement.move_bytes_per_second; rate > 0)
    patience_ += std::chrono::seconds(piece / rate);
}

bool progress_watch::is_needed(const table& state, const record& group) {
  return state.runs_version_3 && !awaited_nodes(state, group).empty();
}

avoid_nodes progress_watch::look(const table& state, const record& group,
                                 const status& own, time_point now) {
  avoid_nodes result;
  auto before = std::exchange(marks_, {});
  if (own.role != role_name::leader)
    return result;
  for (auto id : awaited_nodes(state, group)) {
    // The plan has rules of its own for nodes that are down.
    if (id == own.id || !answers(state, id) || state.avoids(group.id, id))
      continue;
    auto reached = progress_of(own, id);
    auto& x = marks_[id] = {reached, now};
    // A member that has all entries waits only for the others, unless it cannot apply them.
    auto machine = state.details_of(group.name, id).machine;
    auto has_failed = !machine.problem.empty() && !may_be_slow(machine)
                      && own.machine_version.problem.empty();
    // A snapshot that fails again and again gets no further than before.
    if (before.contains(id)
        && (has_failed
            || (reached <= before.at(id).best
                && reached.match_index < own.last_index)))
      x = before.at(id);
    if (now - x.since < patience_)
      continue;
    auto reason = fmt::format("the new member at node {} has made no progress",
                              id.value);
    if (auto health = judge_group(state, group);
        health.members.contains(id) && is_broken(health.members.at(id)))
      reason = describe_member(state, group, id, health.members.at(id));
    result.begun.push_back({group.name, group.id, id, std::move(reason)});
  }
  return result;
}

// -- stall_watch --------------------------------------------------------------

stall_watch::stall_watch(const options& cfg)
  : patience_(stretched(stalled_voter_after, cfg.groups.election_timeout)) {
  // nop
}

std::optional<report_stalled>
stall_watch::look(const table& state, const record& group, const status& own,
                  time_point now) {
  auto before = std::exchange(marks_, {});
  auto expected
    = std::exchange(expected_, std::nullopt).value_or(own.last_index);
  if (own.role != role_name::leader || !state.runs_version_3)
    return std::nullopt;
  expected_ = own.last_index;
  report_stalled result{group.name, group.id};
  auto known = state.stalled.contains(group.id) ? state.stalled.at(group.id)
                                                : result.voters;
  auto health = judge_group(state, group);
  for (auto& peer : own.peers) {
    auto id = peer.id;
    if (!core::is_voter(group.members, id) || peer.match_index >= expected)
      continue;
    // Progress does not clear it: each new attempt at a snapshot may store a few chunks.
    if (known.contains(id))
      result.voters[id] = known.at(id);
    // A fault of a whole node is known already, and must not cost a report for each group.
    if (health.members.at(id) <= member_state::stalled)
      continue;
    auto& x = marks_[id] = {progress_of(own, id), now};
    if (before.contains(id) && x.best <= before.at(id).best)
      x = before.at(id);
    if (now - x.since >= patience_)
      result.voters[id] = why_stalled(own, id);
  }
  return result.voters == known ? std::nullopt : std::optional{result};
}

// -- link_watch ---------------------------------------------------------------

link_watch::link_watch(const options& cfg)
  : patience_(stretched(broken_link_after, cfg.catalog.election_timeout)) {
  // nop
}

std::optional<report_links>
link_watch::look(const table& state, const status& own, time_point now) {
  auto before = std::exchange(links_, {});
  // A node that was held up has yet to read what the others have sent.
  auto step = std::min<timespan>(now - std::exchange(last_look_, now),
                                 patience_ / broken_link_after);
  if (!state.runs_version_3 || !follows_catalog(own))
    return std::nullopt;
  report_links result{own.id};
  auto known = state.broken_links.contains(own.id)
                 ? state.broken_links.at(own.id)
                 : result.broken;
  for (auto& x : own.symptoms.connections) {
    if (!sends_node_heartbeats(state, x.id))
      continue;
    auto& seen = links_[x.id] = {x.traffic.received_bytes};
    auto last = before.contains(x.id) ? before.at(x.id) : seen;
    if (x.connected && seen.received_bytes != last.received_bytes)
      continue;
    seen.silence = last.silence + step;
    // The report of an earlier run holds until the link is seen working.
    if (seen.silence >= patience_ || known.contains(x.id))
      result.broken.insert(x.id);
  }
  return result.broken == known ? std::nullopt : std::optional{result};
}

// -- fault_watch --------------------------------------------------------------

void fault_watch::look(const table& state, time_point now) {
  auto faults = std::exchange(faults_, {});
  for (auto& [name, group] : state.records) {
    auto health = judge_group(state, group);
    // If no member works, the nodes are hardly to blame.
    if (!health.can_heal())
      continue;
    for (auto [id, x] : health.members) {
      if (!is_broken(x))
        continue;
      place key{group.id, id};
      auto is_new = std::ranges::count(present_nodes(group.members), id) == 0
                    && state.details_of(name).reason != move_reason::requested
                    && !may_be_slow(state.details_of(name, id).machine);
      faults_[key]
        = {{name, group.id, id, describe_member(state, group, id, x)},
           faults.contains(key) ? faults.at(key).since : now,
           is_new};
    }
  }
  auto known = std::exchange(avoided_since_, {});
  for (auto& [group, nodes] : state.avoided)
    for (auto& [id, x] : nodes) {
      place key{group, id};
      avoided_since_[key]
        = known.contains(key) && !faults.contains(key) ? known.at(key) : now;
    }
}

avoid_nodes fault_watch::due(const table& state, const options& cfg,
                             time_point now) const {
  avoid_nodes result;
  if (!state.runs_version_3)
    return result;
  auto limit = state.rules.replace_after;
  for (auto& [key, x] : faults_)
    if (!state.avoids(key.first, key.second)
        && (x.is_new || (limit > timespan{} && now - x.since >= limit))
        && result.begun.size() < max_places_at_once)
      result.begun.push_back(x.where);
  auto pause = stretched(next_try_after, cfg.groups.election_timeout);
  for (auto& [key, since] : avoided_since_)
    if (!faults_.contains(key) && now - since >= pause
        && result.ended.size() < max_places_at_once)
      result.ended.push_back({{}, key.first, key.second});
  return result;
}

} // namespace caf::raft::in_catalog

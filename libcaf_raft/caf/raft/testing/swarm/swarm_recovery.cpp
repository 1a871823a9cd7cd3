#include "caf/raft/testing/swarm/swarm_recovery.hpp"

#include "caf/raft/cluster/send_window.hpp"
#include "caf/raft/core/change_plan.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/testing/describe.hpp"
#include "caf/raft/testing/swarm.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

namespace caf::raft::testing {

using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

/// The last entry of a log. If a snapshot replaces the whole log, the last
/// entry of the snapshot.
entry_id last_of(const sim_disk::group_log* log) {
  if (log == nullptr)
    return {};
  return log->log.empty() ? log->base : log->log.back().id();
}

/// Returns how many entries of a log another one lacks.
uint64_t lacking(const sim_disk::group_log& all,
                 const sim_disk::group_log* other) {
  auto is_shared = [other](const entry& x) {
    const auto* found = other ? other->find(x.index()) : nullptr;
    return found ? found->id() == x.id()
                 : other && x.index() <= other->base.index;
  };
  return all.log.size()
         - static_cast<uint64_t>(std::ranges::count_if(all.log, is_shared));
}

/// Returns how many entries of a log the members lack, all together.
uint64_t lacking_at_all(sim_cluster& sim, group_id group,
                        const sim_disk::group_log& all) {
  uint64_t result = 0;
  for (auto id : sim.ids())
    result += lacking(all, sim.disk(id).find(group));
  return result;
}

/// Returns how long the followers of a leader may need for the uncommitted entries
/// that they lack, if its settings allow only few entries in each round trip.
timespan time_for_backlog(sim_cluster& sim, group_id group) {
  auto leader = sim.leader(group);
  const auto& cfg = sim.settings_of(leader);
  const auto* log = sim.disk(leader).find(group);
  settings usual;
  auto has_few_bytes = cfg.max_inflight_bytes < usual.max_inflight_bytes;
  if (log == nullptr
      || (cfg.max_inflight_messages >= usual.max_inflight_messages
          && !has_few_bytes))
    return {};
  uint64_t backlog = 0;
  for (auto id : sim.ids())
    if (sim.is_up(id))
      backlog = std::max(backlog, lacking(*log, sim.disk(id).find(group)));
  auto last = log->last_index();
  auto committed = std::min(last, sim.view(leader, group).commit_index);
  backlog = std::min(backlog, last.value - committed.value);
  // One entry may fill a message, or all bytes that may be under way.
  auto trips = has_few_bytes ? backlog : backlog / cfg.max_inflight_messages;
  auto round_trip = 2 * sim.network().conditions().max_latency + sim.max_sync();
  return round_trip * static_cast<int64_t>(trips);
}

/// Returns the bytes per second that docs/known_bugs.md demands of a link: the first
/// window of a connection in a third of an election timeout.
size_t least_rate(const settings& cfg) {
  return static_cast<size_t>(3 * timespan{seconds(send_window::initial)}
                             / cfg.election_timeout);
}

/// Checks that a leader keeps its leadership while a value takes longer than an
/// election timeout to arrive, or to be stored.
void demand_steady_leader(sim_cluster& sim, group_id group,
                          const std::function<bool()>& all_have_it) {
  auto rate = sim.network().conditions().bytes_per_second;
  if (rate == 0)
    rate = sim.disk_bytes_per_second();
  auto& cfg = sim.usual_settings();
  auto size = rate * static_cast<size_t>(cfg.election_timeout.count() * 3 / 2)
              / static_cast<size_t>(timespan{seconds(1)}.count());
  size = std::min(size, cfg.max_command_bytes / 2);
  // A window that has grown may be too large for such a timeout (docs/known_bugs.md).
  // After a rest, it begins anew.
  if (sim.network().conditions().bytes_per_second > 0
      && cfg.election_timeout < milliseconds(150))
    sim.run_for(seconds(2));
  auto leader = sim.leader(group);
  auto term = sim.view(leader, group).term;
  auto done = std::make_shared<bool>(false);
  sim.submit(leader, group, request_kind::command,
             to_bytes("put last " + std::string(size, '.')), seconds(60),
             [done](const outcome&) { *done = true; });
  auto in_time = sim.run_until([&] { return *done && all_have_it(); },
                               seconds(60));
  auto is_steady = sim.leader(group) == leader
                   && sim.view(leader, group).term == term;
  if (!in_time || !is_steady)
    throw swarm_failure(fmt::format(
      "in a healthy cluster, a value of {} bytes was not replicated "
      "in time or cost member {} its leadership",
      size, leader.value));
}

timespan longest_election_timeout(const sim_cluster& sim) {
  timespan result{};
  for (auto id : sim.ids())
    result = std::max(result, sim.settings_of(id).election_timeout);
  return result;
}

/// Checks that the nodes stop transferring leaderships for balance. Afterwards, each
/// change of a leader is a failure.
void demand_balance_at_rest(sim_cluster& sim) {
  auto terms = [&] {
    std::vector<term_t> result;
    for (auto group : sim.groups())
      if (auto leader = sim.leader(group))
        result.push_back(sim.view(leader, group).term);
    return result;
  };
  // A node gets leaderships after five timeouts, or when the last transfer no
  // longer holds: in the next round of transfers.
  timespan hold{};
  for (auto id : sim.ids())
    hold = std::max(hold, sim.settings_of(id).transfer_hold);
  auto quiet = 7 * longest_election_timeout(sim) + hold + seconds(1);
  for (size_t round = 0; round <= sim.groups().size(); ++round) {
    auto before = terms();
    sim.run_for(quiet);
    if (before.size() == sim.groups().size() && terms() == before)
      return;
  }
  throw swarm_failure("in a healthy cluster, leaders keep changing");
}

/// The time that the whole state of a member takes over one link.
timespan time_to_carry_all(const sim_disk& disk,
                           const std::vector<group_id>& groups, size_t rate) {
  if (rate == 0)
    return {};
  uint64_t size = 0;
  for (auto group : groups) {
    if (auto* head = disk.snapshots().newest(group))
      size += head->size;
    if (auto* stored = disk.find(group))
      for (auto& x : stored->log)
        size += x.record().size();
  }
  return milliseconds(size * 1000 / rate);
}

} // namespace

swarm_recovery::swarm_recovery(sim_cluster& sim, std::set<server_id> damaged)
  : sim_(sim),
    damaged_(std::move(damaged)) {
  // nop
}

void swarm_recovery::run(std::deque<swarm_clients>& clients) {
  for (auto group : sim_.groups()) {
    demand([&] { return bool{sim_.leader(group)}; }, "has no leader");
    demand([&] { return members_are_settled(group); },
           "has an open membership change: ",
           [&] { return describe(members_of(group)); });
    auto& sound = sound_[group];
    for (auto& x : members_of(group).members)
      if (damaged_.count(x.id) == 0)
        sound.push_back(x.id);
    for (auto id : sound)
      write_at(id, group);
    demand_equal_logs(group);
    demand([&] { return removed_have_ended(group); },
           "has removed members that have not ended");
  }
  auto groups = sim_.groups();
  for (size_t i = 0; i < clients.size(); ++i)
    for (auto id : sound_members(groups[i]))
      clients[i].read_all(id);
  demand([&] { return sim_.open_requests() == 0; }, "has open requests");
  // Some of these requests may have been commands.
  for (auto group : groups)
    demand_equal_logs(group);
  for (auto group : groups)
    for (auto id : sound_members(group))
      sim_.rules().check_complete(sim_.disk(id), group);
  sim_.step(sim_.now());
}

void swarm_recovery::demand_equal_logs(group_id group) {
  demand([&] { return logs_are_equal(group); },
         "has unequal logs:", [&] { return state_of(group); });
}

void swarm_recovery::demand(const std::function<bool()>& condition,
                            const std::string& text,
                            const std::function<std::string()>& details) {
  // Some conditions take longer to check than a message to handle, so do not
  // check them after each one.
  time_point next_look;
  auto is_there = [&] {
    if (sim_.now() < next_look)
      return false;
    next_look = sim_.now() + milliseconds(1);
    return condition();
  };
  auto limit = time_to_recover();
  if (!sim_.run_until(is_there, limit) && !condition())
    throw swarm_failure(fmt::format(
      "{} s after all faults were repaired, the cluster {}{}",
      limit / seconds(1), text, details ? details() : std::string{}));
}

/// A minute, and longer if a new member needs the whole state over a slow link.
timespan swarm_recovery::time_to_recover() const {
  timespan longest{};
  for (auto id : sim_.ids())
    longest = std::max(
      longest, time_to_carry_all(sim_.disk(id), sim_.groups(),
                                 sim_.network().conditions().bytes_per_second));
  return seconds(60) + longest;
}

/// An election takes one or two timeouts, and a few more if votes are split. A
/// new cluster is bootstrapped only when no attempt to connect has failed for a
/// while, and with several modes of TLS the first ones do.
void swarm_recovery::demand_leaders(server_id cut_off) {
  auto timeout = longest_election_timeout(sim_);
  auto ids = sim_.ids();
  auto is_new = std::none_of(ids.begin(), ids.end(), [this](server_id id) {
    return bool{sim_.disk(id).cluster()};
  });
  auto limit = 20 * timeout + seconds(is_new ? 4 : 2);
  for (auto group : sim_.groups()) {
    auto begin = sim_.now();
    auto is_done = commits_a_write(group, limit, cut_off);
    if (!is_done && sim_.leader(group))
      is_done = commits_a_write(group, time_for_backlog(sim_, group), cut_off);
    if (!is_done && sim_.leader(group))
      is_done = commits_despite_busy_links(group, cut_off);
    if (!is_done)
      throw swarm_failure(fmt::format(
        "{} ms after all faults were repaired{}, group {} has no leader that "
        "commits a write",
        (sim_.now() - begin) / milliseconds(1),
        cut_off ? fmt::format(", except that member {} is away", cut_off.value)
                : std::string{},
        group.value));
  }
}

/// On busy slow links, the leader's question, its entries and their answer each wait
/// behind messages of other groups. So does each further round trip for the entries that
/// it has now.
bool swarm_recovery::commits_despite_busy_links(group_id group,
                                                server_id cut_off) {
  const auto* stored = sim_.disk(sim_.leader(group)).find(group);
  auto backlog = stored != nullptr ? *stored : sim_disk::group_log{};
  auto fewest = lacking_at_all(sim_, group, backlog);
  for (auto waits = 0; waits < 3 && sim_.leader(group); ++waits) {
    // The links may be empty for a moment, between an answer and the next entries.
    auto limit = sim_.network().time_to_deliver()
                 + longest_election_timeout(sim_);
    if (commits_a_write(group, limit, cut_off))
      return true;
    if (auto left = lacking_at_all(sim_, group, backlog); left < fewest) {
      fewest = left;
      waits = -1;
    }
  }
  return false;
}

/// Sends writes to the present leader until the leader commits something. On a
/// busy slow link that may be the write of another client.
bool swarm_recovery::commits_a_write(group_id group, timespan limit,
                                     server_id cut_off) {
  index_t committed;
  for (auto id : sim_.ids())
    committed = std::max(committed, sim_.view(id, group).commit_index);
  auto waits = std::make_shared<bool>(false);
  return sim_.run_until(
    [&] {
      auto leader = sim_.leader(group);
      if (!leader || leader == cut_off)
        return false;
      if (sim_.view(leader, group).commit_index > committed)
        return true;
      if (std::exchange(*waits, true))
        return false;
      sim_.submit(leader, group, request_kind::command, to_bytes("put first v"),
                  seconds(1), [&sim = sim_, waits](const outcome&) {
                    sim.at(sim.now() + milliseconds(10),
                           [waits] { *waits = false; });
                  });
      return false;
    },
    limit);
}

void swarm_recovery::demand_quick_answers(timespan distance) {
  auto& network = sim_.network().conditions();
  auto way = network.max_latency;
  // Members with damaged disks may still be catching up, which keeps slow links
  // busy.
  if (network.bytes_per_second > 0 && !damaged_.empty())
    return;
  if (sim_.groups().size() > 1)
    demand_balance_at_rest(sim_);
  if (network.bytes_per_second > 0)
    network.bytes_per_second = std::max(network.bytes_per_second,
                                        least_rate(sim_.usual_settings()));
  if (network.bytes_per_second > 0 || sim_.disk_bytes_per_second() > 0)
    for (auto& kvp : sound_)
      demand_steady_leader(sim_, kvp.first,
                           [&] { return logs_are_equal(kvp.first); });
  // A slow link needs time for the message and for a few small ones before it.
  constexpr auto small_messages = 300;
  if (network.bytes_per_second > 0)
    way += timespan{seconds(small_messages)}
           / static_cast<int64_t>(network.bytes_per_second);
  answer_quickly(way);
  if (distance == timespan::zero())
    return;
  // Increase the latency slowly, so that no election timeout expires.
  constexpr auto steps = 20;
  for (auto i = 1; i <= steps; ++i) {
    for (auto from : sim_.ids())
      for (auto to : sim_.ids())
        if (from != to)
          sim_.network().slow_down(from, to, distance * i / steps);
    sim_.run_for(2 * sim_.usual_settings().heartbeat_interval);
  }
  answer_quickly(way + distance);
}

/// A request travels to the leader, from there to the other members, and back:
/// four trips. A write also waits for two disks, which may be busy. If messages
/// have only one entry, the time before a command takes two more trips.
void swarm_recovery::answer_quickly(timespan way) {
  constexpr auto two_small_entries = 128;
  auto ids = sim_.ids();
  auto is_single = std::any_of(ids.begin(), ids.end(), [this](server_id id) {
    auto& cfg = sim_.settings_of(id);
    return cfg.max_append_entries == 1
           || cfg.max_append_bytes < two_small_entries;
  });
  auto trips = is_single ? 7 : 5;
  auto limit = trips * (way + sim_.max_sync()) + milliseconds(10);
  for (auto& kvp : sound_)
    for (auto id : sound_members(kvp.first)) {
      answer_within(limit, id, kvp.first, request_kind::command, "put last v");
      answer_within(limit, id, kvp.first, request_kind::query, "get last");
    }
}

void swarm_recovery::answer_within(timespan limit, server_id id, group_id group,
                                   request_kind kind,
                                   const std::string& payload) {
  std::optional<outcome> answer;
  auto ask = [&] {
    answer.reset();
    sim_.submit(id, group, kind, to_bytes(payload), 2 * limit,
                [&](const outcome& x) { answer = x; });
    return sim_.run_until([&] { return answer.has_value(); }, limit);
  };
  auto in_time = ask();
  // The services go on, and one request of theirs may take the only place.
  if (in_time && answer->code == errc::overloaded
      && sim_.settings_of(id).max_open_requests == 1) {
    sim_.run_for(limit);
    in_time = ask();
  }
  if (!in_time || answer->code != errc::none)
    throw swarm_failure(fmt::format(
      "in a healthy cluster, member {} did not complete '{}' within {} ms: {}",
      id.value, payload, limit / milliseconds(1),
      in_time ? to_string(answer->code) : "no answer"));
}

configuration swarm_recovery::members_of(group_id group) const {
  auto leader = sim_.leader(group);
  return leader ? *newest_members(sim_.disk(leader), group).value
                : configuration{};
}

std::vector<server_id> swarm_recovery::sound_members(group_id group) const {
  auto conf = members_of(group);
  auto result = sound_.at(group);
  std::erase_if(result,
                [&](server_id id) { return core::is_removed(conf, id); });
  return result;
}

/// Whether no change is in progress. If a member is to leave, all new voters
/// wait for each other, and those with damaged disks may never catch up.
bool swarm_recovery::members_are_settled(group_id group) {
  auto conf = members_of(group);
  auto is_rotten = [this](auto& x) { return damaged_.count(x.id) > 0; };
  auto& xs = conf.members;
  auto comes = [](auto& x) { return x.promote; };
  auto leaves = [](auto& x) { return x.leave; };
  // Members stay until all that replace them have come, and while the others
  // could not commit without them.
  auto next = core::promoted(conf, [](server_id) { return true; });
  auto is_sound = [this](server_id id) { return damaged_.count(id) == 0; };
  auto is_stuck = std::any_of(xs.begin(), xs.end(), leaves)
                  && (!core::is_quorum(next, is_sound)
                      || std::any_of(xs.begin(), xs.end(), [&](auto& x) {
                           return comes(x) && is_rotten(x);
                         }));
  return !xs.empty() && !core::is_joint(conf)
         && (is_stuck || std::all_of(xs.begin(), xs.end(), [&](auto& x) {
               return (!comes(x) || is_rotten(x)) && !leaves(x);
             }));
}

/// Whether all removed members that can find the group know that they were
/// removed. One with an empty directory never was a member.
bool swarm_recovery::removed_have_ended(group_id group) {
  for (auto id : members_of(group).removed)
    if (damaged_.count(id) == 0 && sim_.disk(id).cluster()
        && !sim_.has_ended(id, group) && can_find(id, group))
      return false;
  return true;
}

/// Whether the log of a removed member has the present address of a member that
/// is left. None of these contacts it, and all may have moved or joined while
/// it was away.
bool swarm_recovery::can_find(server_id removed, group_id group) const {
  auto known = newest_members(sim_.disk(removed), group).value;
  auto& left = sound_.at(group);
  return std::any_of(left.begin(), left.end(), [&](server_id id) {
    auto* x = core::find_member(*known, id);
    return x != nullptr && x->address == sim_.present_address(id);
  });
}

void swarm_recovery::write_at(server_id id, group_id group) {
  auto done = false;
  auto tries = 0;
  std::function<void()> one_try = [&] {
    ++tries;
    sim_.submit(id, group, request_kind::command,
                to_bytes(fmt::format("put last v{}", tries)), seconds(2),
                [&](const outcome& x) {
                  if (x.code == errc::none || x.code == errc::removed)
                    done = true;
                  else
                    sim_.at(sim_.now() + milliseconds(100), one_try);
                });
  };
  one_try();
  demand([&] { return done; },
         fmt::format("does not complete a write at member {}", id.value));
}

bool swarm_recovery::logs_are_equal(group_id group) const {
  std::set<entry_id> ends;
  std::set<index_t> commits;
  for (auto id : sound_members(group)) {
    auto last = last_of(sim_.disk(id).find(group));
    if (!last.index)
      return false;
    ends.insert(last);
    commits.insert(sim_.view(id, group).commit_index);
  }
  return ends.size() == 1 && commits.size() == 1
         && *commits.begin() == ends.begin()->index;
}

std::string swarm_recovery::state_of(group_id group) const {
  std::string result;
  for (auto id : sound_members(group)) {
    auto last = last_of(sim_.disk(id).find(group));
    result += fmt::format(" {}: last {} commit {};", id.value, to_string(last),
                          sim_.view(id, group).commit_index.value);
  }
  return result;
}

} // namespace caf::raft::testing

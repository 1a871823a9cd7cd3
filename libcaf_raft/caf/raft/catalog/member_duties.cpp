#include "caf/raft/catalog/member_duties.hpp"

#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/cluster/patience.hpp"
#include "caf/raft/cluster/placement.hpp"
#include "caf/raft/handle/awaited_reply.hpp"
#include "caf/raft/server/snapshot_export.hpp"

namespace caf::raft::in_catalog {

namespace {

/// How many members take a snapshot at a time to drop old versions.
constexpr size_t max_snapshots_at_once = 8;

/// Versions only rise, although a member that replays its log shows older ones.
machine_state machine_state_of(const status& x, const machine_state& known,
                               uint64_t first_version) {
  auto& own = x.machine_version;
  machine_state result{std::max(own.running, known.running), known.needed};
  // The log has no entry of an older version left.
  if (x.first_index > own.since)
    result.needed = std::max(result.needed, own.running);
  // The log never had them. That this member does without them proves nothing: it may have
  // skipped entries that it would send to a new member.
  if (own.running >= own.oldest && own.problem.empty())
    result.needed
      = std::max(result.needed,
                 std::min(own.oldest, std::max<uint64_t>(first_version, 1)));
  result.problem = own.problem.substr(0, max_problem_bytes);
  if (x.symptoms.is_machine_stuck)
    result.problem = stuck_text;
  result.is_halted = own.is_halted;
  result.failed_entry = own.failed_entry;
  return result;
}

} // namespace

void member_duties::on(const configuration_known& msg) {
  auto& known = busy_[msg.group].committed;
  if (msg.committed.index > known.index)
    known = msg.committed;
  follow(msg.group);
}

void member_duties::on(machine_changed msg) {
  busy_[msg.group].has_machine_news = true;
  follow(msg.group);
}

void member_duties::follow(group_id id) {
  if (auto* own = members_.find(id)) {
    auto& state = catalog_.state;
    auto known = state.details_of(own->name, catalog_.me()).machine;
    if (!known.problem.empty() || known.needed < state.least_version)
      busy_[id].has_machine_news = true;
    push_machine(id);
    push_members(id);
    watch_progress(id);
  }
  forget_if_idle(id);
}

/// Tasks keep references into `busy_` while they wait, so an entry outlives all of them.
void member_duties::forget_if_idle(group_id id) {
  if (members_.is_starting(id))
    return;
  if (auto i = busy_.find(id); i != busy_.end() && !i->second.pushes_members
                               && !i->second.watches_progress
                               && !i->second.pushes_machine)
    busy_.erase(i);
}

task<> member_duties::pause(bool is_long) {
  auto& cfg = catalog_.node.cfg.catalog;
  return in_actor::sleep_for(self, is_long ? cfg.election_timeout
                                           : cfg.heartbeat_interval);
}

// -- configurations -----------------------------------------------------------

task<> member_duties::push_members(group_id id) {
  if (std::exchange(busy_[id].pushes_members, true))
    co_return;
  for (auto has_work = true; has_work;)
    has_work = co_await push_members_once(id);
  busy_[id].pushes_members = false;
  forget_if_idle(id);
}

/// @returns False if there was nothing to do.
task<bool> member_duties::push_members_once(group_id id) {
  auto* own = members_.find(id);
  if (own == nullptr)
    co_return false;
  auto listed = catalog_.state.at(own->name);
  auto& known = busy_[id].committed;
  // The report comes first: a change that is planned from an old record would be refused.
  if (known.index > listed.members_at) {
    record report{listed.name, id, *known.value, known.index};
    auto ok = co_await in_actor::request(catalog_.own, report);
    if (!ok)
      co_await pause(true);
    else if (known.index == report.members_at)
      known = {};
    co_return true;
  }
  auto wanted = change_for(catalog_.state, listed);
  if (!wanted)
    co_return false;
  awaited_reply<members_changed> reply{self};
  post(self, own->member,
       change_members{.what = *wanted, .reply_to = reply.address()});
  auto result = co_await reply.get();
  // It is refused if another member was faster.
  auto is_stuck = !result || result->index <= listed.members_at;
  if (known.index <= listed.members_at)
    co_await pause(is_stuck);
  co_return true;
}

task<> member_duties::watch_progress(group_id id) {
  if (std::exchange(busy_[id].watches_progress, true))
    co_return;
  auto& state = catalog_.state;
  progress_watch watch{catalog_.node.cfg};
  stall_watch stalls{catalog_.node.cfg};
  for (;;) {
    auto* own = members_.find(id);
    // Followers watch, too: whoever leads next has to take back a report.
    auto may_stall = std::exchange(busy_[id].suspects_stall, false)
                     || stalls.is_waiting() || state.stalled.contains(id);
    if (own == nullptr
        || !(may_stall
             || progress_watch::is_needed(state, state.at(own->name))))
      break;
    auto name = own->name;
    group_actor member = own->member;
    auto found = co_await fetch_status(self, member);
    // The group may have been removed while the member was asked.
    if (found && state.at(name).id == id) {
      auto stuck = watch.look(state, state.at(name), *found, now(self));
      auto report = stalls.look(state, state.at(name), *found, now(self));
      if (report)
        std::ignore = co_await catalog_.commit(*report);
      if (!stuck.begun.empty())
        co_await catalog_.avoid(std::move(stuck));
    }
    co_await pause(true);
  }
  busy_[id].watches_progress = false;
  forget_if_idle(id);
}

// -- state machines -----------------------------------------------------------

task<> member_duties::push_machine(group_id id) {
  auto& x = busy_[id];
  if (!x.has_machine_news || std::exchange(x.pushes_machine, true))
    co_return;
  while (std::exchange(x.has_machine_news, false)) {
    auto is_done = co_await push_machine_once(id);
    if (!is_done) {
      x.has_machine_news = true;
      co_await pause(true);
    }
  }
  x.pushes_machine = false;
  forget_if_idle(id);
}

/// @returns False if it has to be tried again.
task<bool> member_duties::push_machine_once(group_id id) {
  auto& state = catalog_.state;
  if (members_.find(id) == nullptr || !state.is_upgraded)
    co_return true;
  // A copy, since the member may end while this task waits.
  auto own = *members_.find(id);
  group_actor member = own.member;
  auto found = co_await fetch_status(self, member);
  if (!found)
    co_return true;
  members_.note_machine(id, own.member,
                        found->machine_version.problem.empty()
                          && !found->symptoms.is_machine_stuck);
  if (std::ranges::any_of(found->peers, [&](const peer_status& x) {
        return x.match_index < found->last_index && is_up(state, x.id);
      })) {
    busy_[id].suspects_stall = true;
    watch_progress(id);
  }
  auto known = state.details_of(own.name, catalog_.me()).machine;
  auto first = state.details_of(own.name).first_version;
  report_machine report{own.name,      id,
                        catalog_.me(), own.joined,
                        own.mended,    machine_state_of(*found, known, first)};
  // Look again in any case: an earlier report may still be on its way.
  if (report.machine != known) {
    std::ignore = co_await catalog_.commit(report);
    co_return false;
  }
  auto& version = found->machine_version;
  if (known.needed >= state.least_version
      || version.running < state.least_version || !version.problem.empty())
    co_return true;
  // A quiet group would never take the snapshot that frees it from the old version.
  co_await replace_log(member);
  co_return false;
}

/// The member may refuse for now, as it does while it receives a snapshot.
task<> member_duties::replace_log(group_actor member) {
  while (snapshots_ >= max_snapshots_at_once)
    co_await pause(false);
  ++snapshots_;
  awaited_reply<outcome> reply{self};
  post(self, member,
       request_snapshot{.reply_to = reply.address(), .replaces_log = true});
  std::ignore = co_await reply.get();
  --snapshots_;
}

} // namespace caf::raft::in_catalog

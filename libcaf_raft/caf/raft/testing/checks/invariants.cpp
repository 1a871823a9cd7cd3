#include "caf/raft/testing/invariants.hpp"

#include "caf/raft/core/messages.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/detail/crc32c.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace caf::raft::testing {

namespace {

uint32_t checksum_of(const entry& x) {
  uint32_t result = 0;
  memcpy(&result, x.record().data(), sizeof(result));
  return result;
}

term_t term_at(const sim_disk::group_log* log, index_t index) {
  if (log == nullptr || !index)
    return term_t{};
  if (index == log->base.index)
    return log->base.term;
  auto* x = log->find(index);
  return x == nullptr ? term_t{} : x->term();
}

/// The term at an index after the base of the write has replaced the old one,
/// and before its entries are appended.
term_t term_at(const sim_disk::group_log* log, const log_write& write,
               index_t index) {
  auto is_base = write.base && write.base->id.index == index;
  return is_base ? write.base->id.term : term_at(log, index);
}

/// The last entry that a snapshot replaces, after the write.
index_t covered(const sim_disk::group_log* log, const log_write& write) {
  auto base = log == nullptr ? index_t{} : log->base.index;
  return write.base ? std::max(base, write.base->id.index) : base;
}

std::string name(server_id x) {
  return "member " + to_string(x);
}

/// Whether only the leader of its term sends this message.
bool is_leaders(const message& msg) {
  return std::holds_alternative<append_entries>(msg)
         || std::holds_alternative<heartbeat>(msg)
         || std::holds_alternative<commit_notice>(msg)
         || std::holds_alternative<timeout_now>(msg);
}

bool is_question_only(const message& msg) {
  auto* x = std::get_if<request_vote>(&msg);
  auto* y = std::get_if<vote_result>(&msg);
  return (x != nullptr && x->pre_vote) || (y != nullptr && y->pre_vote);
}

} // namespace

void invariants::complain(const std::string& text) {
  if (!violation_)
    violation_ = text;
}

void invariants::watch(const sim_disk& disk) {
  disks_[disk.id()] = &disk;
  incarnations_[disk.id()] = disk.incarnation();
}

void invariants::assume_committed(const sim_disk& disk, group_id group,
                                  index_t last) {
  auto* log = disk.find(group);
  for (index_t i{1}; i <= last; ++i)
    if (auto* x = log == nullptr ? nullptr : log->find(i))
      see_committed(groups_[group], *x, name(disk.id()));
}

// -- stored writes ------------------------------------------------------------

void invariants::on_opened(const sim_disk& disk) {
  auto& incarnation = incarnations_[disk.id()];
  auto is_same = incarnation == disk.incarnation();
  any_wiped_ |= !is_same;
  incarnation = disk.incarnation();
  for (auto& [id, group] : groups_) {
    auto& view = group.members[disk.id()];
    auto votes = std::move(view.votes);
    auto applied = std::max(view.applied, view.applied_before);
    auto reported = view.reported;
    view = {};
    view.votes = std::move(votes);
    if (is_same) {
      view.applied_before = applied;
      view.reported = reported;
    }
  }
  for (auto& [id, log] : disk.groups()) {
    auto& group = groups_[id];
    group.members[disk.id()].stored = log.state;
    see_term(group, log.state.term);
    see_entries(group, log.base.term, log.log);
    for (auto& x : log.log)
      group.begun.insert(x.term());
  }
}

void invariants::on_member_started(group_id id, const sim_disk& disk) {
  auto& view = groups_[id].members[disk.id()];
  view.votes = std::exchange(view, {}).votes;
  view.stored = disk.durable_state(id);
}

void invariants::on_store(const sim_disk& disk, const log_write& write) {
  auto& group = groups_[write.group];
  if (write.state)
    check_state(group, disk, *write.state);
  check_base(group, disk, write);
  check_truncation(group, disk, write);
  if (write.append.empty())
    return;
  check_new_terms(group, disk, write);
  check_members(group, disk, write);
  auto before = write.append.front().index() - 1;
  see_entries(group, term_at(disk.find(write.group), write, before),
              write.append);
}

void invariants::check_base(group_view& group, const sim_disk& disk,
                            const log_write& write) {
  if (!write.base)
    return;
  auto& id = write.base->id;
  auto known = group.log.find(id.index);
  if (known != group.log.end() && known->second.id != id)
    complain(fmt::format("the log of {} begins after {}, but {} is committed",
                         name(disk.id()), to_string(id),
                         to_string(known->second.id)));
}

void invariants::check_state(group_view& group, const sim_disk& disk,
                             const hard_state& next) {
  auto& last = group.members[disk.id()].stored;
  if (next.term < last.term)
    complain(fmt::format("{} stores term {} after term {}", name(disk.id()),
                         next.term.value, last.term.value));
  if (next.term == last.term && last.voted_for
      && next.voted_for != last.voted_for)
    complain(fmt::format("{} stores a vote for {} in term {} after one for {}",
                         name(disk.id()), next.voted_for.value, next.term.value,
                         last.voted_for.value));
  last = next;
  see_term(group, next.term);
}

void invariants::check_truncation(group_view& group, const sim_disk& disk,
                                  const log_write& write) {
  auto* log = disk.find(write.group);
  if (!write.truncate_from || log == nullptr)
    return;
  auto id = disk.id();
  auto term = group.members[id].stored.term;
  auto leader = group.leaders.find(term);
  if (leader != group.leaders.end() && leader->second == id
      && write.truncate_from <= log->last_index())
    complain(fmt::format("{} leads term {} but removes entries from {} on",
                         name(id), term.value, write.truncate_from.value));
  for (auto i = write.truncate_from; i <= log->last_index(); ++i) {
    auto found = group.log.find(i);
    // The leader of an earlier term may lack an entry that only a later one has
    // committed, with a majority that did not need this member.
    if (found != group.log.end() && found->second.known_in <= term
        && found->second.id.term == term_at(log, i))
      complain(fmt::format("{} removes entry {}, which is committed",
                           name(disk.id()), to_string(found->second.id)));
  }
}

/// The first entry of a term in any log was written by the leader of that term.
/// So the entries before it are the log that the leader started with.
void invariants::check_new_terms(group_view& group, const sim_disk& disk,
                                 const log_write& write) {
  auto* log = disk.find(write.group);
  for (auto& x : write.append) {
    if (!group.begun.insert(x.term()).second)
      continue;
    see_term(group, x.term());
    auto last = std::find_if(group.log.rbegin(), group.log.rend(),
                             [&](const auto& kvp) {
                               return kvp.second.known_in < x.term();
                             });
    if (last == group.log.rend() || last->first < covered(log, write))
      continue;
    auto& id = last->second.id;
    auto term = term_t{};
    if (id.index >= write.append.front().index() && id.index < x.index())
      term = write.append[id.index - write.append.front().index()].term();
    else if (id.index < write.append.front().index())
      term = term_at(log, write, id.index);
    if (term != id.term)
      complain(fmt::format("the leader of term {} does not have entry {}, "
                           "which was committed before",
                           x.term().value, to_string(id)));
  }
}

void invariants::see_entries(group_view& group, term_t before,
                             const entries& xs) {
  for (auto& x : xs) {
    fingerprint seen{checksum_of(x), before};
    auto [i, added] = group.entries.emplace(x.id(), seen);
    if (!added && i->second != seen)
      complain(fmt::format("there are two different entries {}, or two "
                           "different entries before it",
                           to_string(x.id())));
    before = x.term();
  }
}

// -- sent messages ------------------------------------------------------------

void invariants::on_sent(server_id to, const envelope& msg) {
  auto& group = groups_[msg.group];
  auto from = core::sender_of(msg.body).id;
  auto term = core::term_of(msg.body);
  if (!is_question_only(msg.body))
    see_term(group, term);
  if (is_leaders(msg.body))
    see_leader(group, term, from, msg.group);
  if (auto* x = std::get_if<append_entries>(&msg.body))
    see_entries(group, x->prev.term, x->entries);
  see_members(group, to, msg.body, msg.group);
  auto disk = disks_.find(from);
  if (disk == disks_.end())
    return;
  if (auto* x = std::get_if<request_vote>(&msg.body))
    check_campaign(group, *x, *disk->second, msg.group);
  if (auto* x = std::get_if<shutdown_notice>(&msg.body))
    check_shutdown_notice(group, *x, *disk->second, msg.group);
  if (auto* x = std::get_if<vote_result>(&msg.body))
    check_promise(group, to, *x, *disk->second, msg.group);
  if (auto* x = std::get_if<append_result>(&msg.body))
    check_promise(*x, *disk->second, msg.group);
  if (is_leaders(msg.body))
    check_own_vote(from, term, *disk->second, msg.group);
}

void invariants::check_own_vote(server_id leader, term_t term,
                                const sim_disk& disk, group_id id) {
  auto durable = disk.durable_state(id);
  if (durable.term < term
      || (durable.term == term && durable.voted_for != leader))
    complain(fmt::format("{} leads term {} before its own vote is durable",
                         name(leader), term.value));
}

void invariants::check_promise(group_view& group, server_id to,
                               const vote_result& msg, const sim_disk& disk,
                               group_id id) {
  if (!msg.granted || msg.pre_vote)
    return;
  auto& votes = group.members[msg.from.id].votes;
  auto [i, added] = votes.emplace(std::pair{msg.term, msg.from.incarnation},
                                  to);
  if (i->second != to)
    complain(fmt::format("{} votes for {} and for {} in term {}",
                         name(msg.from.id), i->second.value, to.value,
                         msg.term.value));
  auto durable = disk.durable_state(id);
  if (durable.term < msg.term
      || (durable.term == msg.term && durable.voted_for != to))
    complain(
      fmt::format("{} votes for {} in term {} before the vote is durable",
                  name(msg.from.id), to.value, msg.term.value));
}

void invariants::check_promise(const append_result& msg, const sim_disk& disk,
                               group_id id) {
  if (!msg.success)
    return;
  auto durable = disk.durable_state(id);
  if (durable.term > msg.term)
    return;
  if (durable.term < msg.term)
    complain(fmt::format("{} acknowledges entries in term {} before that term "
                         "is durable",
                         name(msg.from.id), msg.term.value));
  if (disk.durable_index(id) < msg.index)
    complain(fmt::format("{} acknowledges entry {} before it is durable",
                         name(msg.from.id), msg.index.value));
}

void invariants::see_term(group_view& group, term_t term) {
  group.newest_term = std::max(group.newest_term, term);
}

// -- applied entries and answers ----------------------------------------------

void invariants::on_applied(group_id id, server_id member, index_t index,
                            bytes_view command) {
  auto& group = groups_[id];
  auto& view = group.members[member];
  if (index <= view.last_in_state())
    complain(fmt::format("{} applies entry {} after entry {}", name(member),
                         index.value, view.last_in_state().value));
  if (group.watcher)
    group.watcher(index, command);
  auto before = std::exchange(view.applied, index);
  auto* disk = disks_[member];
  auto* log = disk->find(id);
  auto* x = log == nullptr ? nullptr : log->find(index);
  // While a command waits for the machine's disk, the leader's snapshot may replace the log.
  if (auto known = group.applied.find(index);
      log != nullptr && index <= log->base.index && known != group.applied.end()
      && known->second == crc32c(0, command))
    return;
  if (x == nullptr || disk->durable_index(id) < index) {
    complain(fmt::format("{} applies entry {} before it is durable there",
                         name(member), index.value));
    return;
  }
  auto inner = x->kind() == entry_kind::operation
                 ? decode_operation(x->payload())
                 : std::nullopt;
  auto* notice = inner ? std::get_if<op::notify>(&inner->what) : nullptr;
  if (as_text(command) != as_text(command_in(*x))
      && (notice == nullptr || notice->is_shortened == 0))
    complain(fmt::format("{} applies a command that differs from entry {}",
                         name(member), index.value));
  // Every entry before a committed one is committed, including no-ops.
  for (auto i = before + 1; i <= index; ++i)
    if (auto* y = log->find(i))
      see_committed(group, *y, name(member));
  see_applied(group, *x, member, std::max(before, view.kept));
}

void invariants::on_kept(group_id id, server_id member, index_t last) {
  groups_[id].members[member].kept = last;
  groups_[id].has_kept = true;
}

void invariants::on_loaded(group_id id, server_id member, index_t last) {
  auto& view = groups_[id].members[member];
  view.applied = std::max(view.applied, last);
  view.loaded = std::max(view.loaded, last);
  view.kept = index_t{};
}

void invariants::see_committed(group_view& group, const entry& x,
                               const std::string& member) {
  committed seen{x.id(), checksum_of(x), group.newest_term};
  auto [i, added] = group.log.emplace(x.index(), seen);
  if (added && x.kind() == entry_kind::command)
    see_command(group, x.payload());
  auto& known = i->second;
  if (known.id != seen.id || known.checksum != seen.checksum)
    complain(fmt::format("{} applies entry {}, but entry {} is committed there",
                         member, to_string(seen.id), to_string(known.id)));
  known.known_in = std::min(known.known_in, seen.known_in);
}

void invariants::on_event(group_id id, server_id member,
                          const group_event& event) {
  auto& group = groups_[id];
  auto& view = group.members[member];
  if (event.term < view.term)
    complain(fmt::format("{} is in term {} after term {}", name(member),
                         event.term.value, view.term.value));
  view.term = event.term;
  if (event.role == role_name::leader)
    see_leader(group, event.term, member, id);
  if (event.leader)
    see_leader(group, event.term, event.leader, id);
  if (event.commit_index < view.commit)
    complain(fmt::format("the commit index of {} goes back from {} to {}",
                         name(member), view.commit.value,
                         event.commit_index.value));
  view.commit = event.commit_index;
}

void invariants::check_complete(const sim_disk& disk) {
  for (auto& kvp : groups_)
    check_complete(disk, kvp.first);
}

void invariants::check_complete(const sim_disk& disk, group_id group) {
  auto* log = disk.find(group);
  // A snapshot replaces everything before the base.
  auto first = log == nullptr ? index_t{} : log->base.index;
  for (auto& [index, x] : groups_[group].log)
    if (index >= first && term_at(log, index) != x.id.term)
      complain(fmt::format("{} does not have entry {}, which is committed",
                           name(disk.id()), to_string(x.id)));
}

/// A log that has the last committed entry has all entries before it (§3.5).
bool invariants::is_current(const sim_disk& disk, group_id group) const {
  auto i = groups_.find(group);
  if (i == groups_.end() || i->second.log.empty())
    return true;
  auto last = i->second.log.rbegin()->second.id;
  auto* log = disk.find(group);
  return log != nullptr
         && (last.index < log->base.index
             || term_at(log, last.index) == last.term);
}

size_t invariants::committed_entries(group_id group) const {
  auto i = groups_.find(group);
  return i == groups_.end() ? 0 : i->second.log.size();
}

} // namespace caf::raft::testing

#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/testing/invariants.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

// The invariants of configurations, votes, commands and reads.

namespace caf::raft::testing {

namespace {

/// A checksum would not do: of 9,000 commands, two have the same in one run of 100.
size_t hash_of(bytes_view command) {
  return std::hash<std::string_view>{}(as_text(command));
}

/// Returns the newest configuration of the group on this disk before an index.
placed_configuration members_before(const sim_disk& disk, group_id group,
                                    index_t end) {
  auto* log = disk.find(group);
  if (log == nullptr)
    return {index_t{}, disk.initial(group)};
  for (auto i = log->log.rbegin(); i != log->log.rend(); ++i)
    if (auto conf = i->configuration(); conf && i->index() < end)
      return {i->index(), conf};
  if (log->base_configuration && log->base_configuration_index < end)
    return {log->base_configuration_index, log->base_configuration};
  return {index_t{}, disk.initial(group)};
}

bool has_durable(const sim_disk& disk, group_id group, entry_id entry) {
  auto* log = disk.find(group);
  if (log == nullptr || disk.durable_index(group) < entry.index)
    return false;
  if (entry.index <= log->base.index)
    return true;
  auto* x = log->find(entry.index);
  return x != nullptr && x->term() == entry.term;
}

/// Returns whether this entry replaces the newest configuration on the disk. Then
/// an older one counts again.
bool replaces_members(const sim_disk& disk, group_id group, const entry& by) {
  auto* log = disk.find(group);
  auto newest = newest_members(disk, group).index;
  auto* replaced = log == nullptr ? nullptr : log->find(newest);
  return replaced != nullptr && by.index() <= newest
         && by.term() > replaced->term();
}

} // namespace

placed_configuration newest_members(const sim_disk& disk, group_id group) {
  return members_before(disk, group,
                        index_t{std::numeric_limits<uint64_t>::max()});
}

/// Whether the member has durably stored an entry, and in the incarnation that
/// the configuration names.
bool invariants::is_stored_by(server_id id, group_id group,
                              const configuration& conf, entry_id entry) const {
  auto i = disks_.find(id);
  return i != disks_.end() && core::names(conf, i->second->identity_in(group))
         && has_durable(*i->second, group, entry);
}

/// Whether a directory was lost, even if its member has not started again yet.
bool invariants::any_wiped() const {
  return any_wiped_
         || std::any_of(disks_.begin(), disks_.end(), [this](auto& x) {
              return incarnations_.at(x.first) != x.second->incarnation();
            });
}

/// A configuration is appended only after the previous one is committed (§4.1).
/// If a directory was lost, members that had stored the previous one may no
/// longer have it, so the check is skipped.
void invariants::check_members(group_view& group, const sim_disk& disk,
                               const log_write& write) {
  // Searching the log for the last configuration is slow, so do it only for
  // writes that contain a new one.
  if (std::none_of(write.append.begin(), write.append.end(),
                   [](auto& x) { return bool{x.configuration()}; }))
    return;
  auto before = newest_members(disk, write.group);
  if (write.truncate_from && before.index >= write.truncate_from)
    before = {};
  if (write.base)
    before = {write.base->members_index, write.base->members};
  entry_id last;
  auto* log = disk.find(write.group);
  if (auto* x = log == nullptr ? nullptr : log->find(before.index))
    last = x->id();
  for (auto& x : write.append) {
    const auto& conf = x.configuration();
    if (!conf)
      continue;
    auto is_new = group.configurations.insert(x.id()).second;
    auto is_committed = [&] {
      return group.log.count(before.index) > 0
             || core::is_quorum(*before.value, [&](server_id id) {
                  return is_stored_by(id, write.group, *before.value, last);
                });
    };
    if (is_new && last.index && !any_wiped() && !group.is_removed
        && !is_committed())
      complain(
        fmt::format("configuration {} is appended before {} is committed",
                    to_string(x.id()), to_string(last)));
    before = {x.index(), conf};
    last = x.id();
  }
}

void invariants::see_leader(group_view& group, term_t term, server_id leader,
                            group_id id) {
  auto [i, added] = group.leaders.emplace(term, leader);
  if (added)
    check_electorate(group, term, leader, id);
  if (added && group.left.count({term, leader}) > 0)
    complain(fmt::format("member {} leads term {}, in which it sent a "
                         "shutdown notice",
                         leader.value, term.value));
  if (i->second != leader)
    complain(fmt::format("members {} and {} both lead term {}", i->second.value,
                         leader.value, term.value));
}

/// A leader has the votes of a majority according to its own log (§4.3). Only
/// votes of the incarnations named there count.
void invariants::check_electorate(const group_view& group, term_t term,
                                  server_id leader, group_id id) {
  auto disk = disks_.find(leader);
  if (disk == disks_.end())
    return;
  auto conf = newest_members(*disk->second, id).value;
  if (!conf)
    return;
  auto voted = [&](server_id voter) {
    if (voter == leader)
      return core::names(*conf, disk->second->identity_in(id));
    auto view = group.members.find(voter);
    auto* member = core::find_member(*conf, voter);
    if (view == group.members.end() || member == nullptr)
      return false;
    auto vote = view->second.votes.find({term, member->incarnation});
    return vote != view->second.votes.end() && vote->second == leader;
  };
  if (!core::is_quorum(*conf, voted))
    complain(fmt::format("member {} leads term {} without votes from a "
                         "majority of the voters",
                         leader.value, term.value));
}

/// Records the reasons for which a member may campaign although it is a learner
/// according to its disk.
void invariants::see_members(group_view& group, server_id to,
                             const message& msg, group_id id) {
  auto& view = group.members[to];
  auto see = [&](index_t at, const configuration_ptr& conf) {
    if (conf && core::is_voter(*conf, to))
      view.votes_as_of = std::max(view.votes_as_of, at);
  };
  if (auto* x = std::get_if<request_vote>(&msg))
    view.asked_by.insert(x->from.id);
  auto disk = disks_.find(to);
  if (auto* x = std::get_if<append_entries>(&msg))
    for (auto& y : x->entries) {
      see(y.index(), y.configuration());
      if (disk != disks_.end() && replaces_members(*disk->second, id, y))
        view.votes_as_of = std::max(view.votes_as_of, y.index() + 1);
    }
  if (auto* x = std::get_if<install_snapshot>(&msg))
    see(x->head.members_index, x->head.members);
}

/// A member that is not a voter in its own newest configuration does not
/// campaign. There are two exceptions. If a voter asks for its vote, it may be
/// the only member that can be elected (§4.2.2), if it was a voter before or is
/// being promoted. And it may have received a newer
/// configuration that is not on its disk yet. A candidacy is judged by its first
/// message, since a copy may be late.
void invariants::check_campaign(group_view& group, const request_vote& msg,
                                const sim_disk& disk, group_id id) {
  auto from = msg.from.id;
  auto& view = group.members[from];
  if (!view.campaigns.insert(msg.tenure).second)
    return;
  auto newest = newest_members(disk, id);
  if (!newest.value || core::is_voter(*newest.value, from))
    return;
  auto is_needed = [&] {
    auto before = members_before(disk, id, newest.index);
    auto* own = core::find_member(*newest.value, from);
    return !view.asked_by.empty()
           && ((own != nullptr && own->promote)
               || (before.value && core::is_voter(*before.value, from)));
  };
  if (view.votes_as_of <= newest.index && !is_needed())
    complain(fmt::format("member {} campaigns, but is not a voter in the "
                         "configuration at index {}, the newest in its log",
                         from.value, newest.index.value));
}

void invariants::check_shutdown_notice(group_view& group,
                                       const shutdown_notice& msg,
                                       const sim_disk& disk, group_id id) {
  group.left.emplace(msg.term, msg.from.id);
  if (disk.durable_state(id).term < msg.term)
    complain(fmt::format("member {} sends a shutdown notice in term {} before "
                         "that term is durable",
                         msg.from.id.value, msg.term.value));
}

// -- commands of clients ------------------------------------------------------

void invariants::on_submitted(group_id id, bytes_view command) {
  ++groups_[id].commands[hash_of(command)].submitted;
}

void invariants::on_not_done(group_id id, bytes_view command) {
  auto& count = groups_[id].commands[hash_of(command)];
  ++count.not_done;
  check_count(count);
}

/// Counts an entry that has just become known as committed.
void invariants::see_command(group_view& group, bytes_view command) {
  auto i = group.commands.find(hash_of(command));
  // Logs may start with entries that no client submitted.
  if (i == group.commands.end())
    return;
  ++i->second.committed;
  check_count(i->second);
}

void invariants::check_count(const command_count& count) {
  if (count.committed > count.submitted)
    complain(fmt::format("a command is committed {} times, but was submitted "
                         "{} times",
                         count.committed, count.submitted));
  else if (count.committed + count.not_done > count.submitted)
    complain("a command is committed, but its client was told that it is not "
             "done and never will be");
}

// -- answers to clients -------------------------------------------------------

void invariants::on_done(group_id id, entry_id entry) {
  auto& group = groups_[id];
  group.acknowledged = std::max(group.acknowledged, entry.index);
  auto& log = group.log;
  auto i = log.find(entry.index);
  if (i == log.end() || i->second.id != entry)
    complain(fmt::format("a client was told that entry {} is done, but it is "
                         "not committed",
                         to_string(entry)));
}

void invariants::on_read(group_id id, server_id member, index_t must_see) {
  auto applied = groups_[id].members[member].last_in_state();
  if (applied < must_see)
    complain(fmt::format("{} answers a read after entry {}, but entry {} was "
                         "acknowledged before the read",
                         "member " + to_string(member), applied.value,
                         must_see.value));
}

index_t invariants::ever_applied(group_id id, server_id member) const {
  auto group = groups_.find(id);
  if (group == groups_.end())
    return index_t{};
  auto view = group->second.members.find(member);
  return view == group->second.members.end()
           ? index_t{}
           : std::max(view->second.applied, view->second.applied_before);
}

void invariants::on_local_read(group_id id, server_id member,
                               index_t must_see) {
  auto applied = groups_[id].members[member].last_in_state();
  if (applied < must_see)
    complain(fmt::format("{} answers a local read after entry {}, but had "
                         "applied entry {} before",
                         "member " + to_string(member), applied.value,
                         must_see.value));
}

index_t invariants::acknowledged(group_id id) const {
  auto i = groups_.find(id);
  return i == groups_.end() ? index_t{} : i->second.acknowledged;
}

} // namespace caf::raft::testing

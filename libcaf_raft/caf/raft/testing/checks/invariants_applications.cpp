#include "caf/raft/data/operation.hpp"
#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/metrics.hpp"
#include "caf/raft/testing/invariants.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <variant>

// What applications rely on beside their state machine.

namespace caf::raft::testing {

namespace {

auto operation_in(const entry& x) {
  return x.kind() == entry_kind::operation ? decode_operation(x.payload())
                                           : std::nullopt;
}

} // namespace

void invariants::on_time(group_id id, server_id member,
                         const entry_info& entry) {
  auto& group = groups_[id];
  auto& last = group.members[member].time;
  if (entry.time < last)
    complain(fmt::format("at member {}, the time of entry {} is earlier than "
                         "that of the command before it",
                         member.value, entry.index.value));
  last = entry.time;
  auto i = group.log.find(entry.index);
  if (i == group.log.end())
    return;
  auto& known = i->second.time;
  if (known.value_or(entry.time) != entry.time)
    complain(fmt::format("the time of entry {} is {} ns at member {}, but {} "
                         "ns at another one",
                         entry.index.value,
                         entry.time.time_since_epoch().count(), member.value,
                         known->time_since_epoch().count()));
  known = entry.time;
}

void invariants::on_status(group_id id, server_id member,
                           const status& report) {
  // A removed member has no role that could name its term.
  if (report.symptoms.is_removed)
    return;
  auto& group = groups_[id];
  auto& view = group.members[member];
  if (report.term < view.reported)
    complain(fmt::format("the status of member {} names term {} after term {}",
                         member.value, report.term.value, view.reported.value));
  view.reported = report.term;
  if (report.leader)
    see_leader(group, report.term, report.leader, id);
  std::array places{report.snapshot_index, report.applied_index,
                    report.commit_index, report.last_index};
  if (!std::is_sorted(places.begin(), places.end()))
    complain(fmt::format("the status of member {} has snapshot {}, applied {}, "
                         "commit {} and last entry {}",
                         member.value, places[0].value, places[1].value,
                         places[2].value, places[3].value));
  for (auto& metric : metrics_of(report))
    for (auto& sample : metric.samples) {
      if (metric.kind == metric_kind::gauge)
        continue;
      auto& last = view.counters[{metric.name, sample.labels}];
      if (sample.value < last)
        complain(fmt::format("the counter {} of member {} decreases",
                             metric.name, member.value));
      last = sample.value;
    }
}

void invariants::on_work(group_id id, server_id member, term_t term) {
  auto& newest = groups_[id].working;
  std::pair now{term, member};
  if (term > newest.first)
    newest = now;
  else if (now != newest)
    complain(fmt::format("member {} works in term {} after member {} has begun "
                         "in term {}",
                         member.value, term.value, newest.second.value,
                         newest.first.value));
}

// -- commands, as state machines and subscribers get them ---------------------

bytes_view invariants::command_in(const entry& x) {
  auto inner = operation_in(x);
  return inner ? inner->command : x.payload();
}

/// An operation gives its command to all state machines, or to none.
/// @param before The last entry in the state of the member until now.
void invariants::see_applied(group_view& group, const entry& x,
                             server_id member, index_t before) {
  constexpr auto hint
    = ": their timers may differ. Are the timers in the snapshot, and do "
      "their deadlines depend on the commands alone?";
  auto command = command_in(x);
  auto [i, added] = group.applied.emplace(x.index(), crc32c(0, command));
  auto inner = operation_in(x);
  if (added && inner && std::next(i) != group.applied.end())
    complain(fmt::format("member {} applies the command of operation {}, which "
                         "another member has left out{}",
                         member.value, x.index().value, hint));
  auto& log = group.log;
  if (auto next = group.applied.upper_bound(before);
      next != group.applied.end() && next->first < x.index()
      && log.at(next->first).is_operation)
    complain(fmt::format("member {} leaves out the command of operation {}, "
                         "which another member has applied{}",
                         member.value, next->first.value, hint));
  // No client submits the commands of timers and of other groups.
  if (added && inner && !std::holds_alternative<op::fire>(inner->what)
      && !is_message_operation(x.payload()))
    see_command(group, command);
  if (auto known = log.find(x.index()); known != log.end())
    known->second.is_operation = inner.has_value();
}

void invariants::on_heard(group_id id, server_id member, index_t before,
                          const applied_command& command) {
  auto& group = groups_[id];
  auto entry = command.entry.id();
  auto who = member ? "member " + to_string(member) : "another process";
  auto next = group.applied.upper_bound(before);
  if (next == group.applied.end() || next->first != entry.index
      || group.log.at(entry.index).id != entry)
    complain(fmt::format("a subscriber of {} gets entry {} after entry {}, "
                         "which is not the next command",
                         who, to_string(entry), before.value));
  else if (next->second != crc32c(0, command.entry.payload())
           || command.entry.kind() != entry_kind::command)
    complain(fmt::format("a subscriber of {} gets another command for entry {} "
                         "than the state machines",
                         who, to_string(entry)));
  if (member && entry.index > group.members[member].last_in_state())
    complain(fmt::format("a subscriber of {} gets entry {} before it is "
                         "applied there",
                         who, to_string(entry)));
}

/// Returns whether a member has a reason to leave out the entries between these.
bool invariants::explains_gap(group_id id, server_id member, index_t before,
                              index_t last) {
  auto& group = groups_[id];
  auto* log = disks_[member]->find(id);
  auto next = group.applied.upper_bound(before);
  // The subscriber goes on after entries that are no commands, so these must be
  // in the log, too.
  if (log == nullptr || next == group.applied.end() || next->first > last
      || log->find(before + 1) == nullptr || log->find(next->first) == nullptr)
    return true;
  if (disks_[member]->has_damage(id, before + 1, last))
    return true;
  // The log is about to be replaced by the snapshot that was found at the start.
  auto loaded = group.members[member].loaded;
  auto* stored = log->find(loaded);
  auto known = group.log.find(loaded);
  if (before < loaded
      && (stored == nullptr || known == group.log.end()
          || known->second.id != stored->id()))
    return true;
  // It is not known which timers a state machine with its own disk has ignored.
  return group.has_kept && std::ranges::any_of(log->log, [&](const entry& x) {
           auto inner = operation_in(x);
           return x.index() > before && inner
                  && std::holds_alternative<op::fire>(inner->what);
         });
}

void invariants::on_compacted(group_id id, server_id member, index_t before,
                              index_t last) {
  if (member && !explains_gap(id, member, before, last))
    complain(fmt::format("a subscriber of member {} misses the commands after "
                         "entry {}, which are in the log",
                         member.value, before.value));
  if (last <= before)
    complain(
      fmt::format("a subscriber of member {} that knows entry {} is told "
                  "to go on after entry {}",
                  member.value, before.value, last.value));
}

} // namespace caf::raft::testing

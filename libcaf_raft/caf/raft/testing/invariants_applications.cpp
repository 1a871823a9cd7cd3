#include "caf/raft/metrics.hpp"
#include "caf/raft/testing/invariants.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

// What applications rely on beside their state machine.

namespace caf::raft::testing {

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

void invariants::on_heard(group_id id, server_id member, index_t before,
                          const applied_command& command) {
  auto& group = groups_[id];
  auto entry = command.entry.id();
  auto next = group.command_indexes.upper_bound(before);
  if (next == group.command_indexes.end() || *next != entry.index
      || group.log.at(*next).id != entry)
    complain(fmt::format("a subscriber of member {} gets entry {} after entry "
                         "{}, which is not the next command",
                         member.value, to_string(entry), before.value));
  if (entry.index > group.members[member].last_in_state())
    complain(fmt::format("a subscriber of member {} gets entry {} before it is "
                         "applied there",
                         member.value, to_string(entry)));
}

void invariants::on_compacted(group_id id, server_id member, index_t before,
                              index_t last) {
  auto* log = disks_[member]->find(id);
  auto& commands = groups_[id].command_indexes;
  auto next = commands.upper_bound(before);
  // The subscriber goes on after entries that are no commands, so these must be
  // in the log, too.
  if (log != nullptr && next != commands.end()
      && log->find(before + 1) != nullptr && log->find(*next) != nullptr)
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

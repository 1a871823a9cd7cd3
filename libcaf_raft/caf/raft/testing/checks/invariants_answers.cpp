#include "caf/raft/testing/invariants.hpp"

#include "caf/raft/server/applier_actor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

// Compares the answers of state machines and looks for the reason if they
// differ.

namespace caf::raft::testing {

namespace {

constexpr auto const_advice
  = "Declare `query` const, and change the state only "
    "in `apply`";

constexpr auto clock_hint
  = ". They read a clock, which differs between "
    "members. Let clients put the time into the command";

} // namespace

void invariants::on_answered(group_id id, server_id member, index_t index,
                             bytes_view answer) {
  auto& log = groups_[id].log;
  auto i = log.find(index);
  if (i == log.end())
    return;
  auto& known = i->second;
  if (!known.answer) {
    known.answer.emplace(answer.begin(), answer.end());
    known.answered_by = member;
    return;
  }
  if (std::equal(answer.begin(), answer.end(), known.answer->begin(),
                 known.answer->end()))
    return;
  auto command = command_at(id, member, index);
  // The text before the first colon determines the kind of the failure
  // (swarm_shrink.hpp).
  complain(fmt::format(
    "the state machine of member {} answers entry {} differently from that of "
    "member {}: {} and {}. The command is {}{}",
    member.value, to_string(known.id), known.answered_by.value,
    text_.answer_to_command(command, answer),
    text_.answer_to_command(command, *known.answer), text_.command(command),
    reason_to_differ(id, member, known.answered_by)));
}

void invariants::on_outbox(group_id id, server_id member, index_t index,
                           uint32_t checksum) {
  auto& log = groups_[id].log;
  auto i = log.find(index);
  if (!probe_.compares_states || i == log.end())
    return;
  if (auto& known = i->second; !known.sent_by) {
    known.sent = checksum;
    known.sent_by = member;
  } else if (known.sent != checksum) {
    complain(fmt::format(
      "the state machines of members {} and {} send different messages: "
      "entry {} must make all members send the same{}",
      member.value, known.sent_by.value, to_string(known.id),
      reason_to_differ(id, member, known.sent_by)));
  }
}

void invariants::on_difference(group_id id, const bytes& query, server_id x,
                               const bytes& answer_of_x, server_id y,
                               const bytes& answer_of_y) {
  complain(fmt::format("the state machines of members {} and {} answer a query "
                       "differently: {} and {}. The query is {}{}",
                       x.value, y.value,
                       text_.answer_to_query(query, answer_of_x),
                       text_.answer_to_query(query, answer_of_y),
                       text_.query(query), reason_to_differ(id, x, y)));
}

void invariants::on_command(group_id id, const entry_info& entry,
                            bytes_view command) {
  if (timer_model)
    timer_model(id, entry, command);
  auto& known = groups_[id].input.commands;
  if (probe_.compares_states && !known.contains(entry.index))
    known[entry.index] = {entry, {command.begin(), command.end()}};
}

void invariants::on_queried(group_id id, server_id member,
                            const observed_query& seen) {
  auto& input = groups_[id].input;
  input.add_query(seen.query);
  auto& view = groups_[id].members[member];
  view.state = seen.after;
  if (view.state) {
    // Counted from the end, which is near unless the member is far behind.
    auto later = std::distance(input.commands.upper_bound(view.applied),
                               input.commands.end());
    view.commands_in_state = input.commands.size() - static_cast<size_t>(later);
  }
  // A view may be postponed on one side only, which says nothing of the state.
  if (seen.before && seen.after && seen.before != seen.after)
    complain(fmt::format("a query changes the state of member {}: only this "
                         "member runs it, so the members differ from then on. "
                         "The query is {}. {}",
                         member.value, text_.query(seen.query), const_advice));
}

void invariants::compare_states(group_id id, server_id x, server_id y) {
  auto& one = groups_[id].members[x];
  auto& other = groups_[id].members[y];
  if (one.state && other.state && one.state != other.state
      && one.commands_in_state == other.commands_in_state)
    complain(fmt::format("the state machines of members {} and {} have "
                         "different states: their snapshots differ after the "
                         "same {} commands{}",
                         x.value, y.value, one.commands_in_state,
                         reason_to_differ(id, x, y)));
}

void invariants::on_thrown(group_id id, server_id member, index_t index,
                           const std::string& error) {
  complain(fmt::format("the state machine of member {} throws at entry {}, so "
                       "no member can continue: {}. The command is {}",
                       member.value, index.value, error,
                       text_.command(command_at(id, member, index))));
}

bytes invariants::command_at(group_id id, server_id member, index_t index) {
  auto* log = disks_[member]->find(id);
  auto* x = log == nullptr ? nullptr : log->find(index);
  if (x == nullptr)
    return {};
  auto stored = command_in(*x);
  return {stored.begin(), stored.end()};
}

void invariants::on_clock_asked(group_id id, server_id member) {
  groups_[id].members[member].asked_clock = true;
}

/// Finds a likely reason for different answers.
/// @returns Text to append to the violation; empty if no reason is known.
std::string invariants::reason_to_differ(group_id id, server_id x,
                                         server_id y) {
  machine_flaw flaw;
  if (probe_.compares_states && make_machine_ && !violation_)
    thrown_by(
      [&] { flaw = find_flaw(make_machine_, probe_, groups_[id].input); });
  switch (flaw.kind) {
    case machine_flaw::kind_t::random:
      return ". Two new state machines differ after the same commands, so they "
             "depend on a random number, an address or a global variable. Let "
             "clients put such values into the command";
    case machine_flaw::kind_t::clock:
      return clock_hint;
    case machine_flaw::kind_t::query:
      return fmt::format(". The query {} changes the state, and only one "
                         "member runs it. {}",
                         text_.query(flaw.query), const_advice);
    case machine_flaw::kind_t::hash_order:
      return ". They depend on the order of a hash table, which differs "
             "between members. Use std::map or std::set in place of an "
             "unordered container, or sort its elements";
    case machine_flaw::kind_t::unknown:
      break;
  }
  auto& members = groups_[id].members;
  std::string result;
  if (members[x].asked_clock || members[y].asked_clock)
    result = clock_hint;
  else if (!make_machine_)
    result = ". They may depend on a random number, an address, a global "
             "variable or the order of a hash table";
  auto has_loaded = members[x].loaded ? x : y;
  if (auto last = members[has_loaded].loaded)
    result += fmt::format(
      ". Member {} has loaded a snapshot up to entry {}. Does the snapshot "
      "contain the whole state?{}",
      has_loaded.value, last.value,
      probe_.reorder ? ""
                     : " Does anything depend on the order of a hash table, "
                       "which loading changes?");
  return result;
}

} // namespace caf::raft::testing

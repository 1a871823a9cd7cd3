#include "caf/raft/explain.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

namespace caf::raft {

namespace {

using in_catalog::overview;

void explain_nodes(const overview& from, std::vector<finding>& to) {
  for (auto& x : from.nodes) {
    auto id = x.id.value;
    if (x.is_retiring)
      to.push_back({"node_retiring",
                    log_level::info,
                    fmt::format("Node {} is being retired. Members left: {}.",
                                id, x.members),
                    {},
                    {x.id}});
    else if (x.health == in_catalog::node_health::cannot_store)
      to.push_back(
        {"node_cannot_store",
         log_level::warning,
         fmt::format("The disk of node {} is full or stuck. Members left: {}.",
                     id, x.members),
         fmt::format("Free space there or repair the disk, or give the node "
                     "up: kvctl catalog retire {}",
                     id),
         {x.id}});
    else if (x.health != in_catalog::node_health::up)
      to.push_back(
        {"node_missing",
         log_level::warning,
         fmt::format("Node {} is {}. Members left: {}.", id,
                     to_string(x.health), x.members),
         fmt::format(
           "Start it, or give it up: kvctl catalog retire {}. If it runs, "
           "repair its link to the catalog's leader, or move that leader.",
           id),
         {x.id}});
  }
  if (from.is_paused)
    to.push_back(
      {"moves_paused", log_level::warning,
       "No move begins, since at least half of the nodes are not up.",
       "Repair the network, or retire the nodes that are lost."});
}

/// Names the first group with a problem of this kind, and counts the others.
void explain_problems(const overview& from, in_catalog::problem_kind kind,
                      finding result, std::vector<finding>& to) {
  auto kind_of = &in_catalog::group_problem::kind;
  auto first = std::ranges::find(from.problems, kind, kind_of);
  if (first == from.problems.end())
    return;
  result.text = fmt::format("Group '{}' {}: {}.", first->name, result.text,
                            first->text);
  if (auto count = std::ranges::count(from.problems, kind, kind_of); count > 1)
    result.text += fmt::format(" kvctl catalog lists {} more.", count - 1);
  if (first->entry.index)
    result.advice
      += ". If no copy works and all halt again, add --skip "
         + to_string(first->entry)
         + ". That drops the command, even if an earlier version of "
           "the program has acknowledged it";
  to.push_back(std::move(result));
}

void explain_moves(const overview& from, std::vector<finding>& to) {
  std::map<in_catalog::move_reason, size_t> counts;
  for (auto* moves : {&from.moves, &from.planned})
    for (auto& x : *moves)
      ++counts[x.reason];
  std::vector<std::string> reasons;
  reasons.reserve(counts.size());
  for (auto [reason, count] : counts)
    reasons.push_back(fmt::format("{} for {}", count, to_string(reason)));
  if (!reasons.empty())
    to.push_back(
      {"groups_move", log_level::info,
       fmt::format("Moves: {} under way and {} planned; {}.", from.moves.size(),
                   from.planned.size(), fmt::join(reasons, ", "))});
}

} // namespace

std::vector<finding> explain_catalog(const in_catalog::overview& from) {
  using in_catalog::problem_kind;
  // None is an error, since the node goes on serving its other groups.
  constexpr auto level = log_level::warning;
  std::vector<finding> result;
  explain_nodes(from, result);
  explain_problems(from, problem_kind::halted,
                   {"group_halted", level, "has a halted member",
                    "Correct the program, or run kvctl catalog mend NAME"},
                   result);
  explain_problems(
    from, problem_kind::no_majority,
    {"group_without_majority", level, "has no majority",
     "Start or repair its nodes and their links. If their directories are lost "
     "for good, run kvctl catalog recover NAME at a node that has a copy, or "
     "restore the group from a backup with --replace."},
    result);
  explain_problems(
    from, problem_kind::no_place,
    {"group_without_place", level, "cannot move",
     "Unless it waits for a new node, add a node: kvctl catalog add ADDRESS"},
    result);
  explain_problems(from, problem_kind::cannot_run,
                   {"member_cannot_run", level, "lacks a member",
                    "Correct that and restart the node, or retire it."},
                   result);
  explain_problems(from, problem_kind::too_few_copies,
                   {"group_lacks_copies", level, "has too few copies",
                    "Unless it moves or catches up: start, repair or retire "
                    "the nodes that have failed, or add a node."},
                   result);
  explain_problems(
    from, problem_kind::broken_link,
    {"group_link_broken", level, "has a broken link",
     "Check the network between these nodes before you stop any node."},
    result);
  explain_problems(from, problem_kind::move_given_up,
                   {"move_given_up", level, "has not moved",
                    "Repair that node and repeat the move, or choose another."},
                   result);
  explain_problems(from, problem_kind::awaits_restore,
                   {"restore_unfinished", level, "exchanges no messages", {}},
                   result);
  if (from.backup_version > 0 && from.backup_version < from.oldest_version)
    result.push_back(
      {"backup_needs_version", level,
       fmt::format("No group needs version {} of the state machine, but the "
                   "last backup does.",
                   from.backup_version),
       "Take a new backup before you remove that version from the program."});
  explain_moves(from, result);
  return result;
}

} // namespace caf::raft

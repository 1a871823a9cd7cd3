#include "caf/raft/admin/catalog_views.hpp"

#include <algorithm>
#include <set>

namespace caf::raft::admin {

namespace {

json item_json(server_id x) {
  return x.value;
}

json item_json(const in_catalog::node_info& x) {
  return {{"id", x.id.value},
          {"address", x.address},
          {"zone", text_or_null(x.zone)},
          {"health", to_string(x.health)},
          {"retiring", x.is_retiring},
          {"members", x.members},
          {"oldest_version", x.oldest_version},
          {"newest_version", x.newest_version}};
}

json item_json(const in_catalog::group_problem& x) {
  return {{"name", x.name},
          {"kind", to_string(x.kind)},
          {"text", x.text},
          {"entry",
           text_or_null(x.entry.index ? raft::to_string(x.entry) : "")}};
}

json item_json(const in_catalog::group_move& x);

template <class T>
json items_json(const std::vector<T>& xs, size_t limit = SIZE_MAX) {
  auto result = json::array();
  for (auto& x : std::span{xs}.first(std::min(limit, xs.size())))
    result.push_back(item_json(x));
  return result;
}

json item_json(const in_catalog::group_move& x) {
  return {{"name", x.name},
          {"from", items_json(x.from)},
          {"to", items_json(x.to)},
          {"reason", to_string(x.reason)}};
}

void add_catalog_metrics(const in_catalog::overview& x,
                         std::vector<metric>& to) {
  auto add = [&](const char* name, const char* help, auto value) {
    to.push_back(single_metric(name, help, static_cast<double>(value)));
  };
  add("raft_catalog_groups", "The groups in the catalog.", x.groups);
  add("raft_catalog_moves", "The moves that are under way or planned.",
      x.moves.size() + x.planned.size());
  std::set<std::string_view> named;
  for (auto& y : x.problems)
    named.insert(y.name);
  add("raft_catalog_problems",
      "The groups that are halted, or lack a copy, a majority or a place.",
      named.size());
  add("raft_catalog_groups_without_majority",
      "The groups that lack a majority, judged by their nodes and links.",
      std::ranges::count(x.problems, in_catalog::problem_kind::no_majority,
                         &in_catalog::group_problem::kind));
}

} // namespace

json overview_json(const in_catalog::overview& x, size_t limit) {
  return {{"nodes", items_json(x.nodes)},
          {"groups", x.groups},
          {"oldest_version", x.oldest_version},
          {"backup_version", x.backup_version},
          {"paused", x.is_paused},
          {"moves", items_json(x.moves, limit)},
          {"moves_total", x.moves.size()},
          {"planned", items_json(x.planned, limit)},
          {"planned_total", x.planned.size()},
          {"problems", items_json(x.problems, limit)},
          {"problems_total", x.problems.size()}};
}

reporter catalog_reporter(const std::shared_ptr<const running_groups>& of) {
  constexpr auto blocked = "the factory of a state machine, or on_drop, does "
                           "not return, so this node starts no member";
  constexpr auto ended = "the catalog has ended at this node";
  reporter result;
  result.health = [of](const status&, std::optional<ailment>& verdict) {
    if (of->is_stopping())
      verdict = {"stopping", "this node is shutting down"};
    else if (of->is_catalog_blocked())
      verdict = {"catalog_blocked", blocked};
    else if (!verdict && of->has_catalog_ended())
      verdict = {"catalog_ended", ended};
    else if (!verdict && of->is_starting())
      verdict = {"catching_up", "this node is still starting its members, or "
                                "they lack their votes; see kvctl catalog"};
  };
  result.status = [of](const status&, json& to) {
    to["has_catalog"] = static_cast<bool>(of->catalog());
  };
  result.findings = [of](const status& member, std::vector<finding>& to) {
    if (of->is_catalog_blocked())
      to.push_back(
        {"catalog_blocked", log_level::error,
         std::string{"The catalog waits: "} + blocked + ".",
         "Find out what that function waits for, or restart this node."});
    if (of->has_catalog_ended() && !of->is_stopping())
      to.push_back({"catalog_ended", log_level::error,
                    std::string{"No member can start: "} + ended + ".",
                    "Unless you have removed this node, restart it. Do not "
                    "send exit_reason::kill to a catalog."});
    auto group = of->find(member.group);
    if (member.group == in_catalog::own_group
        || (group && !group->name.empty()))
      for (auto& x : to)
        if (x.code == "unreachable")
          x.advice += " The catalog does that if you run kvctl catalog retire.";
    if (member.group != in_catalog::own_group)
      return;
    for (auto& x : to)
      if (x.code == "no_majority")
        x.advice = "Start the nodes that are down. If most of them are lost "
                   "for good, stop the others, and give their directories to "
                   "in_backup::salvage (docs/library/backups.md).";
      else if (x.code == "vote_missing")
        x.advice
          += " Then give the directories that are left to in_backup::salvage.";
    if (auto known = of->overview())
      std::ranges::move(explain_catalog(*known), std::back_inserter(to));
  };
  result.metrics = [of](auto&, std::vector<metric>& to) {
    if (auto known = of->overview())
      add_catalog_metrics(*known, to);
  };
  return result;
}

} // namespace caf::raft::admin

#include "kvctl/client/reports.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/encoding.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

namespace kvctl {

namespace {

/// Appends the other pages to the first one, which is the status of the node. If one
/// cannot be read, the node has a problem instead: a part must not pass for all.
void read_other_groups(member_status& node, const std::string& target,
                       const options& only, const environment& env) {
  auto& all = node.status.at("groups");
  auto next = node.status.at("next");
  while (!next.is_null()) {
    auto from = next.get<uint64_t>();
    request asked{.target = fmt::format("{}&from={}", target, from),
                  .needs_leader = false};
    auto found = call(asked, only, env);
    if (found.end.code != outcome::done) {
      node.status = nullptr;
      node.problem = reason_of(found.answer);
      return;
    }
    auto page = json::parse(found.answer.body);
    for (auto& x : page.at("groups"))
      all.push_back(std::move(x));
    next = page.at("next");
  }
}

std::vector<member_status> read_groups(const std::string& prefix,
                                       const options& opts,
                                       const environment& env) {
  // kvnode would take /groups for a key.
  std::string target = "/_api/groups?limit=1000";
  if (!prefix.empty())
    target += "&prefix=" + percent_encoded(prefix);
  auto nodes = ask_all(opts, env,
                       {target.c_str(), "groups", "groups", busy_limit});
  auto only = opts;
  for (size_t i = 0; i < nodes.size(); ++i) {
    only.endpoints = {opts.endpoints[i]};
    if (has_status(nodes[i]))
      read_other_groups(nodes[i], target, only, env);
    else if (nodes[i].is_not_found)
      nodes[i].problem = "kvnode has no groups. kvctl status shows its members";
  }
  return nodes;
}

/// What the nodes say about one group.
struct group_reports {
  /// That of the member that knows most.
  const json* best = nullptr;
  std::vector<std::string> problems;
};

/// A member that did not answer has neither term nor role.
std::pair<uint64_t, bool> knowledge_of(const json& group) {
  return {group.value("term", uint64_t{0}),
          cell(group.value("role", json{})) == "leader"};
}

std::vector<std::string> group_row(const group_reports& x) {
  auto field = [&](const char* name) { return x.best->value(name, json{}); };
  std::vector<std::string> voters;
  for (auto& id : field("voters"))
    voters.push_back(cell(id));
  return {cell(field("id")),
          cell(field("name")),
          cell(field("term")),
          cell(field("leader")),
          cell(field("commit_index")),
          voters.empty() ? "-" : fmt::format("{}", fmt::join(voters, ",")),
          fmt::format("{}", fmt::join(x.problems, " "))};
}

/// Has one row for each group, however many of the nodes run it.
std::string groups_table(const std::vector<member_status>& nodes) {
  std::map<uint64_t, group_reports> groups;
  for (auto& node : nodes) {
    if (!has_status(node))
      continue;
    for (auto& x : node.status.at("groups")) {
      auto& known = groups[x.at("id").get<uint64_t>()];
      if (known.best == nullptr || knowledge_of(x) > knowledge_of(*known.best))
        known.best = &x;
      if (!x.at("problem").is_null())
        known.problems.push_back(node.endpoint + ": " + cell(x.at("problem")));
    }
  }
  std::vector<std::vector<std::string>> rows{
    {"GROUP", "NAME", "TERM", "LEADER", "COMMITTED", "VOTERS", "NOTE"}};
  for (auto& x : groups)
    rows.push_back(group_row(x.second));
  return table(rows);
}

std::string groups_json(const std::vector<member_status>& nodes) {
  auto all = json::array();
  for (auto& x : nodes)
    if (has_status(x))
      all.push_back(
        {{"endpoint", x.endpoint}, {"groups", x.status.at("groups")}});
    else
      all.push_back({{"endpoint", x.endpoint}, {"error", x.problem}});
  return json_line(all);
}

command_result list_groups(const std::string& prefix, const options& opts,
                           const environment& env) {
  auto nodes = read_groups(prefix, opts, env);
  if (std::ranges::none_of(nodes, &has_status)) {
    for (auto& x : nodes)
      if (x.is_not_found)
        return {outcome::invalid, x.endpoint + ": " + x.problem};
    return without_status(nodes,
                          fmt::format("{}: {}. {}", nodes.front().endpoint,
                                      nodes.front().problem, name_members));
  }
  if (opts.json)
    return print_read(env, groups_json(nodes));
  for (auto& x : nodes)
    if (!has_status(x))
      env.warn(
        fmt::format("groups may be missing: {}: {}", x.endpoint, x.problem));
  return print_read(env, groups_table(nodes));
}

action prepare_groups(const arguments& args) {
  return {std::bind_front(&list_groups, args.text("PREFIX"))};
}

} // namespace

command_list group_commands() {
  return {{.name = "groups",
           .help = "List the groups of an application other than kvnode",
           .parameters = {optional_argument(
             "PREFIX", "Only those whose names begin with it")},
           .prepare = &prepare_groups,
           .subject = subject_t::nodes}};
}

} // namespace kvctl

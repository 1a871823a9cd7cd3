#include "kvctl/client/calls.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/output.hpp"

#include <fmt/format.h>

#include <sstream>

namespace kvctl {

namespace {

// -- the overview -------------------------------------------------------------

using text_rows = std::vector<std::vector<std::string>>;

std::string nodes_table(const json& plan) {
  text_rows rows{{"NODE", "ADDRESS", "ZONE", "STATE", "MEMBERS", "VERSIONS"}};
  for (auto& x : plan.at("nodes"))
    rows.push_back(
      {cell(x.at("id")), cell(x.at("address")), cell(x.at("zone")),
       cell(x.at("health")) + (is_set(x, "retiring") ? ",retiring" : ""),
       cell(x.at("members")),
       cell(x.at("oldest_version")) + "-" + cell(x.at("newest_version"))});
  return table(rows);
}

std::string overview_text(const json& plan) {
  auto result = nodes_table(plan);
  result += fmt::format(
    "\ngroups: {}; oldest version in use: {}; moves: {} under way, {} "
    "planned{}\n",
    cell(plan.at("groups")), cell(plan.at("oldest_version")),
    cell(plan.at("moves_total")), cell(plan.at("planned_total")),
    is_set(plan, "paused") ? ", paused while half of the nodes are not up"
                           : "");
  text_rows moves{{"MOVING", "FROM", "TO", "REASON"}};
  for (auto& x : plan.at("moves"))
    moves.push_back({cell(x.at("name")), x.at("from").dump(), x.at("to").dump(),
                     cell(x.at("reason"))});
  text_rows problems{{"GROUP", "PROBLEM", "ENTRY", "NOTE"}};
  for (auto& x : plan.at("problems"))
    problems.push_back({cell(x.at("name")), cell(x.at("kind")),
                        cell(x.at("entry")), cell(x.at("text"))});
  for (auto* rows : {&moves, &problems})
    if (rows->size() > 1)
      result += "\n" + table(*rows);
  return result;
}

command_result show_catalog(const options& opts, const environment& env) {
  auto found = call({.target = "/_api/catalog?limit=10000"}, opts, env);
  if (found.end.code != outcome::done)
    return found.end;
  auto plan = json::parse(found.answer.body);
  return print_read(env, opts.json ? json_line(plan) : overview_text(plan));
}

// -- changes ------------------------------------------------------------------

/// @param describe Returns the output for the answer.
action catalog_change(const std::string& route, effect_t effect,
                      const std::function<std::string(const json&)>& describe) {
  request asked{.method = "POST",
                .target = "/_api/catalog/" + route,
                .effect = effect,
                .check_with = "kvctl catalog",
                .loads_state = route.starts_with("recover")
                               || route.starts_with("resume")};
  return {[=](const options& opts, const environment& env) {
            auto sent = call(asked, opts, env);
            if (sent.end.code == outcome::done) {
              auto answer = json::parse(sent.answer.body);
              env.print(opts.json ? json_line(answer)
                                  : describe(answer) + "\n");
            }
            // Its text says what a recovery has done.
            if (route.starts_with("recover") && is_machine_failure(sent.answer))
              return command_result{outcome::refused, reason_of(sent.answer)};
            return sent.end;
          },
          effect};
}

action catalog_change(const std::string& route, const char* output) {
  return catalog_change(route, effect_t::each,
                        [output](const json&) { return output; });
}

std::string encoded_value(const arguments& args, const char* name) {
  return percent_encoded(args.text(name));
}

action prepare_add_node(const arguments& args) {
  return catalog_change("add?address=" + encoded_value(args, "ADDRESS")
                          + (args.is_set("--learner") ? "&learner" : ""),
                        effect_t::each, [](const json& x) {
                          return "added as node " + cell(x.at("id"));
                        });
}

action prepare_retire(const arguments& args) {
  auto route = "retire?node=" + encoded_value(args, "ID");
  if (args.is_set("--cancel"))
    return catalog_change(route + "&cancel", "the node stays");
  return catalog_change(route,
                        "the node is being emptied. Stop it when kvctl "
                        "catalog lists it no more. If you have groups outside "
                        "of the catalog, first remove it from each of them");
}

action prepare_move_group(const arguments& args) {
  return catalog_change("move?name=" + encoded_value(args, "NAME")
                          + "&nodes=" + encoded_value(args, "NODES"),
                        args.has("NODES") ? "the move has begun"
                                          : "the catalog chooses its nodes");
}

action prepare_mend(const arguments& args) {
  return catalog_change("mend?name=" + encoded_value(args, "NAME")
                          + "&skip=" + encoded_value(args, "--skip"),
                        "its members start again");
}

action prepare_drop_versions(const arguments& args) {
  return catalog_change(
    fmt::format("drop-versions?below={}", number_in(args, "BELOW")),
    effect_t::each, [](const json& x) {
      return "begun. kvctl catalog shows the oldest version in use"
             + (x.contains("warning") ? "\nwarning: " + cell(x.at("warning"))
                                      : "");
    });
}

/// Returns a text with several lines, made safe for a terminal.
std::string printable_lines(const json& text) {
  text_rows rows;
  std::istringstream all{text.get<std::string>()};
  for (std::string line; std::getline(all, line);)
    rows.push_back({line});
  return rows.empty() ? "" : table(rows);
}

action prepare_resume(const arguments& args) {
  return catalog_change(
    args.is_set("--without-missing") ? "resume?without-missing" : "resume",
    effect_t::each,
    [](const json& x) { return printable_lines(x.at("in_doubt")) + "Done."; });
}

action prepare_recover_group(const arguments& args) {
  auto is_meant = args.is_set("--yes");
  return catalog_change(
    "recover?name=" + encoded_value(args, "NAME") + (is_meant ? "&yes" : ""),
    is_meant ? effect_t::each : effect_t::none, [is_meant](const json& x) {
      return printable_lines(x.at("evidence"))
             + (is_meant ? "The group is recovered."
                         : "Nothing was changed. Add --yes to recover.");
    });
}

parameter required_value(const char* name, const char* help) {
  return {.name = name, .help = help, .is_required = true};
}

} // namespace

command_list catalog_commands() {
  auto group = required_value("NAME", "The name of the group");
  command_list all{
    {.name = "add",
     .help = "Add a node",
     .parameters = {required_value("ADDRESS", "Its Raft address, HOST:PORT"),
                    flag("--learner", "It has no vote in the catalog")},
     .prepare = &prepare_add_node},
    {.name = "retire",
     .help = "Move all groups away from a node, and then remove it",
     .parameters = {argument("ID", "The node", &check_member_id),
                    flag("--cancel", "Keep the node after all")},
     .prepare = &prepare_retire},
    {.name = "move",
     .help = "Move a group to other nodes, and keep it there",
     .parameters
     = {group,
        {.name = "NODES", .help = "Such as 2,3,4 [the catalog chooses again]"}},
     .prepare = &prepare_move_group},
    {.name = "mend",
     .help = "Start the members of a halted group again",
     .parameters = {group, option("--skip", "INDEX@TERM",
                                  "Leave out the command of this entry")},
     .prepare = &prepare_mend},
    {.name = "drop-versions",
     .help = "Let no group need an old version of the state machine",
     .parameters = {required_value("BELOW", "The oldest version to keep")},
     .prepare = &prepare_drop_versions},
    {.name = "resume",
     .help = "Let messages between groups go on after an unfinished restore",
     .parameters
     = {flag("--without-missing",
             "Return the messages to groups that were not restored")},
     .prepare = &prepare_resume},
    {.name = "recover",
     .help
     = "Rebuild a group without a majority from its member at the endpoint",
     .parameters = {group, flag("--yes", "Do it, instead of only saying what "
                                         "may be lost")},
     .prepare = &prepare_recover_group}};
  for (auto& x : catalog_backup_commands())
    all.push_back(std::move(x));
  for (auto& x : all)
    x.subject = subject_t::nodes;
  return {{.name = "catalog",
           .help = "Show the nodes and the plan of an application's catalog",
           .prepare = &without_arguments<show_catalog>,
           .subject = subject_t::nodes,
           .subcommands = all}};
}

} // namespace kvctl

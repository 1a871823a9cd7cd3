#include "kvctl/client/reports.hpp"
#include "kvctl/client/requests.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/encoding.hpp"

#include "kvnode/text.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace kvctl {

namespace {

std::string vote_of(const json& member) {
  auto votes = member.at("voter").get<bool>();
  if (!votes && is_set(member, "outgoing_voter"))
    return "voter until the change is complete";
  if (is_set(member, "promote"))
    return "learner, becomes a voter";
  if (is_set(member, "leave"))
    return votes ? "voter, will be removed" : "learner, will be removed";
  return votes ? "voter" : "learner";
}

std::string members_table(const json& members) {
  // The answer to a change has no versions.
  auto has_versions
    = std::any_of(members.begin(), members.end(),
                  [](const json& x) { return x.contains("version"); });
  std::vector<std::vector<std::string>> rows{
    {"ID", "ADDRESS", "VOTE", has_versions ? "VERSION" : ""}};
  for (auto& x : members)
    rows.push_back({cell(x.at("id")), cell(x.at("address")), vote_of(x),
                    has_versions ? cell(x.value("version", json{})) : ""});
  return table(rows);
}

/// Makes the leader the first endpoint, or else a member that follows it.
/// @returns False if no such member is known to be one of several.
bool put_leader_first(options& opts, const environment& env) {
  if (opts.endpoints.size() == 1)
    return false;
  auto members = ask_all(opts, env);
  auto leader = find_leader(members);
  if (!leader || are_of_several_groups(members))
    return false;
  auto follower = std::ranges::find_if(members, [&](const member_status& x) {
    return has_status(x) && x.status.at("leader") == leader->id;
  });
  move_to_front(opts.endpoints, leader->endpoint.value_or(static_cast<size_t>(
                                  follower - members.begin())));
  return true;
}

command_result list_members(options opts, const environment& env) {
  // Others may have an older configuration.
  auto has_served = put_leader_first(opts, env);
  request asked{.target = "/members", .needs_leader = false};
  auto found = call(asked, opts, env, has_served);
  if (found.end.code != outcome::done)
    return found.end;
  auto body = json::parse(found.answer.body);
  if (body.at("members").empty())
    return {outcome::not_done, "the member that answered is in no cluster yet"};
  if (!found.answer.version)
    env.warn("this list is not known to be committed. If you have just changed "
             "it, keep the former members running");
  return print_read(env, opts.json ? json_line(body)
                                   : members_table(body.at("members")));
}

/// Whether this id or address is that of the member.
bool names(const std::string& which, const json& member) {
  if (auto id = kvnode::parse_number(which))
    return member.at("id") == *id;
  auto given = parse_endpoint(which);
  auto listed = parse_endpoint(member.at("address").get<std::string>());
  return given && listed && given->port == listed->port
         && boost::iequals(given->host, listed->host);
}

/// Says why the member with this id or address is no voter; empty if it is one.
std::string why_no_voter(const json& members, const std::string& which) {
  for (const auto& x : members) {
    if (!names(which, x))
      continue;
    if (x.value("voter", false))
      return {};
    return x.value("promote", false)
             ? "the member is not a voter yet. It becomes one when it runs and "
               "has caught up"
             : "another change has made the member a learner since";
  }
  return "another change has removed the member or changed its address since";
}

/// @param awaited The id or address of the member for `--wait`; else empty.
command_result change_members(const request& asked, const std::string& awaited,
                              const options& opts, const environment& env) {
  auto changed = call(asked, opts, env);
  if (changed.end.code != outcome::done)
    return changed.end;
  auto body = json::parse(changed.answer.body);
  auto is_dry_run = asked.effect == effect_t::none;
  if (opts.json)
    env.print(json_line(body));
  else
    env.print(
      fmt::format("{}{} of the voters may fail, counting any that are down{}\n",
                  members_table(body.at("members")),
                  body.at("losses_survived").get<uint64_t>(),
                  is_dry_run ? "; nothing was changed" : ""));
  if (is_dry_run || awaited.empty())
    return changed.end;
  if (auto why = why_no_voter(body.at("members"), awaited); !why.empty())
    return {outcome::unknown, "the change is made, but " + why};
  return changed.end;
}

/// Makes a request with the options that changes have in common.
request change_request(const char* method, const std::string& path,
                       const arguments& args) {
  request result{.method = method,
                 .target = path,
                 .effect = effect_t::each,
                 .check_with = "kvctl member list"};
  if (args.has("--if-index"))
    require_version(result, number_in(args, "--if-index", 0));
  if (args.is_set("--wait"))
    add_query(result, "wait=voter");
  if (args.is_set("--dry-run")) {
    add_query(result, "dry_run");
    result.effect = effect_t::none;
  }
  return result;
}

void check_peer_address(const arguments& args, const char* name) {
  if (auto text = args.text(name); !parse_endpoint(text))
    refuse(name, text, "the address at which the member accepts peers");
}

action prepare_member_add(const arguments& args) {
  auto asked = change_request("POST", "/members", args);
  json member{{"address", args.text("HOST:PORT")}};
  if (args.has("--id"))
    member["id"] = number_in(args, "--id");
  member["voter"] = !args.is_set("--learner");
  asked.body = member.dump();
  auto waits = args.is_set("--wait") && !args.is_set("--learner");
  auto awaited = waits ? args.text("HOST:PORT") : "";
  return {std::bind_front(&change_members, asked, awaited), asked.effect};
}

void check_id_or_address(const arguments& args, const char* name) {
  auto text = args.text(name);
  if (kvnode::parse_number(text).value_or(0) == 0 && !parse_endpoint(text))
    refuse(name, text, "an id or HOST:PORT");
}

action prepare_member_remove(const arguments& args) {
  auto path = "/members/" + percent_encoded(args.text("MEMBER"));
  auto asked = change_request("DELETE", path, args);
  return {std::bind_front(&change_members, asked, std::string{}), asked.effect};
}

action prepare_member_promote(const arguments& args) {
  auto asked = change_request("POST", "/members/" + args.text("ID"), args);
  asked.body = R"({"voter":true})";
  auto awaited = args.is_set("--wait") ? args.text("ID") : "";
  return {std::bind_front(&change_members, asked, awaited), asked.effect};
}

} // namespace

command_list member_commands() {
  auto wait = flag(
    "--wait", "Wait until the member is a voter, as long as kvnode allows");
  auto dry_run = flag("--dry-run", "Show the result, change nothing");
  auto if_index = option(
    "--if-index", "INDEX",
    "Only if the members are at this index, as shown by member list --json");
  command list{.name = "list",
               .aliases = {"ls"},
               .help = "List the members",
               .prepare = &without_arguments<list_members>,
               .subject = subject_t::group};
  command add{
    .name = "add",
    .help = "Add a member",
    .parameters
    = {argument("HOST:PORT",
                "Where the member accepts peers, as in kvnode's --cluster",
                &check_peer_address),
       option("--id", "N",
              "Its id, in a group that of its node [the next free one]"),
       flag("--learner", "It gets the log, but does not vote"), wait, dry_run,
       if_index},
    .prepare = &prepare_member_add,
    .subject = subject_t::group};
  command remove{.name = "remove",
                 .aliases = {"delete", "del", "rm"},
                 .help = "Remove a member, which shuts itself down",
                 .parameters
                 = {argument("MEMBER", "Its id, or its HOST:PORT for peers",
                             &check_id_or_address),
                    dry_run, if_index},
                 .prepare = &prepare_member_remove,
                 .subject = subject_t::group};
  command promote{.name = "promote",
                  .help = "Make a learner a voter once it has caught up",
                  .parameters = {argument("ID", "Its id", &check_member_id),
                                 wait, dry_run, if_index},
                  .prepare = &prepare_member_promote,
                  .subject = subject_t::group};
  return {{.name = "member",
           .aliases = {"members"},
           .help = "Show and change the members",
           .prepare = list.prepare,
           .subject = subject_t::group,
           .subcommands = {list, add, remove, promote}}};
}

} // namespace kvctl

#include "kvctl/client/subjects.hpp"

#include "kvctl/client/reports.hpp"
#include "kvctl/text/encoding.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace kvctl {

namespace {

// -- the store ----------------------------------------------------------------

/// Whether a 404 may mean that the route itself is missing. kvnode's usual ones do
/// not, which saves them a second request.
bool may_lack_route(const reply& x) {
  if (x.kind != reply::kind_t::answered || x.status != 404)
    return false;
  auto reason = reason_of(x);
  return reason != "key not found" && reason != "lease not found";
}

/// Returns a refusal for good if the endpoint serves another application than kvnode.
std::optional<reply> without_store(const endpoint& at, const environment& env) {
  auto answer = env.send(at, {.target = "/status"},
                         {status_limit, status_limit, status_limit});
  auto status = json::parse(answer.body, nullptr, false);
  if (!status.contains("application"))
    return std::nullopt;
  auto message = fmt::format(
    "{} serves the application '{}', but this command needs kvnode. Use "
    "status, health, explain, member, leader or groups",
    to_string(at), cell(status.at("application")));
  json body{{"error", "no_store"}, {"message", message}};
  return reply{
    .kind = reply::kind_t::answered, .status = 400, .body = json_line(body)};
}

/// Keeps the 404 of another application from passing for a missing key.
environment for_store(const environment& env) {
  auto result = env;
  result.send = [&env](const endpoint& to, const request& asked,
                       const time_limits& limits) {
    auto answer = env.send(to, asked, limits);
    if (may_lack_route(answer))
      return without_store(to, env).value_or(answer);
    return answer;
  };
  return result;
}

// -- groups -------------------------------------------------------------------

/// Adds the group to all requests, also to probes.
environment for_group(const std::string& group, const environment& env) {
  auto with_group = [query = "group=" + percent_encoded(group)](request x) {
    add_query(x, query);
    return x;
  };
  auto result = env;
  result.send = [&env, with_group](const endpoint& to, const request& asked,
                                   const time_limits& limits) {
    return env.send(to, with_group(asked), limits);
  };
  result.send_to_all = [&env, with_group](const std::vector<endpoint>& to,
                                          const request& asked,
                                          const time_limits& limits) {
    return env.send_to_all(to, with_group(asked), limits);
  };
  return result;
}

command_result without_group(const std::vector<member_status>& members,
                             const std::string& group) {
  auto silent = std::ranges::find(members, false, &member_status::is_not_found);
  if (silent == members.end())
    return {outcome::refused,
            fmt::format("the group '{}' runs at none of the endpoints. kvctl "
                        "groups lists their groups",
                        group)};
  return without_status(members, fmt::format("{}: {}. {}", silent->endpoint,
                                             silent->problem, name_members));
}

/// Asks for the status first: kvnode would ignore the group and change its own
/// members, and the 404 of a node without the group would end the command.
command_result run_in_group(subject_t subject, const command_function& run,
                            const options& opts, const environment& env) {
  auto members = ask_all(opts, env);
  auto with_group = opts;
  with_group.endpoints.clear();
  for (size_t i = 0; i < members.size(); ++i) {
    if (!has_status(members[i]))
      continue;
    if (!members[i].status.contains("group"))
      return {outcome::invalid,
              members[i].endpoint
                + " is kvnode, which has no groups. Leave out --group, and "
                  "unset KVCTL_GROUP"};
    with_group.endpoints.push_back(opts.endpoints[i]);
  }
  if (subject == subject_t::members
      && !std::ranges::all_of(members, &member_status::is_not_found))
    return run(opts, env);
  if (with_group.endpoints.empty())
    return without_group(members, opts.group);
  return run(with_group, env);
}

} // namespace

command_result run_about(subject_t subject, const command_function& run,
                         const options& opts, const environment& env) {
  if (subject == subject_t::store)
    return run(opts, for_store(env));
  if (!takes_group(subject) || opts.group.empty())
    return run(opts, env);
  return run_in_group(subject, run, opts, for_group(opts.group, env));
}

} // namespace kvctl

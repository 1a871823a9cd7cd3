#include "kvctl/client/reports.hpp"
#include "kvctl/commands/families.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace kvctl {

namespace {

/// How often `leader` asks while there is none.
constexpr std::chrono::milliseconds leader_interval{100};

std::string leader_text(const known_leader& x, const options& opts) {
  auto at = x.endpoint ? to_string(opts.endpoints[*x.endpoint]) : "";
  if (!opts.json)
    return table({{"ID", "ADDRESS", "ENDPOINT"},
                  {std::to_string(x.id), x.address, at.empty() ? "-" : at}});
  json result;
  result["id"] = x.id;
  result["address"] = x.address;
  result["endpoint"] = at.empty() ? json(nullptr) : json(at);
  return json_line(result);
}

command_result show_leader(const options& opts, const environment& env) {
  auto until = env.now() + opts.timeout;
  while (true) {
    auto members = ask_all(opts, env);
    if (are_of_several_groups(members))
      return {outcome::invalid, name_group};
    if (auto leader = find_leader(members))
      return print_read(env, leader_text(*leader, opts));
    if (std::none_of(members.begin(), members.end(), &has_status))
      return without_status(members,
                            fmt::format("{}: {}. {}", members.front().endpoint,
                                        members.front().problem, name_members));
    if (env.now() + leader_interval >= until)
      return {outcome::not_done, "no member knows a leader. Is a majority of "
                                 "the voters running?"};
    env.pause(leader_interval);
  }
}

/// @param id The new leader; empty: the present one chooses.
command_result move_leader(const std::string& id, const options& opts,
                           const environment& env) {
  request asked{.method = "POST",
                .target = "/leadership",
                .body = id.empty() ? "{}" : fmt::format(R"({{"to":{}}})", id),
                .effect = effect_t::each,
                .check_with = "kvctl leader"};
  auto moved = call(asked, opts, env);
  if (moved.end.code != outcome::done)
    return moved.end;
  if (opts.json)
    env.print(json_line(json::parse(moved.answer.body)));
  else
    env.print(id.empty() ? "another member leads\n"
                         : "member " + id + " leads\n");
  return moved.end;
}

action prepare_leader_move(const arguments& args) {
  return {std::bind_front(&move_leader, args.text("ID")), effect_t::each};
}

} // namespace

command_list leader_commands() {
  parameter id{.name = "ID",
               .help = "The new leader [the voter with the most entries]",
               .check = &check_member_id};
  command move{.name = "move",
               .help = "Let another member lead",
               .parameters = {id},
               .prepare = &prepare_leader_move,
               .subject = subject_t::group};
  return {{.name = "leader",
           .help = "Show which member leads",
           .prepare = &without_arguments<show_leader>,
           .subject = subject_t::group,
           .subcommands = {move}}};
}

} // namespace kvctl

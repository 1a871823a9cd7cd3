#include "kvctl/client/calls.hpp"
#include "kvctl/client/requests.hpp"
#include "kvctl/commands/families.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/text/items.hpp"

#include <fmt/format.h>

namespace kvctl {

namespace {

/// Formats an answer for people.
using lease_view = std::string (*)(const json&);

command_result use_lease(const request& asked, lease_view text_of,
                         const options& opts, const environment& env) {
  auto done = call(asked, opts, env);
  if (done.end.code != outcome::done)
    return done.end;
  auto answer = json::parse(done.answer.body);
  return print_read(env, opts.json ? json_line(answer) : text_of(answer));
}

command_result read_leases(const request& asked, lease_view text_of,
                           const options& opts, const environment& env) {
  // A member of an older release would list keys.
  if (auto known = ask_revision(opts, env); known.end.code != outcome::done)
    return known.end;
  return use_lease(asked, text_of, opts, env);
}

std::string grant_text(const json& lease) {
  return escaped(lease.at("id").get<std::string>()) + "\n";
}

action prepare_lease_grant(const arguments& args) {
  auto asked = grant_request(ttl_in(args, "TIME"));
  return {std::bind_front(&use_lease, asked, &grant_text)};
}

std::string renewal_text(const json& lease) {
  return fmt::format("renewed for {} s\n", lease.at("ttl").dump());
}

action prepare_lease_renew(const arguments& args) {
  auto asked = renew_request(args.text("ID"));
  return {std::bind_front(&use_lease, asked, &renewal_text)};
}

std::string leases_table(const json& leases) {
  std::vector<std::vector<std::string>> rows{{"ID", "TTL", "REMAINING"}};
  for (auto& x : leases)
    rows.push_back({x.at("id").get<std::string>(), x.at("ttl").dump(),
                    x.at("remaining").dump()});
  return table(rows);
}

std::string lease_text(const json& lease) {
  auto keys = record_rows(lease.at("items"), "");
  return leases_table(json::array({lease}))
         + (keys.empty() ? "" : "\nKEY\n" + keys);
}

action prepare_lease_show(const arguments& args) {
  request asked{.target = "/kv?lease=" + args.text("ID")};
  return {std::bind_front(&read_leases, asked, &lease_text)};
}

action prepare_lease_revoke(const arguments& args) {
  auto asked = revoke_request(args.text("ID"));
  auto run = [asked](const options& opts, const environment& env) {
    return call(asked, opts, env).end;
  };
  return {run, asked.effect};
}

command_result list_leases(const options& opts, const environment& env) {
  auto text_of = [](const json& x) { return leases_table(x.at("leases")); };
  return read_leases({.target = "/kv?leases"}, text_of, opts, env);
}

} // namespace

command_list lease_commands() {
  auto id = argument("ID", "Its id, a decimal number", &check_lease);
  parameter time{.name = "TIME",
                 .help
                 = "How long it lasts: 30s, 5m, 2h, or a number of seconds",
                 .is_required = true};
  command grant{.name = "grant",
                .help = "Make a lease; prints its id",
                .parameters = {time},
                .prepare = &prepare_lease_grant};
  command renew{.name = "renew",
                .help = "Let the time of a lease begin again",
                .parameters = {id},
                .prepare = &prepare_lease_renew};
  command show{.name = "show",
               .help = "Show the time and the keys of a lease",
               .parameters = {id},
               .prepare = &prepare_lease_show};
  command revoke{.name = "revoke",
                 .help = "End a lease and delete its keys",
                 .parameters = {id},
                 .prepare = &prepare_lease_revoke};
  command list{.name = "list",
               .aliases = {"ls"},
               .help = "List the leases",
               .prepare = &without_arguments<list_leases>};
  return {{.name = "lease",
           .help = "Manage leases, which delete their keys when they end",
           .subcommands = {grant, renew, show, revoke, list}}};
}

} // namespace kvctl

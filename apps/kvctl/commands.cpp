#include "kvctl/commands.hpp"

#include "kvctl/client/calls.hpp"
#include "kvctl/commands/backup.hpp"
#include "kvctl/commands/compare.hpp"
#include "kvctl/commands/import.hpp"
#include "kvctl/commands/lock.hpp"
#include "kvctl/commands/support.hpp"
#include "kvctl/commands/watch.hpp"
#include "kvctl/store_views.hpp"
#include "kvctl/text/encoding.hpp"
#include "kvctl/views.hpp"

#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

namespace kvctl {

namespace {

using std::chrono::milliseconds;

/// How long to wait for /explain: a busy member takes up to its request timeout,
/// 5 s by default.
constexpr milliseconds explanation_limit{6000};

/// How often `leader` asks while there is none.
constexpr milliseconds leader_interval{100};

/// The longest --timeout without a unit that was probably meant as seconds.
constexpr milliseconds most_likely_seconds{60};

/// What a member says about itself.
struct report_kind {
  /// Its path.
  const char* target;
  /// A field that every answer has.
  const char* field;
  /// What `--json` calls it.
  const char* name;
  /// How long to wait for it.
  milliseconds limit;
  /// Whether the command fails unless every endpoint gives it.
  bool needs_all = false;
};

constexpr report_kind status_report{"/status", "role", "status", status_limit};
constexpr report_kind health_report{.target = "/health",
                                    .field = "status",
                                    .name = "health",
                                    .limit = status_limit,
                                    .needs_all = true};
constexpr report_kind explanation{"/explain", "findings", "explanation",
                                  explanation_limit};

/// Asks all endpoints at once.
std::vector<member_status> ask_all(const options& opts, const environment& env,
                                   const report_kind& kind = status_report) {
  request asked{.target = kind.target};
  auto replies = send_to_running(asked, kind.limit, opts, env);
  std::vector<member_status> result;
  for (size_t i = 0; i < replies.size(); ++i) {
    auto& x = result.emplace_back();
    x.endpoint = to_string(opts.endpoints[i]);
    if (auto code = judge(asked.effect, replies[i]); code != outcome::done) {
      x.problem = reason_of(replies[i]);
      x.is_refused = code == outcome::invalid;
      x.has_advice = !replies[i].advice.empty();
      if (x.has_advice)
        x.problem += ". " + replies[i].advice;
      continue;
    }
    auto status = json::parse(replies[i].body, nullptr, false);
    if (status.is_object() && status.contains(kind.field))
      x.status = std::move(status);
    else
      x.problem = "this is not kvnode";
  }
  return result;
}

bool has_status(const member_status& x) {
  return !x.status.is_null();
}

/// The result if no endpoint has told its status.
/// @param problem The error message, unless one of them has a better one.
command_result without_status(const std::vector<member_status>& members,
                              std::string problem) {
  for (auto& x : members)
    if (x.is_refused)
      return {outcome::invalid, x.endpoint + ": " + x.problem};
  for (auto& x : members)
    if (x.has_advice)
      return {outcome::not_done, x.endpoint + ": " + x.problem};
  return {outcome::not_done, std::move(problem)};
}

// -- keys ---------------------------------------------------------------------

/// Returns the value in the form of `GET /kv`.
json item_of(const std::string& key, const reply& answer) {
  json result;
  if (kvnode::is_utf8(key))
    result["key"] = key;
  else
    result["key_base64"] = kvnode::base64(key);
  result["value"] = kvnode::base64(answer.body);
  result["version"] = answer.version.value_or(0);
  result["encoding"] = "base64";
  return result;
}

command_result get(const options& opts, const environment& env) {
  auto found = call(make_request(opts), opts, env);
  if (found.end.code != outcome::done)
    return found.end;
  if (opts.json)
    return print_read(env, json_line(item_of(opts.subject, found.answer)));
  if (!env.on_terminal)
    return print_read(env, found.answer.body);
  auto text = escaped(found.answer.body, "\n\t\\");
  return print_read(env, text.ends_with('\n') ? text : text + "\n");
}

command_result write(const options& opts, std::string value,
                     const environment& env) {
  auto asked = make_request(opts);
  asked.body = std::move(value);
  auto written = call(asked, opts, env);
  // A deleted key has no version.
  if (written.end.code != outcome::done || !written.answer.version)
    return written.end;
  json result;
  result["version"] = *written.answer.version;
  env.print(opts.json ? json_line(result)
                      : fmt::format("version {}\n", *written.answer.version));
  return written.end;
}

std::string json_lines(const json& items) {
  std::string result;
  for (auto& x : items)
    result += json_line(x);
  return result;
}

command_result list(options opts, const environment& env) {
  auto* rows_of = opts.with_values ? &value_rows : &list_rows;
  if (!opts.json && !opts.with_values && !env.print(list_heading()))
    return {outcome::not_done};
  std::string start;
  for (auto left = opts.limit;;) {
    auto found = call(page_request(opts, start, left), opts, env,
                      !start.empty());
    if (found.end.code != outcome::done)
      return found.end;
    move_to_front(opts.endpoints, found.endpoint);
    auto page = json::parse(found.answer.body);
    auto& items = page.at("items");
    for (auto& x : items)
      x["encoding"] = "base64";
    if (!env.print(opts.json ? json_lines(items) : rows_of(page)))
      return {outcome::not_done};
    auto next = next_of(page);
    if (!next || (opts.limit != 0 && items.size() >= left))
      return {};
    left -= opts.limit != 0 ? items.size() : 0;
    start = std::move(*next);
  }
}

// -- transactions and leases --------------------------------------------------

command_result transact(const options& opts, std::string body,
                        const environment& env) {
  auto asked = make_request(opts);
  asked.body = std::move(body);
  auto done = call(asked, opts, env);
  if (done.end.code != outcome::done)
    return done.end;
  auto answer = json::parse(done.answer.body);
  auto is_printed = env.print(opts.json ? json_line(answer)
                                        : transaction_text(answer));
  if (!answer.at("succeeded").get<bool>())
    return {outcome::refused,
            "a comparison does not hold, so \"else\" has run"};
  return {outcome::done, is_printed ? "" : "the transaction was done"};
}

std::string lease_output(command_t command, const json& answer) {
  switch (command) {
    case command_t::lease_grant:
      return escaped(answer.at("id").get<std::string>()) + "\n";
    case command_t::lease_renew:
      return fmt::format("renewed for {} s\n", answer.at("ttl").dump());
    case command_t::lease_show:
      return lease_text(answer);
    default:
      return leases_table(answer.at("leases"));
  }
}

command_result use_lease(const options& opts, const environment& env) {
  auto done = call(make_request(opts), opts, env);
  if (done.end.code != outcome::done || opts.command == command_t::lease_revoke)
    return done.end;
  auto answer = json::parse(done.answer.body);
  return print_read(env, opts.json ? json_line(answer)
                                   : lease_output(opts.command, answer));
}

/// Returns true if a member of an older release would take the request for
/// another one: it would write a key that never ends, or list keys.
bool may_be_mistaken(const options& opts) {
  return opts.command == command_t::lease_show
         || opts.command == command_t::lease_list
         || (opts.command == command_t::put
             && (opts.ttl != 0 || !opts.lease.empty()));
}

// -- members ------------------------------------------------------------------

/// Makes the leader the first endpoint.
/// @returns False if it is not known to be one of several.
bool put_leader_first(options& opts, const environment& env) {
  if (opts.endpoints.size() == 1)
    return false;
  auto leader = find_leader(ask_all(opts, env));
  if (!leader || !leader->endpoint)
    return false;
  move_to_front(opts.endpoints, *leader->endpoint);
  return true;
}

command_result list_members(options opts, const environment& env) {
  // Others may have an older configuration.
  auto has_served = put_leader_first(opts, env);
  auto found = call(make_request(opts), opts, env, has_served);
  if (found.end.code != outcome::done)
    return found.end;
  auto body = json::parse(found.answer.body);
  return print_read(env, opts.json ? json_line(body)
                                   : members_table(body.at("members")));
}

command_result change_members(const options& opts, const environment& env) {
  auto changed = call(make_request(opts), opts, env);
  if (changed.end.code != outcome::done)
    return changed.end;
  auto body = json::parse(changed.answer.body);
  if (opts.json)
    env.print(json_line(body));
  else
    env.print(fmt::format("{}{} of the voters may fail{}\n",
                          members_table(body.at("members")),
                          body.at("losses_survived").get<uint64_t>(),
                          opts.dry_run ? "; nothing was changed" : ""));
  return changed.end;
}

// -- the cluster --------------------------------------------------------------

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

command_result move_leader(const options& opts, const environment& env) {
  auto moved = call(make_request(opts), opts, env);
  if (moved.end.code != outcome::done)
    return moved.end;
  if (opts.json)
    env.print(json_line(json::parse(moved.answer.body)));
  else
    env.print(opts.subject.empty() ? "another member leads\n"
                                   : "member " + opts.subject + " leads\n");
  return moved.end;
}

/// Judges by their answers to `/health`. Those of 0.2.0 have no tag.
bool are_of_several_clusters(const std::vector<member_status>& members) {
  std::set<std::string> tags;
  for (auto& x : members)
    if (x.status.contains("cluster_tag"))
      tags.insert(x.status.at("cluster_tag").dump());
  return tags.size() > 1;
}

/// Shows what the members at all endpoints say.
/// @param text_of Formats it for people.
command_result
show_all(const options& opts, const environment& env, const report_kind& kind,
         std::string (*text_of)(const std::vector<member_status>&)) {
  auto members = ask_all(opts, env, kind);
  auto all = json::array();
  for (auto& x : members) {
    json one;
    one["endpoint"] = x.endpoint;
    if (has_status(x))
      one[kind.name] = x.status;
    else
      one["error"] = x.problem;
    all.push_back(std::move(one));
  }
  auto result = print_read(env, opts.json ? json_line(all) : text_of(members));
  if (kind.needs_all
      && !std::all_of(members.begin(), members.end(), &has_status))
    return without_status(
      members,
      std::ranges::any_of(members, &has_status)
        ? "not all endpoints are healthy. kvctl explain says what helps"
        : "no endpoint is healthy. kvctl explain says what helps; if the "
          "majority is lost for good, see kvnode recover");
  // Each of them would accept writes.
  if (kind.needs_all && are_of_several_clusters(members))
    return {outcome::not_done,
            "the endpoints belong to different clusters, "
            "each with its own keys. kvctl status names them"};
  if (std::none_of(members.begin(), members.end(), &has_status))
    return without_status(members, fmt::format("no endpoint answered. {}",
                                               name_members));
  return result;
}

command_result dispatch(const options& opts, std::string value,
                        const environment& env) {
  if (may_be_mistaken(opts))
    if (auto known = ask_revision(opts, env); known.end.code != outcome::done)
      return known.end;
  switch (opts.command) {
    case command_t::get:
      return get(opts, env);
    case command_t::put:
    case command_t::del:
      return write(opts, std::move(value), env);
    case command_t::list:
      return list(opts, env);
    case command_t::watch:
      return watch(opts, env);
    case command_t::txn:
      return transact(opts, std::move(value), env);
    case command_t::lock:
      return lock(opts, env);
    case command_t::lease_grant:
    case command_t::lease_renew:
    case command_t::lease_show:
    case command_t::lease_list:
    case command_t::lease_revoke:
      return use_lease(opts, env);
    case command_t::backup:
      return save_backup(opts, env);
    case command_t::backup_verify:
      return verify_backup(opts, env);
    case command_t::import_keys:
      return import_keys(opts, *env.input, env);
    case command_t::member_list:
      return list_members(opts, env);
    case command_t::member_add:
    case command_t::member_remove:
    case command_t::member_promote:
      return change_members(opts, env);
    case command_t::leader:
      return show_leader(opts, env);
    case command_t::leader_move:
      return move_leader(opts, env);
    case command_t::explain:
      return show_all(opts, env, explanation, &explanation_text);
    case command_t::compare:
      return compare(opts, env);
    case command_t::health:
      return show_all(opts, env, health_report, &health_text);
    case command_t::support:
      return collect_support(opts, env);
    case command_t::status:
      break;
  }
  return show_all(opts, env, status_report, &status_text);
}

/// Names the timeout as a cause of a failure if it may be meant as seconds.
command_result with_timeout_hint(command_result x, const options& opts) {
  auto may_be_late = x.code == outcome::not_done || x.code == outcome::unknown;
  if (may_be_late && !x.problem.empty() && opts.timeout_lacks_unit
      && opts.timeout <= most_likely_seconds)
    x.problem = fmt::format(
      "--timeout {0} means {0} milliseconds, write {0}s for seconds; {1}",
      opts.timeout.count(), x.problem);
  return x;
}

} // namespace

command_result run_command(const options& opts, std::string value,
                           const environment& env) {
  try {
    return with_timeout_hint(dispatch(opts, std::move(value), env), opts);
  } catch (const json::exception&) {
    auto is_read = make_request(opts).effect == effect_t::none;
    return {is_read ? outcome::not_done : outcome::unknown,
            "the answer is not one of kvnode. Check --endpoints"};
  }
}

} // namespace kvctl

#include "kvnode/api/http/route_table.hpp"

#include "kvnode/api/http/released_paths.hpp"
#include "kvnode/api/http/unknown_users.hpp"

#include <caf/raft/http/audit.hpp>
#include <caf/raft/http/failures.hpp>
#include <caf/raft/http/guards.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kvnode {

namespace {

/// They show no keys, and tell what a member waits for.
constexpr std::string_view paths_of_state[]
  = {"/status", "/members", "/health", "/livez",
     "/readyz", "/explain", "/metrics"};

/// The options and the recent log.
plan support(const kv_request& x) {
  if (!x.facts.support)
    return error_answer(404, "not_found", "this member keeps no log");
  plan result{json_answer(x.facts.support())};
  result.audit = audit_action("read the log and the options");
  return result;
}

/// Adapts a plan to a member that cannot judge its client yet.
plan without_users(plan todo, const kv_request& x) {
  if (!todo.may_write)
    return when_users_are_known(std::move(todo), x);
  // The store judges a command by the users at its place in the log, but it does not
  // see the session.
  if (x.token != nullptr)
    return failure_answer(
      raft::errc::no_leader, request_effect::reads,
      "this member has not caught up, so it cannot check the user yet");
  return todo;
}

} // namespace

route_row row_of(const kv_route& x,
                 const std::shared_ptr<const server_facts>& facts) {
  auto is_bare = x.path == "/";
  auto handle = [facts, is_bare, inner = x.handle](const routed_request& y) {
    kv_request request{y, *facts};
    // One plan for all steps: each move of it costs as much as a check.
    auto todo = inner(request);
    refuse_if_diverged(todo, *facts);
    // With other methods, bare paths change members.
    if (!is_bare || y.request.method == http_method::put)
      refuse_if_dry_run(todo, y.query);
    if (!facts->can_judge(y.token)) [[unlikely]]
      todo = without_users(std::move(todo), request);
    return todo;
  };
  return {x.path, x.allowed, x.roles, handle, x.checks_prefix};
}

route_row guarded_row(route_row row,
                      const std::shared_ptr<const server_facts>& facts) {
  auto tells_state = std::ranges::count(paths_of_state, row.path) > 0;
  auto is_of_member = row.path == "/snapshot";
  row.handle = [=, inner = row.handle](const routed_request& x) {
    auto todo = inner(x);
    if (tells_state && !todo.may_write)
      return todo;
    auto has_own_rights = x.token != nullptr && x.token->user == 0;
    if (todo.may_write && !is_of_member && !has_own_rights && facts->changes)
      return with_fresh_users(std::move(todo), {x, *facts});
    return when_users_are_known(std::move(todo), {x, *facts});
  };
  return row;
}

void refuse_if_diverged(plan& x, const server_facts& facts) {
  if (!x.answer && facts.has_diverged()) [[unlikely]] {
    x.answer = error_answer(
      503, "diverged",
      fmt::format("{}; nothing was done. Ask another member", diverged_text));
    x.audit = nullptr;
  }
}

void add_routes(route_options& to,
                const std::shared_ptr<const server_facts>& facts,
                operations reports, bool ckite) {
  for (auto rows : {key_routes, store_routes, backup_routes, comparison_routes})
    for (auto& x : rows())
      to.rows.push_back(row_of(x, facts));
  to.rows.push_back(row_of(
    {"/support", routing::posting, routing::admins, support, false}, facts));
  reports.metric_prefix = "kvnode";
  reports.viewer_of = [facts](raft::group_id) { return careful_viewer(facts); };
  for (auto& x :
       operation_routes(std::make_shared<operations>(std::move(reports))))
    to.rows.push_back(guarded_row(std::move(x), facts));
  to.tokens = facts->tokens;
  to.users = facts;
  to.no_route = "there is no such route. Keys are at /_api/kv/KEY";
  add_released_paths(to, facts, ckite);
}

} // namespace kvnode

#include "kvnode/api/http/route_table.hpp"

#include "kvnode/api/http/command_view.hpp"
#include "kvnode/api/http/released_paths.hpp"
#include "kvnode/api/http/store_plan.hpp"
#include "kvnode/store/user_table.hpp"

#include <caf/raft/http/audit.hpp>
#include <caf/raft/http/failures.hpp>

#include <fmt/format.h>

#include <utility>

namespace kvnode {

namespace {

/// The options and the recent log.
plan support(const kv_request& x) {
  if (!x.facts.support)
    return error_answer(404, "not_found", "this member keeps no log");
  plan result{json_answer(x.facts.support())};
  result.audit = audit_action("read the log and the options");
  return result;
}

} // namespace

route_row row_of(const kv_route& x,
                 const std::shared_ptr<const server_facts>& facts) {
  auto handle = [facts, inner = x.handle](const routed_request& y) {
    return unless_diverged(inner({y, *facts}), *facts);
  };
  return {x.path, x.allowed, x.roles, handle, x.checks_prefix};
}

route_row with_fresh_users(route_row row,
                           const std::shared_ptr<const server_facts>& facts) {
  row.handle = [facts, inner = row.handle](const routed_request& x) {
    auto todo = inner(x);
    auto users = facts->changes ? facts->changes->users() : nullptr;
    // A cluster without users takes changes also at a member that cannot apply its log.
    auto may_have_users = users
                          && (users->revision()
                              || (facts->has_leader && !facts->has_caught_up));
    if (todo.answer || !todo.may_write || !may_have_users)
      return todo;
    auto token = x.token != nullptr ? std::optional{*x.token} : std::nullopt;
    auto result = plan_change([=](call_channel& to) {
      to.ask(
        raft::request_kind::barrier, {}, {}, [=, &to](const raft::outcome& y) {
          if (y.code != raft::errc::none)
            to.answer(failure_answer(y.code, request_effect::reads, y.text));
          else if (keeps_role(token ? &*token : nullptr, facts->changes.get()))
            carry_on(to, todo);
          else
            to.answer(store_refusal(store_error::session_ended));
        });
    });
    result.audit = todo.audit;
    return result;
  };
  return row;
}

plan unless_diverged(plan x, const server_facts& facts) {
  if (!x.answer && facts.has_diverged()) [[unlikely]] {
    x.answer = error_answer(
      503, "diverged",
      fmt::format("{}; nothing was done. Ask another member", diverged_text));
    x.audit = nullptr;
  }
  return x;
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
  reports.viewer_of = [](raft::group_id) { return command_view; };
  for (auto& x :
       operation_routes(std::make_shared<operations>(std::move(reports))))
    to.rows.push_back(x.path.starts_with("/members") || x.path == "/leadership"
                        ? with_fresh_users(std::move(x), facts)
                        : std::move(x));
  to.tokens = facts->tokens;
  to.users = facts;
  to.no_route = "there is no such route. Keys are at /_api/kv/KEY";
  add_released_paths(to, facts, ckite);
}

} // namespace kvnode

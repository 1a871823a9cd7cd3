#include "caf/raft/admin/application_routes.hpp"

#include "caf/raft/admin/catalog_routes.hpp"
#include "caf/raft/admin/catalog_views.hpp"
#include "caf/raft/admin/group_choice.hpp"
#include "caf/raft/admin/json.hpp"
#include "caf/raft/admin/operations.hpp"
#include "caf/raft/admin/request_routes.hpp"
#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/failures.hpp"
#include "caf/raft/http/guards.hpp"
#include "caf/raft/http/request_fields.hpp"

#include <fmt/format.h>
#include <prometheus/check_names.h>

#include <algorithm>
#include <atomic>
#include <exception>
#include <set>
#include <utility>

namespace caf::raft::admin {

namespace {

http_answer answer_of(const application_route& route,
                      const application_request& x, const logger& say) {
  auto fail = [&](std::string_view why) {
    say.error(fmt::format("the route {} has failed: {}", route.path, why));
    return error_answer(500, "internal", why);
  };
  try {
    auto result = route.handle(x);
    if (result.status < 200 || result.status > 599)
      return fail("its answer has an invalid status");
    // It may point into the request.
    result.text = std::string{result.body()};
    result.view = {};
    return result;
  } catch (const std::exception& ex) {
    return fail(ex.what());
  } catch (...) {
    return fail("an unknown exception");
  }
}

/// Shared by a call and the thread that runs its route.
struct route_exchange {
  application_request request;
  http_answer answer{};
  std::atomic<bool> has_answer = false;
};

/// Waits for a change for as long as the client does, beyond the server's time limit.
class patient_call : public call {
public:
  patient_call(call_channel& to, ask_work work,
               std::shared_ptr<route_exchange> result)
    : to_(to),
      work_(std::move(work)),
      result_(std::move(result)) {
    // nop
  }

  void on_message(std::string_view) override {
    to_.ask(std::move(work_), [this](const outcome& x) {
      if (x.code == errc::none || x.code == errc::outcome_unknown)
        on_alarm();
      else
        fail(x.code);
    });
  }

  void on_alarm() override {
    if (result_->has_answer)
      to_.answer(result_->answer);
    else
      to_.set_alarm(std::chrono::milliseconds(100));
  }

  void on_stop() override {
    fail(errc::outcome_unknown);
  }

private:
  void fail(errc code) {
    to_.answer(failure_answer(code, request_effect::changes));
  }

  call_channel& to_;
  ask_work work_;
  std::shared_ptr<route_exchange> result_;
};

plan plan_for(const application_route& route, const routed_request& x,
              const running_groups& groups, const logger& say,
              bool is_patient = false) {
  auto rest = percent_decoded(x.rest);
  if (!rest)
    return bad_request(bad_encoding);
  auto group = chosen_group(x, groups);
  if (!group && x.query.find("group"))
    return no_such_group(x);
  auto effect = routing::reading.has(x.request.method)
                  ? request_effect::reads
                  : request_effect::changes;
  // The route may be about the node, so it is not refused.
  if (effect == request_effect::changes && is_ambiguous(x, groups))
    group.reset();
  auto work = std::make_shared<route_exchange>();
  work->request = {x.request.method,
                   std::move(*rest),
                   x.query,
                   std::string{x.request.body},
                   x.token != nullptr ? x.token->name : "",
                   group ? group->id : group_id{}};
  auto run = [&route, work, say] {
    work->answer = answer_of(route, work->request, say);
    work->has_answer = true;
  };
  auto result = plan_read([run, work, effect](call_channel& to) {
    to.ask(ask_work{run, true}, [&to, work, effect](const outcome& y) {
      if (y.code == errc::none)
        to.answer(work->answer);
      else
        to.answer(failure_answer(y.code, effect));
    });
  });
  if (is_patient)
    result.open = [run, work](call_channel& to) {
      return std::make_unique<patient_call>(to, ask_work{run, true}, work);
    };
  result.may_write = effect == request_effect::changes;
  result.may_be_large = true;
  result.kept_bytes = x.request.body.size();
  result.needs_body = true;
  // A route for everyone gets a large body only from a client with a token.
  if (x.token == nullptr && x.options.tokens)
    result.has_token = !check_token(x.request, token_role::read,
                                    x.options.tokens->current().get())
                          .refusal;
  return result;
}

/// A mistake in a report must not end the application, least of all on every node that an
/// operator looks at.
template <class... Args>
void guard(std::function<void(Args...)>& report, const logger& say) {
  if (!report)
    return;
  report = [inner = std::move(report), say](Args... xs) {
    try {
      inner(xs...);
    } catch (const std::exception& ex) {
      say.error(std::string{"a reporter has failed: "} + ex.what());
    } catch (...) {
      say.error("a reporter has failed");
    }
  };
}

bool has_valid_names(const metric& x) {
  for (auto& sample : x.samples)
    for (auto& [name, value] : sample.labels)
      // Not `CheckLabelName`, whose arguments differ between versions.
      if (!prometheus::CheckMetricName(name) || name.find(':') != name.npos)
        return false;
  return prometheus::CheckMetricName(std::string{x.name});
}

/// Prometheus would refuse all metrics for one name that is invalid or repeated.
reporter check_of_names(const logger& say) {
  return {.metrics = [say](auto&, std::vector<metric>& all) {
    std::set<std::string> names;
    std::erase_if(all, [&](const metric& x) {
      auto is_valid = has_valid_names(x);
      if (is_valid && names.emplace(x.name).second)
        return false;
      say.error(fmt::format("the metric '{}' is left out: {}", x.name,
                            is_valid
                              ? "another one has its name"
                              : "its name, or that of a label, is invalid"));
      return true;
    });
  }};
}

json described(const server_settings& cfg, group_id group, bytes_view payload,
               size_t max_value) {
  json result{{"size", payload.size()}};
  try {
    result["text"] = cfg.describe_command(group, payload).substr(0, max_value);
  } catch (...) {
    result["text"] = "(cannot be described)";
  }
  return result;
}

operations operations_of(const server_settings& cfg,
                         const std::shared_ptr<const running_groups>& groups,
                         const logger& say) {
  auto name_them = [&cfg, groups](const status& member, json& to) {
    auto group = groups->find(member.group);
    to["application"] = cfg.name;
    to["group"] = member.group.value;
    to["group_name"] = text_or_null(group ? group->name : "");
  };
  operations result{.reporters = cfg.reporters, .groups = groups};
  for (auto& x : result.reporters) {
    if (x.status)
      x.status = [inner = x.status](const status& member, json& to) {
        auto changed = to;
        inner(member, changed);
        if (!changed.is_object())
          throw std::invalid_argument{"the status must remain an object"};
        to = std::move(changed);
      };
    guard(x.status, say);
    guard(x.findings, say);
    guard(x.metrics, say);
    guard(x.health, say);
  }
  result.reporters.insert(result.reporters.begin(), catalog_reporter(groups));
  result.reporters.push_back(check_of_names(say));
  result.reporters.push_back({.status = name_them});
  result.viewer_of = [&cfg](group_id group) -> command_viewer {
    if (!cfg.describe_command || group == in_catalog::own_group)
      return nullptr;
    return [&cfg, group](bytes_view payload, size_t max_value) {
      return described(cfg, group, payload, max_value);
    };
  };
  return result;
}

void add_catalog_routes(route_rows& to, const groups_ptr& groups,
                        const logger& say) {
  std::ranges::move(catalog_reads(groups), std::back_inserter(to));
  for (auto& route : catalog_changes(groups)) {
    auto x = std::make_shared<application_route>(std::move(route));
    to.push_back({x->path, x->methods, x->roles,
                  [x, groups, say](const routed_request& y) {
                    // A restore or recovery takes as long as its state needs to load.
                    auto result = plan_for(*x, y, *groups, say, true);
                    result.audit
                      = audit_action("POST " + std::string{y.request.target});
                    return result;
                  }});
  }
}

/// Says what is wrong with a route; empty if nothing is.
std::string problem_of(const application_route& x, const route_rows& before) {
  if (x.path.size() < 2 || !x.path.starts_with('/')
      || x.path.find('?') != x.path.npos || below_api(x.path))
    return "expected a path such as /total, without /_api/";
  if (!x.handle)
    return "it has no function";
  if (std::ranges::any_of(before, [&](auto& y) { return y.fits(x.path); }))
    return "an earlier route, or one of the server itself, has this path";
  return {};
}

failure invalid_setting(std::string_view what, std::string_view name,
                        std::string_view problem) {
  return {errc::invalid_argument,
          fmt::format("{} '{}': {}", what, name, problem)};
}

} // namespace

result_of<route_options>
routes_of(const server_settings& cfg,
          const std::shared_ptr<const running_groups>& groups,
          const logger& say) {
  route_options result;
  result.rows = operation_routes(
    std::make_shared<operations>(operations_of(cfg, groups, say)));
  auto common_rows = std::ssize(result.rows);
  add_catalog_routes(result.rows, groups, say);
  auto files = cfg.console;
  if (!cfg.json.empty()) {
    auto rows = request_routes(cfg);
    if (!rows)
      return rows.error();
    std::ranges::move(*rows, std::back_inserter(result.rows));
    files["json_offer.js"] = "export const offersJson = true;\n";
  }
  std::for_each(result.rows.begin() + common_rows, result.rows.end(),
                refuse_guards);
  for (auto& x : cfg.routes) {
    if (auto problem = problem_of(x, result.rows); !problem.empty())
      return invalid_setting("the route", x.path, problem);
    result.rows.push_back(
      {x.path, x.methods, x.roles, [&x, groups, say](const routed_request& y) {
         return plan_for(x, y, *groups, say);
       }});
  }
  for (auto& [name, content] : cfg.console)
    if (!name.ends_with(".js") && !name.ends_with(".css")
        && !name.ends_with(".svg"))
      return invalid_setting("the console's file", name,
                             "expected .js, .css or .svg");
  result.other_rows = result.rows;
  result.other_rows.push_back(console_route(files));
  for (auto& x : cfg.allowed_origins) {
    auto origin = x == "*" ? x : normalized_origin(x);
    if (!origin)
      return invalid_setting("the origin", x, "expected http[s]://HOST[:PORT]");
    result.origins.allowed.push_back(allow_origin(*origin));
  }
  return result;
}

} // namespace caf::raft::admin

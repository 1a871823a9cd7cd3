#include "caf/raft/http/routes.hpp"

#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/guards.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace caf::raft::admin {

namespace {

plan not_allowed(std::string_view allow, std::string_view message) {
  auto answer = error_answer(405, "method_not_allowed", message);
  answer.allow = allow;
  return {std::move(answer)};
}

plan refuse_page() {
  return error_answer(403, "forbidden",
                      "pages of other origins cannot change anything here, "
                      "unless the member allows their origin (--allow-origin, "
                      "or allowed_origins in an application)");
}

/// Answers OPTIONS, which HAProxy uses as its default health check.
plan options_of(const routing::methods& allowed) {
  http_answer result;
  result.status = 204;
  result.allow = allowed.names;
  return {std::move(result)};
}

/// Answers the question of a browser whether a page of another origin may send
/// a request. It may send reads that name the cluster: then it is the console of
/// another member, and anyone else does not get an answer that it can read.
plan preflight(const routing::methods& allowed, const query_string& query,
               bool is_known_page) {
  auto result = options_of(allowed);
  auto& answer = *result.answer;
  if (is_known_page)
    answer.header
      = "Access-Control-Allow-Methods: GET, HEAD, PUT, POST, "
        "DELETE\r\n"
        "Access-Control-Allow-Headers: Authorization, Content-Type, "
        "If-Match, If-None-Match, Last-Event-ID, Idempotency-Key\r\n"
        "Access-Control-Max-Age: 600\r\n";
  else if (query.find("cluster"))
    answer.header = "Access-Control-Allow-Origin: *\r\n"
                    "Access-Control-Allow-Methods: GET\r\n"
                    "Access-Control-Allow-Headers: Authorization\r\n";
  return result;
}

/// Refuses a request for its token.
plan refuse_token(http_answer answer, const route_row& found,
                  http_method method, const permission& client) {
  plan result{std::move(answer)};
  result.audit
    = audit_refusal(action_of(method, found.path),
                    client.token != nullptr ? client.token->name : "",
                    client.refusal ? client.reason : token_lacks_rights);
  return result;
}

/// Makes the plan of a request, unless its page or its token may not do this.
plan plan_if_allowed(const route_row& found, routed_request x) {
  auto& options = x.options;
  auto method = x.request.method;
  auto reads = !found.always_changes && routing::reading.has(method);
  if (!reads && is_foreign(x.request, options.origins, options.needs_token()))
    return refuse_page();
  auto allowed = check_client(x.request, found.roles.of(method),
                              options.tokens.get(), options.users.get());
  if (allowed.refusal)
    return refuse_token(*allowed.refusal, found, method, allowed);
  x.token = allowed.token;
  auto result = found.checks_prefix || x.is_for_all_keys()
                  ? found.handle(x)
                  : plan{refuse_keys(x.prefix())};
  if (is_forbidden(result))
    result = refuse_token(*result.answer, found, method, allowed);
  else if (x.token != nullptr) {
    result.has_token = true;
    // Otherwise a 401 or 403 of the call is an application's own answer.
    if (options.users)
      result.use = {x.token->name, method, found.path};
  }
  if (result.audit && x.token != nullptr)
    result.audit->set_token(x.token->name);
  return result;
}

const route_row* find_row(const route_rows& rows, std::string_view path,
                          http_method method) {
  for (auto& x : rows)
    if (x.fits(path) && (!x.shares_path || x.allowed.has(method)))
      return &x;
  return nullptr;
}

/// The gateway has only POSTs, which any page can send, and GETs that read.
plan unless_foreign(plan x, const http_request& request,
                    const route_options& options) {
  if (request.method == http_method::post
      && is_foreign(request, options.origins, x.has_token))
    return refuse_page();
  return x;
}

plan find_plan(const http_request& request, const route_options& options) {
  if (request.is_partial && request.method != http_method::get)
    return bad_request("partial writes (Content-Range) are not supported");
  auto target = request.target;
  auto mark = std::min(target.find('?'), target.size());
  // An absolute target may have no path.
  auto path = mark == 0 ? "/" : target.substr(0, mark);
  auto query
    = query_string::parse(target.substr(std::min(mark + 1, target.size())));
  if (!query)
    return bad_request("a % in the query string is not followed by two "
                       "hexadecimal digits");
  auto api_path = below_api(path);
  path = api_path.value_or(path);
  auto only_monitors = request.connection.only_monitors;
  auto* row = find_row(only_monitors ? options.monitoring_rows
                       : api_path    ? options.rows
                                     : options.other_rows,
                       path, request.method);
  if (row == nullptr && only_monitors)
    return error_answer(404, "not_found",
                        "this port has only metrics and health checks");
  if (row == nullptr && !api_path && options.gateway)
    if (auto result = options.gateway(request)) {
      refuse_if_guarded(*result, request, *query);
      return unless_foreign(std::move(*result), request, options);
    }
  // The paths of the gateway have no rows.
  if (row == nullptr && !api_path && !options.fallback && options.gateway
      && request.method == http_method::options)
    return preflight(routing::any_method, *query,
                     find_origin(request, options.origins) != nullptr);
  if (row == nullptr && (api_path || !options.fallback))
    return error_answer(404, "not_found", options.no_route);
  auto& found = row != nullptr ? *row : *options.fallback;
  if (!found.refusal.empty())
    return not_allowed("", found.refusal);
  if (request.method == http_method::options)
    return preflight(found.allowed, *query,
                     find_origin(request, options.origins) != nullptr);
  if (!found.allowed.has(request.method))
    return not_allowed(found.allowed.names,
                       "this path does not support the method");
  auto result = plan_if_allowed(found, {request, path.substr(found.path.size()),
                                        *query, options});
  result.is_timed = query->find("timing").has_value();
  return result;
}

/// The same for a target that is no path. Proxies may send a whole URL, whose
/// host counts instead of the Host header (RFC 9112, 3.2.2).
plan find_plan_for_url(http_request request, const route_options& options) {
  auto url = request.target;
  if (request.method == http_method::options && url == "*")
    return options_of(routing::any_method);
  if (!boost::istarts_with(url, "http://")
      && !boost::istarts_with(url, "https://"))
    return bad_request("the request target is not a path");
  url.remove_prefix(url.find("://") + 3);
  auto host = url.substr(0, url.find_first_of("/?"));
  if (host.empty() || !is_host(host))
    return bad_request("the host in the request target is not valid");
  request.host = host;
  request.target = url.substr(host.size());
  return find_plan(request, options);
}

} // namespace

plan route(const http_request& request, const route_options& options) {
  auto result = request.target.starts_with('/')
                  ? find_plan(request, options)
                  : find_plan_for_url(request, options);
  if (auto* page = find_origin(request, options.origins))
    result.cors = page->header;
  return result;
}

bool is_forbidden(const plan& x) {
  return x.answer && (x.answer->status == 401 || x.answer->status == 403);
}

} // namespace caf::raft::admin

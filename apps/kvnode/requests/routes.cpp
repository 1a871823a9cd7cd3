#include "kvnode/requests/routes.hpp"

#include "kvnode/requests/audit.hpp"
#include "kvnode/requests/comparison_routes.hpp"
#include "kvnode/requests/released_paths.hpp"
#include "kvnode/requests/route_table.hpp"

#include <boost/algorithm/string/predicate.hpp>
#include <fmt/format.h>

#include <algorithm>

namespace kvnode {

namespace {

plan not_allowed(std::string_view allow, std::string_view message) {
  auto answer = error_answer(405, "method_not_allowed", message);
  answer.allow = allow;
  return {std::move(answer)};
}

plan refuse_page() {
  return error_answer(403, "forbidden",
                      "pages of other origins cannot change anything here; "
                      "kvnode's --allow-origin accepts them");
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
  auto& answer = std::get<http_answer>(result.first);
  if (is_known_page)
    answer.header
      = "Access-Control-Allow-Methods: GET, HEAD, PUT, POST, "
        "DELETE\r\n"
        "Access-Control-Allow-Headers: Authorization, Content-Type, "
        "If-Match, If-None-Match, Last-Event-ID\r\n"
        "Access-Control-Max-Age: 600\r\n";
  else if (query.find("cluster"))
    answer.header = "Access-Control-Allow-Origin: *\r\n"
                    "Access-Control-Allow-Methods: GET\r\n"
                    "Access-Control-Allow-Headers: Authorization\r\n";
  return result;
}

/// Refuses a request for its token. The audit log gets the route and not the
/// path, which may have a key or a value.
plan refuse_token(http_answer answer, const route_row& found,
                  http_method method, const permission& client) {
  constexpr std::string_view names[] = {"GET",    "HEAD",    "PUT", "POST",
                                        "DELETE", "OPTIONS", "?"};
  plan result{std::move(answer)};
  result.then.audit = audit_refusal(
    fmt::format("{} {}{}", names[static_cast<size_t>(method)], found.path,
                found.path.ends_with('/') ? "*" : ""),
    client.token != nullptr ? client.token->name : "",
    client.refusal ? client.reason : token_lacks_rights);
  return result;
}

/// Makes the plan of a request, unless its page or its token may not do this.
plan handle(const route_row& found, routed_request x,
            const route_options& options) {
  auto tokens = options.tokens ? options.tokens->current() : nullptr;
  auto reads = !found.ckite_only
               && (x.request.method == http_method::get
                   || x.request.method == http_method::head);
  if (!reads && is_foreign(x.request, options.origins, tokens != nullptr))
    return refuse_page();
  auto needed = found.roles.of(x.request.method);
  auto allowed = check_token(x.request, needed, tokens.get());
  auto refused = [&](http_answer& answer) {
    return refuse_token(std::move(answer), found, x.request.method, allowed);
  };
  if (allowed.refusal)
    return refused(*allowed.refusal);
  x.options = &options;
  x.access = {options.history.get(), std::move(allowed.prefix),
              options.tokens.get()};
  auto result = found.handle(x);
  if (result.then.kind == answer_kind::transaction)
    allowed = check_token(x.request, token_role::write, tokens.get());
  if (allowed.refusal)
    return refused(*allowed.refusal);
  if (!stays_within(result, x.access.prefix))
    result = refuse_keys(x.access.prefix);
  if (is_forbidden(result))
    return refused(std::get<http_answer>(result.first));
  if (result.then.audit && allowed.token != nullptr)
    result.then.audit->set_token(allowed.token->name);
  result.then.has_token = tokens != nullptr && needed != token_role::none;
  result.then.capacity = options.capacity.get();
  result.then.backups = options.backups;
  return result;
}

/// The gateway has only POSTs, which any page can send, and GETs that read.
plan unless_foreign(plan x, const http_request& request,
                    const route_options& options) {
  if (request.method == http_method::post
      && is_foreign(request, options.origins, x.then.has_token))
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
  auto* row = api_path ? find_api_route(path)
                       : find_released_route(path, request.method);
  if (row == nullptr && api_path)
    return error_answer(404, "not_found",
                        "there is no such route. Keys are at /_api/kv/KEY");
  if (row == nullptr && options.gateway)
    if (auto result = options.gateway(request))
      return unless_foreign(std::move(*result), request, options);
  auto& found = row != nullptr ? *row : bare_route();
  if (found.ckite_only && !options.ckite)
    return not_allowed("", "a GET that changes state needs "
                           "--dialect ckite");
  if (request.method == http_method::options)
    return preflight(found.allowed, *query,
                     find_origin(request, options.origins) != nullptr);
  if (!found.allowed.has(request.method))
    return not_allowed(found.allowed.names,
                       "this path does not support the method");
  auto result = handle(found, {request, path.substr(found.path.size()), *query},
                       options);
  result.then.comparisons = options.comparisons.get();
  result.then.timed = query->find("timing").has_value();
  result.then.cluster = query->find("cluster").value_or("");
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
  if (options.comparisons && options.comparisons->is_wrong()) [[unlikely]]
    refuse_if_for_store(result);
  if (auto* page = find_origin(request, options.origins))
    result.then.cors = page->header;
  return result;
}

bool is_forbidden(const plan& x) {
  auto* answer = std::get_if<http_answer>(&x.first);
  return answer != nullptr && (answer->status == 401 || answer->status == 403);
}

} // namespace kvnode

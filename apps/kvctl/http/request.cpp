#include "kvctl/http/request.hpp"

#include "kvctl/text/encoding.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace kvctl {

namespace {

/// The maximum number of keys in a page of kvnode.
constexpr uint64_t max_page_items = 1000;

std::string join_query(std::string path,
                       const std::vector<std::string>& parameters) {
  auto separator = '?';
  for (auto& x : parameters) {
    path += separator + x;
    separator = '&';
  }
  return path;
}

request read_from(std::string path, const options& opts,
                  std::vector<std::string> parameters = {}) {
  if (opts.consistency != "linearizable")
    parameters.push_back("consistency=" + opts.consistency);
  return {.target = join_query(std::move(path), parameters)};
}

/// Adds the condition of a change, which decides how often it takes effect.
request with_condition(request result, const condition& only) {
  using kind = condition::kind_t;
  result.effect = effect_t::each;
  switch (only.kind) {
    case kind::always:
      break;
    case kind::absent:
      result.headers.emplace_back("If-None-Match", "*");
      result.effect = effect_t::once;
      break;
    case kind::present:
      result.headers.emplace_back("If-Match", "*");
      break;
    case kind::version:
      // Versions and indexes only grow: one that was replaced never returns.
      result.headers.emplace_back("If-Match",
                                  fmt::format("\"{}\"", only.version));
      result.effect = effect_t::once;
      break;
  }
  return result;
}

request write_key(std::string method, const options& opts) {
  auto target = "/kv/" + percent_encoded(opts.subject);
  if (opts.ttl != 0)
    target += fmt::format("?ttl={}", opts.ttl);
  else if (!opts.lease.empty())
    target += "?lease=" + opts.lease;
  return with_condition({.method = std::move(method), .target = target},
                        opts.only);
}

request watch_request(const options& opts) {
  return {.target = fmt::format("/kv?watch&{}={}&from={}{}{}",
                                opts.is_prefix ? "prefix" : "key",
                                percent_encoded(opts.subject), opts.from,
                                opts.with_previous ? "&previous" : "",
                                opts.keys_only ? "&values=false" : "")};
}

request change_request(std::string method, std::string path,
                       const options& opts, std::string body = {}) {
  std::vector<std::string> parameters;
  if (opts.wait)
    parameters.emplace_back("wait=voter");
  if (opts.dry_run)
    parameters.emplace_back("dry_run");
  auto result
    = with_condition({.method = std::move(method),
                      .target = join_query(std::move(path), parameters),
                      .body = std::move(body)},
                     opts.only);
  if (opts.dry_run)
    result.effect = effect_t::none;
  return result;
}

request add_member(const options& opts) {
  nlohmann::json member{{"address", opts.subject}, {"voter", !opts.learner}};
  if (opts.id != 0)
    member["id"] = opts.id;
  return change_request("POST", "/members", opts, member.dump());
}

} // namespace

request page_request(const options& opts, std::string_view start,
                     uint64_t limit) {
  auto size = limit == 0 ? max_page_items : std::min(limit, max_page_items);
  std::vector<std::string> parameters{fmt::format("limit={}", size)};
  if (!opts.subject.empty())
    parameters.push_back("prefix=" + percent_encoded(opts.subject));
  if (!start.empty())
    parameters.push_back("start=" + percent_encoded(start));
  return read_from("/kv", opts, std::move(parameters));
}

request grant_request(uint64_t seconds) {
  // Safe to repeat: a lease whose answer was lost has no keys, and expires.
  return {.method = "POST",
          .target = "/leases",
          .body = fmt::format(R"({{"ttl":{}}})", seconds)};
}

request renew_request(const std::string& lease) {
  return {.method = "POST", .target = "/leases/" + lease};
}

request revoke_request(const std::string& lease) {
  return {
    .method = "DELETE", .target = "/leases/" + lease, .effect = effect_t::once};
}

std::string wire_text(const endpoint& to, const request& req,
                      std::string_view token) {
  auto result = fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n", req.method,
                            req.target, to_string(to));
  if (!req.is_probe)
    result += "Connection: close\r\n";
  if (!token.empty() && !req.is_probe)
    result += fmt::format("Authorization: Bearer {}\r\n", token);
  for (auto& [name, value] : req.headers)
    result += fmt::format("{}: {}\r\n", name, value);
  if (!req.body.empty() || req.method == "PUT" || req.method == "POST")
    result += fmt::format("Content-Length: {}\r\n", req.body.size());
  return result + "\r\n" + req.body;
}

request make_request(const options& opts) {
  switch (opts.command) {
    case command_t::get:
      return read_from("/kv/" + percent_encoded(opts.subject), opts);
    case command_t::put:
      return write_key("PUT", opts);
    case command_t::del:
      return write_key("DELETE", opts);
    case command_t::list:
      return page_request(opts, {}, opts.limit);
    case command_t::backup:
    case command_t::backup_verify:
      return read_from("/backup", opts, {"file"});
    case command_t::member_list:
      return {.target = "/members"};
    case command_t::member_add:
      return add_member(opts);
    case command_t::member_remove:
      return change_request("DELETE",
                            "/members/" + percent_encoded(opts.subject), opts);
    case command_t::member_promote:
      return change_request("POST", "/members/" + opts.subject, opts,
                            R"({"voter":true})");
    case command_t::leader_move:
      return {.method = "POST",
              .target = "/leadership",
              .body = opts.subject.empty()
                        ? "{}"
                        : fmt::format(R"({{"to":{}}})", opts.subject),
              .effect = effect_t::each};
    case command_t::explain:
      return {.target = "/explain"};
    case command_t::health:
      return {.target = "/health"};
    case command_t::compare:
      // A repetition would let the hashing of a large store begin again.
      return {.method = "POST", .target = "/compare", .effect = effect_t::each};
    case command_t::watch:
      return watch_request(opts);
    case command_t::txn:
    case command_t::lock:
      return {.method = "POST", .target = "/txn", .effect = effect_t::each};
    case command_t::lease_grant:
      return grant_request(opts.ttl);
    case command_t::lease_renew:
      return renew_request(opts.subject);
    case command_t::lease_show:
      return {.target = "/kv?lease=" + opts.subject};
    case command_t::lease_list:
      return {.target = "/kv?leases"};
    case command_t::lease_revoke:
      return revoke_request(opts.subject);
    case command_t::import_keys:
    case command_t::support:
    case command_t::leader:
    case command_t::status:
      break;
  }
  return {.target = "/status"};
}

} // namespace kvctl

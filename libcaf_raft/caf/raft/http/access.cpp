#include "caf/raft/http/access.hpp"

#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/failures.hpp"
#include "caf/raft/http/text.hpp"

#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/predicate.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

namespace caf::raft::admin {

namespace {

permission check_role(const token_entry& client, token_role needed) {
  if (client.role >= needed)
    return {.token = &client};
  return {.refusal = refuse_role(client, needed),
          .token = &client,
          .reason = token_lacks_rights};
}

/// Whether others cannot give this name the address of a member: it is an IP
/// address, or no name server outside has it.
bool is_own_by_nature(std::string_view host) {
  return host.starts_with('[') || host.find('.') == host.npos
         || host.ends_with(".localhost")
         || host.find_first_not_of("0123456789.") == host.npos;
}

/// Returns the name in `HOST:PORT` or `HOST`.
std::string name_in(std::string_view host) {
  auto is_literal = host.starts_with('[');
  auto end = is_literal ? host.find(']') : host.find(':');
  if (is_literal && end != host.npos)
    ++end;
  return boost::to_lower_copy(std::string{host.substr(0, end)});
}

} // namespace

// -- tokens -------------------------------------------------------------------

std::string_view bearer_in(const http_request& from) {
  constexpr std::string_view scheme = "Bearer ";
  auto value = from.authorization.value_or("");
  if (value.empty() || !boost::istarts_with(value, scheme))
    return {};
  return trimmed(value.substr(scheme.size()));
}

permission check_token(const http_request& from, token_role needed,
                       const token_list* tokens) {
  return check_token(tokens ? bearer_in(from) : "", needed, tokens);
}

permission check_token(std::string_view token, token_role needed,
                       const token_list* tokens) {
  if (tokens == nullptr || needed == token_role::none)
    return {};
  if (token.empty())
    return {.refusal
            = unauthorized("this needs a token: Authorization: Bearer TOKEN"),
            .reason = token_is_missing};
  auto* found = find_token(*tokens, token);
  if (found == nullptr)
    return {.refusal = unauthorized(token_is_invalid),
            .reason = token_is_invalid};
  return check_role(*found, needed);
}

permission check_client(std::string_view token, std::string_view certified_name,
                        token_role needed, const token_file* tokens,
                        const user_source* users) {
  auto has_users = users != nullptr && users->has_users();
  if (needed == token_role::none || (tokens == nullptr && !has_users))
    return {};
  // Also without users, since a member that lags may not know of them.
  auto found = users != nullptr ? users->find_user(token, certified_name)
                                : user_source::search_result{};
  if (found.user) {
    auto result = check_role(*found.user, needed);
    result.owner = std::move(found.user);
    return result;
  }
  auto list = tokens != nullptr ? tokens->current()
                                : std::make_shared<token_list>();
  auto result = check_token(token, needed, list.get());
  result.owner = std::move(list);
  result.is_too_early = found.is_too_early && result.token == nullptr;
  if (result.is_too_early) {
    result.reason = "this member does not know the user or its session yet";
    result.refusal
      = error_answer(503, "catching_up",
                     fmt::format("{}. Tokens from a file work without a leader",
                                 result.reason));
  }
  return result;
}

permission check_client(const http_request& from, token_role needed,
                        const token_file* tokens, const user_source* users) {
  return check_client(bearer_in(from), from.connection.certified_name, needed,
                      tokens, users);
}

http_answer unauthorized(std::string_view message) {
  auto result = error_answer(401, "unauthorized", message);
  result.header = "WWW-Authenticate: Bearer\r\n";
  return result;
}

http_answer refuse_large_request(const http_request& from,
                                 const token_file* tokens,
                                 const user_source* users) {
  // The token may follow a scheme, or stand alone.
  std::string_view text = from.authorization.value_or("");
  auto client = check_client(text.substr(text.rfind(' ') + 1),
                             from.connection.certified_name, token_role::read,
                             tokens, users);
  return client.is_too_early ? *client.refusal : refusal_for_stranger();
}

http_answer refuse_role(const token_entry& token, token_role needed) {
  return error_answer(
    403, "forbidden",
    fmt::format("the token '{}' has the role {}, but this needs {}", token.name,
                to_string(token.role), to_string(needed)));
}

http_answer refuse_keys(std::string_view prefix) {
  if (prefix.empty())
    return error_answer(403, "forbidden", "no role of the user allows this");
  return error_answer(403, "forbidden",
                      fmt::format("the token is only for keys that begin with "
                                  "'{}'",
                                  escaped(prefix)));
}

// -- pages of browsers --------------------------------------------------------

allowed_origin allow_origin(const std::string& origin) {
  return {origin, fmt::format("Access-Control-Allow-Origin: {}\r\n"
                              "Access-Control-Expose-Headers: ETag, Raft-Read, "
                              "Raft-Index, Raft-Age, Idempotent-Replayed\r\n"
                              "Vary: Origin\r\n",
                              origin)};
}

std::optional<std::string> normalized_origin(std::string_view origin) {
  auto text = boost::to_lower_copy(std::string{origin});
  auto is_https = text.starts_with("https://");
  if (!is_https && !text.starts_with("http://"))
    return std::nullopt;
  auto host = std::string_view{text}.substr(text.find("://") + 3);
  auto name = name_in(host);
  if (name.empty() || !is_host(host))
    return std::nullopt;
  auto digits = host.substr(std::min(name.size() + 1, host.size()));
  uint64_t default_port = is_https ? 443 : 80;
  auto port = digits.empty() ? default_port : parse_number(digits);
  if (!port || *port > UINT16_MAX)
    return std::nullopt;
  auto result = (is_https ? "https://" : "http://") + name;
  return *port == default_port ? result : fmt::format("{}:{}", result, *port);
}

std::vector<std::string> known_hosts(const std::string& own_host,
                                     const std::vector<std::string>& members) {
  std::vector<std::string> result{boost::to_lower_copy(own_host)};
  for (auto& x : members)
    result.push_back(name_in(x));
  return result;
}

const allowed_origin* find_origin(const http_request& from,
                                  const origin_rules& rules) {
  if (!from.origin)
    return nullptr;
  auto i
    = std::find_if(rules.allowed.begin(), rules.allowed.end(), [&](auto& x) {
        return x.origin == "*" || boost::iequals(x.origin, *from.origin);
      });
  return i == rules.allowed.end() ? nullptr : &*i;
}

bool is_foreign(const http_request& from, const origin_rules& rules,
                bool needs_token) {
  if (find_origin(from, rules) != nullptr)
    return false;
  // Images and links of other pages, which have no origin.
  if (!from.origin)
    return from.is_cross_origin;
  auto host = from.host.value_or("");
  auto origin = normalized_origin(*from.origin);
  // "null": a page from a file, or one that hides its origin.
  if (!origin)
    return true;
  auto scheme = origin->substr(0, origin->find(':'));
  if (origin != normalized_origin(fmt::format("{}://{}", scheme, host)))
    return true;
  // Anyone on the way to the client can send it a page that is not encrypted.
  if (rules.is_encrypted && scheme != "https")
    return true;
  auto name = name_in(host);
  return !needs_token && !rules.is_encrypted && !is_own_by_nature(name)
         && std::find(rules.hosts.begin(), rules.hosts.end(), name)
              == rules.hosts.end();
}

} // namespace caf::raft::admin

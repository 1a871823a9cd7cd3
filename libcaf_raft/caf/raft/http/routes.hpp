#pragma once

// Finds the route of a request, checks its page and its token, and lets the route make a
// plan. None of this has side effects.

#include "caf/raft/http/access.hpp"
#include "caf/raft/http/plan.hpp"
#include "caf/raft/http/text.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace caf::raft::admin {

struct route_options;

/// A request as its handler sees it.
struct routed_request {
  const http_request& request;
  /// The part of the path after that of the route, percent-encoded.
  std::string_view rest;
  const query_string& query;
  const route_options& options;
  /// Null if the route needs none.
  const token_entry* token = nullptr;

  bool is_for_all_keys() const {
    return token == nullptr || token->is_for_all_keys();
  }

  /// The token is only for keys that begin with this.
  std::string_view prefix() const {
    return token != nullptr ? std::string_view{token->prefix}
                            : std::string_view{};
  }
};

/// The words in which rows are written.
namespace routing {

constexpr unsigned bit(http_method x) {
  return 1u << static_cast<unsigned>(x);
}

struct methods {
  unsigned bits;
  std::string_view names;

  constexpr bool has(http_method x) const {
    return (bits & bit(x)) != 0;
  }
};

constexpr methods reading{bit(http_method::get) | bit(http_method::head),
                          "GET, HEAD, OPTIONS"};
constexpr methods getting{bit(http_method::get), "GET, OPTIONS"};
constexpr methods posting{bit(http_method::post), "POST, OPTIONS"};
constexpr methods changing{reading.bits | posting.bits | bit(http_method::put),
                           "GET, HEAD, POST, PUT, OPTIONS"};
constexpr methods naming{posting.bits | bit(http_method::del),
                         "POST, DELETE, OPTIONS"};
constexpr methods any_method{reading.bits | posting.bits | bit(http_method::put)
                               | bit(http_method::del),
                             "GET, HEAD, PUT, POST, DELETE, OPTIONS"};

/// The roles that a token needs, by method.
struct needed_roles {
  token_role get;
  token_role put;
  token_role post;
  token_role del;

  constexpr token_role of(http_method x) const {
    switch (x) {
      case http_method::put:
        return put;
      case http_method::post:
        return post;
      case http_method::del:
        return del;
      default:
        return get;
    }
  }
};

constexpr needed_roles for_all{token_role::none, token_role::none,
                               token_role::none, token_role::none};
constexpr needed_roles readers{token_role::read, token_role::read,
                               token_role::read, token_role::read};
constexpr needed_roles writers{token_role::write, token_role::write,
                               token_role::write, token_role::write};
constexpr needed_roles admins{token_role::admin, token_role::admin,
                              token_role::admin, token_role::admin};
/// Reading needs less than writing keys or changing the cluster.
constexpr needed_roles of_keys{token_role::read, token_role::write,
                               token_role::write, token_role::write};
constexpr needed_roles of_cluster{token_role::read, token_role::admin,
                                  token_role::admin, token_role::admin};

} // namespace routing

struct route_row {
  /// A path. One that ends with a slash, other than `/`, matches all paths with
  /// that prefix.
  std::string_view path;
  routing::methods allowed;
  routing::needed_roles roles;
  /// Runs on a thread of the server, so it must not wait. It may be called twice for a
  /// request, the first time without the body.
  std::function<plan(const routed_request&)> handle;
  /// The handler checks the prefix of a token. Otherwise a token with one is refused.
  bool checks_prefix = false;
  /// Even a GET changes something, so pages of other origins may not send it.
  bool always_changes = false;
  /// With other methods, the path belongs to later routes.
  bool shares_path = false;
  /// If set, the route is turned off: every request gets 405 with this message.
  std::string_view refusal{};

  bool fits(std::string_view x) const {
    return path.size() > 1 && path.back() == '/' ? x.starts_with(path)
                                                 : x == path;
  }
};

using route_rows = std::vector<route_row>;

struct route_options {
  /// May be null.
  std::shared_ptr<const token_file> tokens{};
  origin_rules origins{};
  /// The routes below `api_prefix`.
  route_rows rows{};
  /// The message for other paths there.
  std::string_view no_route = "there is no such route";

  // Paths outside of the prefix go to the first of these that takes them.

  route_rows other_rows{};
  /// Plans the requests of another API, and checks their tokens itself.
  std::function<std::optional<plan>(const http_request&)> gateway{};
  std::optional<route_row> fallback{};

  /// For `connection_facts::only_monitors`, in place of all of the above.
  route_rows monitoring_rows{};
  /// May be null.
  std::shared_ptr<const user_source> users{};

  /// Otherwise everyone may do everything.
  bool needs_token() const {
    return tokens || (users && users->has_users());
  }
};

plan route(const http_request& request, const route_options& options);

/// Whether the page or the token of a request may not send it. A request that is
/// forbidden without its body is so with any body.
bool is_forbidden(const plan& x);

} // namespace caf::raft::admin

#pragma once

// The table of routes. Each file of handlers has its own rows, whose paths are below
// `api_prefix`. All other paths are in released_paths.cpp.

#include "kvnode/requests/routes.hpp"
#include "kvnode/text.hpp"

#include <span>
#include <string>
#include <string_view>

namespace kvnode {

/// The part of the store that a request may use.
struct store_access {
  /// As in `route_options`.
  const change_source* history = nullptr;
  /// The token is only for keys that begin with this. A route that checks that
  /// itself sets `reply_plan::has_checked_keys`.
  std::string prefix{};
  /// As in `route_options`.
  const token_file* tokens = nullptr;

  /// Before this is true, nothing of kv_requests.hpp may be sent to the group: a
  /// member of an older release would stop at the entry.
  bool has_history() const {
    return history != nullptr && history->present().has_history;
  }
};

/// A request as its handler sees it.
struct routed_request {
  const http_request& request;
  /// The part of the path after that of the route, percent-encoded.
  std::string_view rest;
  const query_string& query;
  store_access access{};
  /// Set for the handlers in the table.
  const route_options* options = nullptr;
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
  plan (*handle)(const routed_request&);
  /// A GET that changes state: accepted with `--dialect ckite` only, since
  /// crawlers follow links.
  bool ckite_only = false;

  bool fits(std::string_view x) const {
    return path.size() > 1 && path.back() == '/' ? x.starts_with(path)
                                                 : x == path;
  }
};

using route_rows = std::span<const route_row>;

route_rows key_routes();
route_rows store_routes();
route_rows cluster_routes();
route_rows backup_routes();
route_rows comparison_routes();

/// @param path Without `api_prefix`.
/// @returns Null if there is no such route.
inline const route_row* find_api_route(std::string_view path) {
  for (auto rows : {key_routes, store_routes, cluster_routes, backup_routes,
                    comparison_routes})
    for (auto& x : rows())
      if (x.fits(path))
        return &x;
  return nullptr;
}

} // namespace kvnode

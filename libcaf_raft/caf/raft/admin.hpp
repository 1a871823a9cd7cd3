#pragma once

// Operations for every application: a console, metrics, health checks and the routes of
// kvctl (docs/library/admin.md). Link `caf_raft::admin`.

#include "caf/raft/admin/console.hpp"
#include "caf/raft/admin/reporter.hpp"
#include "caf/raft/http/routes.hpp"
#include "caf/raft/node.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace caf::raft::admin {

/// A request to a route of the application.
struct application_request {
  http_method method = http_method::get;
  /// The part of the path after that of the route, decoded.
  std::string rest;
  query_string query;
  std::string body;
  /// The name of the client's token; empty if it has needed none.
  std::string token;
  /// The group that the parameter `group` names, or else the first one. None if the node
  /// runs no group, or if a method other than GET and HEAD names none of several.
  group_id group;
};

struct application_route {
  /// Such as `/total`. One that ends with a slash takes all paths that begin with it.
  std::string path;
  routing::methods methods = routing::reading;
  /// What a token needs. By default, `read` for GET and HEAD, and otherwise `write`.
  routing::needed_roles roles = routing::of_keys;
  /// Runs on a thread of its own, so it may wait, as `raft::ask` does. Requests of
  /// different connections run at once. An exception is answered with 500.
  std::function<http_answer(const application_request&)> handle;
};

/// The result of `as_json` (admin/as_json.hpp).
struct json_offer;

struct server_settings {
  /// The title of the console.
  std::string name = "raft";
  /// A name or an address. With `0.0.0.0`, other machines can connect, by IPv4 and IPv6.
  std::string host = "127.0.0.1";
  /// Zero: any free one (`server::address`).
  uint16_t port = 0;
  /// A file of tokens, which is read again when it changes. Without one, everyone who
  /// can connect may do everything.
  std::string tokens{};
  /// With a certificate, clients must use TLS. With an authority, they need a
  /// certificate, too.
  tls_files tls{};
  /// Pages of these origins may send requests, such as `https://app.example.com`.
  std::vector<std::string> allowed_origins{};
  std::vector<application_route> routes{};
  /// Add findings, metrics, fields of the status and reasons for a failed health check.
  std::vector<reporter> reporters{};
  /// Returns a line for people about a command in the log of one of the application's
  /// groups. It must not wait.
  std::function<std::string(group_id group, bytes_view command)>
    describe_command{};
  /// Scripts with the pages of the application.
  console_files console{};
  /// The groups whose commands and queries clients can send as JSON
  /// (docs/library/json.md).
  std::vector<std::shared_ptr<const json_offer>> json{};
  /// How long a group remembers the `Idempotency-Key` of such a command: from a second
  /// to a week.
  timespan key_lifetime = std::chrono::minutes(10);
  /// Further clients are refused. Each connection takes a file descriptor.
  size_t max_connections = 256;

  CAF_RAFT_ALL_MEMBERS(name, host, port, tokens, tls, allowed_origins, routes,
                       reporters, describe_command, console, json, key_lifetime,
                       max_connections)
};

/// Serves until it is destroyed, which must happen before the actor system is. Its
/// destructor waits for the handlers of the application, so no handler or reporter may call it. In a callback of
/// the node, it returns at once, and the server ends in the background.
class server {
public:
  virtual ~server() = default;

  /// Returns the numeric `HOST:PORT` at which it accepts clients.
  virtual const std::string& address() const = 0;

  /// Lets health checks fail from now on, so that load balancers turn to other nodes.
  virtual void announce_shutdown() = 0;
};

/// Starts an HTTP server, on a thread of its own, for all groups that the node runs now
/// or later. It writes to the log of the node; without one, its warnings go to stderr.
/// @returns One line for the operator if the settings, a file or the address are invalid.
[[nodiscard]] result_of<std::unique_ptr<server>> serve(node& of,
                                                       server_settings cfg);

} // namespace caf::raft::admin

CAF_RAFT_BOUND_MEMBERS(caf::raft::admin::server_settings, 10)

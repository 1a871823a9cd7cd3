#pragma once

// etcd's API, version 3, for the HTTP server (docs/store/etcd.md).

#include "kvnode/api/etcd/rpc.hpp"

#include <caf/raft/http/routes.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace kvnode::etcd {

/// A method as the metrics of gRPC describe it.
struct method_name {
  std::string_view service;
  std::string_view method;
  std::string_view type;
  bool may_write = false;
};

/// In the order of their numbers for `http_statistics::calls_of`.
std::vector<method_name> method_names();

/// Returns the value for `http_settings::open_grpc`. It must outlive its calls.
grpc_opener grpc_methods(std::shared_ptr<const server_facts> facts);

/// Returns the value for `route_options::gateway`. It must outlive its calls.
/// @param has_methods Otherwise it serves only `/version`.
std::function<std::optional<plan>(const http_request&)>
gateway_routes(std::shared_ptr<const server_facts> facts,
               bool has_methods = true);

} // namespace kvnode::etcd

#pragma once

// kvnode's own routes. Each file of handlers has its rows, whose paths are below
// `api_prefix`. All other paths are in released_paths.cpp.

#include "kvnode/service/rights.hpp"
#include "kvnode/service/server_facts.hpp"

#include <caf/raft/admin/operations.hpp>
#include <caf/raft/http/routes.hpp>

#include <memory>
#include <span>
#include <string_view>

namespace kvnode {

/// A request as a handler of kvnode sees it.
struct kv_request : routed_request {
  /// Outlives the plan and its call.
  const server_facts& facts;
};

struct kv_route {
  std::string_view path;
  routing::methods allowed;
  routing::needed_roles roles;
  plan (*handle)(const kv_request&);
  /// As in `route_row`. `store_plan` does it.
  bool checks_prefix = true;
};

using kv_routes = std::span<const kv_route>;

kv_routes key_routes();
kv_routes store_routes();
kv_routes backup_routes();
kv_routes comparison_routes();

route_row row_of(const kv_route& x,
                 const std::shared_ptr<const server_facts>& facts);

/// For a route whose requests the store does not see, and so cannot refuse. Before a change of
/// the cluster, this member catches up and checks the client again.
route_row guarded_row(route_row row,
                      const std::shared_ptr<const server_facts>& facts);

/// At a member that has diverged, replaces a plan that needs the group with a refusal.
void refuse_if_diverged(plan& x, const server_facts& facts);

/// Adds the routes of kvnode, and those that every application has.
/// @param ckite Whether to accept CKite's GETs that change state.
void add_routes(route_options& to,
                const std::shared_ptr<const server_facts>& facts,
                operations reports, bool ckite);

} // namespace kvnode

#include "caf/raft/admin/operations.hpp"

#include "caf/raft/admin/group_choice.hpp"
#include "caf/raft/admin/health.hpp"
#include "caf/raft/admin/member_routes.hpp"
#include "caf/raft/admin/status_routes.hpp"

namespace caf::raft::admin {

namespace {

using operation_handler = plan (*)(const routed_request&, const operations&);

template <operation_handler Handle>
plan of_group(const routed_request& x, const operations& of) {
  return of.groups ? for_chosen_group(Handle(x, of), x, *of.groups)
                   : Handle(x, of);
}

/// A node that runs no group is alive, too.
plan alive_route(const routed_request& x, const operations& of) {
  return of.groups && !of.groups->first() ? live_answer()
                                          : of_group<live_route>(x, of);
}

plan health_route(const routed_request& x, const operations& of) {
  return is_on(x.query, "live") ? alive_route(x, of)
                                : of_group<ready_route>(x, of);
}

plan all_members_route(const routed_request& x, const operations& of) {
  return routing::reading.has(x.request.method) ? members_route(x, of)
                                                : change_members_route(x, of);
}

} // namespace

route_rows operation_routes(const std::shared_ptr<const operations>& of) {
  using namespace routing;
  auto with = [&of](operation_handler handle) {
    return [of, handle](const routed_request& x) { return handle(x, *of); };
  };
  auto scrape
    = [of, places = std::make_shared<scrape_places>(scrape_places::max())](
        const routed_request& x) { return metrics_route(x, *of, *places); };
  route_rows result{
    {"/status", reading, readers, with(of_group<status_route>)},
    {"/log", reading, readers, with(of_group<log_route>)},
    {"/members", changing, of_cluster, with(of_group<all_members_route>)},
    {"/members/", naming, of_cluster, with(of_group<one_member_route>)},
    {"/leadership", posting, admins, with(of_group<leadership_route>)},
    {"/snapshot", posting, admins, with(of_group<snapshot_route>)},
    {"/health", reading, for_all, with(health_route)},
    {"/livez", reading, for_all, with(alive_route)},
    {"/readyz", reading, for_all, with(of_group<ready_route>)},
    {"/explain", reading, readers, with(of_group<explain_route>)},
    {"/metrics", reading, readers, scrape},
  };
  if (of->groups)
    result.push_back({"/groups", reading, readers, with(groups_route)});
  return result;
}

} // namespace caf::raft::admin

#include "kvnode/requests/released_paths.hpp"

#include "kvnode/requests/backup_route.hpp"
#include "kvnode/requests/cluster_routes.hpp"
#include "kvnode/requests/console.hpp"
#include "kvnode/requests/key_routes.hpp"
#include "kvnode/requests/member_routes.hpp"
#include "kvnode/requests/request_fields.hpp"

#include <caf/raft/assert.hpp>

#include <fmt/format.h>

#include <vector>

namespace kvnode {

namespace {

plan change_cluster(const routed_request& x) {
  auto list = percent_decoded(x.rest);
  if (!list)
    return bad_request(bad_encoding);
  return change_all(parse_cluster_list(*list));
}

/// The console and its files. Programs get 404, as before there was one.
plan console(const routed_request& x) {
  auto& from = x.request;
  auto reads = from.method == http_method::get
               || from.method == http_method::head;
  auto mark = from.target.find('?');
  auto* file = console_file(
    mark == from.target.npos ? "" : from.target.substr(mark + 1));
  auto is_browser = from.accept
                    && from.accept->find("text/html") != from.accept->npos;
  if (file == nullptr && is_browser)
    file = console_file("page.html");
  auto answer = reads && file != nullptr
                  ? *file
                  : error_answer(404, "not_found",
                                 "only browsers get a page here");
  answer.depends_on_accept = true;
  return {std::move(answer)};
}

/// Adds or removes a member, unless a key has the same name: an id that was
/// removed by mistake can never be used again.
plan change_member(const routed_request& x) {
  auto adds = x.request.method == http_method::post;
  auto todo = change_plan(adds ? parse_example_member(x.request, x.rest)
                               : parse_removal(x.request, x.rest, x.query),
                          answer_kind::plain_change);
  if (!std::holds_alternative<ask_change>(todo.first))
    return todo;
  auto id = std::string{x.rest};
  auto result = with_version_of(id, [=](version_t current) -> plan {
    if (!current)
      return todo;
    return error_answer(
      409, "rejected",
      adds ? fmt::format("{0} is also a key; nothing was done. Use PUT "
                         "/kv/{0} to write the key or POST "
                         "/members to add a member",
                         id)
           : fmt::format("{0} is also a key; nothing was done. Use "
                         "DELETE /kv/{0} to delete the key or "
                         "DELETE /members/{0} to remove the member",
                         id));
  });
  result.then.audit = todo.then.audit;
  return result;
}

/// raftexample's bare paths: GET and PUT address keys, POST and DELETE members.
plan bare(const routed_request& x) {
  if (x.request.method != http_method::post
      && x.request.method != http_method::del)
    return by_key(x);
  if (is_member_id(x.rest))
    return change_member(x);
  return bad_request(
    "POST and DELETE on a bare path expect the id of a member. "
    "Use DELETE /kv/KEY to delete a key");
}

route_row api_row(std::string_view path) {
  auto* found = find_api_route(path);
  CAF_RAFT_ASSERT(found != nullptr);
  return *found;
}

/// Paths that are no keys, whatever the method.
std::vector<route_row> reserved_rows() {
  using namespace routing;
  return {
    api_row("/kv"),
    api_row("/kv/"),
    api_row("/status"),
    api_row("/log"),
    api_row("/members"),
    api_row("/members/"),
    api_row("/leadership"),
    api_row("/snapshot"),
    api_row("/health"),
    api_row("/livez"),
    api_row("/readyz"),
    api_row("/explain"),
    api_row("/metrics"),
    // Its files are the same everywhere. They ask for a token before they ask for
    // anything else.
    {"/", any_method, for_all, console},
    // CKite
    {"/get/", reading, readers, read},
    {"/rlog", reading, readers, api_row("/log").handle},
    {"/put/", getting, writers, write_segments, true},
    {"/changecluster/", getting, admins, change_cluster, true},
  };
}

/// With all other methods, these paths are the names of keys.
std::vector<route_row> rows_beside_keys() {
  using namespace routing;
  return {
    {"/backup", getting, readers, key_or_backup},
    {"/leases", posting, writers, api_row("/leases").handle},
    {"/leases/", naming, writers, api_row("/leases/").handle},
    api_row("/txn"),
    api_row("/support"),
    api_row("/compare"),
  };
}

} // namespace

const route_row* find_released_route(std::string_view path,
                                     http_method method) {
  static const auto reserved = reserved_rows();
  for (auto& x : reserved)
    if (x.fits(path))
      return &x;
  static const auto beside_keys = rows_beside_keys();
  for (auto& x : beside_keys)
    if (x.fits(path) && x.allowed.has(method))
      return &x;
  return nullptr;
}

const route_row& bare_route() {
  constexpr routing::needed_roles roles{.get = token_role::read,
                                        .put = token_role::write,
                                        .post = token_role::admin,
                                        .del = token_role::admin};
  static constexpr route_row result{"/", routing::any_method, roles, bare};
  return result;
}

} // namespace kvnode

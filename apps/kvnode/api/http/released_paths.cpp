#include "kvnode/api/http/released_paths.hpp"

#include "kvnode/api/http/backup_route.hpp"
#include "kvnode/api/http/key_routes.hpp"

// The files in console/ (caf_raft_target_embedded_list in cmake/helpers.cmake).
#include "kvnode_console.hpp"

#include <caf/raft/admin/console.hpp>
#include <caf/raft/admin/member_changes.hpp>
#include <caf/raft/admin/member_routes.hpp>
#include <caf/raft/assert.hpp>
#include <caf/raft/http/guards.hpp>
#include <caf/raft/http/request_fields.hpp>
#include <caf/raft/node_address.hpp>
#include <caf/raft/support/plain_text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace kvnode {

namespace {

// -- CKite --------------------------------------------------------------------

/// `/changecluster/HOST:PORT,...`
plan change_cluster(const routed_request& x) {
  auto decoded = percent_decoded(x.rest);
  if (!decoded)
    return bad_request(bad_encoding);
  ask_change wanted;
  wanted.change.kind = raft::change_kind::set;
  for (std::string_view list = *decoded;;) {
    auto end = std::min(list.find(','), list.size());
    auto address = raft::parse_address(list.substr(0, end));
    if (!address)
      return bad_request(address.error().text);
    wanted.change.members.push_back({.id = {}, .address = *address});
    if (end == list.size()) {
      auto result = plan_members(wanted);
      refuse_if_guarded(result, x.request, x.query);
      return result;
    }
    list.remove_prefix(end + 1);
  }
}

/// Such a route needs an option, since crawlers follow links.
route_row changing_get(route_row x, bool ckite) {
  x.always_changes = true;
  if (!ckite)
    x.refusal = "a GET that changes state needs --dialect ckite";
  return x;
}

// -- raftexample --------------------------------------------------------------

/// `POST /ID`; the body is the URL of the member.
raft::result_of<ask_change> parse_example_member(const routed_request& x) {
  auto id = parse_member_id(x.rest);
  if (!id)
    return raft::failure{
      raft::errc::invalid_argument,
      fmt::format("'{}' is not a valid member id. Expected a positive number",
                  x.rest)};
  auto address = raft::parse_address(trimmed(raft::plain_text(x.request.body)));
  if (!address)
    return address.error();
  ask_change result;
  result.change.kind = raft::change_kind::add;
  result.change.members.push_back({.id = *id, .address = *address});
  if (auto ok = check_addresses(result.change, {}); !ok)
    return ok.error();
  return result;
}

/// Adds or removes a member, unless a key has the same name: an id that was
/// removed by mistake can never be used again.
plan change_member(const kv_request& x) {
  if (!x.prefix().empty())
    return refuse_keys(x.prefix());
  auto adds = x.request.method == http_method::post;
  auto todo = plan_members(adds ? parse_example_member(x)
                                : parse_removal(x.request, x.rest, x.query),
                           change_reply::empty);
  if (adds)
    refuse_if_guarded(todo, x.request, x.query);
  if (todo.answer)
    return todo;
  auto id = std::string{x.rest};
  auto token = x.token != nullptr ? std::optional{*x.token} : std::nullopt;
  auto result
    = with_version_of(x, id, [=, &facts = x.facts](version_t current) -> plan {
        if (!keeps_role(token ? &*token : nullptr, facts.changes.get()))
          return store_refusal(token ? store_error::session_ended
                                     : store_error::user_needed);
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
  result.audit = todo.audit;
  return result;
}

/// raftexample's bare paths: GET and PUT address keys, POST and DELETE members.
plan bare(const kv_request& x) {
  if (x.request.method != http_method::post
      && x.request.method != http_method::del)
    return by_key(x);
  if (is_member_id(x.rest))
    return change_member(x);
  return bad_request(
    "POST and DELETE on a bare path expect the id of a member. "
    "Use DELETE /kv/KEY to delete a key");
}

route_row api_row(const route_options& from, std::string_view path) {
  auto found = std::ranges::find(from.rows, path, &route_row::path);
  CAF_RAFT_ASSERT(found != from.rows.end());
  return *found;
}

} // namespace

void add_released_paths(route_options& to,
                        const std::shared_ptr<const server_facts>& facts,
                        bool ckite) {
  using namespace routing;
  auto& rows = to.other_rows;
  for (auto* path : {"/kv", "/kv/", "/status", "/log", "/members", "/members/",
                     "/leadership", "/snapshot", "/health", "/livez", "/readyz",
                     "/explain", "/metrics"})
    rows.push_back(api_row(to, path));
  console_files pages;
  for (auto& [name, content] : embedded::kvnode_console)
    pages.emplace(name, content);
  rows.push_back(console_route(pages));
  rows.push_back(row_of({"/get/", reading, readers, read}, facts));
  rows.emplace_back(api_row(to, "/log")).path = "/rlog";
  rows.push_back(changing_get(
    row_of({"/put/", getting, writers, write_segments}, facts), ckite));
  rows.push_back(changing_get(
    guarded_row({"/changecluster/", getting, admins, change_cluster}, facts),
    ckite));
  // With all other methods, these paths are the names of keys.
  auto beside_keys = [&rows](route_row x, methods allowed) {
    x.allowed = allowed;
    x.shares_path = true;
    rows.push_back(std::move(x));
  };
  beside_keys(row_of({"/backup", getting, readers, key_or_backup}, facts),
              getting);
  beside_keys(api_row(to, "/leases/"), naming);
  for (auto* path : {"/leases", "/txn", "/support", "/compare"})
    beside_keys(api_row(to, path), posting);
  constexpr needed_roles of_bare_paths{.get = token_role::read,
                                       .put = token_role::write,
                                       .post = token_role::admin,
                                       .del = token_role::admin};
  if (facts->has_bare_keys)
    to.fallback = row_of({"/", any_method, of_bare_paths, bare}, facts);
}

} // namespace kvnode

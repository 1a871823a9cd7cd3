#include "caf/raft/remote_catalog.hpp"

#include "caf/raft/catalog/catalog_client.hpp"
#include "caf/raft/catalog/catalog_messages.hpp"
#include "caf/raft/node_address.hpp"
#include "caf/raft/remote/client_port.hpp"
#include "caf/raft/remote/shared_connections.hpp"

#include <fmt/format.h>

namespace caf::raft {

namespace {

std::string usual_client_address(const std::string& raft_address,
                                 const std::string& interface, uint16_t port) {
  auto bound = address_at(interface, port);
  if (!interface.empty() && !is_wildcard(bound))
    return bound;
  return fmt::format("{}:{}", raft_address.substr(0, raft_address.rfind(':')),
                     port);
}

/// Returns the content of a request if it is this query of the catalog.
template <class Query>
std::optional<Query> catalog_query_in(const remote_request& x) {
  constexpr auto place = in_catalog::table::queries::place<Query>();
  Query result;
  if (x.kind == remote_kind::query && !x.payload.empty()
      && std::to_integer<size_t>(x.payload[0]) == place
      && from_fields(bytes_view{x.payload}.subspan(1), result))
    return result;
  return std::nullopt;
}

/// A token for some names may only look up these. Any command of the catalog can send
/// groups to other addresses, so all of them need the role `admin`.
needed_rights rights_for_catalog(const remote_request& x) {
  constexpr auto reads = admin::token_role::read;
  if (x.group != in_catalog::own_group)
    return rights_for_group(x);
  if (is_write(x.kind))
    return {};
  auto find = catalog_query_in<in_catalog::find_group>(x);
  // Every client has to learn where the nodes are.
  if (x.kind == remote_kind::probe || (find && find->name.empty()))
    return {reads, std::nullopt};
  if (find)
    return {reads, find->name};
  if (auto some = catalog_query_in<in_catalog::list>(x))
    return {reads, some->prefix};
  if (auto question = catalog_query_in<in_catalog::has_replaced>(x))
    return {reads, question->name};
  return {rights_for_group(x).role};
}

} // namespace

result_of<uint16_t> publish_catalog(const in_catalog::any_handle& catalog,
                                    uint16_t port, const std::string& interface,
                                    const remote_transport& by,
                                    const std::string& advertised) {
  if (auto valid = parse_address(advertised); !valid && !advertised.empty())
    return valid.error();
  auto at_node = actor_cast<in_catalog::node_handle>(catalog);
  auto door = ask(at_node, in_catalog::get_client_door{});
  if (!door)
    return door.error();
  auto result = open_client_port(door->router, port, interface, by,
                                 &rights_for_catalog, door->hold);
  if (!result)
    return result;
  auto usual = usual_client_address(door->raft_address, interface, *result);
  post_from_outside(
    at_node, in_catalog::advertise{advertised.empty() ? usual : advertised});
  return result;
}

actor detail::spawn_remote_catalog(actor_system& sys,
                                   const std::vector<std::string>& addresses,
                                   const remote_transport& by,
                                   const catalog_types& types,
                                   const std::string& description) {
  return in_catalog::spawn_catalog_client(sys, shared_dialer(sys, by),
                                          addresses, types, description);
}

} // namespace caf::raft

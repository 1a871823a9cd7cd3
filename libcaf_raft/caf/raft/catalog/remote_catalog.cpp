#include "caf/raft/remote_catalog.hpp"

#include "caf/raft/catalog/catalog_client.hpp"
#include "caf/raft/catalog/catalog_messages.hpp"
#include "caf/raft/compat/middleman.hpp"
#include "caf/raft/compat/unsent_data.hpp"
#include "caf/raft/node_address.hpp"
#include "caf/raft/remote/shared_connections.hpp"

#include <fmt/format.h>

namespace caf::raft {

namespace {

std::string usual_client_address(const std::string& raft_address,
                                 const std::string& interface, uint16_t port) {
  auto bound = interface.find(':') == std::string::npos
                 ? fmt::format("{}:{}", interface, port)
                 : fmt::format("[{}]:{}", interface, port);
  if (!interface.empty() && !is_wildcard(bound))
    return bound;
  return fmt::format("{}:{}", raft_address.substr(0, raft_address.rfind(':')),
                     port);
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
  auto& sys = catalog.home_system();
  auto middleman = by(sys);
  auto result = publish_actor(middleman, actor_cast<actor>(door->router), port,
                              interface);
  if (!result)
    return result;
  door->router->attach_functor([&sys, middleman, opened = *result] {
    close_port(middleman, opened);
    limit_wait_for_peers(sys);
  });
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

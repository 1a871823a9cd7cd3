#pragma once

#include "caf/raft/catalog_handle.hpp"
#include "caf/raft/remote_group.hpp"

// A catalog and its groups in a process that is no node (docs/library/groups.md).

namespace caf::raft {

/// Lets other processes use the catalog of this node, and all groups that run here now or
/// later. Call it once on every node. The port is closed when the catalog ends. The other
/// arguments and the result are those of `publish_group`.
/// @param advertised The `HOST:PORT` that clients are told for this node. By default, the
///                   interface or else the host of its Raft address, and the port.
result_of<uint16_t> publish_catalog(const in_catalog::any_handle& catalog,
                                    uint16_t port,
                                    const std::string& interface = {},
                                    const remote_transport& by = &over_tcp,
                                    const std::string& advertised = {});

namespace detail {

actor spawn_remote_catalog(actor_system& sys,
                           const std::vector<std::string>& addresses,
                           const remote_transport& by,
                           const catalog_types& types,
                           const std::string& description);

} // namespace detail

/// A catalog with the same handle as at a node:
///
///     remote_catalog<queue> catalog{sys, {"10.0.0.1:4020", "10.0.0.2:4020"}};
///     auto orders = *ask(*catalog, in_catalog::open{"orders"});
///
/// The handles of its groups work as those of a `remote_group`. `change`, `recover_here`
/// and `watch_members` need a node, and are `rejected`.
template <class Machine>
class remote_catalog {
public:
  /// Returns at once.
  /// @param addresses Where some nodes have published the catalog. It tells the others.
  remote_catalog(actor_system& sys, const std::vector<std::string>& addresses,
                 const remote_transport& by = &over_tcp)
    : handle_(
      actor_cast<in_catalog::handle_of<Machine>>(detail::spawn_remote_catalog(
        sys, addresses, by, detail::catalog_types_of<Machine>(),
        typed_machine<Machine>::describe_requests()))) {
    // nop
  }

  remote_catalog(remote_catalog&&) noexcept = default;

  /// Ends all handles that it has opened. Destroy this object before the actor system.
  ~remote_catalog() {
    post_from_outside(actor_cast<receiver_of<leave>>(handle_), leave{});
  }

  const in_catalog::handle_of<Machine>& operator*() const {
    return handle_;
  }

private:
  in_catalog::handle_of<Machine> handle_;
};

} // namespace caf::raft

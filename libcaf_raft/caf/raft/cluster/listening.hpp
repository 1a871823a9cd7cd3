#pragma once

#include "caf/raft/data/loopback.hpp"

#include <string>
#include <vector>

namespace caf::raft {

/// The address at which a member was told to accept peers.
struct own_address {
  /// A name or a numeric address, without the port.
  std::string host;
  std::string port;
  /// The addresses of `host` on this machine, as numeric `HOST:PORT`.
  std::vector<std::string> found;
  /// Whether the operator set where to listen. If not, the address is our entry
  /// in the list of members.
  bool is_explicit = false;
};

/// Whether this machine resolves its own name to a loopback address, as
/// Debian's installer sets it up, although others resolve it to another
/// address.
bool is_name_on_loopback(const own_address& own);

/// Returns the numeric addresses to listen at. If there are members on other
/// machines, a name that is a loopback address here stands for all interfaces.
/// @param members_elsewhere Whether some member is not at a loopback address,
///                          or none is known. A member that bootstraps a
///                          cluster alone must be reachable for members that
///                          know it (`bootstrap_guard`).
std::vector<std::string> where_to_listen(const own_address& own,
                                         bool members_elsewhere);

} // namespace caf::raft

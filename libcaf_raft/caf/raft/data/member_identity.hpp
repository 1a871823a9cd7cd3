#pragma once

#include "caf/raft/types.hpp"

namespace caf::raft {

/// A member and the incarnation of its data directory.
struct member_identity {
  server_id id;
  incarnation_t incarnation;

  auto operator<=>(const member_identity&) const = default;
};

/// Returns the identity of a node's member of a group. It is new each time that a group
/// of the catalog comes to the node, since the former member has lost its votes and
/// entries.
/// @param joined The index of the configuration with which the catalog has listed the
///               member; zero if the group has begun with it.
constexpr member_identity identity_in_group(member_identity node,
                                            index_t joined) {
  // An even factor keeps the lowest bit, which is set in the incarnations of directories.
  node.incarnation.value ^= joined.value * 0x9e37'79b9'7f4a'7c16;
  return node;
}

} // namespace caf::raft

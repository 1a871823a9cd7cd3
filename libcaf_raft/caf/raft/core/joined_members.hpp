#pragma once

#include "caf/raft/core/membership.hpp"

#include <algorithm>
#include <map>
#include <optional>

// A group of the catalog can return to a node, whose id then stands for one member after
// the other. They differ in the index at which they have joined, and so in their
// incarnations (`identity_in_group`): none can vote in the place of an earlier one.
//
// The catalog assigns these indexes. A leader lets an id return only after the catalog has
// recorded its removal (`begin_change`), so each return gets a new one.

namespace caf::raft::core {

/// Knows when the newest member with each id has joined.
class joined_members {
public:
  /// Takes the word of the member itself, or of the catalog.
  void note(server_id id, index_t joined) {
    if (joined && joined > of(id))
      all_[id] = joined;
  }

  index_t of(server_id id) const {
    auto i = all_.find(id);
    return i == all_.end() ? index_t{} : i->second;
  }

  /// Returns whether a removal up to this index means the newest member.
  bool is_meant(server_id id, index_t removal) const {
    return removal >= of(id);
  }

  /// Returns whether a leader may admit a member that its configuration does not name
  /// yet. A former one may still run, but is about to lose its data.
  /// @param newest The index of that configuration.
  bool may_admit(server_id id, index_t joined, index_t newest) const {
    return !recorded || (*recorded >= newest && joined == of(id));
  }

  /// The index of the newest configuration that the catalog has. Not set if members
  /// cannot return.
  std::optional<index_t> recorded;

private:
  std::map<server_id, index_t> all_;
};

} // namespace caf::raft::core

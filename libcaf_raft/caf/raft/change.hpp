#pragma once

#include "caf/raft/types.hpp"

#include <optional>
#include <string>
#include <vector>

// Changes of the members of a group, as clients request them (dissertation,
// chapter 4).

namespace caf::raft {

enum class change_kind : uint8_t {
  /// Adds a member as a learner. It becomes a voter automatically once it has
  /// caught up, unless `wanted_member::voter` is false.
  add = 0,
  /// Removes a member, whether it is running or not.
  remove = 1,
  /// Replaces the members by exactly these, in one joint change.
  set = 2,
  /// Makes a learner a voter once it has caught up.
  promote = 3,
  /// Makes a voter a learner.
  demote = 4,
  /// Changes the address of a member; its id stays the same.
  address = 5,
};

/// A member as a client names it.
struct wanted_member {
  /// If none, `address` identifies the member; a new member gets the next free
  /// id.
  server_id id;
  /// `HOST:PORT`. May be empty if `id` identifies the member.
  std::string address;
  bool voter = true;

  bool operator==(const wanted_member&) const = default;
};

/// One change of the members of a group.
struct change {
  change_kind kind = change_kind::add;
  /// Exactly one member; for `set`, all members that the group is to have.
  std::vector<wanted_member> members{};
  /// If set, the change is refused unless the newest configuration is at this
  /// index of the log.
  std::optional<index_t> only_at{};
  /// Return the result of the change without making it.
  bool dry_run = false;

  bool operator==(const change&) const = default;
};

} // namespace caf::raft

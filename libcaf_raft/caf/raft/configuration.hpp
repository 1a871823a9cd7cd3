#pragma once

#include "caf/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace caf::raft {

/// The most members that a group may have, including learners.
inline constexpr size_t max_members = 64;

/// The largest id of a new member. Ids are never reused, and a node lists the
/// addresses of all ids up to its own (`node_settings::members`).
inline constexpr uint64_t max_member_id = 1024;

/// The length of the longest address of a member, in bytes.
inline constexpr size_t max_address_length = 255;

/// Stands for the incarnation of a voter that was away when a majority bootstrapped the
/// cluster. No directory has it, since theirs are odd.
inline constexpr incarnation_t absent_incarnation{~uint64_t{1}};

/// A member as a configuration lists it.
struct member {
  server_id id;
  /// Where its peers reach the member: `HOST:PORT`, with an IPv6 address in
  /// brackets.
  std::string address;
  /// The member's votes and acknowledgements count only if they come from this
  /// incarnation of its directory. None for a learner that was never started.
  incarnation_t incarnation;
  /// Whether a learner becomes a voter automatically once it has caught up.
  bool promote = false;
  /// Whether a voter leaves with the next promotion: one joint change makes all
  /// members with `promote` voters and removes those with `leave`.
  bool leave = false;
  /// Whether a learner with `promote` is a voter that lost its directory. It
  /// replaces no member that is to leave, and is promoted by itself.
  bool returns = false;

  bool operator==(const member&) const = default;
};

/// The members of a group, replicated as an entry of the log. A member uses the
/// newest configuration in its log, committed or not (§4.1).
struct configuration {
  /// All members, voters and learners, in order of their ids. Ids are unique.
  std::vector<member> members;
  /// The ids of the voters, in order. Each is also in `members`.
  std::vector<server_id> voters;
  /// The voters before a joint change; empty unless one is in progress. While
  /// it is, decisions need a majority of `outgoing` and one of `voters` (§4.3).
  std::vector<server_id> outgoing{};
  /// The ids of removed members, which must not join again.
  std::vector<server_id> removed{};

  bool operator==(const configuration&) const = default;
};

using configuration_ptr = std::shared_ptr<const configuration>;

/// A configuration and its index in the log. Index zero is the initial
/// configuration, with which the cluster was bootstrapped.
struct placed_configuration {
  index_t index;
  configuration_ptr value;
};

} // namespace caf::raft

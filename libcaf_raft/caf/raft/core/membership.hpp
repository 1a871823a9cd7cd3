#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/types.hpp"

#include <vector>

namespace caf::raft::core {

/// Returns the member with this id; null if there is none.
const member* find_member(const configuration& conf, server_id id);
member* find_member(configuration& conf, server_id id);

/// Whether `id` votes, in either set of voters of a joint configuration (§4.3).
bool is_voter(const configuration& conf, server_id id);

/// Whether `id` is a member that does not vote (§4.2.1).
bool is_learner(const configuration& conf, server_id id);

/// Whether `id` was a member and is not one in this configuration. Only a
/// committed configuration makes a removal final.
bool is_removed(const configuration& conf, server_id id);

/// Whether this is a joint configuration: a change is in progress (§4.3).
bool is_joint(const configuration& conf);

/// Returns the highest id that was ever used: by a member, or by a removed one.
server_id highest_id(const configuration& conf);

/// Whether the configuration names this incarnation of a member. Only then do
/// its votes and acknowledgements count (docs/internals/bootstrap.md).
bool names(const configuration& conf, const member_identity& identity);

/// Returns all members except `self`: those that a leader sends to and a
/// candidate asks.
std::vector<server_id> others(const configuration& conf, server_id self);

/// Returns the initial configuration of a cluster, in which all members are
/// voters.
configuration bootstrap_configuration(std::vector<member> members);

/// Returns the joint configuration between `from` and `to` (§4.3): both sets of
/// voters, and the union of the members. A member that leaves is still one, but
/// already listed as removed, so that `leave_joint` can tell it from a voter
/// that becomes a learner.
///
/// The members are as in `to`, except that voters of `from` keep their
/// incarnation: another incarnation must not vote in their place.
/// @pre Both are valid and not joint; `to` lists all members that `from` has
///      removed.
configuration joint(const configuration& from, const configuration& to);

/// Returns the configuration that follows a joint one: the incoming voters, and
/// the members without those that leave, which stay listed as removed.
/// @pre `conf` is joint.
configuration leave_joint(const configuration& conf);

/// Checks the rules for every configuration: ids ascend and are unique, each
/// voter is a member with an incarnation, there is at least one voter, and no
/// removed member is back. In a joint configuration, members that leave are in
/// both lists, but not among the incoming voters.
result_of<done> validate(const configuration& conf);

} // namespace caf::raft::core

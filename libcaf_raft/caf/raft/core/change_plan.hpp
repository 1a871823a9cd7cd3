#pragma once

#include "caf/raft/change.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <functional>

// The way from a client's request to the configurations that fulfil it (§4.1 to
// §4.3).

namespace caf::raft::core {

/// Checks a request, whatever the current members are.
/// @returns `invalid_argument` if it has too many members, or an address that
///          is too long.
result_of<done> check_request(const change& request);

/// Returns the configuration after the change, as far as one step can reach it:
/// new members are learners at first, and members that stay until these have
/// caught up are marked with `leave`. Equal to `from` if there is nothing to
/// do.
/// @returns `invalid_argument` if the request is malformed; `rejected` if it
///          cannot be fulfilled: an unknown member, an id that was removed, an
///          address that another member has, a voter that is added as a
///          learner, or no voter left.
/// @pre `from` is valid and not joint.
result_of<configuration> target_of(const configuration& from,
                                   const change& request);

/// Returns the next configuration to append on the way from `from` to `to`: a
/// joint one if the voters change, else `to`. Both list the members that leave
/// as removed.
/// @pre Both are valid and not joint.
configuration step_towards(const configuration& from, const configuration& to);

/// Checks that the members that are alive are a quorum of this configuration;
/// in a joint one, of both sets of voters.
/// @returns `rejected`, with the voters that are missing.
result_of<done> keeps_quorum(const configuration& conf,
                             const std::function<bool(server_id)>& is_alive);

/// Returns how many voters may fail, whichever they are, before there is no
/// quorum: now, and when the promotions and removals that wait are made.
size_t losses_survived(const configuration& conf);

/// Returns `conf` with the learners that have caught up as voters, and without
/// the members that leave. While members are to leave, all learners are
/// promoted together, except for those with `member::returns`.
/// @param ready Whether a learner has caught up.
/// @returns Equal to `conf` if no learner is promoted. Then no member leaves, either.
configuration promoted(const configuration& conf,
                       const std::function<bool(server_id)>& ready);

/// Returns `conf` with a voter that lost its directory as a learner. It is to
/// be promoted again, unless it is about to leave: then only if that plan is
/// given up.
configuration demoted_for_loss(configuration conf, server_id id);

} // namespace caf::raft::core

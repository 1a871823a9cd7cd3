#pragma once

#include "caf/raft/change.hpp"
#include "caf/raft/core/leader.hpp"

#include <optional>
#include <string>

// How a leader changes the members of its group (dissertation, chapter 4).
// Callers encode the configurations that these functions return, and pass them
// to `append_configuration`.

namespace caf::raft::core {

/// Begins the text of a refusal that ends when the other change does.
constexpr const char* change_under_way = "another change is under way";

/// The effect of a change that a client requested.
struct change_begun {
  /// The configuration to append; empty if there is nothing to do, or in a dry
  /// run.
  std::optional<configuration> append;
  /// The configuration after the change, as far as one step can reach it
  /// (core/change_plan).
  configuration result;
};

/// Decides on a requested change. It takes effect only with
/// `append_configuration`.
/// @returns `no_leader` during a leadership transfer, and before an entry of
///          our own term is committed. `rejected`, with the reason, if another
///          change is in progress, if the newest configuration is not at the
///          index that the client expects, or if the members that are alive
///          would be no quorum. Otherwise as `target_of`.
result_of<change_begun> begin_change(const leader& self, const change& request,
                                     time_point now, const settings& cfg);

/// True if `next_configuration` and `must_step_down` have nothing to do, whatever
/// is acknowledged or committed. That is nearly always so.
bool is_settled(const leader& self);

/// Decides on the changes that a leader makes by itself, one step at a time. It
/// leaves a joint configuration that is committed, whoever appended it (§4.3);
/// records the incarnation of a learner that has introduced itself; makes a
/// voter that lost its directory a learner; records new addresses; and promotes
/// learners that have caught up (§4.2.1). Call it whenever something may have
/// changed.
/// @returns The configuration to append now; empty if there is none.
std::optional<configuration> next_configuration(leader& self, time_point now,
                                                const settings& cfg);

/// Limits the bandwidth for a learner that catches up, after `size` bytes were sent to
/// it. Entries that are newer than the learner do not count, or it might never catch up.
/// @param first The first of these entries; zero for a snapshot.
/// @param rate  In bytes per second; zero: no limit.
void pace_move(const leader& self, peer_record& to, index_t first, size_t size,
               size_t rate, time_point now);

/// Appends a configuration, which takes effect at once (§4.1). From then on its
/// members get entries; removed members get them until they know of their
/// removal.
/// @param encoded `conf`, as it is stored in the log.
/// @pre `conf` is valid, and the previous configuration is committed.
entry_id append_configuration(leader& self, configuration_ptr conf,
                              bytes_view encoded, time_point now);

/// An unformed member has introduced itself, and our connection to that member
/// reaches it: it is new, or has lost its directory.
void on_unformed_member(leader& self, const member_identity& from,
                        const std::string& address);

/// A member has announced the address at which it can be reached.
void on_address(leader& self, const member_identity& from,
                const std::string& address);

/// Stops sending to removed members that have the entry that removes them, and
/// were told that it is committed; and to those that were not heard from for an
/// election timeout. When one of these returns, any member tells it.
void forget_removed(leader& self, time_point now, const settings& cfg);

/// Whether a committed configuration leaves the leader without a vote. It may
/// then lead only until it has transferred its leadership (§4.2.2).
bool must_step_down(const leader& self);

} // namespace caf::raft::core

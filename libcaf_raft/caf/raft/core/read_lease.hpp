#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <variant>

// Reads that rely on clocks (§6.4.1). With its answer to a heartbeat, a member
// pledges to help elect no other leader for some time. While a quorum is bound,
// no other leader exists, so the commit index of this one is a read index.
//
// Clocks need not agree, but while one advances by 10 s, every other one must
// advance by at least 9 s. docs/library/reads.md lists all premises.

namespace caf::raft::core {

/// While another clock advances by `x`, ours advances by at least this much.
constexpr timespan least_with_drift(timespan x) {
  return x - x / 10;
}

/// While our clock advances by `x`, another one advances by at most this much.
constexpr timespan most_with_drift(timespan x) {
  return x + x / 9;
}

/// Returns whether a member that is bound by its pledge refuses this message. A
/// leader gives up its lease before it lets another member campaign. The member's
/// own election timer runs at least as long as the pledge.
inline bool breaks_pledge(const message& msg) {
  auto* x = std::get_if<request_vote>(&msg);
  return x != nullptr && !x->transfer;
}

/// Before `until`, no entry after `commit` is known anywhere to be committed.
struct read_lease {
  time_point until = time_point::min();
  index_t commit{};

  bool holds(time_point now) const {
    return now < until;
  }
};

/// Whether a member has received the state of its group since it came in. That
/// state is empty at first, also if the member lost its directory and had
/// answered reads before. Everything that was committed until then comes before
/// the configuration that names its incarnation.
/// @param applied The last entry that was applied to the state.
/// @param members The newest configuration up to there.
inline bool has_group_state(index_t applied, const configuration& members,
                            const member_identity& me) {
  return applied > index_t{} && names(members, me);
}

/// Whether a state has every entry that was committed when a log ended with
/// `log_end`. After a restart it is unknown how much of that log was committed.
/// But committed entries are in the log of every later leader (§3.6.3), and so
/// before the first entry of a later term.
/// @param applied The last entry that was applied to the state.
constexpr bool holds_all_committed(entry_id applied, entry_id log_end) {
  return applied.index >= log_end.index || applied.term > log_end.term;
}

} // namespace caf::raft::core

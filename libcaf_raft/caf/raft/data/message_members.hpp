#pragma once

#include "caf/raft/change.hpp"
#include "caf/raft/configuration.hpp"
#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/types.hpp"

#include <string>

// Messages between servers that change the members.

namespace caf::raft {

/// Forwards a change of the members to the leader of exactly this term.
struct request_change {
  member_identity from;
  term_t term{};
  request_id id{};
  change what{};
};

/// The result of a change: `errc::none` as soon as its first entry is appended,
/// or a code that says that nothing was appended.
struct change_result {
  member_identity from;
  term_t term;
  request_id id;
  errc code = errc::none;
  /// Why the change was refused, for people.
  std::string text{};
  /// The first configuration of the change; none if nothing was appended.
  entry_id entry{};
  /// The index of the newest configuration in the leader's log.
  index_t newest{};
  /// The members after the change, also for a dry run; empty if the change was
  /// refused.
  configuration members{};
};

/// The committed configuration at this index has removed the receiver.
struct removal_notice {
  member_identity from;
  term_t term;
  index_t index;
};

} // namespace caf::raft

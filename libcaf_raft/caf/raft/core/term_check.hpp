#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/types.hpp"

#include <optional>

namespace caf::raft::core {

/// What to do with a message before any role sees it.
enum class term_verdict : uint8_t {
  /// Process it. A role gets only messages of its own term, except for
  /// pre-votes.
  deliver,
  /// Ignore it: an answer to another tenure, or a notice of an older term that
  /// expects no answer.
  drop,
  /// Reply with `answer_stale`: a request of an older term, or a vote request
  /// that must not disturb a live leader.
  refuse,
  /// Its term is newer: end the tenure, enter that term and check the message
  /// again.
  newer_term,
};

/// Decides what to do with a message, by its term (§3.3). docs/internals/roles.md has a
/// table of all messages. Every message is checked here first, so all rules
/// except those for pre-votes may assert that `msg.term` is their own term.
/// @param leader_is_alive Whether we lead, or heard from a leader other than
///                        the sender within the election timeout.
term_verdict check_term(term_t own, tenure_id tenure, const message& msg,
                        bool leader_is_alive);

/// Returns the answer to a refused request: it carries our term, and refuses
/// the request or promises nothing. Clients' requests get the result
/// `no_leader`, since nothing was appended. Empty for answers and notices,
/// which are only dropped.
std::optional<message> answer_stale(const member_identity& self, term_t own,
                                    const message& msg);

/// Answers messages that arrive before the first role has started, while the
/// log is still being read. Clients' requests get the result `no_leader`, since
/// nothing was appended. The answer has no term, because ours is not known yet.
/// A shutdown notice is acknowledged. Empty for everything else: members repeat
/// those messages.
std::optional<message> answer_unready(const member_identity& self,
                                      const message& msg);

} // namespace caf::raft::core

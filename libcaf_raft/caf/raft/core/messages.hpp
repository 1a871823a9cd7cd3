#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/types.hpp"

#include <concepts>
#include <string_view>
#include <variant>

namespace caf::raft::core {

template <class T, class... Ts>
concept one_of = (std::same_as<T, Ts> || ...);

template <class... Ts>
bool is_one_of(const message& msg) {
  return (std::holds_alternative<Ts>(msg) || ...);
}

/// Whether the message settles requests by their ids, in any role.
bool settles_requests(const message& msg);

/// The sender, the term and the name ("append_entries") of any message.
const member_identity& sender_of(const message& msg);
term_t term_of(const message& msg);
const char* name_of(const message& msg);

/// The lane of a message, unless its sender chooses another one.
lane lane_of(const message& msg);

/// Leaves of an urgent message only what may arrive before earlier ones. Votes
/// and acknowledgements stay as they are: their rules expect messages that come
/// early, late or twice. A heartbeat loses what concerns other messages:
/// - It belongs to no round, since the answer to a round shows that everything
///   sent before it has arrived (`progress::stalled`).
/// - It has no commit index, since a member must know which entries hold its
///   commands before it learns that they are committed.
/// - It lets no member sleep, since it may also arrive after the heartbeat that
///   has ended the sleep.
void mark_as_overtaking(message& msg);

/// Whether a message has this name.
bool is_name_of_message(std::string_view name);

} // namespace caf::raft::core

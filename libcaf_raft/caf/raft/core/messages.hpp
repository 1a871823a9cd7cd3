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

/// The lane of a message. docs/internals/wire.md says what may overtake what, and
/// why. Above all, a shutdown notice must follow the results of commands: those
/// without a result are sent again.
lane lane_of(const message& msg);

/// Returns when a connection may drop this message from its queue. Only commands expire.
/// Each command whose time is up makes room for another (`command_window`), so the queue
/// of a slow link would otherwise grow without a limit.
time_point expiry_of(const message& msg, time_point now);

/// Whether a message has this name.
bool is_name_of_message(std::string_view name);

} // namespace caf::raft::core

#pragma once

#include "caf/raft/data/deadline.hpp"

#include <cstddef>

// Limits for the parts of a message, besides the size of its frame. Encoders
// observe them; a message that exceeds one is malformed.

namespace caf::raft::wire {

/// The longest address of a member, in bytes.
inline constexpr size_t max_address_size = 256;

/// The longest error text, in bytes; longer ones are cut when they are encoded.
inline constexpr size_t max_text_size = 1024;

/// The most addresses in the list of initial members.
inline constexpr size_t max_initial_members = 64;

/// The longest remaining time of a client. Encoders clamp it to [0,
/// max_time_left], so that the receiver can add it to a time point without
/// overflow.
inline constexpr timespan max_time_left = longest_wait;

} // namespace caf::raft::wire

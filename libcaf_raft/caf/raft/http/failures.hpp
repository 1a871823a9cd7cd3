#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/http/http_message.hpp"

#include <cstdint>
#include <string_view>

namespace caf::raft::admin {

/// What a request does if it succeeds.
enum class request_effect : uint8_t { reads, changes };

/// Answers a request that the group has not carried out, or not in time. Only one that
/// changes something can have an unknown outcome: 504.
/// @param text The reason; if it is empty, the usual one of the code.
http_answer failure_answer(errc code, request_effect effect,
                           std::string_view text = {});

/// Refuses a request whose answer may be large, for lack of memory: 429.
http_answer refusal_for_unread();

/// The answer to a request while those that are arriving take too much memory.
http_answer refusal_for_memory();

/// The answer to a large request without a token, at a route that needs none.
http_answer refusal_for_stranger();

/// The answer to a connection beyond the limit.
http_answer refusal_for_connections();

/// The answer to a request that arrives too slowly.
http_answer refusal_for_delay();

} // namespace caf::raft::admin

#pragma once

#include "caf/raft/data/remote_protocol.hpp"
#include "caf/raft/wire/frame.hpp"

#include <span>
#include <variant>
#include <vector>

// The messages between a member and a client in another process (schemas/client.capnp).

namespace caf::raft::wire {

/// A member refuses any other version. New fields need no new one.
inline constexpr uint32_t client_protocol_version = 1;

inline constexpr size_t max_token_size = 1024;

/// The most requests or answers in one message.
inline constexpr size_t max_batch_size = 4096;

/// The largest frame that a client takes: a little less than Cap'n Proto's longest list.
inline constexpr size_t max_answer_body_size = 511 << 20;

/// The first message of a client.
struct client_hello {
  uint32_t version = client_protocol_version;
  std::string token{};
};

/// The first message of a member; with a code, also its last.
struct client_welcome {
  errc code = errc::none;
  /// A sentence about the member, without its subject.
  std::string text{};
};

using client_message
  = std::variant<client_hello, client_welcome, std::vector<remote_request>,
                 std::vector<remote_answer>>;

frame_ptr encode_hello(const client_hello& msg);

frame_ptr encode_welcome(const client_welcome& msg);

/// Returns as many frames as the requests need, in their order.
std::vector<frame_ptr> encode_requests(std::span<const remote_request> all);

/// The same for answers. An answer that no frame can take is replaced by a failure.
std::vector<frame_ptr> encode_answers(std::span<remote_answer> all,
                                      size_t max_body_size);

/// @param body 8-byte aligned.
/// @returns `invalid_argument` with the reason if it is malformed.
result_of<client_message> decode_client(bytes_view body);

} // namespace caf::raft::wire

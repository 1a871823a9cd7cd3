#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/wire/frame.hpp"

#include <cstddef>
#include <span>

namespace caf::raft::wire {

/// Encodes a message of a group as one frame, which can be sent to any number
/// of peers.
/// @param joined As in `envelope`.
frame_ptr encode(group_id group, const message& msg, index_t joined = {});

/// Encodes an `append_entries` without copying its entries first, to send a
/// batch to all peers that need the same entries.
/// @param head The other fields; `head.entries` is ignored.
/// @param xs   The entries after `head.prev`, in order and without a gap.
/// @note Copies each record once.
frame_ptr encode_append(group_id group, const append_entries& head,
                        std::span<const entry> xs, index_t joined = {});

/// Encodes a message between nodes.
frame_ptr encode(const node_message& msg);

/// The largest body of a hello, welcome or refusal, in this and all later
/// protocol versions.
inline constexpr size_t max_handshake_body_size = 4096;

/// Lowers `max_append_bytes` so that all batches fit into a frame.
void fit_batches(settings& xs);

/// Decodes the body of a frame of type `frame_type::group`.
/// @param sender The sender, as the handshake established it.
/// @param body  The frame without its header, 8-byte aligned. The entries of an
///              `append_entries` refer to it.
/// @param owner Keeps `body` alive and unchanged.
/// @returns `invalid_argument` with the reason if the message is malformed:
///          invalid or missing pointers, unknown union members, values out of
///          range, entries that fail their checksum, or entries whose terms
///          decrease or exceed the term of the message. Never throws.
/// @note Entries with a configuration have it attached.
result_of<envelope> decode_group(member_identity sender, bytes_view body,
                                 const std::shared_ptr<const void>& owner);

/// Decodes the body of a frame of type `frame_type::node`.
/// @param sender The sender, as the handshake established it; zero before that.
/// @param body 8-byte aligned; the result does not refer to it.
/// @returns As above. A hello or a welcome always has an id and an incarnation.
result_of<node_message> decode_node(member_identity sender, bytes_view body);

} // namespace caf::raft::wire

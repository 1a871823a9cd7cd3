#pragma once

#include "caf/raft/core/ledger/group_messages.hpp"

#include <cstring>
#include <span>

// The operations with which a sender's leader delivers one batch.

namespace caf::raft::core {

/// Returns the `op::deliver` for the message at a place in the batch.
/// @param refuses The receiver cannot take it. An earlier leader may have judged otherwise,
///                so the receiver's log has to decide this, too.
bytes delivery_of(named_sender from, const message_batch& batch, size_t place,
                  bool refuses, uint64_t version = 0);

/// What the sender commits after a batch.
struct settlement {
  /// The `op::notify` operations, in order.
  std::vector<bytes> notices{};
  /// The settled messages after the last notice.
  std::optional<settled_range> rest{};
  /// The number of settled messages.
  size_t count = 0;
};

/// Settles the messages before the first receipt of the kind `not_yet`.
settlement settle_delivered(const message_batch& batch,
                            std::span<const receipt> receipts);

/// Gives all messages back.
settlement settle_returned(const message_batch& batch,
                           in_machine::delivery_failure reason);

bytes acknowledgment_of(std::span<const settled_range> ranges);

/// Decodes `operation::items`.
template <class T>
std::vector<T> items_in(bytes_view from) {
  std::vector<T> result(from.size() / sizeof(T));
  if (!result.empty())
    std::memcpy(result.data(), from.data(), std::span{result}.size_bytes());
  return result;
}

/// Replaces an `op::notify` above this size by a shortened one.
void fit_notice(bytes& payload, size_t max_size);

/// Returns the whole command of a shortened `op::notify`, if its message is still there.
std::optional<bytes> whole_notice(const channels& sent,
                                  const settled_range& range,
                                  bytes_view shortened);

} // namespace caf::raft::core

#pragma once

#include "caf/raft/core/ledger/group_messages.hpp"

#include <string>

// Which messages a restore has undone at only one of their two groups.

namespace caf::raft::core {

/// The messages that a group has sent to one receiver in one life.
struct sent_summary {
  channel_progress progress{};
  /// The first of them that is not settled, if any.
  channel_position waiting{};
};

/// A `group_messages` without the messages. It is sent by its fields.
struct message_summary {
  cut_id last_cut{};
  std::map<group_address, std::map<group_life, sent_summary>> sent{};
  std::map<group_life, inbox_progress> received{};
};

message_summary summary_of(const group_messages& x);

bytes encode_summary(const message_summary& x);

std::optional<message_summary> decode_summary(bytes_view from);

struct summarized_group {
  message_summary messages{};
  /// It has just been restored or recovered, and has exchanged no message since.
  bool is_restored = false;
};

/// Returns a sentence for each range of messages on which a sender and a receiver disagree,
/// if one of them is restored.
std::vector<std::string>
messages_in_doubt(const std::map<group_address, summarized_group>& groups);

} // namespace caf::raft::core

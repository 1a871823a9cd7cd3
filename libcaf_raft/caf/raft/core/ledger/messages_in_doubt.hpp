#pragma once

#include "caf/raft/core/ledger/group_messages.hpp"

#include <string>

// Which messages a restore has undone at only one of their two groups.

namespace caf::raft::core {

/// A `group_messages` without the messages. It is sent by its fields.
struct message_summary {
  sender_id sender{};
  cut_id last_cut{};
  std::map<group_address, channel_progress> sent{};
  std::map<sender_id, inbox_progress> received{};
  group_life life{};
  /// The first message of each channel that has any.
  std::map<group_address, channel_position> waiting{};
  /// No waiting or future message of this life has an earlier entry.
  index_t first_entry{};
};

message_summary summary_of(const group_messages& x, group_life life,
                           index_t applied);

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

/// Returns a restored group whose new messages would be taken for old ones. Its indexes
/// come from a clock, which was behind that of an earlier restore.
std::optional<group_address>
sender_that_repeats(const std::map<group_address, summarized_group>& groups);

} // namespace caf::raft::core

#pragma once

// Messages of a server's courier (server/courier.hpp). Part of actors.hpp.

#include "caf/raft/client.hpp"
#include "caf/raft/core/ledger/channels.hpp"

namespace caf::raft {

/// To the applier of a leader. It answers with `batches_due` whenever a channel has messages,
/// and has no batch under way.
struct collect_batches {
  /// The term of the leader; none if it leads no more. A new term ends all batches.
  term_t term;
  /// The batches of these channels have ended.
  std::vector<channel_id> ended{};
  /// Asks which of them are empty. A batch that has failed may have been settled nevertheless.
  bool asks_for_empty = false;
};

struct batches_due {
  term_t term;
  std::vector<core::message_batch> batches{};
  /// See `collect_batches::asks_for_empty`.
  std::vector<channel_id> empty{};
};

/// The way to a group that takes messages.
struct message_receiver {
  group_id id{};
  /// Reaches no group but that of this id, and ends when that is gone.
  group_actor member{};
  /// Describes its state machine; null or empty if that is not known.
  std::shared_ptr<const std::string> types{};
  /// May be null.
  bool (*can_decode)(bytes_view command) = nullptr;
  /// As `in_machine::versions::of_command`.
  uint64_t (*version_of)(bytes_view command) = nullptr;
};

/// The answer to `find_receiver`.
struct receiver_found {
  request_id id;
  /// Without an id: the catalog has no such group. After a failure, the messages wait.
  result_of<message_receiver> receiver = failure{};
};

/// Asks the catalog where the messages of a channel go.
struct find_receiver {
  request_id id;
  group_id sender;
  /// Empty if the sender is in no catalog.
  std::string sender_name;
  core::group_address to;
  /// Both as in `core::message_batch`.
  group_id route;
  bool was_routed = false;
  receiver_of<receiver_found> reply_to;
};

} // namespace caf::raft

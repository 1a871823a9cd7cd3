#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <map>
#include <optional>
#include <vector>

namespace caf::raft {

/// Keeps a member without lanes (0.1.0) alive for the groups of this node while a
/// large message from it arrives. Its heartbeats, and its answers to heartbeats, wait
/// behind that message, maybe for longer than an election timeout. But the bytes that
/// arrive show that the member is alive. So its last heartbeat is delivered again.
/// That is always safe: it confirms no newer read and answers nothing new.
///
/// Each incoming connection without lanes has its own.
class heartbeat_repeater {
public:
  /// The pause before each repetition; short compared to any election timeout.
  static constexpr timespan interval = std::chrono::milliseconds(20);

  /// For how many groups heartbeats are repeated at once. The others follow
  /// after the next pause, so that many groups do not keep the node from
  /// reading.
  static constexpr size_t max_at_once = 64;

  /// A complete message arrived.
  void on_message(const envelope& msg);

  /// A complete message of no group arrived.
  void on_node_message() {
    since_.reset();
  }

  /// Bytes arrived that do not complete a message.
  /// @returns The messages to deliver again now.
  std::vector<envelope> on_partial_message(time_point now);

private:
  /// A member voted for this one, or accepted its entries. That counts as an
  /// answer to a heartbeat of an earlier round: commands that waited for a
  /// leader may leave before the first real answer.
  void on_follower(group_id group, const member_identity& from, term_t term,
                   tenure_id leading);

  /// The last heartbeat, or answer to one, of each group.
  std::map<group_id, message> newest_;
  /// The group whose heartbeat was repeated last.
  group_id last_;
  /// When the arriving message was noticed, or when heartbeats were last
  /// repeated.
  std::optional<time_point> since_;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>

// The operations (operation.hpp) for messages between groups. docs/internals/messages.md
// explains how they work together.

namespace caf::raft {

/// Identifies a group from its creation or restore until its removal or replacement.
using group_life = number<struct group_life_tag>;

/// Identifies the queue of one sender for one receiver. The sender never uses it again.
using channel_id = number<struct channel_tag>;

/// Identifies a backup.
using cut_id = number<struct cut_tag>;

/// Orders the messages that a group has sent to one receiver in one life. Positions of
/// different lives say nothing about each other.
struct channel_position {
  /// The sender's entry that has sent the message.
  index_t entry{};
  /// Counts the messages of the channel, from one.
  uint64_t number = 0;
  /// That of the entry. A recovery may keep other entries than the group has committed.
  term_t term{};

  constexpr auto operator<=>(const channel_position&) const = default;
};

/// The first messages of a channel, which need not be sent again.
struct settled_range {
  channel_id channel;
  /// The route that the channel must still have.
  group_id route;
  /// Must still be the first message of the channel.
  channel_position first;
  channel_position last;
  /// Not zero if no receiver has answered for them.
  uint64_t is_returned = 0;
};

/// A group as its receivers know it.
struct named_sender {
  /// The hash of its address, which a restored or new group may take over.
  uint64_t address = 0;
  /// Such a group has a higher id.
  group_id id{};
};

// NOLINTNEXTLINE(performance-enum-size): operations consist of 64-bit numbers
enum class delivery_mode : uint64_t {
  apply,
  apply_and_answer,
  /// Makes sure that the message is never applied, unless it was before.
  refuse,
};

namespace op {

/// At a receiver: applies the command if it is the next one of its sender.
struct deliver {
  /// The life in which the message was sent. A later life may deliver it.
  group_life sender;
  channel_position position;
  /// None if the sender has settled all earlier messages.
  channel_position previous;
  delivery_mode mode = delivery_mode::apply;
  named_sender from{};
  /// The receiver's state machine must run this version or a later one. An older program
  /// would not notice that the command has a new field.
  uint64_t version = 0;
};

/// At a sender: lets the messages of a channel go to this group, and to no other.
struct route {
  channel_id channel;
  /// The route that the channel must still have.
  group_id from;
  group_id to;
};

/// At a sender: removes messages. This many `settled_range` follow in place of a command.
struct acknowledge {
  uint64_t count = 0;
};

/// At a sender: removes messages, and applies the notice for the last of them.
struct notify {
  settled_range range;
  /// Not zero if the whole notice would be too large for an entry. Each member then adds
  /// the receiver and the message from its channel.
  uint64_t is_shortened = 0;
};

/// Opens a session, during which the group takes no messages and no acknowledgments. The
/// outcome names the entry of that session, also after a repetition. Its answer is empty if
/// the group has never exchanged messages.
struct hold {
  cut_id cut;
  timespan time_to_live{};
};

/// After a restore: ends the exchange with the groups that were replaced, which may still run
/// somewhere. This many `named_sender` follow in place of a command, one for each restored
/// group. The answer is a `core::message_summary`.
struct summarize {
  uint64_t count = 0;
};

} // namespace op

} // namespace caf::raft

#pragma once

#include "caf/raft/data/message_operations.hpp"
#include "caf/raft/outbox_port.hpp"
#include "caf/raft/stored_as.hpp"

#include <list>
#include <map>
#include <optional>
#include <vector>

template <>
struct caf::raft::stored_as<caf::raft::in_machine::receiver_types> {
  using type = std::string;

  static type write(const in_machine::receiver_types& x) {
    return x.text ? *x.text : type{};
  }

  static bool read(const type& from, in_machine::receiver_types& to) {
    to.text = from.empty() ? nullptr : std::make_shared<type>(from);
    return true;
  }
};

namespace caf::raft::core {

using in_machine::group_address;

/// Returns `named_sender::address`. It is stored, so the function must never change.
uint64_t hash_of(const group_address& x);

/// The groups that have replaced others, by the hashes of their addresses.
using successors = std::map<uint64_t, group_id>;

/// A message in a channel.
struct queued_message {
  group_life sent_in{};
  channel_position position{};
  in_machine::outgoing_message content{};
};

/// How far the messages of one life have come in a channel. Each position but `first` is the
/// last message of its kind.
struct channel_progress {
  channel_position first{};
  channel_position sent{};
  /// Applied or refused by the receiver.
  channel_position acknowledged{};
  /// Given back because there was no receiver.
  channel_position returned{};
};

/// The first messages of a channel, for the leader to deliver.
struct message_batch {
  /// The life in which they were all sent.
  group_life sender;
  channel_id channel;
  group_address to;
  /// The only group that may get them; none if the channel has no route in this life.
  group_id route;
  /// The channel has had a route, in any life.
  bool was_routed = false;
  /// They did not fit into the backlog, and go back.
  bool is_overflow = false;
  /// The number of all messages in the channel.
  size_t backlog = 0;
  /// They all have the same `types`.
  std::vector<queued_message> messages{};
};

/// The messages that a group has sent and not settled yet, in one queue for each receiver.
class channels {
public:
  /// The limits of a batch. A receiver keeps the answers of one batch.
  static constexpr size_t max_batch = 1024;
  static constexpr size_t max_batch_bytes = 256 << 10;
  static constexpr size_t max_batch_answers = 128;

  struct channel {
    group_address to{};
    bool is_overflow = false;
    /// Counts only in the life `routed_in`: a restore gives the receivers other ids.
    group_id route{};
    group_life routed_in{};
    uint64_t last_number = 0;
    std::map<group_life, channel_progress> progress{};
    std::list<queued_message> messages{};
    uint64_t size_in_bytes = 0;
  };

  /// Adds a message to the channel for its receiver, or to a second one if that is full.
  channel_id add(group_life life, entry_id entry, const group_address& to,
                 in_machine::outgoing_message x);

  size_t backlog(const group_address& to) const;

  bool is_full(const group_address& to) const;

  /// Does nothing if the operation is outdated.
  void route(group_life life, const op::route& x);

  /// Takes away the routes to groups that were replaced.
  void forget_routes(const successors& all);

  /// Returns false if the last message of the range is neither settled nor waiting. The leader
  /// that has settled it has then sent other messages than this member.
  bool knows(const settled_range& x) const;

  /// Removes messages, and a channel that has never had a route with its last one.
  /// @returns False if the range is outdated. Nothing is changed then.
  bool settle(group_life life, const settled_range& x);

  /// @returns Nothing if the channel has no messages.
  std::optional<message_batch> next_batch(group_life life, channel_id id) const;

  bool is_overflow(channel_id id) const;

  /// Also true if the channel is gone.
  bool is_empty(channel_id id) const;

  bool has_sent() const {
    return static_cast<bool>(last_);
  }

  const std::map<channel_id, channel>& all() const {
    return all_;
  }

  /// Sums over all channels.
  struct totals {
    uint64_t messages = 0;
    uint64_t size_in_bytes = 0;
    uint64_t full = 0;
    bool has_route = false;
  };

  const totals& total() const {
    return total_;
  }

  /// Restores what `fields` leaves out.
  void loaded();

  template <class Archive>
  friend void fields(Archive& ar, channels& x) {
    ar(x.last_, x.all_, x.total_);
  }

private:
  using index = std::map<group_address, channel_id>;

  index& index_of(bool of_overflow) {
    return of_overflow ? overflow_by_receiver_ : by_receiver_;
  }

  channel_id last_;
  std::map<channel_id, channel> all_;
  totals total_;
  index by_receiver_;
  index overflow_by_receiver_;
};

} // namespace caf::raft::core

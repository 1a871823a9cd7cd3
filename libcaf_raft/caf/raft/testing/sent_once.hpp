#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>

namespace caf::raft::testing {

/// Checks that leaders send no more bytes than they need: each entry and each
/// snapshot chunk travels to a member once. It may be sent again
///
/// - on another connection, since the old one may have lost it. The first
///   message may be sent before the leader learns of the connection, and then
///   again;
/// - by another leader, or by the same one in a later term: neither knows what
///   was sent before;
/// - after it has arrived, if the member has not acknowledged it;
/// - after the member has reported that earlier entries are missing.
class sent_once {
public:
  /// A message of a group is sent.
  /// @param number Identifies the message.
  /// @param connection Identifies the direction of a connection. Its entries
  ///                   arrive in order, and so do its chunks.
  /// @returns A description of the violation, if this is one.
  std::optional<std::string> on_sent(uint64_t number, uint64_t connection,
                                     server_id to, const envelope& msg);

  /// The message has arrived or is lost.
  void on_gone(uint64_t number);

  /// The bytes of all entries and chunks sent.
  uint64_t bytes_sent() const {
    return bytes_sent_;
  }

  /// The bytes of those that were sent before on the same connection by the
  /// same leader in the same term, except once after the member has refused
  /// entries, and except chunks that it had no space for.
  uint64_t bytes_sent_again() const {
    return bytes_sent_again_;
  }

  /// How many snapshots one after the other a leader gave up for a newer one
  /// before a member had all of them. Those for which it had no room do not count.
  size_t most_given_up() const {
    return most_given_up_;
  }

private:
  /// The entries or the chunks of one snapshot that one leader sends to one
  /// member on one connection.
  struct stream {
    group_id group;
    server_id to;
    uint64_t connection = 0;
    tenure_id tenure;
    /// The last index of the snapshot; zero for entries.
    index_t snapshot;

    auto operator<=>(const stream&) const = default;
  };

  /// A half-open range of entry indexes or chunk numbers.
  struct piece {
    stream of;
    uint64_t first = 0;
    uint64_t last = 0;
  };

  static std::optional<piece> piece_of(uint64_t connection, server_id to,
                                       const envelope& msg);

  void forget_chunks(group_id group, const install_result& refusal);

  void count(const piece& next, const message& msg);

  void count_given_up(const stream& of, bool is_last);

  /// A member under one leader of a group.
  using follower = std::tuple<group_id, server_id, tenure_id>;

  std::map<uint64_t, follower> refusals_;
  /// Members whose refusal has arrived, until entries are sent to them again.
  std::set<follower> refused_;

  std::map<uint64_t, piece> underway_;
  std::map<stream, uint64_t> first_message_;
  /// The end of the entries that were sent to a member, now and when it last
  /// refused some.
  std::map<follower, uint64_t> sent_up_to_;
  std::map<follower, uint64_t> refused_up_to_;
  /// How often each entry or chunk of a stream was sent, by index or number.
  std::map<stream, std::map<uint64_t, uint8_t>> times_sent_;
  uint64_t bytes_sent_ = 0;
  uint64_t bytes_sent_again_ = 0;

  /// The snapshot that a member gets.
  struct transfer {
    stream of;
    bool is_finished = true;
    /// The member has no room for it, so a newer snapshot is worth a try.
    bool is_refused = false;
    size_t given_up = 0;
  };

  std::map<follower, transfer> transfers_;
  size_t most_given_up_ = 0;
};

} // namespace caf::raft::testing

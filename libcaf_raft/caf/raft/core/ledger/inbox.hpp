#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/message_operations.hpp"

#include <map>
#include <optional>

namespace caf::raft::core {

/// A receiver's answer to `op::deliver`.
struct receipt {
  enum class kind_t : uint8_t {
    /// Applied, now or before. No answer was wanted, or none is kept.
    applied,
    answered,
    /// Never applied.
    refused,
    /// Nothing was done: an earlier message is missing, a backup holds the group, or the
    /// sender was replaced.
    not_yet,
  };

  kind_t kind = kind_t::applied;
  bytes answer{};

  bool operator==(const receipt&) const = default;
};

/// Returns the answer and then the kind; no bytes for the usual receipt.
bytes encode_receipt(receipt x);

receipt decode_receipt(bytes from);

/// How far a receiver has come with the messages that a sender has sent in one life.
struct inbox_progress {
  channel_position first{};
  /// The last message that was applied or refused.
  channel_position taken{};
  /// The last refused message whose receipt is forgotten.
  channel_position forgotten_refusal{};
  /// From this message up to `taken`, none was left out.
  channel_position without_gap_from{};
  /// As in `named_sender`.
  uint64_t address = 0;
};

/// What a group remembers of the messages that it has got: for each life of a sender the last
/// one, and the receipts that the sender may still need. Members may keep different answers.
class inbox {
public:
  struct sender {
    inbox_progress progress{};
    /// Without those of the kind `applied`.
    std::map<channel_position, receipt> receipts{};
  };

  /// Forgets what the sender has settled, and looks a message up.
  /// @returns Nothing if it is the next one. The caller must then `take` it.
  std::optional<receipt> look_up(const op::deliver& x);

  void take(const op::deliver& x, const receipt& result);

  const std::map<group_life, sender>& all() const {
    return all_;
  }

  template <class Archive>
  friend void fields(Archive& ar, inbox& x) {
    ar(x.all_);
  }

private:
  std::map<group_life, sender> all_;
};

} // namespace caf::raft::core

#pragma once

#include "caf/raft/time.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace caf::raft::core {

/// Decides when a remote client asks which members for their leader. It asks none while
/// it is idle, and only the leader as long as that answers.
class probe_schedule {
public:
  static constexpr timespan interval = std::chrono::milliseconds(500);

  /// The least time between two rounds.
  static constexpr timespan least_interval = std::chrono::milliseconds(100);

  /// Only probes tell of new members, so even a confirmed leader gets one after this time.
  static constexpr timespan longest_interval = std::chrono::seconds(5);

  /// Returns when the next round is due; `time_point::max()` if none is.
  /// @param is_used Whether a request or a subscriber waits.
  time_point due(bool is_used) const {
    return is_used || is_wanted_ ? next_ : time_point::max();
  }

  /// A command was committed in the term of the leader.
  void confirm_leader() {
    is_confirmed_ = true;
  }

  /// Leaves out the round that is due, if commands have shown what it would.
  /// @returns The address of the leader if so; otherwise an empty one.
  std::string skip(time_point now) {
    if (!std::exchange(is_confirmed_, false) || leader_.empty() || is_wanted_
        || is_outdated(now) || now >= last_ + longest_interval)
      return {};
    next_ = now + interval;
    return leader_;
  }

  /// Begins a round.
  /// @returns The address of the only member to ask; empty to ask all.
  std::string begin(time_point now) {
    is_wanted_ = false;
    last_ = now;
    next_ = now + interval;
    return asked_ = std::exchange(leader_, {});
  }

  /// Returns whether the client has been idle, so that it knows nothing recent.
  bool is_outdated(time_point now) const {
    return now >= next_ + interval;
  }

  /// Asks for one round with all members, even if the client is idle.
  void want_all() {
    is_wanted_ = true;
    leader_.clear();
  }

  void leads(const std::string& member) {
    leader_ = member;
  }

  /// A member does not lead, or cannot be reached.
  void does_not_lead(const std::string& member) {
    if (member == leader_ || member == asked_)
      doubt_leader();
  }

  /// A new term has begun.
  void forget_leader() {
    leader_.clear();
  }

  void doubt_leader() {
    leader_.clear();
    next_ = std::min(next_, last_ + least_interval);
  }

private:
  /// The member that has answered the last round as the leader.
  std::string leader_;
  std::string asked_;
  bool is_wanted_ = false;
  bool is_confirmed_ = false;
  time_point last_ = time_point::min();
  time_point next_ = time_point::min();
};

} // namespace caf::raft::core

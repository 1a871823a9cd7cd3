#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

namespace caf::raft {

/// What a member knows of the leader of the present term.
class leader_contact {
public:
  /// The leader; none if it is not known.
  server_id id() const {
    return id_;
  }

  /// The leader is known.
  /// @param is_reachable Whether it is this member or a connected one.
  void found(server_id id, bool is_reachable, time_point now) {
    id_ = id;
    is_silent_ = !is_reachable;
    reached_ = is_reachable ? now : time_point::min();
  }

  /// The next tenure begins.
  void forget() {
    id_ = server_id{};
    is_unheard_ = false;
  }

  /// A heartbeat says whether the leader hears this member. Call it before
  /// `heard`.
  void set_unheard(bool value) {
    is_unheard_ = value;
  }

  /// A message of the leader has arrived, perhaps before the role has named it.
  /// @param is_connected Whether there is a connection to it. Without one, the
  ///                     message may be the last one of a process that has
  ///                     ended.
  void heard(time_point now, bool is_connected) {
    heard_ = now;
    // On a new connection the leader cannot have heard us yet.
    if (is_connected && (is_silent_ || !is_unheard_))
      reached_ = now;
    is_silent_ &= !is_connected;
  }

  /// The connection to a member was lost.
  void lost(server_id member) {
    is_silent_ |= member == id_;
  }

  /// Whether the leader has sent nothing on its present connection. It may have
  /// restarted and lost its leadership, so nothing is forwarded to it.
  bool is_silent() const {
    return is_silent_;
  }

  /// Whether a leader other than `asking` was heard from within `timeout`.
  bool is_alive(server_id asking, time_point now, timespan timeout) const {
    return id_ && id_ != asking && now < heard_ + timeout;
  }

  /// Whether messages have not passed in both directions within `timeout`. A
  /// connection that is replaced sooner goes unnoticed.
  bool is_unreachable(time_point now, timespan timeout) const {
    return id_ && now >= reached_ + timeout;
  }

private:
  server_id id_;
  time_point heard_;
  /// When messages last passed in both directions.
  time_point reached_;
  bool is_silent_ = false;
  bool is_unheard_ = false;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/interfaces/role_messages.hpp"

#include <map>
#include <string>
#include <vector>

namespace caf::raft {

/// The members that have announced another address than the configuration has.
/// The leader is told of them until it has changed the configuration: they may
/// not know it, and it does not find them.
class moved_members {
public:
  /// If the configuration gets yet another address, the member may have moved
  /// again, and its connection may belong to a process that has ended. That is
  /// noticed within this time.
  static constexpr timespan doubt = std::chrono::seconds(10);

  /// A member has said at which address it is. Without an address: it has closed
  /// the connection on which it said so, and may move again. Call `compare` next.
  void announced(const member_seen& msg);

  /// Forgets the members whose addresses are in the committed configuration.
  void compare(const configuration& committed, time_point now);

  /// Returns the members that the leader must be told of now. It may refuse: it
  /// changes one thing at a time.
  /// @param retry The time until they are returned again.
  std::vector<member_seen> take_due(const configuration& committed,
                                    time_point now, timespan retry);

  /// When to call `take_due` again; `time_point::max()` if there is no need.
  time_point next_deadline(time_point now) const;

  bool empty() const {
    return moved_.empty();
  }

private:
  struct announcement {
    member_seen content;
    /// The address in the configuration. Empty if it does not name the member.
    std::string replaces{};
    /// Not to be reported before this time.
    time_point next{};
  };

  std::map<server_id, announcement> moved_;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace caf::raft::core {

/// The sessions of a group's clients (§6.3). All times are replicated ones, so
/// that a session ends at the same entry on every member.
class sessions {
public:
  void open(session_id id, timespan time_to_live, wall_time now);

  /// @returns Whether the session is open.
  bool renew(session_id id, wall_time now);

  /// @returns Whether the session was open.
  bool close(session_id id);

  /// Ends the sessions whose time is up, and returns them.
  std::vector<session_id> expire(wall_time now);

  bool is_open(session_id id) const {
    return open_.contains(id);
  }

  /// When the next session ends; empty if none is open.
  std::optional<wall_time> next_end() const;

  /// Restores what `fields` leaves out.
  void loaded();

  template <class Archive>
  friend void fields(Archive& ar, sessions& x) {
    ar(x.open_);
  }

private:
  struct session {
    timespan time_to_live{};
    wall_time ends{};
  };

  std::map<session_id, session> open_;
  std::set<std::pair<wall_time, session_id>> ends_;
};

} // namespace caf::raft::core

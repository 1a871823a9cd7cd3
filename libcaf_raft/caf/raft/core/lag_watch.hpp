#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

namespace caf::raft::core {

/// Measures how long a follower needs to get an entry that it knows to be committed. A read
/// there takes as long, however steadily the follower advances. This is only for people.
class lag_watch {
public:
  /// The leader has shown that this entry is committed.
  /// @param reached The last committed entry that the follower has stored.
  void heard(index_t committed, index_t reached, time_point now) {
    if (reached < target_ || committed <= reached)
      return;
    target_ = committed;
    since_ = now;
  }

  /// Returns for how long an entry has been missing; zero if none is.
  timespan lag(index_t reached, time_point now) const {
    return reached < target_ ? now - since_ : timespan{};
  }

private:
  index_t target_;
  time_point since_{};
};

} // namespace caf::raft::core

#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <vector>

namespace caf::raft::core {

/// The text in `status::waiting_for` of a follower that lags.
inline constexpr const char* far_behind_text
  = "it is far behind the leader, and is catching up";

/// Measures how long a follower needs to get and apply an entry that it knows to be
/// committed. A read there takes as long, however steadily the follower advances. This is only
/// for people.
class lag_watch {
public:
  /// The leader has shown that this entry is committed.
  /// @param reached The last entry that the follower has applied.
  void heard(index_t committed, index_t reached, time_point now) {
    std::erase_if(marks_, [&](auto& x) { return x.index <= reached; });
    if (committed <= reached || marks_.size() == max_marks)
      return;
    if (marks_.empty()
        || (committed > marks_.back().index
            && now - marks_.back().heard >= step))
      marks_.push_back({committed, now});
  }

  /// Returns for how long an entry has been missing; zero if none is.
  timespan lag(index_t reached, time_point now) const {
    for (auto& x : marks_)
      if (x.index > reached)
        return now - x.heard;
    return {};
  }

private:
  /// These two limit the memory. The lag may seem shorter for them, but never longer.
  static constexpr timespan step = std::chrono::milliseconds(250);
  static constexpr size_t max_marks = 64;

  struct mark {
    index_t index;
    time_point heard;
  };

  std::vector<mark> marks_;
};

} // namespace caf::raft::core

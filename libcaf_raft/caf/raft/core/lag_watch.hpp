#pragma once

#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <optional>
#include <utility>
#include <vector>

namespace caf::raft::core {

/// The text in `status::waiting_for` of a follower that lags.
inline constexpr const char* far_behind_text
  = "it is far behind the leader, and is catching up";

/// Measures how long a follower needs to get and apply a committed entry. A read there takes
/// as long, however steadily the follower advances. This is only for people.
class lag_watch {
public:
  /// The leader has shown that this entry is committed. It counts as missing since the
  /// previous contact, which is long ago after a partition.
  /// @param reached The last entry that the follower has applied.
  void heard(index_t committed, index_t reached, time_point now) {
    auto since = std::exchange(contact_, now).value_or(now);
    std::erase_if(marks_, [&](auto& x) { return x.index <= reached; });
    if (committed <= reached || marks_.size() == max_marks)
      return;
    if (marks_.empty()
        || (committed > marks_.back().index
            && now - marks_.back().heard >= step))
      marks_.push_back({committed, since, now});
  }

  /// This member has missed nothing up to that time, since it led or its group slept.
  void was_level(time_point until) {
    contact_ = until;
  }

  /// Returns for how long an entry has been missing; zero if none is.
  timespan lag(index_t reached, time_point now) const {
    for (auto& x : marks_)
      if (x.index > reached)
        return now - x.missing_since;
    return {};
  }

private:
  /// These two limit the memory. They can only make the lag seem shorter.
  static constexpr timespan step = std::chrono::milliseconds(250);
  static constexpr size_t max_marks = 64;

  struct mark {
    index_t index;
    time_point missing_since;
    time_point heard;
  };

  std::vector<mark> marks_;
  std::optional<time_point> contact_;
};

} // namespace caf::raft::core

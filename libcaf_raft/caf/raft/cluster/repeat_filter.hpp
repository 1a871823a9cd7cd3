#pragma once

#include "caf/raft/time.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

namespace caf::raft {

/// Keeps repeated events from flooding the log: decides which lines to write.
class repeat_filter {
public:
  /// Whether to write this line. The line that was written last about the same
  /// matter passes again after a minute. Other lines pass six in a row, then
  /// one every ten seconds.
  /// @param matter What the line is about, for example "to member 2".
  bool passes(const std::string& matter, const std::string& line,
              time_point now) {
    if (records_.size() >= max_matters && !records_.contains(matter))
      records_.clear();
    record fresh{.allowance = max_allowance, .counted = now};
    auto& x = records_.try_emplace(matter, fresh).first->second;
    if (line == x.line && now - x.said < same_again)
      return false;
    auto more = (now - x.counted) / refill_interval;
    x.allowance = std::min(x.allowance + more, max_allowance);
    x.counted += more * refill_interval;
    if (x.allowance == 0)
      return false;
    --x.allowance;
    x.line = line;
    x.said = now;
    return true;
  }

private:
  static constexpr auto same_again = std::chrono::minutes(1);
  static constexpr auto refill_interval = std::chrono::seconds(10);
  static constexpr int64_t max_allowance = 6;

  /// Unknown nodes create new matters without limit. Above this, all are
  /// forgotten, which only lets some lines pass again.
  static constexpr size_t max_matters = 1024;

  struct record {
    std::string line{};
    time_point said{};
    /// How many lines may pass, counted up to the time `counted`.
    int64_t allowance = 0;
    time_point counted;
  };

  std::map<std::string, record> records_;
};

} // namespace caf::raft

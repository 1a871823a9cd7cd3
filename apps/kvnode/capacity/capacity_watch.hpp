#pragma once

#include "kvnode/capacity/report.hpp"

#include <caf/raft/time.hpp>

#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string_view>

namespace kvnode {

/// Follows the memory, the disk and the store of a member, and logs when one of them
/// runs short. It measures nothing itself. For all threads.
class capacity_watch {
public:
  /// How often `note` should be called.
  static constexpr auto interval = std::chrono::seconds(1);

  /// @param own Without `by_disk`.
  capacity_watch(member_limits own, uint64_t usable_memory,
                 std::function<store_usage()> store);

  /// Takes new measurements.
  /// @returns The findings to log: each when it is new, at most once a minute,
  ///          and one without a code when all of them have passed.
  std::vector<caf::raft::finding>
  note(caf::raft::time_point now, const disk_usage& disk, uint64_t used_memory);

  /// Returns the last measurements, with the store as it is now.
  capacity_report report() const;

  /// As `raft::node_settings::max_log_bytes`.
  uint64_t max_log_bytes() const {
    return max_log_bytes_;
  }

private:
  struct sample {
    caf::raft::time_point time;
    capacity_report values;
  };

  struct mention {
    caf::raft::time_point time;
    caf::raft::log_level level;
    /// The finding has lasted since then.
    bool lasts = true;
  };

  std::vector<caf::raft::finding> news_of(const sample& x);

  std::function<store_usage()> store_;
  std::atomic<uint64_t> max_log_bytes_ = UINT64_MAX;
  mutable std::mutex mutex_;
  capacity_report last_;
  /// Oldest first.
  std::deque<sample> samples_;
  /// By the code of the finding.
  std::map<std::string_view, mention> logged_;
  bool owes_all_clear_ = false;
};

} // namespace kvnode

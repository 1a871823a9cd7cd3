#pragma once

// When a member makes backups by itself, which of them it keeps, and how that went.

#include <caf/raft/explain.hpp>
#include <caf/raft/metrics.hpp>
#include <caf/raft/time.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kvnode {

namespace raft = caf::raft;

struct backup_schedule {
  /// Empty: the member makes no backups by itself.
  std::string directory{};
  std::chrono::milliseconds every = std::chrono::hours(1);
  size_t keep = 24;
};

/// Returns the time until the next backup. None is left if the clock was set back.
raft::timespan pause_after(raft::wall_time last, raft::wall_time now,
                           raft::timespan every);

/// The same after so many failures in a row; at least one.
raft::timespan pause_after_failures(unsigned count, raft::timespan every);

/// Orders the times of backups from the newest to the oldest. Those after `now` come
/// last: they were made before the clock was set back.
void sort_newest_first(std::vector<raft::wall_time>& times,
                       raft::wall_time now);

/// A file in the directory.
struct saved_backup {
  std::string path{};
  raft::wall_time time{};
  uint64_t revision = 0;
  uint64_t bytes = 0;
};

/// The backups of a member, for its status and its metrics.
struct backup_report {
  backup_schedule schedule{};
  raft::wall_time started{};
  raft::wall_time now{};
  /// It may be older than the process.
  std::optional<saved_backup> newest{};
  /// Why the last attempt has failed; empty if it has not.
  std::string problem{};
  /// Backups in the directory.
  uint64_t saved = 0;
  uint64_t not_saved = 0;
  /// Backups for clients.
  uint64_t sent = 0;
  uint64_t not_sent = 0;
};

/// Says if the regular backups fail, or if the next one is long overdue.
std::optional<raft::finding> backup_finding(const backup_report& from);

std::vector<raft::metric> backup_metrics(const backup_report& from);

} // namespace kvnode

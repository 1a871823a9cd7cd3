#pragma once

#include "kvnode/archive/archive_writer.hpp"
#include "kvnode/backup/take_backup.hpp"

#include <caf/raft/explain.hpp>
#include <caf/raft/metrics.hpp>
#include <caf/raft/settings.hpp>
#include <caf/raft/support/countdown.hpp>

#include <atomic>
#include <future>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

namespace kvnode::archive {

std::vector<raft::metric> archive_metrics(const writer::numbers& counts);

std::optional<raft::finding> archive_finding(const writer::numbers& counts);

/// Keeps the archive of a running member, on a thread of its own. A second thread writes
/// bases, so that the log is followed meanwhile. The member never waits for either.
class archiver {
public:
  archiver(backup_source from, settings cfg);

  ~archiver();

  /// Archives what the member has applied so far, and stops. The member must still run.
  /// @param limit How long to wait for that.
  void finish(raft::timespan limit);

  /// For any thread.
  writer::numbers counts() const;

private:
  void run();
  bool copy_page();
  void keep_base();

  backup_source from_;
  writer writer_;
  mutable std::mutex mutex_;
  /// A copy of the writer's.
  writer::numbers counts_;
  raft::countdown finishing_{1};
  raft::countdown finished_{1};
  std::atomic<bool> is_cancelled_{false};
  std::future<raft::result_of<raft::index_t>> base_;
  std::thread thread_;
};

/// @returns Null if `directory` is empty.
std::unique_ptr<archiver>
start_archiver(backup_source from, const std::string& directory, limits kept,
               const raft::settings& group,
               std::function<void(const raft::log_line&)> log);

} // namespace kvnode::archive

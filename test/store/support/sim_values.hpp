#pragma once

#include "caf/raft/testing/sim_cluster.hpp"
#include "kvnode/support/memory_values.hpp"
#include "store/support/true_history.hpp"

#include <memory>
#include <optional>

namespace kvnode::testing {

/// The files of values in a simulated member's directory, and the threads that work on them.
/// Blocks and files are tiny, so that a short run fills and cleans many.
class sim_values {
public:
  /// @param sizes Those of blocks, files and the memory; otherwise each start draws its own.
  sim_values(raft::testing::sim_cluster& sim, raft::server_id id, tally& seen,
             std::optional<value_settings> sizes);

  /// Returns the folder for a new process, and ends the work of the one before. Every other
  /// time, the disk has lost its power meanwhile, whatever has happened to the log.
  std::shared_ptr<value_folder> open();

  /// Ends the work of the present process.
  void stop();

  /// Runs the waiting reads at once.
  /// @throws snapshot_postponed after `stop`, since they would never end.
  void finish_reads();

  memory_values files;

private:
  void run_later(const std::shared_ptr<task_queues>& tasks, disk_lane lane,
                 raft::timespan pause);

  raft::testing::sim_cluster& sim_;
  raft::server_id id_;
  tally& seen_;
  std::optional<value_settings> sizes_;
  std::shared_ptr<task_queues> tasks_;
};

} // namespace kvnode::testing

#pragma once

// Connects the store with its data directory and with the process.

#include "kvnode/options/cli.hpp"
#include "kvnode/store/kv_store.hpp"

#include <caf/raft/node.hpp>

#include <memory>

namespace kvnode {

/// Returns the content of a member's store. It does not touch the directory yet.
std::shared_ptr<kv_content> make_content(const options& opts,
                                         task_runner runner);

/// A directory without a checkpoint is of an earlier release, or restored. Its start writes all
/// values of the snapshot and of the later entries to new files.
/// @returns `no_space` if they do not fit. It changes nothing.
/// @pre The node has not started.
raft::result_of<raft::done> prepare_values(const options& opts,
                                           const kv_content& content);

/// Makes the folder for the values.
/// @pre The node has started, and so has locked and repaired the directory.
void mark_as_migrated(const options& opts);

/// If several threads serve clients, the state machine has one, too.
raft::node::machine_factory
store_factory(const options& opts, const std::shared_ptr<kv_content>& content,
              const std::shared_ptr<answer_budget>& answers);

/// Delays the end of a member until it has written the values of removed files again.
/// @param on_wait Is called with the longest time, if there are such files.
void await_removed_files(
  value_folder& folder,
  const std::function<void(std::chrono::seconds)>& on_wait);

} // namespace kvnode

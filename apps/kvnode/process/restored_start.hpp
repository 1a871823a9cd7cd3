#pragma once

// The first start of a directory that `kvnode restore` has written
// (docs/operate/restore.md).

#include "kvnode/process/log_output.hpp"

#include <caf/raft/node.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string>

namespace kvnode {

/// Notes that the member must look for other restores before it begins this cluster.
/// @throws std::runtime_error
void mark_as_restored(const std::string& data_dir, raft::cluster_id cluster);

/// Takes that back, since the directory has another cluster now.
void forget_restore(const std::string& data_dir);

/// Starts the node. One that was restored first waits for `founder_choice`, and may set
/// its data aside.
/// @param await_signal Waits that long, and returns whether the process has to stop.
/// @returns Null after such a signal.
/// @throws std::runtime_error If the note in the directory cannot be read or written.
raft::result_of<std::unique_ptr<raft::node>>
start_node(caf::actor_system& sys, raft::node_settings cfg, log_output& lines,
           const std::function<bool(std::chrono::milliseconds)>& await_signal);

} // namespace kvnode

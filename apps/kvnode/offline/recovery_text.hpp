#pragma once

// The sentences of `kvnode recover`.

#include "kvnode/offline/new_cluster.hpp"

#include <caf/raft/recovery.hpp>

#include <string>

namespace kvnode {

/// Says what each directory has, which knows most, and which writes may be missing.
std::string describe_findings(const raft::offline::examination& x);

/// Says what a recovery does.
std::string describe_plan(const raft::offline::examination& x,
                          const new_cluster_settings& cfg);

/// Says what to type on each machine afterwards.
/// @param others The directories of the other members that were given, by id.
std::string
describe_next_steps(const new_cluster_settings& cfg, const new_cluster& made,
                    const std::map<raft::server_id, std::string>& others);

} // namespace kvnode

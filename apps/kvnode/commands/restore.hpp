#pragma once

#include "kvnode/offline/moment.hpp"

#include <caf/raft/node_settings.hpp>

namespace kvnode {

struct restore_options {
  std::string source;
  std::string data_dir;
  raft::node_settings node;
  std::optional<moment> until;
  uint64_t above = 0;
  bool skips_hash = false;
  /// Clients may go on with the revisions that they know of each key.
  bool keeps_revisions = false;
  /// As in `new_cluster_settings`.
  bool on_every_member = false;
};

/// Writes the directory of a member of a new cluster, and prints what it has.
/// @returns How to start the members.
/// @throws std::runtime_error with a line for the operator.
std::string restore(const restore_options& asked);

} // namespace kvnode

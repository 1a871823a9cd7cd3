#pragma once

// Takes a backup of the store of a running member. These functions block, so they
// need a thread of the caller, which also does the compression.

#include "backup_file/backup_file.hpp"
#include "kvnode/store/kv_content.hpp"

#include <caf/raft/client.hpp>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

namespace kvnode {

/// A member and the state of its store.
struct backup_source {
  raft::group_actor group{};
  std::shared_ptr<kv_content> content{};
  export_limits limits{};
};

/// Gives the bytes of a backup file to a function, which may block or throw. The
/// function gets nothing if the member cannot read its state as `mode` demands.
/// @param is_cancelled Once it is set, the result is a failure within 50 ms.
raft::result_of<backup_file::summary>
take_backup(const backup_source& from, const raft::read_as::mode& mode,
            const backup_file::sink& to, const std::atomic<bool>& is_cancelled);

/// Writes a backup as a `caf::raft::in_backup::new_file`: after a failure, nothing has changed.
raft::result_of<backup_file::summary>
save_backup(const backup_source& from, const raft::read_as::mode& mode,
            const std::string& path, const std::atomic<bool>& is_cancelled);

} // namespace kvnode

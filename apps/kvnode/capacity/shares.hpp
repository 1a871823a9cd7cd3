#pragma once

// Divides the memory and the disk of a member (docs/operate/capacity.md). Pure
// functions.

#include "kvnode/capacity/machine.hpp"

#include <caf/raft/bytes.hpp>

#include <cstdint>

namespace kvnode {

/// Returns the memory for the state and the buffers.
uint64_t memory_to_share(const machine_memory& memory);

/// Returns the memory for keys and leases, as `member_limits::by_memory`.
uint64_t key_memory_share(const machine_memory& memory);

/// Returns `value_settings::recent_bytes`.
uint64_t recent_values_share(const machine_memory& memory);

/// Returns the default of `--max-data`. It depends only on sizes that stay the same
/// from one start to the next.
/// @param snapshot_limit The largest snapshot that the member can write.
uint64_t usual_max_data(const disk_usage& disk, uint64_t snapshot_limit);

/// Returns the size up to which the log's file may grow.
uint64_t log_share(const disk_usage& disk);

/// Returns the most data whose files and snapshot fit beside the log; at least 1, or
/// zero if the disk is not known.
uint64_t data_share(const disk_usage& disk);

/// Lowers a `data_share` for a member without checkpoints, whose values lie beside two snapshots.
uint64_t share_without_checkpoints(uint64_t share, const disk_usage& disk);

/// Returns the free space for moving values out of a snapshot and a log of this size.
/// @param is_alone Otherwise the member takes whole snapshots until the others are updated.
uint64_t space_for_migration(uint64_t bytes, uint64_t least_file_bytes,
                             bool is_alone);

/// As `raft::settings::frees_space`: true for the commands that add no data.
/// Renewals are among them, or all leases would end while a disk is full.
bool adds_no_data(caf::raft::bytes_view command);

} // namespace kvnode

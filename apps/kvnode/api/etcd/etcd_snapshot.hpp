#pragma once

// The files of `etcdctl snapshot save`: etcd's database, and then its SHA-256.

#include "kvnode/store/kv_state.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

namespace kvnode::etcd {

struct snapshot_summary {
  /// Made of the ids of its members, since a snapshot names no cluster. Not zero.
  raft::cluster_id cluster{};
  version_t revision{};
  size_t largest_value = 0;
  /// Keys whose lease does not exist. etcd keeps them for ever, too.
  uint64_t lost_leases = 0;
};

/// Says if a file begins like a snapshot.
bool is_snapshot(std::string_view file);

/// Adds the keys, leases and users of the snapshot's newest revision to an empty state.
/// @param needs_hash If false, it also takes the database of a stopped member.
/// @throws std::runtime_error with a line for the operator.
snapshot_summary read_snapshot(std::string_view file, bool needs_hash,
                               kv_state& to);

/// Writes the keys with a prefix, and all leases, users and roles.
/// @param revision etcd goes on from there, and takes all before it for compacted. Must be
///                 above those of the keys.
void write_snapshot(const kv_state& from, std::string_view prefix,
                    version_t revision,
                    const std::function<void(std::string_view)>& to);

} // namespace kvnode::etcd

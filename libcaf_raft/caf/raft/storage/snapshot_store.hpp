#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/snapshot.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

namespace caf::raft::storage {

/// One complete and durable snapshot. It stays readable as long as this object
/// exists, even if it is replaced or its store is closed meanwhile.
class snapshot_reader {
public:
  virtual ~snapshot_reader() = default;

  virtual const snapshot_head& head() const = 0;

  /// @returns The time since it was stored, by the clock of the machine, which
  ///          may have been changed; `nullopt` if that is not known.
  virtual std::optional<timespan> age() const = 0;

  /// @param number Below `head().chunks()`.
  /// @returns The chunk; `storage_failed` if it cannot be read or fails its
  ///          checksum.
  virtual result_of<bytes> read(uint64_t number) const = 0;
};

using snapshot_reader_ptr = std::shared_ptr<const snapshot_reader>;

/// The snapshots of a node. Each group has its newest one, and at most one that
/// is unfinished: beginning another one removes it. Calls must not overlap,
/// including those to readers.
class snapshot_store {
public:
  virtual ~snapshot_store() = default;

  /// @returns Null if the group has no snapshot; `storage_failed` if it is
  ///          damaged, with advice what to do. Chunks are verified one by one
  ///          when they are read.
  virtual result_of<snapshot_reader_ptr> newest(group_id group) = 0;

  /// Begins a snapshot of this member's state machine. The size and checksum in
  /// `head` are ignored.
  /// @returns `invalid_argument` if there is a snapshot of a later entry.
  virtual result_of<done> take(group_id group, const snapshot_head& head) = 0;

  /// Begins to receive a snapshot, or continues if this very snapshot is the
  /// unfinished one, perhaps of an earlier process.
  /// @returns How many chunks are stored; all of them were verified.
  ///          `too_large` if it exceeds the limit; otherwise as above.
  virtual result_of<uint64_t> receive(group_id group, const snapshot_head& head)
    = 0;

  /// Appends a chunk to the unfinished snapshot. All but the last one must be
  /// full.
  /// @returns `no_space` if there is no free space: the chunk was not stored,
  ///          and can be written again. `invalid_argument` if its size is
  ///          wrong, or if no snapshot is unfinished. `storage_failed`
  ///          otherwise: the snapshot is removed.
  virtual result_of<done> write(group_id group, bytes_view chunk) = 0;

  /// Verifies the unfinished snapshot, makes it durable, and makes it the
  /// newest one. The one that it replaces is removed when nobody reads it.
  /// @returns Its head, or an error as above. `invalid_argument` if it does not
  ///          match the head that was announced: it is removed.
  virtual result_of<snapshot_head> finish(group_id group) = 0;

  /// Removes the unfinished snapshot if it is being taken. One that is being
  /// received stays, so that the transfer can continue.
  virtual void abandon(group_id group) = 0;

  /// Durably removes all snapshots of a group and the description of its types.
  virtual result_of<done> drop(group_id group) = 0;

  /// Stores each newest snapshot again whose file somebody has removed. Costs
  /// little if there is none.
  /// @returns The groups of these snapshots, each with its result. The next call
  ///          repeats what has failed.
  virtual std::map<group_id, result_of<done>> restore_removed_files() {
    return {};
  }

  /// Frees some of the space of removed snapshots and waits for the disk, for a
  /// few milliseconds. Freeing all of it at once would block the disk for
  /// others.
  /// @returns Whether there is more to free.
  virtual bool free_some() = 0;
};

} // namespace caf::raft::storage

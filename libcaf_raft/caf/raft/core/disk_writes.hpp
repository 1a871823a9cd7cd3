#pragma once

#include "caf/raft/data/durable.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <list>
#include <optional>

namespace caf::raft::core {

/// The writes of one group that are on their way to our disk, whichever role has
/// sent them: how much more fits, and for how long they have been waiting.
class disk_writes {
public:
  /// The log actor reports the space that is reserved for entries. It does not
  /// count writes that are still on their way to it.
  void reported(size_t free_bytes) {
    free_ = free_bytes;
  }

  /// The disk begins to write many bytes at once, perhaps for another group.
  void busy_with(size_t bytes, time_point now);

  /// A write was sent to the log actor.
  /// @param bytes The size of its entries.
  /// @pre `number` is above all before.
  void sent(write_id number, size_t bytes, time_point now);

  /// All writes up to this one are stored. The log actor may repeat that.
  void stored(const durable<write_id>& up_to, time_point now);

  /// Returns the size of the records that may be appended. Entries are admitted
  /// by it before they are appended or sent, so they cannot meet a full disk.
  size_t room() const;

  /// Returns whether a leader may append a command. With `settings::frees_space`,
  /// only those that free space get the last of the room.
  /// @param command Empty for an operation.
  /// @param bytes   The size of its record, and of those before it in the batch.
  /// @param is_full The disk counts as full.
  bool admits(bytes_view command, size_t bytes, bool is_full,
              const settings& cfg) const;

  /// Returns for how long the disk has stored nothing although writes wait for
  /// it; empty if none waits.
  std::optional<timespan> waits(time_point now) const;

  /// The disk is stuck if entries wait for it, and it has stored nothing for an
  /// election timeout plus the time that a slow disk (8 MiB/s) needs for them.
  /// So one large commit does not count. Others may commit these entries, but
  /// here they are neither applied nor answered (docs/internals/storage.md).
  /// Another member should lead then, or the cluster waits as long as this one
  /// sends heartbeats.
  /// @note O(n) in the number of waiting writes.
  bool is_stuck(time_point now, const settings& cfg) const;

private:
  struct write {
    write_id number;
    size_t bytes;
    time_point sent;
  };

  size_t free_ = 0;
  std::list<write> underway_;
  size_t underway_bytes_ = 0;
  write_id newest_;
  /// When the disk last stored one of these writes.
  time_point progressed_;
  time_point busy_until_;
};

} // namespace caf::raft::core

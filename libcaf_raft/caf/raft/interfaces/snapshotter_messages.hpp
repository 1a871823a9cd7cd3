#pragma once

// Messages between the snapshotter and a server, a role or an applier.
// actors.hpp lists the sender and receiver of each.

#include "caf/raft/actor.hpp"
#include "caf/raft/data/snapshot.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <memory>
#include <optional>

namespace caf::raft {

// -- from the snapshotter -----------------------------------------------------

/// The newest snapshot that a group had when the process started.
struct snapshot_recovered {
  result_of<std::optional<snapshot_head>> newest = failure{};
  /// The time since it was stored; not set if that is not known.
  std::optional<timespan> age{};
};

/// A snapshot of the local state machine is durable, or why it failed. Sent
/// once for each `take_snapshot`.
struct snapshot_taken {
  result_of<snapshot_head> head = failure{};
};

/// A chunk from another member is stored, or was stored before.
struct chunk_received {
  /// The snapshot that the chunk belongs to.
  snapshot_head_ptr head;
  /// All chunks before this one are stored.
  uint64_t next = 0;
  /// All chunks are stored, and the snapshot is valid and durable.
  bool complete = false;
  errc code = errc::none;
  /// As in `receive_chunk`.
  uint64_t question = 0;
  /// With `no_space`: the snapshot is above the node's limit, whatever the disk has.
  bool is_too_large = false;
};

/// The applier may send the next chunk of its view.
struct chunk_written {
  uint64_t attempt = 0;
  /// The attempt has ended and the server knows the result: send no more
  /// chunks.
  bool over = false;
};

/// The answer to `read_chunk`.
struct chunk_read {
  snapshot_head_ptr head;
  uint64_t number = 0;
  /// `compacted` if a newer snapshot has replaced this one.
  result_of<chunk_ptr> chunk = failure{};
  /// As in `read_chunk`.
  server_id asked_for;
};

/// A role has met damage when it read from the disk for another member, or the
/// snapshotter cannot bring a removed snapshot back.
struct damage_found {
  failure why;
  /// The first entry that it has tried to read; zero for a snapshot.
  index_t first{};
};

using snapshot_client = receiver_of<snapshot_recovered, snapshot_taken,
                                    chunk_received, damage_found>;

using view_client = receiver_of<chunk_written>;

using chunk_receiver = receiver_of<chunk_read>;

// -- to the snapshotter -------------------------------------------------------

/// Asks for the newest snapshot of a group. From then on, `server` is told of
/// its snapshots.
struct recover_snapshot {
  group_id group;
  snapshot_client server;
};

/// The applier has created a view of its state machine, to be stored as a
/// snapshot.
struct begin_snapshot {
  group_id group;
  /// Numbers the snapshots of an applier. Messages of earlier attempts are
  /// dropped.
  uint64_t attempt = 0;
  /// `size` and `checksum` are not known yet.
  snapshot_head head;
  view_client applier;
  /// A checkpoint will replace it at once. It stays readable until it is not used for a while.
  bool is_transient = false;
};

/// The next chunk of the view. Only the last one may be smaller.
struct write_chunk {
  group_id group;
  uint64_t attempt = 0;
  chunk_ptr chunk;
  /// No chunk follows this one.
  bool is_last = false;
};

/// Discards a snapshot that is not complete.
struct abandon_snapshot {
  group_id group;
  uint64_t attempt = 0;
  /// Set if the view has failed; otherwise its state was replaced.
  std::optional<failure> why{};
};

/// A chunk of another member's snapshot. If `number` is the number of chunks of
/// the whole snapshot, asks how many are stored. A chunk after a missing one is
/// dropped without an answer.
struct receive_chunk {
  group_id group;
  snapshot_head_ptr head;
  uint64_t number = 0;
  chunk_ptr chunk;
  /// The number of the question, if this is one. The answer repeats it.
  uint64_t question = 0;
};

/// Reads a chunk of exactly this snapshot. Without a head, it asks only for that of the
/// newest whole one, which is null in the answer if there is none.
struct read_chunk {
  group_id group;
  snapshot_head_ptr head;
  uint64_t number = 0;
  chunk_receiver reply_to;
  /// The member that the sender needs the chunk for. The answer repeats it.
  server_id asked_for;
};

/// Destroys an object on the thread of the snapshotter, because that takes too
/// long for an actor that must answer quickly.
struct dispose {
  std::shared_ptr<void> object;
};

} // namespace caf::raft

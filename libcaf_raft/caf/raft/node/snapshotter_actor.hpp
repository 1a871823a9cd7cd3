#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <list>
#include <map>
#include <memory>

namespace caf::raft {

/// Writes, receives and reads the snapshots of all groups of a node. One per
/// data directory, on a thread of its own, since all of this waits for the
/// disk. Decides nothing.
///
/// An unreadable snapshot ends the process, as an unreadable log does. A
/// snapshot that cannot be written is dropped: nothing refers to it yet.
class snapshotter_state {
public:
  using handle = snapshotter_actor;
  static constexpr const char* name = "raft.snapshotter";

  snapshotter_state(scheduled_actor* self,
                    std::shared_ptr<storage::snapshot_store> store, logger log,
                    fatal_handler fatal);

  handle::behavior_type make_behavior();

private:
  /// A snapshot that is being written.
  struct writing {
    snapshot_head_ptr head;
    std::unique_ptr<storage::snapshot_writer> to;
    /// Only for a snapshot of our own state machine.
    uint64_t attempt = 0;
    view_client applier;
    time_point last_used{};
  };

  struct reading {
    std::unique_ptr<storage::snapshot_reader> from;
    time_point last_used;
  };

  /// Most recently used first.
  using reader_list = std::list<reading>;

  struct group {
    logger log;
    snapshot_client server;
    writing taking;
    writing receiving;
    reader_list readers;
  };

  void on(const recover_snapshot& msg);
  void on(const begin_snapshot& msg);
  void on(const write_chunk& msg);
  void on(const abandon_snapshot& msg);
  void on(const receive_chunk& msg);
  void on(const read_chunk& msg);
  void on(const wake& msg);

  group& state_of(group_id id);
  void finish_taking(group& state);
  void give_up_taking(group& state, const failure& error);

  /// @returns The writer of this snapshot, or null if it cannot be received.
  ///          In that case the error was reported to the server.
  storage::snapshot_writer* receiver(group& state, const receive_chunk& msg);
  void finish_receiving(group_id id, group& state);
  /// Whether a chunk of an unfinished snapshot arrived within `idle_limit`.
  bool is_receiving(const group& state) const;
  void answer(const group& state, const chunk_received& result) const;
  void cannot_receive(group& state, const snapshot_head_ptr& head,
                      const failure& error);

  void forget_old_readers(group& state);

  /// Frees the disk space of deleted snapshots in small steps.
  void free_soon();
  void free_some();
  void forget_later();

  result_of<storage::snapshot_reader*> reader(group_id id, group& state,
                                              const snapshot_head& head);

  scheduled_actor* self_;
  std::shared_ptr<storage::snapshot_store> store_;
  logger log_;
  fatal_handler fatal_;
  std::map<group_id, group> groups_;
  /// Whether a timer is set for `free_some`.
  bool frees_ = false;
  /// Whether a timer is set for `forget_old_readers`.
  bool forgets_ = false;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/server/log_condition.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <memory>

namespace caf::raft {

/// Spawns the only writer of the log: one per data directory, for all groups.
/// It commits all writes that were queued during the last commit as one
/// transaction, and tells the role of each group which of its writes are
/// durable. It decides nothing.
///
/// With the journal, a commit is durable when it returns. With LMDB alone, it
/// becomes durable with the next one or by a sync. A sync runs when nothing else
/// is queued, and after each commit that contains a term or a vote
/// (docs/internals/storage.md).
log_actor spawn_log_actor(actor_system& sys, const detail::site& where,
                          std::shared_ptr<storage::log_store> store, logger say,
                          fatal_handler fatal,
                          std::shared_ptr<log_condition> condition
                          = std::make_shared<log_condition>());

/// Reads old entries on a thread of its own: for slow followers, for the
/// applier at startup and for operators who inspect the log. A disk that
/// fails ends the process: a leader could not bring any follower up to date, and
/// would keep a healthy member from leading. Damage is left to the one who asks.
class log_reader_state {
public:
  using handle = log_reader_actor;
  static constexpr const char* name = "raft.log_reader";

  log_reader_state(scheduled_actor* self,
                   std::shared_ptr<const storage::log_store> store,
                   fatal_handler fatal)
    : self_(self),
      store_(std::move(store)),
      fatal_(std::move(fatal)) {
    // nop
  }

  void on(const read_log& msg) {
    auto content = store_->read(msg.group, msg.first, msg.last, msg.max_bytes);
    if (!content && content.error().code == errc::storage_failed
        && content.error().cause != failure_cause::damage)
      fatal_(content.error());
    post(self_, msg.reply_to, log_read{msg.id, msg.first, std::move(content)});
  }

  void on(stop) {
    self_->quit();
  }

private:
  scheduled_actor* self_;
  std::shared_ptr<const storage::log_store> store_;
  fatal_handler fatal_;
};

/// Spawns the actor that writes, receives and reads the snapshots of all groups
/// of a node. One per data directory, on a thread of its own, since all of this
/// waits for the disk. Decides nothing.
///
/// A snapshot that the applier cannot read ends the process. A
/// snapshot that cannot be written is dropped: nothing refers to it yet.
snapshotter_actor
spawn_snapshotter(actor_system& sys, placement where,
                  std::shared_ptr<storage::snapshot_store> store, logger say,
                  fatal_handler fatal);

} // namespace caf::raft

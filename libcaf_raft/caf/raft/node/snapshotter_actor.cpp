#include "caf/raft/node/disk_actors.hpp"

#include "caf/raft/offline/first_snapshots.hpp"
#include "caf/raft/restored_state.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace caf::raft {

namespace {

/// For each group: the newest snapshot, and older ones that are still being
/// read.
constexpr size_t max_readers = 4;

/// A reader or a transfer that was not used for this long is given up. Until
/// then no older snapshot of our own is taken: there is space for one of them.
constexpr auto idle_limit = std::chrono::minutes(1);

/// Between two steps of freeing disk space, so that other writers get the disk.
constexpr auto pause_between_slices = std::chrono::milliseconds(4);

/// The timers of the snapshotter. A `wake` has one of them as its generation.
enum snapshotter_timer : uint64_t {
  /// Free some disk space of deleted snapshots.
  free_timer,
  /// Close readers that were not used for a while.
  forget_timer,
  /// Repeat the removals of groups that have failed.
  drop_timer,
};

std::string describe(const snapshot_head& x) {
  return fmt::format("{} {} of {} bytes",
                     x.is_checkpoint ? "checkpoint" : "snapshot",
                     to_string(x.last), x.size);
}

class snapshotter_state {
public:
  using handle = snapshotter_actor;
  static constexpr const char* name = "raft.snapshotter";

  snapshotter_state(scheduled_actor* self,
                    std::shared_ptr<storage::snapshot_store> store, logger say,
                    fatal_handler fatal)
    : self_(self),
      store_(std::move(store)),
      say_(std::move(say)),
      fatal_(std::move(fatal)) {
    // nop
  }

  void on(const recover_snapshot& msg) {
    groups_[msg.group].server = msg.server;
    auto newest = store_->newest(msg.group);
    if (!newest)
      return post(self_, msg.server, snapshot_recovered{newest.error()});
    snapshot_recovered result{std::optional<snapshot_head>{}};
    if (auto& found = *newest) {
      // Open it before another one can replace it: the applier will load it.
      (void) reader(msg.group, found->head());
      result = {std::optional{found->head()}, found->age()};
    }
    post(self_, msg.server, std::move(result));
    free_soon();
  }

  void on(store_first_state& msg) {
    auto cannot = "cannot begin cluster " + to_string(msg.next.cluster)
                  + " with the restored state: ";
    auto write = [&]() -> result_of<std::vector<log_write>> {
      if (!msg.state
          || state_of_cluster(msg.state->cluster)
               != state_of_cluster(msg.next.cluster))
        throw storage::unusable(
          "this member has agreed to that, but was started without the state. "
          "Start it with that state, or with an empty data directory");
      return write_first_snapshots(*store_, msg.first, msg.next.initial,
                                   msg.state->load(msg.first).value());
    };
    auto writes = storage::guarded(write, cannot);
    if (!writes)
      return fatal_(writes.error());
    msg.next.first_writes = std::move(*writes);
    post(self_, msg.log, std::move(msg.next));
  }

  // -- taking a snapshot ------------------------------------------------------

  void on(const begin_snapshot& msg) {
    auto& state = groups_[msg.group];
    state.taking = msg;
    if (receives_beyond(state, msg.head.last.index))
      return give_up_taking(state, {errc::rejected,
                                    "receiving another member's snapshot"});
    state.receiving = nullptr;
    if (auto ok = store_->take(msg.group, msg.head); !ok)
      return give_up_taking(state, ok.error());
    free_soon();
  }

  void on(const write_chunk& msg) {
    auto& state = groups_[msg.group];
    if (!state.taking || state.taking->attempt != msg.attempt)
      return;
    if (!msg.chunk->empty())
      if (auto ok = store_->write(msg.group, *msg.chunk); !ok)
        return give_up_taking(state, ok.error());
    if (!msg.is_last)
      return post(self_, state.taking->applier, chunk_written{msg.attempt});
    auto head = store_->finish(msg.group);
    if (!head)
      return give_up_taking(state, head.error());
    // Under load, checkpoints come every few seconds.
    if (auto say = say_.of_group(msg.group); head->is_checkpoint)
      say.debug("took " + describe(*head));
    else
      say.info("took " + describe(*head));
    // The file that it has replaced may be damaged.
    state.readers.remove_if(
      [&](auto& x) { return x.from->head().is_same(*head); });
    forget_old_readers(state);
    if (state.taking->is_transient)
      (void) reader(msg.group, *head);
    end_taking(state, std::move(head));
  }

  void on(const abandon_snapshot& msg) {
    auto& state = groups_[msg.group];
    if (!state.taking || state.taking->attempt != msg.attempt)
      return;
    if (msg.why)
      give_up_taking(state, *msg.why);
    else
      end_taking(state, failure{errc::rejected,
                                "another member's snapshot, or a switch of the "
                                "version, has replaced the state"});
  }

  // -- receiving a snapshot ---------------------------------------------------

  void on(const receive_chunk& msg) {
    auto& state = groups_[msg.group];
    if (is_newest(msg.group, *msg.head))
      return report_received(msg);
    auto stored = store_->receive(msg.group, *msg.head);
    if (!stored)
      return cannot_receive(msg, stored.error(), 0);
    auto next = *stored;
    if (!state.receiving || !state.receiving->is_same(*msg.head))
      begin_receiving(msg, next);
    state.last_chunk = now(self_);
    // An earlier chunk was refused or lost. The leader asks again, and an answer
    // would only delay that.
    if (msg.chunk && msg.number > next)
      return;
    if (msg.chunk && msg.number == next) {
      if (auto ok = store_->write(msg.group, *msg.chunk); !ok)
        return cannot_receive(msg, ok.error(), next);
      ++next;
    }
    if (next < msg.head->chunks())
      return post(self_, state.server,
                  chunk_received{
                    .head = msg.head, .next = next, .question = msg.question});
    if (auto ok = store_->finish(msg.group); !ok)
      return cannot_receive(msg, ok.error(), next);
    report_received(msg);
  }

  // -- reading a snapshot -----------------------------------------------------

  void on(const read_chunk& msg) {
    if (!msg.head)
      return tell_newest(msg);
    auto from = reader(msg.group, *msg.head);
    auto content = from ? (*from)->read(msg.number) : from.error();
    // A sender can write the snapshot again; an applier needs this one.
    if (!content && content.error().code != errc::compacted
        && (!msg.asked_for || content.error().cause != failure_cause::damage))
      fatal_(content.error());
    // An open file keeps its space when the next snapshot replaces it.
    if (content && !msg.asked_for && msg.number + 1 == msg.head->chunks()
        && is_newest(msg.group, *msg.head))
      groups_[msg.group].readers.pop_front();
    using result = result_of<chunk_ptr>;
    auto chunk = content ? result{std::make_shared<bytes>(std::move(*content))}
                         : content.error();
    post(self_, msg.reply_to,
         chunk_read{msg.head, msg.number, std::move(chunk), msg.asked_for});
  }

  // -- freeing memory and space -----------------------------------------------

  void on(const drop_group& msg) {
    groups_.erase(msg.group);
    if (auto ok = drop(msg); !ok)
      say_.of_group(msg.group).error("cannot remove the files of the group: "
                                     + ok.error().text + ". Retrying");
  }

  void on(const dispose&) {
    // Destroys its content on this thread.
  }

  void on(const wake& msg) {
    if (msg.generation == drop_timer) {
      for (auto& x : std::exchange(failed_drops_, {}))
        (void) drop(x);
      return;
    }
    if (msg.generation == free_timer) {
      frees_ = false;
      if (store_->free_some())
        free_soon();
      return;
    }
    forgets_ = false;
    for (auto& [id, x] : groups_) {
      forget_old_readers(x);
      if (!x.readers.empty())
        forget_later();
    }
  }

  // -- files that somebody has removed ----------------------------------------

  void on(check_files) {
    for (auto& [id, result] : store_->restore_removed_files()) {
      auto& state = groups_[id];
      if (result) {
        say_.of_group(id).warning(
          "the snapshot was removed, and is written again: a start needs it");
      } else if (state.server) {
        auto why = result.error();
        why.text.insert(0, "the snapshot was removed: ");
        post(self_, state.server, damage_found{std::move(why)});
      }
    }
  }

  void on(stop) {
    for (auto& [id, result] : store_->restore_removed_files())
      if (!result)
        say_.of_group(id).error(
          "the next start will miss the snapshot, which was removed: "
          + result.error().text);
    self_->quit();
  }

private:
  struct reading {
    storage::snapshot_reader_ptr from;
    time_point last_used;
  };

  struct group {
    snapshot_client server;
    /// The snapshot of our own state machine that is being written.
    std::optional<begin_snapshot> taking;
    /// The snapshot that is being received; null if there is none.
    snapshot_head_ptr receiving;
    time_point last_chunk{};
    /// Most recently used first.
    std::list<reading> readers;
  };

  /// Tries again later if it fails. A lack of file descriptors must not end the other groups.
  result_of<done> drop(const drop_group& msg) {
    auto result = store_->drop(msg.group);
    free_soon();
    if (result) {
      post(self_, msg.reply_to, stopped{});
    } else {
      if (failed_drops_.empty())
        wake_at(self_, now(self_) + std::chrono::seconds(1), wake{drop_timer});
      failed_drops_.push_back(msg);
    }
    return result;
  }

  /// A transfer that was cut off is of no use once the log has brought the
  /// member as far.
  bool receives_beyond(const group& state, index_t reached) const {
    return state.receiving && state.receiving->last.index > reached
           && now(self_) - state.last_chunk < idle_limit;
  }

  void give_up_taking(group& state, const failure& error) {
    auto& x = state.taking.value();
    say_.of_group(x.group).error(
      fmt::format("cannot take a snapshot at entry {}: {}",
                  to_string(x.head.last), error.text));
    post(self_, x.applier, chunk_written{.attempt = x.attempt, .over = true});
    end_taking(state, error);
  }

  void end_taking(group& state, result_of<snapshot_head> result) {
    store_->abandon(state.taking.value().group);
    state.taking.reset();
    free_soon();
    post(self_, state.server, snapshot_taken{std::move(result)});
  }

  void tell_newest(const read_chunk& msg) {
    chunk_read result;
    if (auto newest = store_->newest(msg.group);
        newest && *newest && !(*newest)->head().is_checkpoint)
      (void) reader(msg.group, (*newest)->head());
    for (auto& x : groups_[msg.group].readers)
      if (auto& head = x.from->head();
          !head.is_checkpoint
          && (!result.head || head.last.index > result.head->last.index))
        result.head = std::make_shared<snapshot_head>(head);
    if (result.head)
      (void) reader(msg.group, *result.head);
    post(self_, msg.reply_to, std::move(result));
  }

  bool is_newest(group_id id, const snapshot_head& head) {
    auto newest = store_->newest(id);
    return newest && *newest && (*newest)->head().is_same(head);
  }

  /// The store has made this snapshot the unfinished one of its group.
  void begin_receiving(const receive_chunk& msg, uint64_t stored) {
    auto& state = groups_[msg.group];
    state.receiving = msg.head;
    if (state.taking)
      give_up_taking(state, {errc::invalid_argument,
                             "it was discarded for that of another member"});
    free_soon();
    say_.of_group(msg.group).info(
      fmt::format("receiving {}: {} of {} chunks are already stored",
                  describe(*msg.head), stored, msg.head->chunks()));
  }

  void report_received(const receive_chunk& msg) {
    auto& state = groups_[msg.group];
    state.receiving = nullptr;
    forget_old_readers(state);
    // Open it before another one can replace it: the applier will load it.
    (void) reader(msg.group, *msg.head);
    say_.of_group(msg.group).info("received " + describe(*msg.head));
    post(self_, state.server,
         chunk_received{
           .head = msg.head, .next = msg.head->chunks(), .complete = true});
  }

  /// @param stored How many chunks are stored. They stay if only space is
  ///               missing.
  void cannot_receive(const receive_chunk& msg, const failure& error,
                      uint64_t stored) {
    auto& state = groups_[msg.group];
    say_.of_group(msg.group).error("cannot receive " + describe(*msg.head)
                                   + ": " + error.text);
    auto is_full = error.code == errc::no_space;
    if (!is_full)
      state.receiving = nullptr;
    free_soon();
    post(self_, state.server,
         chunk_received{.head = msg.head,
                        .next = is_full ? stored : 0,
                        .code = errc::no_space,
                        .is_too_large = error.code == errc::too_large});
  }

  /// Finds exactly this snapshot, and keeps it readable for a while.
  /// @returns `compacted` if it was deleted.
  result_of<storage::snapshot_reader_ptr> reader(group_id id,
                                                 const snapshot_head& head) {
    auto& xs = groups_[id].readers;
    auto matches = [&](auto& x) { return x.from->head().is_same(head); };
    if (auto i = std::find_if(xs.begin(), xs.end(), matches); i != xs.end()) {
      xs.splice(xs.begin(), xs, i);
      i->last_used = now(self_);
      return i->from;
    }
    auto newest = store_->newest(id);
    if (!newest)
      return newest;
    if (!is_newest(id, head))
      return failure{errc::compacted, describe(head) + " was deleted"};
    forget_old_readers(groups_[id]);
    xs.push_front({*newest, now(self_)});
    forget_later();
    return newest;
  }

  /// Closes unused readers: a deleted file takes up disk space as long as it is
  /// open. Leaves room for one more.
  void forget_old_readers(group& state) {
    auto& xs = state.readers;
    while (!xs.empty()
           && (xs.size() >= max_readers
               || now(self_) - xs.back().last_used >= idle_limit))
      xs.pop_back();
    free_soon();
  }

  void forget_later() {
    if (!std::exchange(forgets_, true))
      wake_at(self_, now(self_) + timespan{idle_limit} / 6, wake{forget_timer});
  }

  /// Frees the disk space of deleted snapshots in small steps.
  void free_soon() {
    if (!std::exchange(frees_, true))
      wake_at(self_, now(self_) + pause_between_slices, wake{free_timer});
  }

  scheduled_actor* self_;
  std::shared_ptr<storage::snapshot_store> store_;
  logger say_;
  fatal_handler fatal_;
  std::map<group_id, group> groups_;
  std::vector<drop_group> failed_drops_;
  /// The timers that are set.
  bool frees_ = false;
  bool forgets_ = false;
};

} // namespace

snapshotter_actor
spawn_snapshotter(actor_system& sys, placement where,
                  std::shared_ptr<storage::snapshot_store> store, logger say,
                  fatal_handler fatal) {
  return spawn_at<snapshotter_state>(sys, where, std::move(store),
                                     std::move(say), std::move(fatal));
}

} // namespace caf::raft

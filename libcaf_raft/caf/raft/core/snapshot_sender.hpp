#pragma once

#include "caf/raft/data/snapshot.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/time.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace caf::raft::core {

/// Sends a snapshot to one follower (§5.2). The follower says how many chunks
/// it has; after that, chunks are streamed within a window and a rate. Chunks
/// that it has are not sent again, even if an earlier leader sent them, or one
/// before a restart.
///
/// After a silence, the follower is asked again. Messages arrive in order: if
/// it lacks a chunk that was sent before the question, that chunk is lost. An
/// answer to an earlier message shows nothing of later chunks, which may take
/// long on a slow link. So questions have numbers, and answers repeat them.
class snapshot_sender {
public:
  snapshot_sender(snapshot_head_ptr snapshot, time_point now);

  const snapshot_head_ptr& head() const {
    return head_;
  }

  /// Returns the number of a question to ask now: how many chunks does the
  /// follower have? Empty if there is none.
  std::optional<uint64_t> next_question(time_point now, const settings& cfg);

  /// Returns the chunk to read and then to send; empty if none may be sent.
  std::optional<uint64_t> next_chunk(time_point now, const settings& cfg);

  /// The chunk was read. Returns whether to send it, and records it as sent.
  /// Otherwise it was wanted before chunks were lost, and is read again in its
  /// order.
  bool is_next_to_send(uint64_t number);

  /// When the rate allows the next chunk; empty if `next_chunk` waits for
  /// something else.
  std::optional<time_point> due(const settings& cfg) const;

  /// The follower has the chunks before `next`.
  /// @param question As in `install_result`.
  /// @returns False if the snapshot has fewer chunks: the answer is for another
  ///          one.
  bool on_result(uint64_t next, uint64_t question, time_point now);

  /// The follower has no free space: it is asked again later.
  void on_disk_full(time_point now);

  /// Chunks in flight may be lost: the follower is asked again.
  void on_reset();

  /// Returns whether the follower has run out of space, and has stored no chunk since.
  bool is_refused() const {
    return is_refused_;
  }

  uint64_t stored_chunks() const {
    return stored_;
  }

  /// When the follower last reported new chunks; at first, when the transfer
  /// began.
  time_point last_progress() const {
    return last_progress_;
  }

private:
  void continue_at(uint64_t next);

  snapshot_head_ptr head_;
  /// Whether it is known which chunks the follower has.
  bool known_ = false;
  bool is_refused_ = false;
  /// The follower has the chunks before this one.
  uint64_t stored_ = 0;
  /// The next chunk to read, and the next one to send.
  uint64_t next_ = 0;
  uint64_t next_to_send_ = 0;
  uint64_t last_question_ = 0;
  /// The questions whose answer can show that chunks are lost: for a number of
  /// chunks, the first question after these were sent.
  std::map<uint64_t, uint64_t> questions_;
  /// When the follower was last asked, unless it has answered since, and when it
  /// was last heard from.
  std::optional<time_point> asked_;
  time_point last_sign_;
  time_point last_progress_;
  /// When the rate allows the next chunk.
  time_point allowed_;
};

} // namespace caf::raft::core

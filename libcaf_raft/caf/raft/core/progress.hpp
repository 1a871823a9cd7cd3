#pragma once

#include "caf/raft/settings.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <list>
#include <optional>

namespace caf::raft::core {

/// The progress of one follower, as its leader sees it (§3.5, §10.2.1).
class progress {
public:
  enum class state_t : uint8_t {
    /// It is unknown whether the follower answers, or where the logs match: one
    /// message at a time.
    probe,
    /// The logs match, and the follower answers: entries are pipelined, and
    /// `next_index` is ahead of the answers.
    replicate,
    /// The entries that the follower needs are gone: it needs a snapshot.
    snapshot,
  };

  /// @param next The first index to probe: after the leader's last entry
  ///             (§3.5).
  explicit progress(index_t next, time_point now);

  state_t state() const {
    return state_;
  }

  /// The last index that the follower has acknowledged in this tenure; zero if
  /// there is none.
  index_t match_index() const {
    return match_;
  }

  /// The first index of the next message.
  index_t next_index() const {
    return next_;
  }

  size_t inflight_messages() const {
    return inflight_.size();
  }

  size_t inflight_bytes() const {
    return inflight_bytes_;
  }

  /// When the member was last heard from in this tenure; at first, when the
  /// leader began to send to it.
  time_point last_heard() const {
    return last_heard_;
  }

  /// When the newest message in flight was sent; empty if there is none.
  std::optional<time_point> newest_sent() const;

  /// When the newest message was sent that a success up to `index`
  /// acknowledges; empty if there is none.
  std::optional<time_point> sent_at(index_t index) const;

  void heard(time_point now);

  /// A heartbeat of this round is sent to the member, after the messages in
  /// flight.
  void asked(round_t round);

  /// The member answered a heartbeat of this round, so it was reachable after the
  /// messages in flight were sent.
  void answered(round_t round, time_point now);

  /// Whether the logs are known to match right before `next_index`.
  bool meets() const {
    return match_ + 1 >= next_ || state_ == state_t::replicate;
  }

  /// Whether any message may be sent now: a probe waits for its answer, and
  /// what is in flight is limited.
  bool has_window(const settings& cfg) const;

  /// Whether a message with this many bytes may be sent now: it must fit into
  /// the window, unless nothing else is in flight.
  bool may_send(size_t bytes, const settings& cfg) const;

  /// A message with the entries from `next_index` up to (not including) `last`
  /// is sent. For a probe without entries, `last == next_index()`.
  void sent(index_t last, size_t bytes, time_point now);

  /// The message that was sent last is delayed until its entries are read from
  /// disk. Heartbeats overtake it meanwhile.
  void delay_send();

  /// That message, with the entries [first, last), is sent now.
  /// @returns Whether to send it; false if the messages in flight were given up
  ///          meanwhile.
  bool sent_after_delay(index_t first, index_t last, time_point now);

  /// The message with the entries [first, sent_last) carried only those before
  /// `last`; none at all if `last == first`. Ignored if it is not the newest
  /// message in flight.
  void sent_less(index_t first, index_t sent_last, index_t last);

  /// The member has stored everything up to `index`.
  /// @returns Whether `match_index` changed.
  bool acknowledged(index_t index, time_point now);

  /// The member refused a message that began after `rejected`. Ignored if no
  /// such message is in flight or was asked about, or if the logs are known to
  /// match there.
  /// @param next The next index to try, from the follower's hint and our own
  ///             log. The new `next_index` is lower than before, but never at
  ///             or below `match_index`.
  void refused(index_t rejected, index_t next);

  /// The connection broke, so the messages in flight are lost: start again
  /// after `match_index`.
  void reset();

  /// The member has everything up to `index`, and did not accept the entries
  /// after it.
  void send_again(index_t index);

  /// Whether the member does not answer the messages in flight although it is
  /// reachable: it has lost them, or its disk or the link is very slow. That is so
  /// if it has answered none for longer than `limit`, and a later heartbeat more
  /// than a quarter of `limit` ago. If answers have taken longer lately, it gets
  /// twice the longest of these times, but at most eight times `limit`.
  bool stalled(time_point now, timespan limit) const;

  /// The messages in flight were not answered: they are lost, or the member's
  /// disk or the link is slow. The next message follows them without entries and
  /// asks which ones the member has, so that nothing is sent twice.
  void ask();

  /// Whether the next message must have no entries.
  bool asks() const {
    return asks_;
  }

  /// Whether the member has not answered for a while, and has stored nothing
  /// since. Its disk may be full, so it gets one entry at a time until it stores
  /// one.
  bool stores_nothing() const {
    return stores_nothing_;
  }

  void needs_snapshot();

private:
  struct sent_message {
    index_t first;
    /// The end of the range; not included.
    index_t last;
    size_t bytes;
    time_point at;
    /// Whether its entries are still being read from disk.
    bool is_read = false;
  };

  /// The wait for the next answer to an append_entries.
  struct answer_wait {
    /// When the last one came; if nothing was in flight then, when the next
    /// message was sent.
    time_point since;
    /// The first heartbeat after the oldest message in flight, and when it was
    /// answered.
    round_t heartbeat{};
    std::optional<time_point> arrived{};
  };

  /// The newest message in flight leaves now.
  void await_answer(time_point now);

  void forget_inflight();

  state_t state_ = state_t::probe;
  bool asks_ = false;
  bool stores_nothing_ = false;
  index_t match_;
  index_t next_;
  /// The first entry of the oldest message that `ask` has forgotten. Its refusal still
  /// counts: the answer to the question may lead to the same message again.
  index_t asked_about_;
  std::list<sent_message> inflight_;
  size_t inflight_bytes_ = 0;
  time_point last_heard_;
  answer_wait wait_;
  /// Like `wait_.since`, but messages that are sent again do not restart it.
  /// Empty after a loss, whose duration says nothing about the disk.
  std::optional<time_point> silent_since_;
  /// The longest recent time without an answer.
  timespan longest_silence_{};
};

/// How a learner catches up before it becomes a voter, in rounds: each ends
/// when the learner has everything that the log held when the round began
/// (§4.2.1). It is ready after a round that was shorter than an election
/// timeout, or when it has the whole log.
class catch_up {
public:
  /// After this many rounds that took longer, the learner counts as too slow,
  /// and counting starts again.
  static constexpr unsigned max_rounds = 10;

  /// @param last The last index of the leader's log.
  catch_up(index_t last, time_point now) : target_(last), begun_(now) {
    // nop
  }

  /// The learner has everything up to `match`, and the leader's log ends at
  /// `last`.
  /// @param limit A round that is shorter than this makes the learner ready.
  void progressed(index_t match, index_t last, time_point now, timespan limit);

  bool ready() const {
    return ready_;
  }

  /// Whether the last `max_rounds` rounds all took too long.
  bool too_slow() const {
    return too_slow_;
  }

private:
  index_t target_;
  time_point begun_;
  unsigned round_ = 1;
  bool ready_ = false;
  bool too_slow_ = false;
};

} // namespace caf::raft::core

#pragma once

#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/data/feed_protocol.hpp"
#include "caf/raft/server/server_setup.hpp"

#include <algorithm>
#include <map>
#include <optional>

namespace caf::raft {

/// Sends applied commands to subscribers, in order and without gaps. Each has
/// its own place in the log, from which the commands are read. A subscriber
/// gets the next ones when it has handled those before, so a slow one costs no
/// memory and delays no other.
///
/// Feeds (handle/feed.cpp) keep their places themselves, and poll for each page.
class applied_subscriptions {
public:
  /// @param self Must forward every `log_read` to `take`.
  /// @param env  Must outlive this object.
  applied_subscriptions(scheduled_actor* self, const server_setup& env)
    : self_(self),
      env_(env) {
    // nop
  }

  /// @param id For its reads of the log; differs from those of all others.
  void add(const subscribe_applied& msg, log_read_id id);

  /// Takes a `request_kind::feed`.
  /// @param id Larger than all before.
  /// @returns The query in it, if it has one: that is left to the caller.
  std::optional<bytes> add(const submit& msg, log_read_id id, time_point now);

  /// The state machine has applied all entries up to this one.
  /// @param voids Those among them that this object may not know yet.
  void applied(index_t last, const core::void_entries& voids) {
    applied_ = std::max(applied_, last);
    voids_.merge(voids);
    for (auto& [id, unused] : open_)
      go_on(id);
    if (!waiting_.empty())
      serve_polls();
  }

  /// The log may still hold other entries up to this one than were committed.
  void distrust_log(index_t last) {
    voids_.forget_up_to(last);
  }

  /// This configuration is committed.
  /// @param newest The index of the newest one in the log.
  void committed(const placed_configuration& members, index_t newest);

  /// Takes entries from the log. Ignores those that others have asked for.
  void take(const log_read& msg);

  /// When to call `expire`.
  time_point next_deadline() const {
    return waiting_.empty() ? time_point::max()
                            : waiting_.begin()->second.deadline;
  }

  /// Tells the polls that have waited long enough that nothing is new.
  void expire(time_point now);

  /// Ends all subscriptions. Later polls get no commands.
  void close();

private:
  struct subscription {
    /// A weak reference: the subscription ends with its subscriber.
    weak_actor_ptr subscriber;
    /// The next entry to read.
    index_t next;
    /// Entries are being read, or are not handled yet.
    bool is_busy = false;
  };

  struct poll {
    request_id id;
    client_actor reply_to;
    feed_request asked;
    time_point deadline;
  };

  void read(log_read_id id, index_t first, size_t max_bytes);

  /// @returns Nothing if the log is damaged: then its reader ends the process.
  std::optional<core::feed_page> page_of(const log_read& msg) const;

  void go_on(log_read_id id);

  /// The subscriber has handled the last message of a batch, or has ended.
  void on_handled(log_read_id id, bool is_handled);

  // -- polls -------------------------------------------------------------------

  void serve_polls();
  bool serve(log_read_id id, const poll& x);
  void answer(const poll& x, const std::optional<core::feed_page>& page);
  void answer(const poll& x, const feed_answer& content);
  void refuse(const poll& x, errc code, const char* text);

  scheduled_actor* self_;
  const server_setup& env_;
  index_t applied_;
  core::void_entries voids_;
  placed_configuration members_;
  bool is_closed_ = false;
  /// By the ids of their reads.
  std::map<log_read_id, subscription> open_;
  /// The polls that wait for news or for their turn to read, the oldest first.
  std::map<log_read_id, poll> waiting_;
  /// The polls whose entries are being read.
  std::map<log_read_id, poll> reading_;
};

} // namespace caf::raft

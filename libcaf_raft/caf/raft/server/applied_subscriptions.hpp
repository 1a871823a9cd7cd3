#pragma once

#include "caf/raft/interfaces/actors.hpp"

#include <algorithm>
#include <map>

namespace caf::raft {

/// Sends applied commands to subscribers, in order and without gaps. Each has
/// its own place in the log, from which the commands are read. A subscriber
/// gets the next ones when it has handled those before, so a slow one costs no
/// memory and delays no other.
class applied_subscriptions {
public:
  /// @param self Must forward every `log_read` to `take`.
  applied_subscriptions(scheduled_actor* self, group_id group,
                        log_reader_actor reader);

  /// @param id For its reads of the log; differs from those of all others.
  void add(const subscribe_applied& msg, read_id id);

  /// The state machine has applied all entries up to this one.
  void applied(index_t last) {
    applied_ = std::max(applied_, last);
    // A subscription may end here.
    for (auto i = open_.begin(); i != open_.end();)
      go_on((i++)->first);
  }

  /// Takes entries from the log. Ignores those that others have asked for.
  void take(const log_read& msg);

  /// Ends all subscriptions.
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

  void go_on(read_id id);

  /// Sends the last message of a batch. The next batch follows when the
  /// subscriber has handled it.
  template <class T>
  void send_last(read_id id, const applied_subscriber& to, T msg);

  void on_handled(read_id id, bool is_handled);

  scheduled_actor* self_;
  group_id group_;
  log_reader_actor reader_;
  index_t applied_;
  /// By the ids of their reads.
  std::map<read_id, subscription> open_;
};

} // namespace caf::raft

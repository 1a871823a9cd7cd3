#pragma once

#include "kvnode/store/change_source.hpp"
#include "kvnode/store/value_reader.hpp"
#include "kvnode/watch/watch_counts.hpp"

#include <caf/raft/time.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace kvnode {

/// The changes that a watch wants, and their form. Watches with equal topics
/// share their encoded events.
struct watch_topic {
  /// As in `key_range`.
  std::string key{};
  std::string end{};
  /// Appends one event.
  void (*encode)(std::string& to, const key_change&, const watch_topic&)
    = nullptr;
  bool wants_puts = true;
  bool wants_deletes = true;
  /// For `encode`, which gets other values as empty ones.
  bool wants_previous = false;
  bool wants_values = true;
  /// A batch ends with the revision that brings it to this size.
  size_t batch_bytes = 256 << 10;
};

struct watch_event {
  version_t revision{};
  std::string_view bytes{};
};

/// The events of whole revisions, in order; at least one.
using event_batch = std::span<const watch_event>;

/// Returns the bytes of all events, which lie one after the other.
std::string_view bytes_of(event_batch events);

/// Gets the events of a watch, during `watch_hub::turn` only. Its functions
/// `on_...` may add and destroy watches, also its own.
class watch_sink {
public:
  /// After false, the watch gets nothing until `watch::resume`.
  virtual bool has_room() const = 0;

  /// If true, the watch does not rest, however many share its topic.
  virtual bool is_urgent() const {
    return false;
  }

  virtual void on_events(event_batch events) = 0;

  /// The history now begins at `oldest`, after the watch's next revision. Nothing
  /// more follows.
  virtual void on_compacted(version_t oldest) = 0;

  /// See `watch::report_progress`.
  virtual void on_progress() {
    // nop
  }

protected:
  ~watch_sink() = default;
};

class watch;

struct watch_limits {
  // A watch counts once more for each 256 bytes of its range.
  size_t per_connection = 20'000;
  size_t per_thread = 100'000;
  /// For all hubs that have the same `counts`.
  size_t per_member = SIZE_MAX;
  /// A watch ends at a revision whose events are larger, as if that were compacted.
  size_t revision_bytes = SIZE_MAX;
  /// If set and false, all events but small ones wait.
  std::function<bool()> has_memory{};
  /// Null: nothing is counted.
  std::shared_ptr<watch_counts> counts{};
};

/// The watches of one thread. Knows no socket, clock or thread.
///
/// A watch is a topic and its next revision; no events are queued for it. The hub
/// follows the history once for all, and notes which revisions concern which
/// topic. In rounds of bounded work, it then reads these for the watches that are
/// due. Topics take turns, so a crowd at one does not hold up the others.
///
/// Each turn of the thread has one round, so requests and watches share its time. A
/// message costs a client as much as many events. So in a topic with many watches,
/// those that have caught up rest for a moment, and their next events go together.
class watch_hub {
public:
  /// @param changes Null: there is no history.
  /// @param wake Is called on any thread when `turn` has something to do.
  watch_hub(std::shared_ptr<change_source> changes, std::function<void()> wake,
            watch_limits limits = {});

  watch_hub(const watch_hub&) = delete;
  watch_hub& operator=(const watch_hub&) = delete;

  /// @pre All watches are destroyed.
  ~watch_hub();

  /// Gives new changes to the watches. Call this in each turn of the thread, before
  /// connections send. It costs next to nothing without watches.
  /// @returns When to call it again at the latest.
  raft::time_point turn(raft::time_point now);

  change_source::bounds present() const;

  const watch_limits& limits() const {
    return limits_;
  }

  /// Begins to watch at the revision `first`, which may be in the future.
  /// @param connection Is the same for all watches of a client's connection.
  /// @returns Null if a limit is reached.
  /// @pre `present().has_history`
  std::unique_ptr<watch> add(watch_topic topic, version_t first,
                             watch_sink& sink, uint64_t connection = 0);

private:
  friend class watch;

  struct topic_order {
    bool operator()(const watch_topic& x, const watch_topic& y) const;
  };

  /// The watches of one topic. Each is in one of the four lists.
  struct feed {
    const watch_topic* topic = nullptr;
    /// They have got all events before `head_`.
    std::list<watch*> current{};
    std::list<watch*> due{};
    /// They are due when the feed's entry in `rests_` ends.
    std::list<watch*> resting{};
    /// Their clients are full, or they have ended.
    std::list<watch*> held{};
    /// All revisions with events from `hits_from` up to `head_`; only a few.
    std::vector<version_t> hits{};
    version_t hits_from{};
    bool is_queued = false;
    bool has_rest = false;
    /// The values for a batch that begins with `fetched_for`; may be null.
    value_fetch_ptr fetch{};
    version_t fetched_for{};

    size_t size() const {
      return current.size() + due.size() + resting.size() + held.size();
    }
  };

  /// The events that were encoded last: all of a feed from `first` up to `next`.
  struct encoded_events {
    const feed* of = nullptr;
    version_t first{};
    version_t next{};
    std::string bytes{};
    std::vector<watch_event> events{};
    /// It ends before what was then the head.
    bool is_cut = false;
    /// It ends before a revision whose values are in no cache, or damaged.
    bool lacks_values = false;
  };

  /// Some changes of one revision.
  struct changed_keys {
    version_t revision{};
    std::vector<std::string_view> put{};
    std::vector<std::string_view> deleted{};
  };

  /// When a batch ends, and how large it may be with its last revision.
  struct batch_size {
    size_t usual = 0;
    size_t most = 0;
  };

  void remove(watch& x);
  void drop_if_unused(feed& x);
  void make_due(watch& x);
  void request_turn();

  raft::time_point serve_watches(raft::time_point now);
  raft::time_point measure_lag();

  void follow_history();
  size_t note(const stored_key_change& change);
  size_t note_all(changed_keys& keys);
  void note_hit(feed& x, version_t revision);
  void skip_to(version_t oldest);
  version_t skip_quiet(const feed& x, version_t from) const;

  void send_round();
  void set_batch_aside(const feed& x);
  void serve(watch& x);
  void rest(watch& x);
  void end_rests();
  void postpone(watch& x);
  void await_values(watch& x, version_t first);
  void resume_postponed();
  version_t encode_from(feed& x, version_t first, batch_size size);
  void fetch_lacking(feed& x, value_reader& reader, version_t lacking,
                     std::vector<size_t>& ends);
  void end_batch_before(version_t revision, std::vector<size_t>& ends);
  void report_progress();

  std::shared_ptr<change_source> changes_;
  std::function<void()> wake_;
  watch_limits limits_;

  std::map<watch_topic, feed, topic_order> feeds_;
  /// The feeds by the prefix that all keys of their range have.
  std::unordered_multimap<std::string_view, feed*> index_;
  /// The number of feeds for each length of such a prefix.
  std::map<size_t, size_t> prefix_lengths_;
  /// The feeds with watches that are due. It keeps them alive.
  std::list<feed*> queue_;
  /// The ends of the rests. It keeps their feeds alive, too.
  std::multimap<raft::time_point, feed*> rests_;
  std::list<watch*> reporting_;
  /// The watches that wait for memory or the disk, and when they ask again.
  std::list<watch*> postponed_;
  raft::time_point retry_at_{};

  // This hub's parts of `watch_counts`, and when they may be measured again.
  uint64_t behind_ = 0;
  uint64_t lag_ = 0;
  raft::time_point measure_at_{};

  size_t weight_ = 0;
  std::unordered_map<uint64_t, size_t> weight_by_connection_;

  /// The feeds know of all changes before this revision.
  version_t head_{};
  /// Follows `head_` after each round, so that the watches of a round get their events first.
  std::shared_ptr<change_source::bookmark> bookmark_
    = std::make_shared<change_source::bookmark>(change_source::no_revision);
  /// Since the last request to the source to wake us; zero: there is none.
  version_t awaited_{};
  bool expects_turn_ = false;
  encoded_events batch_;
  /// The batches of a few feeds in the queue, which not all their watches have got.
  std::unordered_map<const feed*, encoded_events> set_aside_;
  raft::time_point now_{};
  /// The estimated cost of this turn's round.
  raft::timespan cost_{};
};

/// A watch lasts as long as this object.
class watch {
public:
  watch(const watch&) = delete;
  watch& operator=(const watch&) = delete;

  ~watch();

  /// Returns the revision up to which the sink has got all events. It is never
  /// above the member's newest one.
  version_t reached() const;

  /// Says that the sink has room again.
  void resume();

  /// Asks for one call of `on_progress`, at the end of the hub's next turn.
  /// Whenever `reached` changes, there is a turn.
  void report_progress();

private:
  friend class watch_hub;

  using list = std::list<watch*>;

  watch(watch_hub& hub, watch_hub::feed& feed, watch_sink& sink);

  void move_to(list& other);

  watch_hub& hub_;
  watch_hub::feed& feed_;
  watch_sink& sink_;
  list* list_;
  list::iterator place_;
  version_t next_{};
  /// Not zero if the watch began before this, the oldest revision at that time.
  version_t too_old_for_{};
  uint64_t connection_ = 0;
  /// Keeps the values that it waits for until its turn. Its feed may fetch others before that.
  value_fetch_ptr fetch_;
  /// It is postponed for the disk or a repair, and not for memory.
  bool awaits_values_ = false;
  bool has_ended_ = false;
  bool is_reporting_ = false;
  /// Its place in `watch_hub::postponed_`.
  std::optional<list::iterator> postponed_at_;
};

} // namespace kvnode

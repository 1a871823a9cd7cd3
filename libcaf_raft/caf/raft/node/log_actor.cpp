#include "caf/raft/node/disk_actors.hpp"

#include "caf/raft/core/requests/command_window.hpp"
#include "caf/raft/data/durable.hpp"
#include "caf/raft/wire/founding_codec.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace caf::raft {

/// The only code that may declare a write durable.
struct durability_witness {
  template <class T>
  static durable<T> make(T value) {
    return durable<T>{std::move(value)};
  }
};

namespace {

/// How long to wait before trying a full disk again.
constexpr auto full_disk_retry_interval = std::chrono::milliseconds(250);

/// The same if there is space for small commands, but maybe not for a large one.
constexpr auto short_of_space_retry_interval = std::chrono::seconds(1);

/// The newest commit is sealed after one to two such times without another.
constexpr auto seal_interval = std::chrono::milliseconds(250);

/// Smaller changes of the free space are not reported, in bytes.
constexpr size_t free_space_step = 1 << 20;

/// The same while space is short. So much also stays free when the last reserve is
/// used up, for the entries of elections.
constexpr size_t small_space_step = 64 << 10;

/// News of the disk cost a message to each group. With many groups, they must
/// concern so many bytes for each, so that a commit costs only what it writes.
constexpr size_t bytes_for_a_message = 1024;

/// The disk counts as full if less than this is reserved and no more can be, in
/// bytes.
constexpr size_t full_below = 3 << 20;

constexpr auto disk_is_full
  = "the disk is full: writes are refused until space is freed";

constexpr auto entry_does_not_fit
  = "the disk has no room for a large entry of the leader";

/// Space for a few large commands, in bytes. A group starts once this much is
/// reserved, or as much as there is.
constexpr size_t enough_space = 8 << 20;

/// A disk needs a noticeable time for more bytes at once.
constexpr size_t large_batch = 1 << 20;

bool has_large_command(const log_write& x) {
  return std::any_of(x.append.begin(), x.append.end(), [](const entry& y) {
    return core::is_large_command(y.record().size());
  });
}

class log_actor_state {
public:
  using handle = log_actor;
  static constexpr const char* name = "raft.log";

  log_actor_state(scheduled_actor* self,
                  std::shared_ptr<storage::log_store> store, logger say,
                  fatal_handler fatal, std::shared_ptr<log_condition> condition)
    : self_(self),
      store_(std::move(store)),
      say_(std::move(say)),
      fatal_(std::move(fatal)),
      condition_(std::move(condition)),
      // Commits made while the store was opened have no clients to notify.
      newest_commit_(store_->durable_commits()) {
    // The previous release opens this format, so the member can still go back to it.
    if (store_->use_newest_format() && !store_->groups().empty())
      say_.info("the log is about to get a format that 0.2.0 cannot open");
  }

  void on(const recover_group& msg) {
    auto content = store_->recover(msg.group, msg.max_recent_bytes);
    if (!content)
      say_.error(content.error().text);
    groups_[msg.group].server = msg.server;
    post(self_, msg.server, recovered{std::move(content)});
    // Reserve space first, so that the first writes are not refused.
    reclaim_up_to(enough_space);
    if (!report_free_space())
      post(self_, msg.server, space_report(msg.group, store_->free_space()));
    post_self(self_, sync_if_idle{});
  }

  void on(const report_stored& msg) {
    auto& client = groups_[msg.group];
    client.role = msg.to;
    // That was the need of the former role.
    if (needs_.contains(msg.group))
      on(need_space{msg.group, 0});
    if (client.stored)
      post(self_, client.role, log_stored{*client.stored});
  }

  void on(store& msg) {
    auto& x = msg.write;
    auto term = x.state ? x.state->term : term_t{};
    receipts_.push_back({x.group, x.number, msg.since, term});
    queue_.push_back(std::move(x));
    condition_->write_waits(now(self_));
    drain_soon();
  }

  void on(const drop_group& msg) {
    receipts_.push_back({msg.group, {}, {}, {}, msg.reply_to});
    queue_.push_back({msg.group, {}, {}, {}, {}, {}, !msg.keeps_data});
    drain_soon();
  }

  void on(const store_founding& msg) {
    founding_ = msg;
    bootstrap();
  }

  void on(const bootstrap_cluster& msg) {
    bootstrapping_ = msg;
    bootstrap();
  }

  void on(drain) {
    draining_ = false;
    if (commit_some() && !queue_.empty())
      drain_soon();
    // Also after a failure for lack of space: earlier commits still need a sync.
    post_self(self_, sync_if_idle{});
  }

  void on(sync_if_idle) {
    if (failed_ || draining_)
      return;
    sync();
    reclaim_soon();
    seal_later();
  }

  void on(seal_if_idle) {
    if (std::exchange(commit_to_seal_, 0) == newest_commit_ && !draining_)
      seal();
    else
      seal_later();
  }

  void on(wake) {
    reclaiming_ = false;
    if (failed_)
      return;
    reclaim_space();
    bootstrap();
    report_free_space();
    if (is_full_ && !queue_.empty())
      drain_soon();
    if (!space_is_all_)
      reclaim_soon();
    else if (is_full_)
      retry_after(full_disk_retry_interval);
    else if (store_->free_space() < enough_space)
      retry_after(short_of_space_retry_interval);
  }

  void on(need_space msg) {
    if (failed_ || !groups_.contains(msg.group))
      return;
    if (auto& x = needs_[msg.group];
        std::exchange(x.bytes, msg.bytes) != msg.bytes)
      x.is_met = false;
    // Other groups go on writing meanwhile.
    if (msg.bytes > 0)
      store_->raise_reserve(msg.bytes + free_space_step);
    if (msg.must_grow)
      store_->raise_limit(msg.bytes + free_space_step);
    reclaim_space();
    report_free_space();
    reclaim_soon();
  }

  void on(check_files) {
    // An application may remove its directory a moment before it stops the node.
    auto was_missing = std::exchange(log_is_missing_, !store_->is_in_place());
    if (!failed_ && was_missing && log_is_missing_)
      succeeded(
        failure{errc::storage_failed, "its log was removed or replaced"});
    restore_removed_files();
  }

  void on(const stop_log& msg) {
    while (commit_some())
      ; // nop
    sync();
    restore_removed_files();
    seal();
    post(self_, msg.reply_to, stopped{});
    self_->quit();
  }

private:
  /// The actors that are told of the writes of a group.
  struct client {
    log_client server;
    /// None before the first role.
    stored_listener role;
    /// The newest write that is durable, if there is one.
    std::optional<durable<write_id>> stored;
  };

  /// The last `need_space` of a group.
  struct need {
    size_t bytes = 0;
    bool is_met = false;
    /// For this group, the disk counts as full.
    bool is_denied = false;
  };

  /// The facts that are reported when a write is durable.
  struct receipt {
    group_id group;
    write_id number;
    /// When the write was sent to the log.
    time_point since;
    /// None if it contains neither a term nor a vote.
    term_t term;
    /// Set if the write drops the group.
    std::optional<stop_listener> dropped{};
    /// Its commit, as `log_store::durable_commits` counts; zero while it is
    /// queued.
    uint64_t commit = 0;
  };

  // -- commits ----------------------------------------------------------------

  void drain_soon() {
    if (!std::exchange(draining_, true))
      post_self(self_, drain{});
  }

  /// How many writes are committed, but not reported as durable.
  size_t unconfirmed() const {
    return receipts_.size() - queue_.size();
  }

  /// Moves the first write that deletes a group to the front of the queue, since it frees
  /// the space for which the others wait. The group's earlier writes are discarded.
  /// @returns False if there is none.
  bool advance_drop() {
    auto drop = std::ranges::find_if(queue_, &log_write::drops);
    if (drop == queue_.end())
      return false;
    auto first = std::ssize(receipts_) - std::ssize(queue_);
    auto passed = drop - queue_.begin();
    auto own = receipts_.begin() + first + passed;
    std::rotate(queue_.begin(), drop, drop + 1);
    std::rotate(own - passed, own, own + 1);
    for (auto i = passed; i > 0; --i)
      if (auto x = queue_.begin() + i; x->group == queue_.front().group) {
        queue_.erase(x);
        receipts_.erase(receipts_.begin() + first + i);
      }
    return true;
  }

  /// Commits the queued writes up to the first change between small and large
  /// commands, since no small write should wait for the bytes of a large one.
  /// @returns Whether a batch was committed.
  bool commit_some() {
    if (failed_ || queue_.empty())
      return false;
    auto space = store_->free_space();
    auto only_drops = is_blocked_ && advance_drop();
    auto is_large = has_large_command(queue_.front());
    auto end = std::find_if(queue_.begin(), queue_.end(), [&](auto& x) {
      return has_large_command(x) != is_large;
    });
    if (only_drops)
      end = queue_.begin() + 1;
    std::span batch{queue_.begin(), end};
    // Without the journal, a small commit would become durable only with this one.
    if (is_large && !newest_is_large_)
      sync();
    if (failed_)
      return false;
    if (auto size = storage::appended_bytes(batch);
        size >= worth_telling(large_batch))
      tell_space(space, size);
    if (!is_stored(store_->commit(batch)))
      return false;
    ++newest_commit_;
    newest_is_large_ = is_large;
    auto has_promise = false;
    for (size_t i = 0; i < batch.size(); ++i) {
      receipts_[unconfirmed() + i].commit = newest_commit_;
      has_promise |= batch[i].state.has_value();
    }
    queue_.erase(queue_.begin(), end);
    // A term or a vote must be durable before it is answered.
    if (has_promise)
      sync();
    else
      report_durable();
    // Under load there is no idle moment. So reserve at once as much space as the
    // commit has used, and one step more while less than wanted is reserved.
    if (!failed_)
      reclaim_up_to(space);
    report_free_space();
    return true;
  }

  /// Each step may be repeated, after a full disk or a crash.
  void bootstrap() {
    if (!failed_ && founding_) {
      if (!is_stored(
            store_->store_founding(wire::encode_founding(founding_->record))))
        return;
      post(self_, founding_->reply_to, founding_stored{});
      founding_ = std::nullopt;
    }
    if (failed_ || !bootstrapping_)
      return;
    auto& x = *bootstrapping_;
    if (!is_stored(store_->bootstrap(x.cluster, x.initial)))
      return;
    if (!x.first_writes.empty() && store_->groups().empty()) {
      if (!is_stored(store_->commit(x.first_writes)))
        return;
      ++newest_commit_;
    }
    if (!x.keeps_founding && !store_->owner().founding.empty()
        && !(succeeded(store_->sync())
             && is_stored(store_->store_founding({}))))
      return;
    post(self_, x.reply_to, cluster_bootstrapped{x.cluster, x.initial});
    bootstrapping_ = std::nullopt;
  }

  void sync() {
    if (!failed_ && unconfirmed() > 0 && succeeded(store_->sync()))
      report_durable();
  }

  void seal_later() {
    if (commit_to_seal_ != 0 || !store_->needs_seal())
      return;
    commit_to_seal_ = newest_commit_;
    wake_at(self_, now(self_) + seal_interval, seal_if_idle{});
  }

  void seal() {
    if (!failed_)
      succeeded_or_full(store_->seal());
  }

  void restore_removed_files() {
    if (!failed_)
      succeeded_or_full(store_->restore_removed_files());
  }

  void report_durable() {
    auto durable = store_->durable_commits();
    // For each group the time of its first write, and the newest number and term.
    std::map<group_id, receipt> sums;
    auto before = receipts_.size();
    while (unconfirmed() > 0 && receipts_.front().commit <= durable) {
      auto& x = receipts_.front();
      auto& sum = sums.try_emplace(x.group, x).first->second;
      sum.number = x.number;
      sum.term = std::max(sum.term, x.term);
      if (x.dropped) {
        sums.erase(x.group);
        groups_.erase(x.group);
        needs_.erase(x.group);
        post(self_, *x.dropped, stopped{});
      }
      receipts_.pop_front();
    }
    if (receipts_.size() < before)
      condition_->progressed(!receipts_.empty(), now(self_));
    for (auto& [group, sum] : sums) {
      auto& client = groups_[group];
      client.stored = durability_witness::make(sum.number);
      // The server must know of a durable term before the role acts on it.
      if (sum.term)
        post(self_, client.server,
             term_stored{durability_witness::make(sum.term)});
      post(self_, client.role, log_stored{*client.stored, sum.since});
    }
  }

  /// Like `succeeded`, but after `no_space` the caller's work is tried again.
  bool is_stored(const result_of<done>& result) {
    auto lacks_space = !result && result.error().code == errc::no_space;
    if (std::exchange(is_blocked_, lacks_space) || lacks_space)
      reported_space_ = 0;
    if (!lacks_space)
      return succeeded(result);
    if (!std::exchange(is_full_, true))
      say_.error(result.error().text);
    tell_space(0);
    retry_after(full_disk_retry_interval);
    return false;
  }

  /// Ends the process if a call of the store has failed.
  bool succeeded(const result_of<done>& result) {
    if (result)
      return true;
    failed_ = true;
    say_.error(result.error().text);
    fatal_(result.error());
    return false;
  }

  /// The same for work that can wait for free space.
  void succeeded_or_full(const result_of<done>& result) {
    if (!result && result.error().code != errc::no_space)
      succeeded(result);
  }

  // -- space ------------------------------------------------------------------

  void reclaim_soon() {
    if (!std::exchange(reclaiming_, true))
      post_self(self_, wake{});
  }

  void retry_after(timespan time) {
    if (!std::exchange(reclaiming_, true))
      wake_at(self_, now(self_) + time, wake{});
  }

  /// Reserves space for one step, and on until this much is free.
  void reclaim_up_to(size_t bytes) {
    do
      reclaim_space();
    while (!space_is_all_ && store_->free_space() < bytes);
  }

  void reclaim_space() {
    space_is_all_ = store_->reclaim_space();
    // If reserving space broke the store, only its next call reports that. Ask at
    // once, so that no one relies on this member until its next write. There is
    // nothing to sync.
    if (space_is_all_ && !failed_ && unconfirmed() == 0)
      succeeded(store_->sync());
  }

  size_t worth_telling(size_t bytes) const {
    return std::max(bytes, groups_.size() * bytes_for_a_message);
  }

  /// @returns Whether there was a change, and all groups were told.
  bool report_free_space() {
    auto space = store_->free_space();
    answer_needs(space);
    auto was_full = is_full_;
    if (space < full_below && space_is_all_ && !was_full) {
      is_full_ = true;
      say_.error(disk_is_full);
      reclaim_soon();
    } else if (space >= full_below && was_full && queue_.empty()
               && !bootstrapping_ && !founding_) {
      is_full_ = false;
      say_.info("the disk has free space again");
    }
    auto [less, more] = std::minmax(space, reported_space_);
    auto step = is_short_ ? small_space_step : worth_telling(free_space_step);
    auto was_short = std::exchange(is_short_,
                                   space < enough_space && space_is_all_);
    if (more - less < step && was_full == is_full_ && was_short == is_short_)
      return false;
    reported_space_ = space;
    tell_space(space);
    return true;
  }

  /// Tells a follower when its large entry fits, or when no more can be reserved for it.
  /// Only changes are told, since the follower answers each report with its need.
  void answer_needs(size_t space) {
    for (auto& [group, x] : needs_) {
      auto before = x;
      x.is_met = space >= x.bytes;
      x.is_denied = !x.is_met && (x.is_denied || space_is_all_);
      if (x.is_denied && !before.is_denied && space >= full_below)
        say_.of_group(group).error(entry_does_not_fit);
      if (x.is_met != before.is_met || x.is_denied != before.is_denied)
        post(self_, groups_.at(group).server, space_report(group, space));
    }
    std::erase_if(needs_, [](auto& x) { return x.second.bytes == 0; });
  }

  disk_space space_report(group_id group, size_t space,
                          size_t about_to_write = 0) const {
    auto last = is_blocked_ ? 0 : space - std::min(space, small_space_step);
    if (auto i = needs_.find(group);
        i != needs_.end() && i->second.is_denied && !is_full_)
      return {space, entry_does_not_fit, about_to_write, true, last};
    return {space, is_full_ ? disk_is_full : "", about_to_write, is_short_,
            last};
  }

  void tell_space(size_t space, size_t about_to_write = 0) {
    condition_->is_full = is_full_;
    for (auto& [group, client] : groups_)
      post(self_, client.server, space_report(group, space, about_to_write));
  }

  scheduled_actor* self_;
  std::shared_ptr<storage::log_store> store_;
  logger say_;
  fatal_handler fatal_;
  std::shared_ptr<log_condition> condition_;
  std::map<group_id, client> groups_;
  std::map<group_id, need> needs_;
  /// The writes that are not committed yet.
  std::vector<log_write> queue_;
  /// One for each write that was not reported as durable, oldest first. The
  /// last ones are those of `queue_`.
  std::deque<receipt> receipts_;
  // These wait for free disk space.
  std::optional<store_founding> founding_;
  std::optional<bootstrap_cluster> bootstrapping_;
  /// The number of the newest commit.
  uint64_t newest_commit_;
  /// The newest one when the timer for `seal_if_idle` was set; zero: it is not set.
  uint64_t commit_to_seal_ = 0;
  /// The newest commit contains large commands.
  bool newest_is_large_ = false;
  bool draining_ = false;
  bool reclaiming_ = false;
  /// The last step reserved as much disk space as wanted, or as there is.
  bool space_is_all_ = false;
  bool is_full_ = false;
  bool is_short_ = false;
  /// The last commit has failed for lack of space, and all others wait for it.
  bool is_blocked_ = false;
  bool failed_ = false;
  /// At the last `check_files`.
  bool log_is_missing_ = false;
  size_t reported_space_ = 0;
};

} // namespace

log_actor spawn_log_actor(actor_system& sys, const detail::site& where,
                          std::shared_ptr<storage::log_store> store, logger say,
                          fatal_handler fatal,
                          std::shared_ptr<log_condition> condition) {
  return spawn_at<log_actor_state>(sys, where, std::move(store), std::move(say),
                                   std::move(fatal), std::move(condition));
}

} // namespace caf::raft

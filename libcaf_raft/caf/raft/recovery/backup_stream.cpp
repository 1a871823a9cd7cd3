#include "caf/raft/backup.hpp"
#include "caf/raft/catalog/catalog_messages.hpp"
#include "caf/raft/recovery/message_holds.hpp"
#include "caf/raft/server/snapshot_export.hpp"

#include <condition_variable>
#include <mutex>
#include <set>

namespace caf::raft::in_backup {

/// Passes the bytes from the actor to the reader.
struct stream::buffer {
  std::mutex mutex;
  std::condition_variable changed;
  std::string unread;
  /// Set when no more bytes follow.
  std::optional<result_of<done>> end;
  std::set<group_id> left_out;
  /// Only the reader uses it.
  receiver_of<stop> source;
};

namespace {

using in_actor::task;

/// Fetches the snapshots of all groups, one after the other.
class backup_source_state {
public:
  using handle = receiver_of<wake, stop>;
  static constexpr const char* name = "raft.backup_source";

  backup_source_state(scheduled_actor* owner,
                      std::shared_ptr<stream::buffer> to, const actor& catalog,
                      std::vector<running_group> local)
    : self(owner),
      to_(std::move(to)),
      catalog_(actor_cast<in_catalog::node_handle>(catalog)),
      local_(std::move(local)) {
    post_self(self, wake{});
  }

  void on(wake) {
    run();
  }

  void on(stop) {
    self->quit();
  }

  scheduled_actor* self;

private:
  /// A slow reader holds up the backup instead of filling the memory.
  static constexpr size_t max_unread = 2 << 20;

  /// A reader that has stopped must not stop all messages. The rest of its backup fails.
  static constexpr timespan max_reader_pause = std::chrono::minutes(1);

  /// A group begins again when its snapshot is out of reach, as after an election.
  static constexpr int max_attempts = 4;

  task<> run() {
    auto result = co_await save_all();
    if (holds_)
      holds_->release_all();
    std::lock_guard guard{to_->mutex};
    if (result)
      to_->unread += file_.finish();
    to_->end = result;
    to_->changed.notify_all();
  }

  /// By the ids of the groups.
  using source_map = std::map<group_id, std::pair<saved_group, group_actor>>;

  task<result_of<source_map>> list_sources() {
    result_of<in_catalog::backup_sources> sources
      = in_catalog::backup_sources{};
    if (catalog_)
      sources = co_await in_actor::request(catalog_,
                                           in_catalog::get_backup_sources{});
    else if (local_.empty())
      co_return failure{errc::rejected, "this node runs no group"};
    if (!sources)
      co_return sources.error();
    has_senders_ = sources->has_senders;
    source_map result;
    for (auto& x : sources->all)
      result[x.first.id] = x;
    for (auto& x : local_)
      if (!catalog_ || x.id < in_catalog::own_group)
        result[x.id] = {saved_group{.id = x.id}, x.member};
    co_return result;
  }

  /// Groups that exchange no messages need no holds. So the backup begins without, and
  /// begins again when it meets a group that does.
  task<result_of<done>> save_all() {
    auto sources = co_await list_sources();
    if (!sources)
      co_return sources.error();
    // Clients limit the time until the first byte, and the first group may take minutes.
    pass_on(file_.begin());
    auto ok = co_await save_each(*sources);
    if (ok && needs_holds_) {
      needs_holds_ = false;
      holds_.emplace(self);
      ok = co_await hold_all(*sources);
      if (ok)
        ok = co_await save_each(*sources);
    }
    if (ok)
      co_await report_version();
    co_return ok;
  }

  task<result_of<done>> save_each(source_map& sources) {
    for (auto& x : sources) {
      auto ok = co_await save_or_name(x.second.first, x.second.second);
      if (!ok || needs_holds_)
        co_return ok;
      if (holds_)
        holds_->release(x.first);
    }
    co_return done{};
  }

  /// Also adds and holds the groups that were created meanwhile: they may have exchanged
  /// messages with the others before those were held.
  task<result_of<done>> hold_all(source_map& sources) {
    constexpr auto max_rounds = 20;
    auto next = std::exchange(sources, {});
    for (auto round = 0; round < max_rounds; ++round) {
      std::map<group_id, task<result_of<bool>>> asked;
      for (auto& x : next)
        if (sources.insert(x).second && x.second.first.problem.empty())
          asked.emplace(x.first, holds_.value().hold(x.first, x.second.second));
      auto is_closed = round > 0;
      for (auto& x : asked) {
        auto has_exchanged = co_await x.second;
        if (!has_exchanged)
          sources.at(x.first).first.problem = text_of(has_exchanged.error());
        if (!has_exchanged || *has_exchanged)
          is_closed = false;
      }
      if (is_closed) {
        for (auto& x : next)
          at_cut_.insert(x.first);
        co_return done{};
      }
      auto listed = co_await list_sources();
      if (!listed)
        co_return listed.error();
      next = std::move(*listed);
    }
    co_return failure{
      errc::overloaded,
      "groups are created faster than the backup can hold them"};
  }

  /// Lets the catalog warn before the program loses a version that this backup needs.
  task<> report_version() {
    in_catalog::report_backup report{UINT64_MAX};
    for (auto& [id, version] : versions_)
      if (id > in_catalog::own_group)
        report.version = std::min(report.version, version);
    // Without the report, the catalog only warns for longer.
    if (catalog_ && report.version > 0 && report.version < UINT64_MAX)
      std::ignore = co_await in_actor::request(catalog_, report);
  }

  static std::string text_of(const failure& x) {
    return std::string{to_string(x.code)} + ": " + x.text;
  }

  /// Fails only if the catalog does, since all further groups would then.
  task<result_of<done>> save_or_name(saved_group group, group_actor from) {
    for (auto attempt = 1; group.problem.empty(); ++attempt) {
      auto ok = co_await save(group, from);
      if (ok && holds_)
        ok = co_await holds_->confirm(group.id);
      // An earlier attempt may have written parts. The next pass replaces this record.
      if (ok && needs_holds_ && versions_.contains(group.id)) {
        group.problem = "its messages were not paused";
        write({group});
      }
      if (ok)
        co_return ok;
      if (attempt == max_attempts)
        group.problem = text_of(ok.error());
    }
    if (!group.name.empty() && from) {
      in_catalog::list question{group.name};
      auto listed = co_await in_actor::request(catalog_, question);
      if (!listed)
        co_return listed.error();
      auto is_removed = listed->empty() || listed->front().name != group.name;
      // The first messages of the cluster may have been sent during this backup.
      if (is_removed && !has_senders_) {
        auto again = co_await list_sources();
        if (!again)
          co_return again.error();
      }
      // Its last messages may have gone to a group that is saved already.
      needs_holds_ = is_removed && has_senders_ && !holds_;
      // A removed group is not missing, unless it was part of the cut: it cannot confirm that
      // it has sent nothing to the groups that are saved already. And if parts of it were
      // written, a record has to tell the reader that the rest will not come.
      if (is_removed && !at_cut_.contains(group.id)
          && !versions_.contains(group.id))
        co_return done{};
      if (is_removed)
        group.problem = "it was removed during the backup";
    }
    write({group});
    co_return done{};
  }

  task<result_of<done>> save(saved_group group, group_actor from) {
    snapshot_request wanted;
    while (!wanted.of || wanted.number < wanted.of->parts()) {
      for (auto since = now(self); is_far_ahead();) {
        if (holds_ && now(self) - since > max_reader_pause)
          holds_->release_all();
        co_await in_actor::sleep_for(self, std::chrono::milliseconds(5));
      }
      auto next = co_await fetch_snapshot_part(self, from, wanted);
      if (!next)
        co_return next.error();
      needs_holds_ = next->has_exchanged && !holds_;
      if (needs_holds_)
        break;
      // Keeps the first bound. Under load, no snapshot would reach one that moves on.
      wanted.at_least = next->at_least;
      wanted.of = next->of;
      if (wanted.of) {
        group.state = *wanted.of;
        write({group, wanted.number++, std::move(next->chunk)});
      } else if (now(self) > last_progress_ + max_wait_for_snapshot) {
        co_return failure{errc::overloaded, "its snapshot takes too long"};
      }
    }
    co_return done{};
  }

  bool is_far_ahead() const {
    std::lock_guard guard{to_->mutex};
    return to_->unread.size() >= max_unread;
  }

  void write(const part& x) {
    versions_[x.group.id] = x.group.problem.empty() ? x.group.state.version : 0;
    last_progress_ = now(self);
    // The last record of a group counts.
    if (std::lock_guard guard{to_->mutex}; x.group.problem.empty())
      to_->left_out.erase(x.group.id);
    else
      to_->left_out.insert(x.group.id);
    pass_on(file_.add(x));
  }

  void pass_on(std::string_view piece) {
    std::lock_guard guard{to_->mutex};
    to_->unread += piece;
    to_->changed.notify_all();
  }

  std::shared_ptr<stream::buffer> to_;
  /// None if the node has no catalog.
  in_catalog::node_handle catalog_;
  std::vector<running_group> local_;
  writer file_;
  /// The groups in the file, each with its version; zero if its state is missing.
  std::map<group_id, uint64_t> versions_;
  bool has_senders_ = false;
  bool needs_holds_ = false;
  std::optional<message_holds> holds_;
  /// The groups that existed when the last hold had been answered.
  std::set<group_id> at_cut_;
  time_point last_progress_ = now(self);
};

} // namespace

stream::stream(actor_system& sys, const running_groups& of)
  : buffer_(std::make_shared<buffer>()) {
  // In this order, so that no start or stop can slip in between.
  auto is_starting = of.is_starting();
  auto local = of.all();
  auto catalog = of.catalog();
  if (of.is_stopping())
    buffer_->end = failure{errc::no_leader, "this node is stopping"};
  else if (!catalog && (is_starting || of.find(in_catalog::own_group)))
    buffer_->end = failure{errc::no_leader,
                           "this node has not started its catalog yet"};
  else
    buffer_->source = spawn_at<backup_source_state>(
      sys, placement::scheduled, buffer_, catalog, std::move(local));
}

stream::~stream() {
  post_from_outside(std::exchange(buffer_->source, nullptr), stop{});
}

result_of<std::string> stream::read(timespan patience) {
  auto& x = *buffer_;
  std::unique_lock guard{x.mutex};
  if (patience > timespan{})
    x.changed.wait_for(guard, patience,
                       [&] { return x.end || !x.unread.empty(); });
  if (x.end && !*x.end)
    return x.end->error();
  return std::exchange(x.unread, {});
}

size_t stream::left_out() const {
  std::lock_guard guard{buffer_->mutex};
  return buffer_->left_out.size();
}

bool stream::has_ended() const {
  std::lock_guard guard{buffer_->mutex};
  return buffer_->end && *buffer_->end && buffer_->unread.empty();
}

} // namespace caf::raft::in_backup

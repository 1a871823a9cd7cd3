#include "kvnode/jobs/scrubber.hpp"

#include "kvnode/jobs/rebuild_turn.hpp"
#include "kvnode/jobs/store_jobs.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

constexpr auto scrub_poll_interval = 50ms;
constexpr auto scrub_snapshot_limit = 30min;

/// The role shortens the log after the snapshot is reported.
constexpr auto time_for_compaction = 500ms;

/// Damage must outlast so many: after one, a slow disk may not have shortened the log yet.
constexpr int snapshots_before_rebuild = 2;

constexpr auto pause_after_failure = 1min;

/// A member waits for its turn at least so long before it searches again.
constexpr auto least_wait_for_turn = 1min;

/// Has either one request open, or one timer.
class disk_scrubber {
public:
  using handle = raft::receiver_of<raft::outcome, raft::status_report,
                                   raft::stopped, job_alarm>;
  static constexpr const char* name = "kvnode.scrubber";

  disk_scrubber(caf::scheduled_actor* self, raft::group_actor group,
                scrubber_settings settings)
    : self_(self),
      group_(std::move(group)),
      cfg_(std::move(settings)) {
    // This also keeps the actor alive as long as the group.
    group_->attach_functor(
      [to = me()] { raft::post_from_outside(to, raft::stopped{}); });
    rest();
  }

  void on(job_alarm) {
    if (phase_ == phase::awaits_turn)
      ask_status();
    else if (auto found = cfg_.search())
      take(*found);
    else
      pause(scrub_poll_interval);
  }

  /// That of the snapshot, or of the handover, which may fail without harm.
  void on(const raft::outcome& x) {
    if (phase_ == phase::hands_over)
      return ask_status();
    if (x.code == raft::errc::none) {
      ++snapshots_;
      return pause(time_for_compaction);
    }
    cfg_.log.error("cannot take a snapshot to replace the damage: " + x.text);
    pause(std::min<raft::timespan>(cfg_.pause, pause_after_failure));
  }

  void on(const raft::status_report& x) {
    if (std::exchange(phase_, phase::awaits_turn) == phase::hands_over)
      // A handover may take long, and another member may have left meanwhile.
      is_dispensable(x.value) ? cfg_.rebuild(damage_)
                              : pause(scrub_poll_interval);
    else if (raft::now(self_) >= waits_until_)
      rest();
    else if (!turn_.has_come(x.value, std::chrono::system_clock::now()))
      pause(scrub_poll_interval);
    else if (x.value.role != raft::role_name::leader)
      cfg_.rebuild(damage_);
    else
      hand_over(x.value.symptoms.election_timeout);
  }

  void on(raft::stopped) {
    self_->quit();
  }

private:
  enum class phase { searches, awaits_turn, hands_over };

  void take(const search_result& found) {
    if (!found && found.error().code == raft::errc::outcome_unknown)
      return stay_undecided(found.error());
    auto is_intact = found && found->empty();
    cfg_.tell(!is_intact);
    if (std::exchange(was_damaged_, !is_intact) && is_intact)
      cfg_.log.warning("the damage is gone: the disk is intact again");
    // A bad sector ends the search. It raises the alert, but the files are not given
    // up for an error that may pass.
    if (!found)
      cfg_.log.error("cannot search the disk for damage: "
                     + found.error().text);
    if (!found || is_intact)
      return rest();
    if (snapshots_ == snapshots_before_rebuild)
      return await_turn(*found);
    if (snapshots_ == 0)
      cfg_.log.error(*found);
    if (!cfg_.repairs)
      return rest();
    raft::post(self_, group_,
               raft::request_snapshot{.time_left = scrub_snapshot_limit,
                                      .reply_to = me(),
                                      .replaces_log = true});
  }

  /// A search that has not seen everything neither raises the alert nor ends it.
  void stay_undecided(const raft::failure& why) {
    if (!was_damaged_)
      return rest();
    cfg_.log.warning("cannot tell yet whether the damage is gone: " + why.text);
    pause(std::min<raft::timespan>(cfg_.pause, pause_after_failure));
  }

  void await_turn(const std::string& damage) {
    cfg_.log.error(
      "a new snapshot has not replaced the damage. This member serves on, and "
      "gets its data anew as soon as the others are a majority without it. If "
      "they cannot be, take a backup now: this member may not start again");
    phase_ = phase::awaits_turn;
    damage_ = damage;
    turn_ = {};
    waits_until_ = raft::now(self_)
                   + std::max<raft::timespan>(cfg_.pause, least_wait_for_turn);
    pause(scrub_poll_interval);
  }

  void hand_over(raft::timespan limit) {
    phase_ = phase::hands_over;
    raft::post(self_, group_,
               raft::transfer_leadership{
                 .to = {}, .time_left = limit, .reply_to = me()});
  }

  void ask_status() {
    raft::post(self_, group_,
               raft::get_status{.reply_to = me(), .connections = true});
  }

  void rest() {
    phase_ = phase::searches;
    snapshots_ = 0;
    pause(cfg_.pause);
  }

  void pause(raft::timespan length) {
    raft::wake_at(self_, raft::now(self_) + length, job_alarm{});
  }

  handle me() const {
    return caf::actor_cast<handle>(self_);
  }

  caf::scheduled_actor* self_;
  raft::group_actor group_;
  scrubber_settings cfg_;
  phase phase_ = phase::searches;
  bool was_damaged_ = false;
  /// Those that were taken for the present damage.
  int snapshots_ = 0;
  /// The rest is for `awaits_turn`.
  std::string damage_;
  rebuild_turn turn_;
  raft::time_point waits_until_{};
};

} // namespace

void start_scrubber(const raft::group_actor& group,
                    scrubber_settings settings) {
  auto& sys = group.home_system();
  if (settings.pause > 0s)
    raft::spawn_at<disk_scrubber>(sys, raft::io_thread_if_any(sys), group,
                                  std::move(settings));
}

} // namespace kvnode

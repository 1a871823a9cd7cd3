#include "caf/raft/while_leading.hpp"

#include "caf/raft/alarm.hpp"
#include "caf/raft/core/work_lease.hpp"
#include "caf/raft/interfaces/actors.hpp"

#include <caf/send.hpp>

namespace caf::raft {

namespace {

/// Starts and stops the work of a leader as its lease says (core/work_lease).
class work_supervisor {
public:
  using handle = receiver_of<group_event, outcome, work_ended, stopped, wake>;
  static constexpr const char* name = "raft.work_supervisor";

  work_supervisor(scheduled_actor* self, leadership_source group,
                  leader_work make_work, timespan lease)
    : self_(self),
      group_(std::move(group)),
      make_work_(std::move(make_work)),
      lease_(std::min(lease, longest_wait)) {
    // This also keeps the actor alive as long as the group.
    group_->attach_functor([to = me_] { post_from_outside(to, stopped{}); });
    post(self_, group_, subscribe{me_});
  }

  ~work_supervisor() {
    stop_work();
  }

  void on(const group_event& x) {
    if (x.kind != group_event::kind_t::role)
      return;
    lease_.role_is(x.role == role_name::leader, x.term, now(self_));
    look();
  }

  void on(const outcome& x) {
    if (x.id != question_)
      return;
    lease_.answered(x.code == errc::none);
    look();
  }

  void on(work_ended) {
    if (!is_stopping_)
      done_for_ = works_for_;
    work_ = actor{};
    is_stopping_ = false;
    look();
  }

  void on(stopped) {
    self_->quit();
  }

  void on(wake msg) {
    if (alarm_.take(msg))
      look();
  }

private:
  /// Does what is due, and sets the timer for what comes next.
  void look() {
    auto time = now(self_);
    if (lease_.wants_confirmation(time)) {
      lease_.asked(time);
      post(self_, group_, confirm_leadership{++question_, me_});
    }
    auto term = lease_.may_work(time);
    if (work_ && term != works_for_)
      stop_work();
    else if (!work_ && term && term != done_for_)
      begin_work(term);
    if (auto next = lease_.next_change(time))
      alarm_.ring_by(self_, *next);
  }

  void begin_work(term_t term) {
    works_for_ = term;
    work_ = make_work_(term);
    if (work_)
      work_->attach_functor(
        [to = me_] { post_from_outside(to, work_ended{}); });
    else
      done_for_ = term;
  }

  void stop_work() {
    // Not with high priority: an actor that awaits a response would never get that.
    if (work_ && !std::exchange(is_stopping_, true))
      anon_send_exit(work_, exit_reason::user_shutdown);
  }

  scheduled_actor* self_;
  handle me_ = actor_cast<handle>(self_);
  leadership_source group_;
  leader_work make_work_;
  core::work_lease lease_;
  /// The last question whether this member still leads.
  request_id question_;
  /// The actor that works, or that was told to stop and has not ended yet.
  actor work_;
  bool is_stopping_ = false;
  term_t works_for_;
  /// The term in which the actor has ended by itself.
  term_t done_for_;
  alarm<wake> alarm_;
};

} // namespace

actor while_leading(const leadership_source& group, leader_work work,
                    timespan lease) {
  auto& sys = group.home_system();
  // The I/O thread is never busy for long.
  return actor_cast<actor>(spawn_at<work_supervisor>(
    sys, io_thread_if_any(sys), group, std::move(work), lease));
}

} // namespace caf::raft

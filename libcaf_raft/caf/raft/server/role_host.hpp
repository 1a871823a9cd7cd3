#pragma once

#include "caf/raft/core/raft_state.hpp"
#include "caf/raft/core/term_check.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/server/member_connections.hpp"
#include "caf/raft/server/role_context.hpp"
#include "caf/raft/server/server_setup.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <list>
#include <memory>
#include <utility>

namespace caf::raft {

/// The leader of the present term, as a member knows it.
class leader_contact {
public:
  /// The leader; none if it is not known.
  server_id id() const {
    return id_;
  }

  /// The leader is known.
  /// @param is_reachable Whether it is this member or a connected one.
  void found(server_id id, bool is_reachable, time_point now) {
    id_ = id;
    is_silent_ = !is_reachable;
    // An election that has failed proves nothing about the way to the same leader.
    auto is_same = std::exchange(last_found_, id) == id;
    if (!is_same || !is_unheard_ || !is_reachable)
      reached_ = is_reachable ? now : time_point::min();
  }

  /// The next tenure begins.
  void forget() {
    id_ = server_id{};
    is_unheard_ = false;
    sleeps_under_ = {};
    round_ = {};
  }

  /// A heartbeat lets this member fall asleep, or wakes it.
  /// @returns Whether it sleeps. A heartbeat that comes late does not let it.
  bool set_sleeps(server_id from, bool value, round_t round, time_point now) {
    wake(from, now);
    round_ = std::max(round_, round);
    if (value && round == round_)
      sleeps_under_ = from;
    return bool{sleeps_under_};
  }

  /// The member on whose node heartbeats the sleep relies; none while awake.
  server_id sleeps_under() const {
    return sleeps_under_;
  }

  /// Ends the sleep if it relies on the node heartbeats of this member, which have spoken
  /// for it until `last`.
  void wake(server_id member, time_point last) {
    if (member != sleeps_under_)
      return;
    sleeps_under_ = {};
    heard_ = std::max(heard_, last);
    reached_ = std::max(reached_, last);
  }

  /// A heartbeat says whether the leader hears this member. Call it before
  /// `heard`.
  void set_unheard(bool value) {
    is_unheard_ = value;
  }

  /// A message of the leader has arrived, perhaps before the role has named it.
  /// @param is_connected Whether there is a connection to it. Without one, the
  ///                     message may be the last one of a process that has
  ///                     ended.
  void heard(time_point now, bool is_connected) {
    heard_ = now;
    // On a new connection the leader cannot have heard us yet.
    if (is_connected && (is_silent_ || !is_unheard_))
      reached_ = now;
    is_silent_ &= !is_connected;
  }

  /// The connection to a member was lost.
  void lost(server_id member) {
    is_silent_ |= member == id_;
  }

  /// Whether the leader has sent nothing on its present connection. It may have
  /// restarted and lost its leadership, so nothing is forwarded to it.
  bool is_silent() const {
    return is_silent_;
  }

  /// Whether a leader other than `asking` was heard from within `timeout`.
  bool is_alive(server_id asking, time_point now, timespan timeout) const {
    return id_ && id_ != asking && (sleeps_under_ || now < heard_ + timeout);
  }

  /// Whether messages have not passed in both directions within `timeout`. A
  /// connection that is replaced sooner goes unnoticed.
  bool is_unreachable(time_point now, timespan timeout) const {
    return id_ && !sleeps_under_ && now >= reached_ + timeout;
  }

private:
  server_id id_;
  /// The same, but it outlasts `forget`.
  server_id last_found_;
  time_point heard_;
  /// When messages last passed in both directions.
  time_point reached_;
  bool is_silent_ = false;
  bool is_unheard_ = false;
  /// The leader while this member sleeps. The role may not have named it yet.
  server_id sleeps_under_;
  /// The newest round of its heartbeats.
  round_t round_;
};

/// How the next tenure begins.
struct next_tenure {
  /// The state of the last role.
  std::shared_ptr<role_handoff> from;
  core::role_kind role = core::role_kind::follower;
  term_t term;
  /// Whether the leader asked for this candidacy (§3.10).
  bool transfer = false;
};

/// Runs the roles of a member, one for each tenure, and decides which messages
/// of other members reach them.
///
/// A tenure begins with `start`. It ends by itself or with `end`, for example
/// when `check_term` has seen a newer term. Either way the role sends
/// `role_ended`, from which `ended` tells how the next tenure begins. Messages
/// that arrive between the two wait for the next role.
class role_host {
public:
  /// @param last The number before that of the first tenure.
  role_host(scheduled_actor* self, server_setup_ptr env, applier_actor applier,
            tenure_id last, machine_progress_ptr progress)
    : self_(self),
      env_(std::move(env)),
      applier_(std::move(applier)),
      tenure_(last),
      progress_(std::move(progress)) {
    if (env_->cfg.lease_duration == timespan::zero())
      return;
    lease_ = std::make_shared<shared_lease>();
    // Before a restart, this member may have pledged, even with a longer lease.
    pledged_until_ = now(self) + env_->cfg.election_timeout;
  }

  // -- the present tenure -----------------------------------------------------

  /// Whether there is a role. True also while it is ending.
  bool is_running() const {
    return static_cast<bool>(role_);
  }

  /// Whether `end` was called, and the next tenure has not begun.
  bool is_ending() const {
    return is_ending_;
  }

  core::role_kind kind() const {
    return kind_;
  }

  bool leads() const {
    return is_running() && kind_ == core::role_kind::leader;
  }

  term_t term() const {
    return term_;
  }

  leader_contact& leader() {
    return leader_;
  }

  const leader_contact& leader() const {
    return leader_;
  }

  /// Whether a message with this number comes from the present tenure.
  bool is_present(tenure_id number) const {
    return number == tenure_;
  }

  /// The lease of this member, if it leads.
  core::read_lease lease() const {
    return lease_ ? lease_->get() : core::read_lease{};
  }

  /// Call this before the role answers a heartbeat (core/read_lease.hpp).
  void pledge(time_point time) {
    pledged_until_ = std::max(pledged_until_, time + env_->cfg.lease_duration);
  }

  /// Sends a message to the role, if there is one.
  template <class T>
  void tell(T&& msg) const {
    post(self_, role_, std::forward<T>(msg));
  }

  // -- from one tenure to the next --------------------------------------------

  /// @param snapshot The newest snapshot that is stored here, or null.
  /// @param draw     A random number for the election timeout.
  /// @pre There is no role.
  void start(next_tenure next, const snapshot_head_ptr& snapshot,
             const member_connections& others, uint64_t draw);

  /// Ends the present tenure. The next role is a follower.
  void end() {
    is_ending_ = true;
    tell(end_role{});
  }

  /// The role has ended and returned its state.
  /// @pre `is_present(msg.tenure)`
  next_tenure ended(const role_ended& msg);

  /// Ends the last role: the member stops and does not need its state.
  void close();

  // -- messages of other members ----------------------------------------------

  /// Keeps a message for the next role if the present one is ending.
  /// @returns Whether it was moved or dropped.
  bool hold(message& msg);

  /// Checks the term of a message (§3.3). If that is newer than ours, ends the
  /// tenure and keeps the message for the next role.
  /// @pre There is a role, and it is not ending.
  core::term_verdict check_term(message& msg);

  /// Takes the messages that were kept, in their order.
  auto take_held() {
    return std::exchange(held_, {});
  }

private:
  scheduled_actor* self_;
  server_setup_ptr env_;
  applier_actor applier_;
  role_actor role_;
  core::role_kind kind_ = core::role_kind::follower;
  term_t term_;
  tenure_id tenure_;
  leader_contact leader_;
  /// Unlike `leader_`, this outlasts tenures: any message may bring a newer term.
  time_point pledged_until_ = time_point::min();
  std::shared_ptr<shared_lease> lease_;
  machine_progress_ptr progress_;
  bool is_ending_ = false;
  /// The newest term that was seen since the tenure was ended.
  term_t wanted_term_;
  std::list<message> held_;
};

} // namespace caf::raft

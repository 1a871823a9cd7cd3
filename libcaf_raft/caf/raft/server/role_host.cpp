#include "caf/raft/server/role_host.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/messages.hpp"
#include "caf/raft/core/quorum.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

namespace {

/// How many messages are kept between two roles. Messages that settle requests
/// are always kept, since they are sent only once.
constexpr size_t max_held = 4096;

} // namespace

// -- from one tenure to the next ----------------------------------------------

void role_host::start(next_tenure next, const snapshot_head_ptr& snapshot,
                      const member_connections& others, uint64_t draw) {
  CAF_RAFT_ASSERT(!is_running());
  auto& from = *next.from;
  auto is_new = !from.state->term;
  auto begun = core::start_tenure(std::move(*from.state), next.role, next.term,
                                  ++tenure_, snapshot);
  if (begun.is_log_replaced) {
    env_->say.info("the log is replaced by snapshot "
                   + to_string(snapshot->last));
    from.released = std::max(from.released, snapshot->last.index);
  }
  for (auto& write : begun.writes) {
    // A group's first write names its own members, for those who read the directory
    // while no member runs. They would assume the members of the cluster.
    if (is_new && env_->initial && !begun.state.log.base().index)
      write.base = log_base{entry_id{}, env_->initial, index_t{}};
    from.writes.sent(write.number, size_in_bytes(write.append), now(self_));
    env_->store(self_, std::move(write), now(self_));
  }
  *from.state = std::move(begun.state);
  auto is_repeated = std::exchange(kind_, begun.role) == begun.role;
  term_ = next.term;
  leader_.forget();
  is_ending_ = false;
  role_setup setup;
  setup.env = env_;
  setup.server = actor_cast<server_actor>(self_);
  setup.applier = applier_;
  setup.peers = others.peers();
  setup.connected = others.connected();
  setup.say = env_->say;
  setup.kind = kind_;
  setup.draw = draw;
  // Groups that cannot elect a leader must not hold up the elections of others.
  auto answers = [&](server_id id) {
    return id == env_->me.id || others.node_heartbeats_pass(id);
  };
  if (env_->limit.is_one_of_many() && kind_ != core::role_kind::follower
      && !is_repeated && core::is_quorum(from.state->members(), answers))
    setup.election = std::make_shared<running_election>(env_->elections);
  setup.handoff = std::move(next.from);
  setup.term_write = begun.term_write;
  setup.transfer = next.transfer;
  setup.lease = lease_;
  setup.progress = progress_;
  role_ = spawn_role(self_->system(), setup);
  post(self_, env_->disk, report_stored{env_->group, role_});
}

next_tenure role_host::ended(const role_ended& msg) {
  CAF_RAFT_ASSERT(is_present(msg.tenure));
  // The old role returns the messages that it has received since it ended, and
  // quits.
  tell(end_role{});
  role_ = nullptr;
  if (msg.unread)
    held_.push_front(std::move(*msg.unread));
  auto own = msg.handoff->state->term;
  auto newer = std::exchange(wanted_term_, term_t{});
  if (newer > own)
    return {msg.handoff, core::role_kind::follower, newer, msg.transfer};
  auto term = msg.next == core::role_kind::candidate ? own + 1 : own;
  return {msg.handoff, msg.next, term, msg.transfer};
}

void role_host::close() {
  tell(end_role{});
  role_ = nullptr;
  kind_ = core::role_kind::follower;
  is_ending_ = false;
  leader_.forget();
  // The `role_ended` of this role is not of the present tenure any more.
  ++tenure_;
}

// -- messages of other members ------------------------------------------------

bool role_host::hold(message& msg) {
  if (!is_ending_)
    return false;
  if (held_.size() < max_held || core::settles_requests(msg))
    held_.push_back(std::move(msg));
  return true;
}

core::term_verdict role_host::check_term(message& msg) {
  auto time = now(self_);
  if (time < pledged_until_ && core::breaks_pledge(msg))
    return core::term_verdict::refuse;
  auto is_alive = leads()
                  || leader_.is_alive(core::sender_of(msg).id, time,
                                      env_->cfg.election_timeout);
  auto result = core::check_term(term_, tenure_, msg, is_alive);
  if (result == core::term_verdict::newer_term) {
    wanted_term_ = std::max(wanted_term_, core::term_of(msg));
    end();
    held_.push_front(std::move(msg));
  }
  return result;
}

} // namespace caf::raft

#include "caf/raft/net/peer_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace caf::raft {

namespace {

constexpr timespan first_delay = std::chrono::milliseconds(50);
constexpr timespan longest_delay = std::chrono::seconds(1);

/// A connection that lasted this long resets the delay between attempts.
constexpr timespan lasting = std::chrono::seconds(1);

/// Whether the other side must get the new hello at once.
bool must_be_told(const hello& before, hello after) {
  after.newest_configuration = before.newest_configuration;
  return after != before;
}

std::vector<std::string> addresses_of(const peer_state::setup& env) {
  std::vector<std::string> result{env.address};
  result.insert(result.end(), env.other_addresses.begin(),
                env.other_addresses.end());
  return result;
}

} // namespace

peer_state::peer_state(scheduled_actor* self, setup env)
  : self_(self),
    env_(std::move(env)),
    addresses_(addresses_of(env_), handshake_timeout),
    rng_(env_.seed) {
  env_.me.to = env_.id;
  dial();
}

void peer_state::on(const send_frame& msg) {
  if (msg.has_types)
    types_.push_back(msg);
  if (!up_)
    return;
  env_.traffic->sent_bytes += msg.frame->size;
  post(self_, connection_, msg);
}

void peer_state::on(const drop_group& msg) {
  std::erase_if(types_, [&](auto& x) { return x.group == msg.group; });
}

void peer_state::on(const link_up& msg) {
  if (outdated_)
    return;
  up_ = true;
  seen_ = false;
  for (auto& x : types_)
    post(self_, connection_, x);
  up_since_ = now(self_);
  addresses_.on_answer();
  post(self_, env_.owner,
       peer_link_changed{.id = env_.id,
                         .peer = me(),
                         .connected = true,
                         .remote = msg.remote,
                         .cluster = msg.cluster,
                         .release = msg.release,
                         .address = addresses_.current(),
                         .tls_problem = msg.tls_problem});
}

void peer_state::on(clock_compared msg) {
  if (up_)
    post(self_, env_.owner, peer_clock_changed{env_.id, me(), msg.offset});
}

void peer_state::on(const link_down& msg) {
  if (msg.next_is_plain) {
    outdated_ = false;
    return dial();
  }
  connection_ = nullptr;
  env_.traffic->failures += outdated_ ? 0 : 1;
  auto lasted = up_ && now(self_) - up_since_ >= lasting;
  auto was_up = std::exchange(up_, false);
  post(self_, env_.owner,
       peer_link_changed{.id = env_.id,
                         .peer = me(),
                         .reason = msg.reason,
                         .refused = msg.refused,
                         .address = addresses_.current(),
                         .is_web_server = msg.is_web_server});
  if (!outdated_ && !was_up && addresses_.on_failure(now(self_)))
    return dial();
  addresses_.restart();
  auto was_seen = std::exchange(seen_, false);
  failures_ = lasted || was_seen ? 0 : failures_ + 1;
  if (std::exchange(outdated_, false) || was_seen)
    dial();
  else
    dial_later(was_up ? now(self_) : dialled_at_);
}

void peer_state::on(const new_hello& msg) {
  auto before = std::exchange(env_.me, msg.content);
  env_.me.to = env_.id;
  if (!connection_ || outdated_ || !must_be_told(before, env_.me))
    return;
  outdated_ = true;
  post(self_, connection_, stop{});
}

void peer_state::on(peer_seen) {
  if (connection_) {
    seen_ = !up_;
    return;
  }
  failures_ = 0;
  dial();
}

void peer_state::on(wake msg) {
  if (msg.generation != timer_)
    return;
  if (!connection_) {
    dial();
  } else if (!up_ && !outdated_) {
    // Not `stop`: the address has failed, so that the connection begins with
    // another one of the same name next time.
    post(self_, connection_, wake{handshake_timer});
  }
}

void peer_state::on(stop) {
  post(self_, connection_, stop{});
  self_->quit();
}

void peer_state::dial() {
  ++timer_;
  dialled_at_ = now(self_);
  if (auto end = addresses_.begin(dialled_at_))
    wake_at(self_, *end, wake{timer_});
  connection_ = env_.net->connect(addresses_.current(), env_.me, me());
}

/// @param since When the pause began. After a failed attempt, that is the start
///              of the attempt: one that timed out was long enough.
void peer_state::dial_later(time_point since) {
  ++timer_;
  wake_at(self_, std::max(now(self_), since + next_delay()), wake{timer_});
}

peer_actor peer_state::me() const {
  return actor_cast<peer_actor>(self_);
}

/// The delay doubles with each failure. It is drawn from the upper half of the
/// result, so that members do not all connect at the same time.
timespan peer_state::next_delay() {
  auto doublings = std::min(failures_, 10u);
  auto delay = std::min(first_delay * (1 << doublings) / 2, longest_delay);
  auto half = static_cast<uint64_t>(delay.count() / 2);
  return timespan{static_cast<int64_t>(half + rng_() % half)};
}

} // namespace caf::raft

#include "caf/raft/server/member_shutdown.hpp"

namespace caf::raft {

void member_shutdown::add_listener(const stop_listener& who, time_point limit) {
  limit_ = listeners_.empty() ? limit : std::min(limit_, limit);
  listeners_.push_back(who);
}

/// A shutdown notice that this leader has sent as a follower is void: it accepts
/// the waiting requests and commits them first.
void member_shutdown::transfer_leadership() {
  unacknowledged_.reset();
  notice_limit_ = time_point::max();
  // Members that all stop would pass the leadership around until their time is up.
  constexpr int max_transfers = 3;
  if (++transfers_ > max_transfers)
    return transfer_failed();
  roles_.tell(
    request_transfer{env_.me, roles_.term(), request_id{}, server_id{}});
}

void member_shutdown::stop_waiting_for(server_id id) {
  if (unacknowledged_)
    unacknowledged_->erase(id);
}

bool member_shutdown::advance(time_point now, bool clients_wait,
                              term_t stored_term) {
  if (now >= deadline())
    return true;
  if (roles_.is_ending() || clients_wait)
    return false;
  if (!roles_.leads())
    return announce(now, stored_term);
  if (!has_no_successor_)
    return false;
  if (others_.connected().empty())
    return true;
  // Only a member that does not lead can send the notice. It must not be elected
  // again for requests that arrive meanwhile.
  roles_.end();
  limit_notice(now);
  return false;
}

/// Sends the shutdown notice to all connected members, once.
/// @returns True if all have acknowledged it.
bool member_shutdown::announce(time_point now, term_t stored_term) {
  if (!unacknowledged_) {
    unacknowledged_ = roles_.is_running() ? others_.connected()
                                          : std::set<server_id>{};
    for (auto id : *unacknowledged_)
      others_.send(id, shutdown_notice{env_.me, newest_term_left(stored_term)});
    // A suspended member does not answer.
    limit_notice(now);
  }
  return unacknowledged_->empty();
}

/// Returns the newest term that this member certainly does not lead from now
/// on: a candidate may still be elected, and after a crash a term that is not
/// durable may begin again.
term_t member_shutdown::newest_term_left(term_t stored_term) const {
  auto is_candidate = roles_.kind() == core::role_kind::candidate;
  return std::min(is_candidate ? roles_.term() - 1 : roles_.term(),
                  stored_term);
}

void member_shutdown::limit_notice(time_point now) {
  notice_limit_ = std::min(notice_limit_, now + env_.cfg.election_timeout);
}

} // namespace caf::raft

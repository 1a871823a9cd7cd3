#include "caf/raft/cluster/heartbeat_repeater.hpp"

#include <algorithm>
#include <variant>

namespace caf::raft {

void heartbeat_repeater::on_message(const envelope& msg) {
  since_.reset();
  if (std::holds_alternative<heartbeat>(msg.body)
      || std::holds_alternative<heartbeat_result>(msg.body))
    newest_.insert_or_assign(msg.group, msg.body);
  else if (auto* answer = std::get_if<append_result>(&msg.body))
    on_follower(msg.group, answer->from, answer->term, answer->tenure);
  else if (auto* vote = std::get_if<vote_result>(&msg.body);
           vote != nullptr && vote->granted && !vote->pre_vote)
    // An elected candidate leads in its next tenure.
    on_follower(msg.group, vote->from, vote->term, ++tenure_id{vote->tenure});
  else if (std::holds_alternative<shutdown_notice>(msg.body)
           || std::holds_alternative<request_vote>(msg.body))
    // The member neither leads nor follows any more.
    newest_.erase(msg.group);
}

void heartbeat_repeater::on_follower(group_id group,
                                     const member_identity& from, term_t term,
                                     tenure_id leading) {
  auto& newest = newest_[group];
  auto* known = std::get_if<heartbeat_result>(&newest);
  if (known == nullptr || known->tenure != leading)
    newest = heartbeat_result{from, term, leading, {}};
}

std::vector<envelope> heartbeat_repeater::on_partial_message(time_point now) {
  std::vector<envelope> result;
  if (!since_)
    since_ = now;
  if (now - *since_ < interval)
    return result;
  since_ = now;
  auto next = newest_.upper_bound(last_);
  for (auto n = std::min(newest_.size(), max_at_once); n > 0; --n) {
    if (next == newest_.end())
      next = newest_.begin();
    result.push_back({next->first, next->second});
    last_ = next->first;
    ++next;
  }
  return result;
}

} // namespace caf::raft

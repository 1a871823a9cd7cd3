#include "caf/raft/server/member_shutdown.hpp"

#include "caf/raft/data/deadline.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft {

// -- requests -----------------------------------------------------------------

bool member_shutdown::request(const stop_group& msg, time_point now) {
  auto limit = deadline_of(now, msg.time_left, timespan{});
  auto is_first = listeners_.empty();
  listeners_.push_back(msg.reply_to);
  if (is_first) {
    last_deadline_ = limit;
    deadline_ = limit;
  } else {
    last_deadline_ = std::min(last_deadline_, limit);
    deadline_ = std::min(*deadline_, limit);
  }
  return is_first;
}

void member_shutdown::begin_as_removed(time_point deadline) {
  last_deadline_ = deadline;
  deadline_ = deadline;
}

void member_shutdown::end_by(time_point limit) {
  deadline_ = std::min(*deadline_, limit);
}

std::vector<stop_listener> member_shutdown::finish() {
  deadline_.reset();
  unacknowledged_.clear();
  return std::exchange(listeners_, {});
}

// -- leadership ---------------------------------------------------------------

void member_shutdown::leads() {
  is_announced_ = false;
  deadline_ = last_deadline_;
}

// -- notices ------------------------------------------------------------------

bool member_shutdown::announce(const std::set<server_id>& to,
                               time_point deadline) {
  if (std::exchange(is_announced_, true))
    return false;
  unacknowledged_ = to;
  end_by(deadline);
  return true;
}

void member_shutdown::left(server_id id, term_t term) {
  auto& last = left_in_[id];
  last = std::max(last, term);
}

bool member_shutdown::has_left(server_id id, term_t term) const {
  auto i = left_in_.find(id);
  return i != left_in_.end() && i->second >= term;
}

} // namespace caf::raft

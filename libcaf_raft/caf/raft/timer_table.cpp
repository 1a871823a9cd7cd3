#include "caf/raft/timer_table.hpp"

#include <algorithm>

namespace caf::raft::in_machine {

timer_key timer_table::at(wall_time due, bytes command) {
  set(last_ + 1, {.due = due, .command = std::move(command)});
  return last_;
}

timer_key timer_table::when_gone(as_client::session_id client, bytes command) {
  set(last_ + 1, {.client = client, .command = std::move(command)});
  return last_;
}

bool timer_table::cancel(timer_key key) {
  auto found = timers_.extract(key);
  if (!found)
    return false;
  by_time_.erase({found.mapped().due, key});
  by_client_.erase({found.mapped().client, key});
  return true;
}

void timer_table::clear() {
  timers_.clear();
  loaded();
}

void timer_table::set(timer_key key, timer x) {
  cancel(key);
  last_ = std::max(last_, key);
  by_time_.emplace(x.due, key);
  timers_.emplace(key, std::move(x));
}

void timer_table::visit(const session_test& is_open,
                        const std::function<bool(timer_key, const timer&)>& f) {
  for (auto i = by_time_.begin(); i != by_time_.end();) {
    auto key = i->second;
    auto& x = timers_.at(key);
    if (is_open(x.client)) {
      by_client_.emplace(x.client, key);
      i = by_time_.erase(i);
    } else if (f(key, x)) {
      ++i;
    } else {
      return;
    }
  }
}

void timer_table::session_ended(as_client::session_id id) {
  auto i = by_client_.lower_bound({id, timer_key{}});
  for (; i != by_client_.end() && i->first == id; i = by_client_.erase(i))
    by_time_.emplace(timers_.at(i->second).due, i->second);
}

bool timer_table::take(timer_key key, wall_time now,
                       const session_test& is_open) {
  auto i = timers_.find(key);
  if (i == timers_.end() || i->second.due > now || is_open(i->second.client))
    return false;
  return cancel(key);
}

void timer_table::loaded() {
  by_time_.clear();
  by_client_.clear();
  for (auto& [key, x] : timers_)
    by_time_.emplace(x.due, key);
}

} // namespace caf::raft::in_machine

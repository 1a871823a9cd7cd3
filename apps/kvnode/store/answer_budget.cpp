#include "kvnode/store/answer_budget.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace kvnode {

namespace {

size_t hash_of_command(caf::raft::bytes_view payload) {
  return std::hash<std::string_view>{}(caf::raft::as_text(payload));
}

} // namespace

size_t answer_budget::begin_command(caf::raft::bytes_view payload) {
  auto hash = hash_of_command(payload);
  std::lock_guard guard{mutex_};
  ++commands_[hash];
  return hash;
}

void answer_budget::end_command(size_t hash) {
  std::lock_guard guard{mutex_};
  if (--commands_.at(hash) == 0)
    commands_.erase(hash);
}

bool answer_budget::is_awaited(caf::raft::bytes_view payload) {
  auto hash = hash_of_command(payload);
  std::lock_guard guard{mutex_};
  return commands_.contains(hash);
}

bool answer_budget::take(size_t size, caf::raft::request_kind kind,
                         caf::raft::time_point now) {
  std::lock_guard guard{mutex_};
  auto limit = kind == caf::raft::request_kind::command ? 2 * limit_ : limit_;
  if (used(now) >= limit) {
    ++refusals_;
    return false;
  }
  underway_.push_back({size, now + lifetime_});
  sum_ += size;
  return true;
}

bool answer_budget::has_room(caf::raft::time_point now) {
  std::lock_guard guard{mutex_};
  return used(now) < limit_;
}

size_t answer_budget::used(caf::raft::time_point now) {
  for (; !underway_.empty() && underway_.front().ends <= now;
       underway_.pop_front())
    sum_ -= underway_.front().size;
  return sum_ + (unread_ ? unread_() : 0);
}

void answer_budget::give_back(size_t size) {
  std::lock_guard guard{mutex_};
  auto found = std::find_if(underway_.begin(), underway_.end(),
                            [&](auto& x) { return x.size == size; });
  if (found == underway_.end())
    return;
  underway_.erase(found);
  sum_ -= size;
}

void answer_budget::count_unread(std::function<size_t()> unread) {
  std::lock_guard guard{mutex_};
  unread_ = std::move(unread);
}

} // namespace kvnode

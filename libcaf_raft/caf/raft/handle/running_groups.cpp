#include "caf/raft/running_groups.hpp"

#include <utility>

namespace caf::raft {

std::vector<running_group> running_groups::all() const {
  std::lock_guard guard{mutex_};
  std::vector<running_group> result;
  result.reserve(all_.size());
  for (auto& [id, x] : all_)
    result.push_back(x);
  return result;
}

size_t running_groups::size() const {
  std::lock_guard guard{mutex_};
  return all_.size();
}

std::optional<running_group> running_groups::first() const {
  std::lock_guard guard{mutex_};
  if (all_.empty())
    return std::nullopt;
  return all_.begin()->second;
}

std::optional<running_group> running_groups::find(group_id id) const {
  std::lock_guard guard{mutex_};
  auto i = all_.find(id);
  if (i == all_.end())
    return std::nullopt;
  return i->second;
}

std::optional<running_group> running_groups::find(std::string_view name) const {
  std::lock_guard guard{mutex_};
  for (auto& [id, x] : all_)
    if (!name.empty() && x.name == name)
      return x;
  return std::nullopt;
}

actor running_groups::catalog() const {
  std::lock_guard guard{mutex_};
  return catalog_;
}

std::shared_ptr<const in_catalog::overview> running_groups::overview() const {
  std::lock_guard guard{mutex_};
  return overview_;
}

bool running_groups::is_catalog_blocked() const {
  std::lock_guard guard{mutex_};
  return call_since_
         && std::chrono::steady_clock::now() - *call_since_
              >= std::chrono::seconds(10);
}

bool running_groups::has_catalog_ended() const {
  std::lock_guard guard{mutex_};
  return has_catalog_ended_;
}

bool running_groups::is_starting() const {
  std::lock_guard guard{mutex_};
  return is_starting_;
}

bool running_groups::is_stopping() const {
  std::lock_guard guard{mutex_};
  return is_stopping_;
}

void running_groups::set_stopping() {
  std::lock_guard guard{mutex_};
  is_stopping_ = true;
}

void running_groups::set_starting(bool x) {
  std::lock_guard guard{mutex_};
  is_starting_ = x;
}

void running_groups::set_call(
  std::optional<std::chrono::steady_clock::time_point> since) {
  std::lock_guard guard{mutex_};
  call_since_ = since;
}

void running_groups::set_catalog(actor x) {
  std::lock_guard guard{mutex_};
  std::swap(catalog_, x);
  has_catalog_ended_ = false;
}

void running_groups::set_catalog_ended() {
  std::lock_guard guard{mutex_};
  has_catalog_ended_ = true;
}

void running_groups::set_overview(
  std::shared_ptr<const in_catalog::overview> x) {
  std::lock_guard guard{mutex_};
  std::swap(overview_, x);
}

void running_groups::add(running_group x) {
  std::lock_guard guard{mutex_};
  std::swap(all_[x.id], x);
}

// The last handle of an actor may end it, which calls `remove`. So handles are released
// without the lock.

void running_groups::remove(group_id id, actor_id member) {
  std::unique_lock guard{mutex_};
  if (member != 0 && all_.contains(id) && all_.at(id).member.id() != member)
    return;
  auto removed = all_.extract(id);
  guard.unlock();
}

void running_groups::clear() {
  set_catalog({});
  std::unique_lock guard{mutex_};
  auto removed = std::exchange(all_, {});
  guard.unlock();
}

} // namespace caf::raft

#include "caf/raft/server/message_directory.hpp"

namespace caf::raft {

void message_directory::add(message_receiver x) {
  auto member = std::exchange(x.member, nullptr);
  std::lock_guard guard{mutex_};
  groups_[x.id] = {x, actor_cast<weak_actor_ptr>(member)};
}

std::vector<message_receiver> message_directory::all() const {
  std::unique_lock guard{mutex_};
  auto listed = groups_;
  guard.unlock();
  std::vector<message_receiver> result;
  for (auto& x : listed)
    if (auto found = find(x.first))
      result.push_back(*found);
  return result;
}

result_of<message_receiver> message_directory::find(group_id id) const {
  // Outlives the lock, since the last handle of a server destroys its courier.
  message_receiver result;
  std::lock_guard guard{mutex_};
  if (auto i = groups_.find(id); i != groups_.end()) {
    result = i->second.first;
    result.member = actor_cast<group_actor>(i->second.second.lock());
  }
  if (!is_reachable(result))
    return failure{errc::rejected, "this node runs no member of that group"};
  return result;
}

void message_directory::set_catalog(const receiver_of<find_receiver>& x) {
  std::lock_guard guard{mutex_};
  catalog_ = actor_cast<weak_actor_ptr>(x);
}

receiver_of<find_receiver> message_directory::catalog() const {
  std::lock_guard guard{mutex_};
  return actor_cast<receiver_of<find_receiver>>(catalog_.lock());
}

} // namespace caf::raft

#include "caf/raft/remote/link_clients.hpp"

#include <algorithm>
#include <iterator>

namespace caf::raft {

void link_clients::add(routed_requests& msg) {
  // Clients do not say when they end. A sweep at each doubling costs constant time for each.
  if (clients_.size() > 2 * clients_alive_) {
    std::erase_if(clients_, [](auto& x) { return !x.second.lock(); });
    clients_alive_ = clients_.size();
  }
  auto number = seed_ + msg.reply_to.id();
  if (auto& known = clients_[number]; !known)
    known = actor_cast<weak_actor_ptr>(msg.reply_to);
  for (auto& x : msg.all)
    x.handle = number;
  if (waiting_.empty()) {
    post_self(self_, forward_waiting{});
    waiting_ = std::move(msg.all);
  } else {
    std::move(msg.all.begin(), msg.all.end(), std::back_inserter(waiting_));
  }
}

/// The answers of a group come in a row, so each row becomes one message.
void link_clients::deliver(std::vector<remote_answer> all) {
  for (auto first = all.begin(); first != all.end();) {
    auto last = std::find_if(first, all.end(), [&](auto& x) {
      return x.handle != first->handle;
    });
    if (auto i = clients_.find(first->handle); i != clients_.end())
      post(
        self_, actor_cast<receiver_of<routed_answers>>(i->second.lock()),
        routed_answers{{std::move_iterator{first}, std::move_iterator{last}}});
    first = last;
  }
}

} // namespace caf::raft

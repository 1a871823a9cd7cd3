#pragma once

#include "caf/raft/client.hpp"

#include <vector>

namespace caf::raft {

/// The subscribers to the events of a group.
class event_subscribers {
public:
  explicit event_subscribers(scheduled_actor* self) : self_(self) {
    // nop
  }

  /// Adds a subscriber without telling it anything.
  void add(const subscribe& msg) {
    // An idle group publishes nothing, so this is where it forgets ended subscribers.
    if (all_.size() == all_.capacity())
      std::erase_if(all_, [](const weak_actor_ptr& x) { return !x.lock(); });
    all_.push_back(actor_cast<weak_actor_ptr>(msg.who));
  }

  /// @param now The present state, which is sent as one event of each kind.
  void add(const subscribe& msg, group_event now) {
    add(msg);
    for (auto kind : {group_event::kind_t::role, group_event::kind_t::leader,
                      group_event::kind_t::commit}) {
      now.kind = kind;
      post(self_, msg.who, now);
    }
  }

  void publish(const group_event& event) {
    std::erase_if(all_, [&](const weak_actor_ptr& x) {
      auto subscriber = actor_cast<strong_actor_ptr>(x);
      if (subscriber)
        post(self_, actor_cast<subscriber_actor>(subscriber), event);
      return !subscriber;
    });
  }

  /// Returns those that have not ended.
  std::vector<subscriber_actor> alive() const {
    std::vector<subscriber_actor> result;
    for (auto& x : all_)
      if (auto subscriber = x.lock())
        result.push_back(actor_cast<subscriber_actor>(subscriber));
    return result;
  }

private:
  scheduled_actor* self_;
  /// Weak references: a subscription ends with its subscriber.
  std::vector<weak_actor_ptr> all_;
};

} // namespace caf::raft

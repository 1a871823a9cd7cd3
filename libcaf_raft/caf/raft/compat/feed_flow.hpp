#pragma once

// Feeds (feed.hpp) as observables of `caf::flow`, which only CAF 1.x has.

#include "caf/raft/feed.hpp"

#if CAF_MAJOR_VERSION >= 1

#  include <caf/async/spsc_buffer.hpp>
#  include <caf/flow/multicaster.hpp>
#  include <caf/scheduled_actor/flow.hpp>

#  include <memory>
#  include <utility>
#  include <variant>

/// Defined if this header has its functions.
#  define CAF_RAFT_HAS_FLOW 1

namespace caf::raft {

namespace detail {

/// Puts the messages of a feed into a flow. The feed waits for the answer to its
/// last message, and gets it when the flow has taken all of them.
template <class Item>
class flow_bridge {
public:
  explicit flow_bridge(event_based_actor* self) : self_(self), items_(self) {
    // nop
  }

  flow::multicaster<Item>& items() {
    return items_;
  }

  caf::result<void> push(const Item& x) {
    ++untaken_;
    // Only the last message is a request: other promises are empty.
    handled_ = self_->make_response_promise();
    items_.push(x);
    return delegated<void>{};
  }

  void on_taken() {
    if (--untaken_ == 0 && handled_.pending())
      handled_.deliver();
  }

private:
  event_based_actor* self_;
  flow::multicaster<Item> items_;
  size_t untaken_ = 0;
  response_promise handled_;
};

/// Returns the flow, and the actor that is to subscribe to the feed. That actor
/// ends with the flow.
/// @param gap_handler Gets the bridge, and returns a handler.
template <class Item, class F>
std::pair<flow::observable<Item>, actor>
bridge_to_flow(scheduled_actor* observer, F gap_handler) {
  auto [pull, push] = async::make_spsc_buffer_resource<Item>();
  auto run = [to = push, gap_handler](event_based_actor* self) -> behavior {
    auto bridge = std::make_shared<flow_bridge<Item>>(self);
    bridge->items()
      .as_observable()
      .do_on_next([weak = std::weak_ptr{bridge}](const Item&) {
        if (auto x = weak.lock())
          x->on_taken();
      })
      .do_finally([self] { self->unbecome(); })
      .subscribe(to);
    return {
      [bridge](const applied_command& x) { return bridge->push(x); },
      gap_handler(bridge),
      [bridge](const as_client::feed_ended& x) {
        bridge->items().abort(make_group_error(x.reason.code, x.reason.text));
      },
    };
  };
  auto subscriber = observer->system().spawn(std::move(run));
  return {observer->make_observable().from_resource(std::move(pull)),
          std::move(subscriber)};
}

} // namespace detail

namespace as_client {

/// The state in a flow. It includes exactly the commands up to `last`.
template <class Answer>
struct observed_state {
  index_t last;
  /// Shared, since flows copy their items.
  std::shared_ptr<const Answer> value;
};

/// The items of `observe_commands`.
using command_or_gap = std::variant<applied_command, commands_compacted>;

/// The items of `observe_state`.
template <class Answer>
using command_or_state = std::variant<applied_command, observed_state<Answer>>;

/// Returns what `subscribe_applied` sends as an observable of `self`, for one
/// observer. Commands are fetched only as fast as that asks for them. When the feed
/// ends, the flow fails with an error for `failure_of`.
inline flow::observable<command_or_gap>
observe_commands(scheduled_actor* self, const feed_source& group,
                 index_t from) {
  auto [items, who] = detail::bridge_to_flow<command_or_gap>(
    self, [](auto bridge) {
      return [bridge](const commands_compacted& x) { return bridge->push(x); };
    });
  follow_commands(group, who, from);
  return std::move(items);
}

/// The same for what `follow_state` sends.
template <class Machine, class Query>
auto observe_state(scheduled_actor* self, const group_of<Machine>& group,
                   const Query& state, index_t from = {}) {
  using answer = typename typed_machine<Machine>::template answer_type<Query>;
  using item = command_or_state<answer>;
  auto [items, who] = detail::bridge_to_flow<item>(self, [](auto bridge) {
    return [bridge](applied_state at, answer& x) {
      return bridge->push(observed_state<answer>{
        at.last, std::make_shared<const answer>(std::move(x))});
    };
  });
  follow_state<Machine>(group, who, state, from);
  return std::move(items);
}

} // namespace as_client

} // namespace caf::raft

#endif

#include "caf/raft/net/resolver_actor.hpp"

#include "caf/raft/cluster/name_table.hpp"

#include <memory>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace caf::raft {

namespace {

class resolver_state {
public:
  using handle = resolver_actor;
  static constexpr const char* name = "raft.resolver";

  resolver_state(scheduled_actor* self, lookup_function look_up)
    : self_(self),
      look_up_(std::move(look_up)) {
    way_back_->resolver = actor_cast<resolver_actor>(self);
  }

  ~resolver_state() {
    std::lock_guard guard{way_back_->mutex};
    way_back_->resolver = nullptr;
  }

  void on(const resolve_name& msg) {
    auto until = msg.patience ? now(self_) + *msg.patience : time_point::max();
    waiting_.push_back({msg, until});
    if (msg.patience)
      wake_at(self_, until, wake{});
    names_.want(msg.address);
    begin_lookups();
  }

  void on(const name_looked_up& msg) {
    names_.on_result(msg.address, msg.found);
    answer_if([&](auto& x) { return x.request.address == msg.address; });
    begin_lookups();
  }

  void on(const address_tried& msg) {
    names_.on_tried(msg.name, msg.address, msg.answered);
  }

  void on(wake) {
    answer_if([time = now(self_)](auto& x) { return x.until <= time; });
  }

  void on(stop) {
    self_->quit();
  }

private:
  struct waiting_request {
    resolve_name request;
    time_point until;
  };

  /// Shared with the threads of lookups, which may outlive the actor system.
  struct way_back {
    std::mutex mutex;
    /// None once it has ended.
    resolver_actor resolver;
  };

  void begin_lookups() {
    while (auto next = names_.next_lookup()) {
      auto run = [look_up = look_up_, to = way_back_, address = *next] {
        name_looked_up result{address, look_up(address)};
        std::lock_guard guard{to->mutex};
        post_from_outside(to->resolver, std::move(result));
      };
      try {
        std::thread{run}.detach();
      } catch (const std::system_error& ex) {
        auto text = std::string{"cannot start a thread: "} + ex.what();
        post_self(self_,
                  name_looked_up{*next, failure{errc::overloaded, text}});
      }
    }
  }

  template <class Predicate>
  void answer_if(Predicate due) {
    for (auto& x : waiting_)
      if (auto& address = x.request.address; due(x))
        post(self_, x.request.reply_to,
             name_resolved{address, names_.order_of(address),
                           names_.problem_with(address)});
    std::erase_if(waiting_, due);
  }

  scheduled_actor* self_;
  lookup_function look_up_;
  name_table names_;
  std::vector<waiting_request> waiting_;
  std::shared_ptr<way_back> way_back_ = std::make_shared<way_back>();
};

} // namespace

resolver_actor spawn_resolver(actor_system& sys, lookup_function look_up) {
  return spawn_at<resolver_state>(sys, placement::io_thread,
                                  std::move(look_up));
}

} // namespace caf::raft

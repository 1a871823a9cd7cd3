// Busy actors on the I/O thread, and messages from other threads.

#include "fixtures/net_support.hpp"

#include "caf/raft/compat/paced_messages.hpp"
#include "caf/raft/node.hpp"

#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <doctest/doctest.h>

#include <functional>
#include <future>

using namespace caf::raft;
using namespace net;

namespace {

using last_words = event_queue<stopped>;

/// Sends itself messages without end until it gets `stop`.
class busy_state {
public:
  using handle
    = caf::raft::handle<caf::result<void>(wake), caf::result<void>(stop)>;
  static constexpr const char* name = "test.busy";

  busy_state(caf::scheduled_actor* self, std::shared_ptr<last_words> events)
    : self_(self),
      events_(std::move(events)) {
    post_self(self_, wake{});
  }

  handle::behavior_type make_behavior() {
    return {
      [this](wake msg) { post_self(self_, msg); },
      [this](stop) {
        events_->push(stopped{});
        self_->quit();
      },
    };
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<last_words> events_;
};

/// Sends itself numbered messages by `post_paced`, and reports them.
class paced_state {
public:
  using handle = receiver_of<wake>;
  static constexpr const char* name = "test.paced";
  static constexpr uint64_t count = 300;

  struct arrival {
    uint64_t number;
    bool is_behind;
  };

  paced_state(caf::scheduled_actor* self,
              std::shared_ptr<event_queue<arrival>> events)
    : self_(self),
      events_(std::move(events)) {
    for (uint64_t i = 1; i <= count; ++i)
      detail::post_paced(self_, wake{i});
  }

  void on(wake msg) {
    events_->push(arrival{msg.generation, detail::is_thread_behind()});
    if (msg.generation == count)
      self_->quit();
  }

private:
  caf::scheduled_actor* self_;
  std::shared_ptr<event_queue<arrival>> events_;
};

/// Calls a function when it gets `wake`, and ends.
class calling_state {
public:
  using handle = receiver_of<wake>;
  static constexpr const char* name = "test.calling";

  calling_state(caf::scheduled_actor* self, std::function<void()> fun)
    : self_(self),
      fun_(std::move(fun)) {
    // nop
  }

  void on(wake) {
    fun_();
    self_->quit();
  }

private:
  caf::scheduled_actor* self_;
  std::function<void()> fun_;
};

/// Runs a function between two turns of the I/O thread, and waits for it.
void between_turns(process& of, const std::function<void()>& fun) {
  auto task = std::make_shared<std::packaged_task<void()>>(fun);
  auto done = task->get_future();
  of.sys.middleman().backend().post([task] { (*task)(); });
  done.get();
}

} // namespace

TEST_CASE("busy actors on the I/O thread do not starve its sockets") {
  process one;
  auto events = std::make_shared<last_words>();
  // Messages from other threads come through a pipe, which is polled like a
  // socket.
  for (int i = 0; i < 3; ++i) {
    auto busy = spawn_at<busy_state>(one.sys, placement::io_thread, events);
    auto other = spawn_at<busy_state>(one.sys, placement::io_thread, events);
    for (auto& x : {busy, other}) {
      post_from_outside(x, stop{});
      CHECK(events->wait_for<stopped>());
    }
  }
}

TEST_CASE(
  "paced messages arrive in order, also beside an actor that is always busy") {
  // Without these settings, CAF lets an actor run as long as it has messages.
  caf::actor_system_config cfg;
  configure(cfg);
  caf::actor_system sys{cfg};
  auto events = std::make_shared<event_queue<paced_state::arrival>>();
  auto busy = spawn_at<busy_state>(sys, placement::io_thread,
                                   std::make_shared<last_words>());
  spawn_at<paced_state>(sys, placement::io_thread, events);
  for (uint64_t i = 1; i <= paced_state::count; ++i) {
    auto next = events->wait_for<paced_state::arrival>();
    // The system would never end while the other actor is busy.
    CHECK(next);
    if (!next)
      break;
    CHECK(next->number == i);
    if (i == 1 || i == paced_state::count)
      CHECK(next->is_behind == (i == 1));
  }
  post_from_outside(busy, stop{});
}

TEST_CASE(
  "messages with and without a sender keep their order on the I/O thread") {
  process one;
  auto events = std::make_shared<link_events>();
  auto receiver = spawn_at<link_owner>(one.sys, placement::io_thread, events);
  for (auto i = 0; i < 1000; ++i) {
    link_down msg{std::to_string(i), {}};
    // CAF itself handles those with a sender.
    auto sender = i % 7 == 0 ? caf::actor_cast<caf::strong_actor_ptr>(receiver)
                             : nullptr;
    receiver->enqueue(detail::local_parcel(sender, caf::make_message_id(), msg),
                      nullptr);
  }
  post_from_outside(receiver, stop{});
  for (auto i = 0; i < 1000; ++i)
    REQUIRE(events->wait_for<link_down>().value().reason == std::to_string(i));
}

TEST_CASE("a long turn of the I/O thread wakes other loops before its end") {
  last_words arrivals;
  std::promise<bool> has_arrived;
  size_t step = 0;
  process slow;
  process other;
  std::function report = [&] { arrivals.push(stopped{}); };
  auto sleeper = spawn_at<calling_state>(other.sys, placement::io_thread,
                                         report);
  between_turns(other, [] {});
  std::function work = [&, sleeper] {
    if (++step == 1) {
      post_from_outside(sleeper, wake{});
      auto end = std::chrono::steady_clock::now()
                 + std::chrono::milliseconds(2);
      while (std::chrono::steady_clock::now() <= end)
        ; // nop
    } else if (step == 2) {
      has_arrived.set_value(arrivals.wait_for<stopped>().has_value());
    }
  };
  auto result = has_arrived.get_future();
  std::vector<calling_state::handle> many(32);
  for (auto& x : many)
    x = spawn_at<calling_state>(slow.sys, placement::io_thread, work);
  between_turns(slow, [&] {
    for (auto& x : many)
      post_from_outside(x, wake{});
  });
  CHECK(result.get());
}

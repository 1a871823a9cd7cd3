#include <caf/raft/http/event_loop.hpp>

#include <doctest/doctest.h>

#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <chrono>
#include <thread>
#include <vector>

using namespace caf::raft::admin;
namespace raft = caf::raft;
using namespace std::chrono_literals;

namespace {

struct recorder final : event_loop::watcher {
  void on_event(uint32_t x) override {
    events.push_back(x);
  }

  void on_alarm() override {
    ++alarms;
  }

  std::vector<uint32_t> events;
  int alarms = 0;
};

/// Whether another event loop would call this one.
bool is_ready(const event_loop& loop) {
  pollfd entry{loop.descriptor(), POLLIN, 0};
  return poll(&entry, 1, 0) > 0;
}

} // namespace

TEST_CASE("tasks of other threads run in their order") {
  event_loop loop;
  std::vector<int> seen;
  std::thread other{[&] {
    for (int i = 0; i < 1000; ++i)
      loop.post([&seen, i] { seen.push_back(i); });
  }};
  while (seen.size() < 1000)
    loop.turn(true);
  other.join();
  for (int i = 0; i < 1000; ++i)
    CHECK(seen[static_cast<size_t>(i)] == i);
}

TEST_CASE("a task may post another one") {
  event_loop loop;
  auto done = false;
  loop.post([&] { loop.post([&] { done = true; }); });
  while (!done)
    loop.turn(true);
  CHECK(done);
}

TEST_CASE("a thread that is awake is not woken for a task") {
  event_loop loop;
  auto done = 0;
  loop.post([&] { ++done; });
  loop.turn(true);
  loop.post([&] { ++done; });
  CHECK_FALSE(is_ready(loop));
  loop.turn(true);
  CHECK(done == 2);
}

TEST_CASE("a loop can wait for tasks alone, until a time") {
  event_loop loop;
  CHECK_FALSE(loop.run_tasks_until(event_loop::now()));
  recorder x;
  loop.set_alarm(x, event_loop::now());
  auto end = event_loop::now() + 2ms;
  CHECK_FALSE(loop.run_tasks_until(end));
  CHECK(event_loop::now() >= end);
  CHECK(x.alarms == 0);
  loop.forget(x);
  auto done = 0;
  std::thread other{[&] {
    for (int i = 0; i < 1000; ++i)
      loop.post([&] { ++done; });
  }};
  while (done < 1000)
    REQUIRE(loop.run_tasks_until(event_loop::now() + 1h));
  other.join();
}

TEST_CASE("another loop can wait for a loop") {
  event_loop loop;
  CHECK_FALSE(is_ready(loop));
  for (int i = 0; i < 3; ++i) {
    loop.post([] {});
    CHECK(is_ready(loop));
    loop.turn(false);
    CHECK_FALSE(is_ready(loop));
  }
  recorder x;
  loop.set_alarm(x, event_loop::now() + 1ms);
  while (!is_ready(loop))
    std::this_thread::yield();
  loop.turn(false);
  CHECK(x.alarms == 1);
  CHECK_FALSE(is_ready(loop));
}

TEST_CASE("alarms ring when their time has come, and once") {
  event_loop loop;
  recorder soon;
  recorder later;
  recorder never;
  auto start = event_loop::now();
  loop.set_alarm(later, start + 20ms);
  loop.set_alarm(never, start + 10ms);
  loop.set_alarm(soon, start + 10ms);
  // The earliest time counts.
  loop.set_alarm(soon, start + 1h);
  loop.forget(never);
  while (soon.alarms == 0)
    loop.turn(true);
  CHECK(event_loop::now() >= start + 10ms);
  while (later.alarms == 0)
    loop.turn(true);
  CHECK(event_loop::now() >= start + 20ms);
  CHECK(soon.alarms == 1);
  CHECK(never.alarms == 0);
}

TEST_CASE("events are reported until they are dealt with, or not wanted") {
  event_loop loop;
  int pair[2];
  REQUIRE(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0);
  raft::tcp_socket ours{pair[0]};
  raft::tcp_socket theirs{pair[1]};
  recorder x;
  REQUIRE(loop.watch(ours.fd(), EPOLLIN, x));
  loop.turn(false);
  CHECK(x.events.empty());
  REQUIRE(send(theirs.fd(), "x", 1, 0) == 1);
  loop.turn(false);
  loop.turn(false);
  CHECK(x.events == std::vector<uint32_t>{EPOLLIN, EPOLLIN});
  loop.change(ours.fd(), 0, x);
  loop.turn(false);
  CHECK(x.events.size() == 2);
  loop.change(ours.fd(), EPOLLOUT, x);
  loop.turn(false);
  CHECK(x.events.back() == EPOLLOUT);
}

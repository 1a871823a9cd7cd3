#include "caf/raft/task.hpp"

#include "core/death.hpp"
#include "fixtures/net_fakes.hpp"

#include <doctest/doctest.h>

#include <stdexcept>

using namespace caf::raft;
using namespace std::chrono_literals;

using in_actor::task;

namespace {

using doubler = handle<caf::result<int32_t>(int32_t)>;

/// An actor that runs tasks, and one that answers them.
struct task_fixture : net::virtual_process {
  void start(const std::function<void()>& begin) {
    host = sys.system().spawn([this, begin](caf::event_based_actor* x) {
      self = x;
      begin();
    });
    host->attach_functor([this] { trace += "end "; });
    run();
  }

  task<int32_t> twice(int32_t x, timespan delay) {
    auto guard = note_at_exit("inner ");
    co_await in_actor::sleep_for(self, delay);
    auto result = co_await in_actor::request(server, x);
    co_return *result;
  }

  task<> in_turn(int32_t x) {
    auto guard = note_at_exit("outer ");
    auto first = co_await twice(x, 1s);
    sum = co_await twice(first, 1s);
  }

  task<> at_once() {
    auto slow = twice(1, 2s);
    auto quick = twice(10, 1s);
    sum = co_await slow;
    sum += co_await quick;
  }

  task<> quit_between() {
    auto other = twice(1, 5s);
    co_await in_actor::sleep_for(self, 1s);
    self->quit();
    co_await in_turn(1);
    sum = 1;
  }

  task<> await_in_condition() {
    if (co_await twice(1, 1s))
      sum = 1;
  }

  task<> catch_failure() {
    try {
      sum = co_await twice(-1, 1s);
    } catch (const std::runtime_error& x) {
      trace += x.what();
    }
  }

  std::shared_ptr<void> note_at_exit(const char* text) {
    return {this, [this, text](void*) { trace += text; }};
  }

  caf::scheduled_actor* self = nullptr;
  std::string trace;
  int32_t sum = 0;
  caf::actor host;
  doubler server = caf::actor_cast<doubler>(
    sys.system().spawn([](caf::event_based_actor* x) -> caf::behavior {
      return {[x](int32_t value) {
        auto answer = x->make_response_promise();
        if (value < 0)
          answer.deliver(make_group_error(errc::rejected, "negative "));
        else
          answer.deliver(2 * value);
      }};
    }));
};

} // namespace

TEST_CASE_FIXTURE(task_fixture, "a task runs from top to bottom, and keeps its "
                                "actor until then") {
  start([this] { in_turn(3); });
  run_for(1500ms);
  CHECK(trace == "inner ");
  run_for(1s);
  CHECK(sum == 12);
  CHECK(trace == "inner inner outer end ");
}

TEST_CASE_FIXTURE(task_fixture, "tasks that are awaited later run at once") {
  start([this] { at_once(); });
  run_for(2s);
  CHECK(sum == 22);
}

TEST_CASE_FIXTURE(task_fixture, "the end of an actor destroys its tasks, the "
                                "innermost first") {
  start([this] { in_turn(3); });
  SUBCASE("it is asked to end") {
    caf::anon_send_exit(host, caf::exit_reason::user_shutdown);
  }
  SUBCASE("it is killed") {
    caf::anon_send_exit(host, caf::exit_reason::kill);
  }
  run_for(5s);
  CHECK(trace == "inner outer end ");
  CHECK(sum == 0);
}

TEST_CASE_FIXTURE(task_fixture, "a task that ends its actor stops where it "
                                "waits next") {
  start([this] { quit_between(); });
  run_for(1s);
  CHECK(trace == "inner inner outer end ");
  CHECK(sum == 0);
}

TEST_CASE_FIXTURE(task_fixture, "a task with co_await in a condition works, or "
                                "is stopped at its beginning") {
  auto begin = [this] { start([this] { await_in_condition(); }); };
  // Whether it works depends on the compiler.
  if (core::test::dies(begin))
    return;
  begin();
  run_for(1s);
  CHECK(sum == 1);
}

TEST_CASE_FIXTURE(task_fixture, "an exception reaches the task that waits") {
  start([this] { catch_failure(); });
  run_for(1s);
  CHECK(trace == "inner rejected: negative end ");
}

TEST_CASE_FIXTURE(task_fixture,
                  "an exception that no task receives ends the actor") {
  SUBCASE("the request fails") {
    // nop
  }
  SUBCASE("the handle is invalid") {
    server = nullptr;
  }
  start([this] {
    twice(1, 1h);
    twice(-1, 1s);
  });
  run_for(1s);
  CHECK(trace == "inner inner end ");
}

#include "fixtures/net_fakes.hpp"

#include "caf/raft/node.hpp"
#include "caf/raft/task.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <future>
#include <stdexcept>

using namespace caf::raft;
using namespace std::chrono_literals;

using in_actor::task;

namespace {

using doubler = handle<caf::result<int32_t>(int32_t)>;

struct real_system {
  struct config : caf::actor_system_config {
    config() {
      configure(*this);
    }
  };

  config cfg;
  caf::actor_system sys{cfg};
};

task<std::unique_ptr<int32_t>> doubled(caf::scheduled_actor*, doubler by,
                                       std::unique_ptr<int32_t> x) {
  auto result = co_await in_actor::request(by, *x);
  *x = *result;
  co_return x;
}

task<> throw_later(caf::scheduled_actor* self) {
  co_await in_actor::sleep_for(self, 0s);
  throw std::domain_error{"thrown"};
}

task<> leave_another(caf::event_based_actor* self, bool& has_run) {
  in_actor::sleep_for(self, 24h);
  has_run = true;
  co_return;
}

task<> quit_early(caf::scheduled_actor* self) {
  self->quit();
  co_await in_actor::sleep_for(self, 24h);
}

int run(caf::actor_system&,
        const std::function<task<>(caf::scheduled_actor*)>&) {
  return 7;
}

} // namespace

TEST_CASE_FIXTURE(real_system, "run does not replace an application's own") {
  CHECK(run(sys, quit_early) == 7);
}

TEST_CASE_FIXTURE(real_system, "run returns the value of its task") {
  auto by = sys.spawn([]() -> doubler::behavior_type {
    return {[](int32_t x) { return 2 * x; }};
  });
  CHECK(*in_actor::run(sys, doubled, by, std::make_unique<int32_t>(4)) == 8);
}

TEST_CASE_FIXTURE(real_system, "run waits for no other task") {
  auto has_run = false;
  in_actor::run(sys, leave_another, has_run);
  CHECK(has_run);
}

TEST_CASE_FIXTURE(real_system,
                  "run throws if its task throws or is destroyed") {
  CHECK_THROWS_AS(in_actor::run(sys, throw_later), std::domain_error);
  CHECK_THROWS_AS(in_actor::run(sys, quit_early), std::runtime_error);
}

TEST_CASE_FIXTURE(real_system,
                  "run is refused on the I/O thread and in the simulation") {
  auto has_run = false;
  auto attempt = std::make_shared<std::packaged_task<void()>>(
    [&] { in_actor::run(sys, leave_another, has_run); });
  auto result = attempt->get_future();
  sys.middleman().backend().post([attempt] { (*attempt)(); });
  CHECK_THROWS_AS(result.get(), std::runtime_error);
  net::virtual_process simulated;
  CHECK_THROWS_AS(in_actor::run(simulated.sys.system(), leave_another, has_run),
                  std::runtime_error);
  CHECK_FALSE(has_run);
}

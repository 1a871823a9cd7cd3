// The times of the stages of a request, where they are known.

#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id group{1};

struct fixture {
  sim_cluster sim{seeded(5)};

  fixture() {
    start_and_elect(sim);
    sim.run_for(1s);
  }

  server_id follower() const {
    auto leader = sim.leader(group);
    return leader == server_id{1} ? server_id{2} : server_id{1};
  }

  /// @param took Set to the virtual time until the answer.
  stage_times ask(server_id at, request_kind kind, timespan& took) {
    auto start = sim.now();
    auto text = kind == request_kind::command ? "put a 1" : "get a";
    auto answer = outcome_at(sim, at, kind, to_bytes(text), 2s);
    took = sim.now() - start;
    REQUIRE(answer.code == errc::none);
    return answer.times;
  }
};

} // namespace

TEST_CASE(
  "large commands are committed after a small one without further requests") {
  fixture it;
  auto leader = it.sim.leader(group);
  size_t done = 0;
  auto put = [&](size_t bytes) {
    it.sim.submit(leader, group, request_kind::command,
                  to_bytes("put a " + std::string(bytes, 'v')), 2s,
                  [&](const outcome& x) { done += x.code == errc::none; });
  };
  put(1);
  for (int i = 0; i < 4; ++i)
    put(300'000);
  CHECK(it.sim.run_until([&] { return done == 5; }, 500ms));
}

TEST_CASE("each member reports how long its log took to store entries") {
  fixture it;
  timespan took{};
  it.ask(it.sim.leader(group), request_kind::command, took);
  for (auto id : {server_id{1}, server_id{2}, server_id{3}}) {
    auto now = status_at(it.sim, id);
    auto i = std::find_if(now.stages.begin(), now.stages.end(),
                          [](auto& x) { return x.request == "log"; });
    REQUIRE(i != now.stages.end());
    CHECK(i->stage == "store");
    CHECK(i->count >= 2);
    CHECK(i->p50 > 0ms);
  }
}

TEST_CASE("the times of the log are kept when a member changes its role") {
  fixture it;
  auto stores_at = [&](server_id id) {
    auto stages = status_at(it.sim, id).stages;
    auto i = std::ranges::find(stages, "log", &stage_status::request);
    return i == stages.end() ? 0 : i->count;
  };
  auto leader = it.sim.leader(group);
  timespan took{};
  for (auto i = 0; i < 10; ++i)
    it.ask(leader, request_kind::command, took);
  auto before = stores_at(leader);
  REQUIRE(before >= 10);
  it.sim.transfer(leader, group, it.follower(), 2s, [](auto&) { /* nop */ });
  it.sim.run_for(1s);
  REQUIRE(it.sim.leader(group) != leader);
  CHECK(stores_at(leader) > before);
}

TEST_CASE("a command at the leader waits for its disk and for a quorum") {
  fixture it;
  auto leader = it.sim.leader(group);
  timespan took{};
  auto times = it.ask(leader, request_kind::command, took);
  CHECK(times.total() > 0ms);
  CHECK(times.total() <= took);
  CHECK(times.queue == 0ms);
  CHECK(times.forward == 0ms);
  CHECK(times.append > 0ms);
  // One round trip.
  CHECK(times.quorum >= 200us);
  CHECK(times.append <= times.quorum);
}

TEST_CASE("a command at a follower is forwarded") {
  fixture it;
  timespan took{};
  auto times = it.ask(it.follower(), request_kind::command, took);
  CHECK(times.total() <= took);
  CHECK(times.forward >= 200us);
  CHECK(times.quorum > 0ms);
}

TEST_CASE("a query waits for a quorum, a local one does not") {
  fixture it;
  timespan took{};
  auto leader = it.sim.leader(group);
  auto times = it.ask(leader, request_kind::query, took);
  CHECK(times.quorum >= 200us);
  CHECK(times.append == 0ms);
  CHECK(times.total() <= took);
  times = it.ask(leader, request_kind::local_query, took);
  CHECK(times.quorum == 0ms);
}

TEST_CASE("the status sums up the stages of all requests") {
  fixture it;
  auto at = it.follower();
  timespan took{};
  for (int i = 0; i < 10; ++i)
    it.ask(at, request_kind::command, took);
  it.ask(at, request_kind::query, took);
  std::vector<stage_status> stages;
  it.sim.ask_status(at, group, [&](const status& x) { stages = x.stages; });
  REQUIRE(it.sim.run_until([&] { return !stages.empty(); }, 1s));
  auto count = [&](std::string_view request, std::string_view stage) {
    for (auto& x : stages)
      if (x.request == request && x.stage == stage)
        return x.count;
    return uint64_t{0};
  };
  CHECK(count("write", "forward") == 10);
  CHECK(count("write", "quorum") == 10);
  CHECK(count("write", "total") == 10);
  CHECK(count("read", "quorum") == 1);
  CHECK(count("read", "append") == 0);
}

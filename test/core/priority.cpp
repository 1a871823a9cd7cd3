#include "caf/raft/core/priority.hpp"

#include "core/leader_membership_fixture.hpp"

#include <doctest/doctest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

/// Member 1 leads the voters 2 and 3 and the learner 4, with the default timeouts.
struct led_group {
  /// Runs heartbeats until the leader names a successor.
  /// @returns "MEMBER at MILLISECONDS" since this call, or "stays".
  std::string run(timespan limit = 100s) {
    for (auto begin = now; now - begin <= limit;
         now += own.heartbeat_interval) {
      at_heartbeat(now - begin);
      for (auto [id, priority] : offers) {
        auto answer = beat_of(self, member_sender(id), self.round);
        answer.priority = priority;
        on_heartbeat_result(self, answer, now);
      }
      if (auto to = preferred_successor(self, backoff, is_chosen, now, own))
        return to_string(to) + " at " + std::to_string((now - begin) / 1ms);
    }
    return "stays";
  }

  leader self = lead_all(conf({1, 2, 3}, {}, {4}));
  settings own;
  priority_backoff backoff;
  bool is_chosen = false;
  time_point now = t0;
  /// The members that answer.
  std::map<uint64_t, uint8_t> offers;
  std::function<void(timespan)> at_heartbeat = [](timespan) { /* nop */ };
};

} // namespace

TEST_CASE(
  "a leader gives way to the voter with the highest priority above its own") {
  struct row {
    unsigned own;
    std::map<uint64_t, uint8_t> offers;
    std::string result;
  };
  for (auto& x : std::vector<row>{
         {0, {{2, 0}, {3, 0}}, "stays"},
         {0, {{2, 1}, {3, 0}}, "2 at 5000"},
         {0, {{2, 1}, {3, 255}}, "3 at 5000"},
         {0, {{2, 7}, {3, 7}}, "2 at 5000"},
         {7, {{2, 7}, {3, 7}}, "stays"},
         {7, {{2, 6}, {3, 8}}, "3 at 5000"},
         {0, {{2, 0}, {4, 9}}, "stays"},
         {0, {{2, 1}, {4, 9}}, "2 at 5000"},
       }) {
    led_group it;
    it.own.priority = x.own;
    it.offers = x.offers;
    CHECK(it.run() == x.result);
  }
}

TEST_CASE("an offer must last without interruption") {
  struct row {
    std::string name;
    std::function<void(led_group&, timespan)> change;
    std::string result;
  };
  auto silent = [](timespan from, timespan to) {
    return [=](led_group& it, timespan t) {
      if (t == from)
        it.offers.erase(2);
      if (t == to)
        it.offers[2] = 1;
    };
  };
  auto behind = [](timespan to) {
    return [=](led_group& it, timespan t) {
      if (t == 1s)
        propose_many(it.self, 1);
      if (t == to)
        catch_all_up(it.self, {2}, it.now);
    };
  };
  for (auto& x : std::vector<row>{
         {"unfit once",
          [](led_group&it, timespan t) { it.offers[2] = t == 2s ? 0 : 1; },
          "2 at 7100"},
         {"a new connection",
          [](led_group&it, timespan t) {
            if (t == 2s)
              on_peer_reset(record_of(it.self, 2));
          },
          "2 at 7000"},
         {"a short silence", silent(1s, 1500ms), "2 at 5000"},
         {"a long silence", silent(1s, 3s), "2 at 8000"},
         {"a silence at the end", silent(4700ms, 5400ms), "2 at 5400"},
         {"gone", silent(4700ms, 1h), "stays"},
         {"slightly behind", behind(1600ms), "2 at 5000"},
         {"behind", behind(1700ms), "2 at 6700"},
         {"stuck", behind(1h), "stays"},
       }) {
    CAPTURE(x.name);
    led_group it;
    it.offers = {{2, 1}};
    it.at_heartbeat = [&](timespan t) { x.change(it, t); };
    CHECK(it.run() == x.result);
  }
}

TEST_CASE("priorities wait for other changes") {
  led_group it;
  it.offers = {{2, 1}, {3, 0}};
  SUBCASE("a transfer") {
    REQUIRE(begin_transfer(it.self, server_id{3}, t0, cfg));
    CHECK(it.run() == "stays");
    REQUIRE(abandon_transfer(it.self, it.now));
  }
  SUBCASE("a configuration that is not committed") {
    auto last = append(it.self, conf({1, 2, 3}));
    acknowledge_at(it.self, 2, last.index.value);
    CHECK(it.run() == "stays");
    catch_all_up(it.self, {2, 3}, it.now);
  }
  SUBCASE("a joint configuration") {
    append(it.self, conf({1, 2}, {1, 2, 3}));
    catch_all_up(it.self, {2, 3});
    CHECK(it.run() == "stays");
    REQUIRE(step(it.self, it.now));
    catch_all_up(it.self, {2}, it.now);
  }
  CHECK(it.run() == "2 at 0");
}

TEST_CASE("a transfer holds against priorities") {
  led_group it;
  it.offers = {{2, 1}};
  it.is_chosen = true;
  CHECK(it.run() == "2 at 60000");
}

TEST_CASE("a member that does not keep its leadership waits ever longer") {
  led_group it;
  it.offers = {{2, 2}};
  for (auto seconds : {5, 10, 20, 40, 80, 160, 320, 320})
    CHECK(it.run(1h) == "2 at " + std::to_string(seconds * 1000));
  CHECK(it.backoff.patience(server_id{3}, it.now, cfg) == 5s);
  CHECK(it.backoff.patience(server_id{2}, it.now + 999s, cfg) == 320s);
  CHECK(it.backoff.patience(server_id{2}, it.now + 1000s, cfg) == 5s);
}

TEST_CASE(
  "of successors with equal logs, that with the highest priority is taken") {
  for (auto preferred : {2u, 3u}) {
    led_group it;
    it.offers = {{2, 0}, {3, 0}};
    it.offers[preferred] = 1;
    it.run(1s);
    CHECK(*begin_transfer(it.self, {}, it.now, cfg) == server_id{preferred});
  }
}

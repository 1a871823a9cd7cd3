#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

/// Three members with a leader.
struct led_cluster : sim_cluster {
  led_cluster() : sim_cluster{seeded(5)} {
    start_and_elect(*this);
  }
};

outcome do_it(sim_cluster& sim, server_id at, testing::operation x) {
  return outcome_at(sim, at, kind_of(x), payload_of(x), 5s);
}

testing::operation put(const char* key, const char* value) {
  testing::operation x;
  x.kind = op_kind::put;
  x.key = key;
  x.value = value;
  return x;
}

testing::operation get(const char* key) {
  testing::operation x;
  x.key = key;
  return x;
}

} // namespace

TEST_CASE("three members elect a leader, write and read at every member") {
  led_cluster sim;
  for (auto id : sim.ids()) {
    auto done = do_it(sim, id, put("a", "v"));
    CHECK(done.code == errc::none);
    CHECK(as_text(done.answer).starts_with("ok"));
  }
  for (auto id : sim.ids()) {
    auto read = do_it(sim, id, get("a"));
    CHECK(read.code == errc::none);
    CHECK(as_text(read.answer).starts_with("ok v"));
  }
}

// bench/idle measures the CPU time.
TEST_CASE("an idle cluster handles no more messages than its heartbeats need") {
  led_cluster sim;
  sim.run_for(5s);
  auto before = sim.messages_handled();
  constexpr auto rounds = 100;
  sim.run_for(rounds * seeded(5).group.heartbeat_interval);
  MESSAGE("in ", rounds, " rounds: ", sim.messages_handled() - before);
  // A heartbeat and its answer take ten messages in both members together.
  CHECK(sim.messages_handled() - before < rounds * 2 * 15);
}

TEST_CASE("a member that shuts down waits for its disk, up to a limit") {
  led_cluster sim;
  server_id id{sim.leader().value % 3 + 1};
  auto is_down = false;
  sim.stall_disk(id);
  sim.shut_down(id, 4s, [&] { is_down = true; });
  sim.run_for(3s);
  CHECK(!is_down);
  SUBCASE("the disk works again") {
    sim.release_disk(id);
    CHECK(sim.run_until([&] { return is_down; }, 500ms));
  }
  SUBCASE("the disk does not answer") {
    sim.run_for(900ms);
    CHECK(!is_down);
    CHECK(sim.run_until([&] { return is_down; }, 200ms));
  }
  CHECK(!sim.is_up(id));
}

TEST_CASE("a member that is down refuses each request once") {
  sim_cluster sim{cluster_settings{}};
  server_id id{1};
  group_id group{1};
  sim.start_all();
  sim.crash(id, crash_kind::process);
  std::vector<errc> codes;
  auto note = [&](const auto& x) { codes.push_back(x.code); };
  sim.submit(id, group, request_kind::command, to_bytes("put a 1"), 1s, note);
  sim.transfer(id, group, server_id{}, 1s, note);
  sim.snapshot(id, group, 1s, note);
  sim.change(id, group, change{}, false, 1s, note);
  CHECK(codes.empty());
  sim.run_for(2s);
  CHECK(codes == std::vector(4, errc::no_leader));
}

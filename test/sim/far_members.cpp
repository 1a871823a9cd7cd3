// A leader whose followers are milliseconds away, at different distances.

#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id group{1};

struct far_cluster : sim_cluster {
  server_id leader;
  size_t done = 0;
  timespan longest{};

  explicit far_cluster(timespan to_first, timespan to_second)
    : sim_cluster(seeded(7)) {
    leader = start_and_elect(*this);
    auto way = to_first;
    for (auto id : ids())
      if (id != leader) {
        network().slow_down(leader, id, way);
        network().slow_down(id, leader, way);
        way = to_second;
      }
    run_for(3s);
  }

  void ask(request_kind kind, const std::string& text) {
    auto start = now();
    submit(leader, group, kind, to_bytes(text), 2s,
           [=, this](const outcome& x) {
             done += x.code == errc::none;
             longest = std::max(longest, now() - start);
           });
  }
};

} // namespace

TEST_CASE(
  "a request that just misses a message does not wait for two round trips") {
  far_cluster sim{20ms, 20ms};
  for (int i = 0; i < 500; ++i) {
    sim.ask(request_kind::command, "put a 1");
    sim.ask(request_kind::query, "get a");
    sim.run_for(700us);
  }
  CHECK(sim.run_until([&] { return sim.done == 1000; }, 2s));
  // One round trip, the disks and a pause.
  CHECK(sim.longest < 55ms);
}

// Each kind of message has its own pauses. They must not multiply the timers.
TEST_CASE(
  "followers at different distances cost no more messages than at equal ones") {
  far_cluster sim{3ms, 7ms};
  auto before = sim.messages_handled();
  constexpr size_t steps = 2000;
  for (size_t i = 0; i < steps; ++i) {
    sim.ask(i % 2 == 0 ? request_kind::command : request_kind::query,
            i % 2 == 0 ? "put a 1" : "get a");
    sim.run_for(200us);
  }
  CHECK(sim.run_until([&] { return sim.done == steps; }, 2s));
  auto each = (sim.messages_handled() - before) / steps;
  MESSAGE("messages for each request: ", each);
  CHECK(each < 60);
}

// A read at a follower takes two round trips. It is repeated after half an
// election timeout.
TEST_CASE("reads at a follower work at every distance at which writes do") {
  far_cluster sim{130ms, 130ms};
  auto follower = sim.ids()[sim.leader == sim.ids()[0] ? 1 : 0];
  std::vector<errc> codes;
  for (auto kind : {request_kind::command, request_kind::query})
    sim.submit(follower, group, kind,
               to_bytes(kind == request_kind::query ? "get a" : "put a v"), 10s,
               [&](const outcome& x) { codes.push_back(x.code); });
  CHECK(sim.run_until([&] { return codes.size() == 2; }, 1s));
  CHECK(codes == std::vector{errc::none, errc::none});
  CHECK(sim.sim_cluster::leader(group) == sim.leader);
}

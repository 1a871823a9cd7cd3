// Clients in a process that is no member of a simulated cluster. The invariants
// check what becomes of their commands, as for the clients of members.

#include "caf/raft/data/operation.hpp"
#include "caf/raft/once.hpp"
#include "caf/raft/testing/linearizability.hpp"
#include "caf/raft/testing/sim_remote.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

/// Runs one operation after the other, and records their history.
class remote_user {
public:
  remote_user(sim_cluster& sim, sim_remote& remote, uint64_t id)
    : sim_(sim),
      remote_(remote),
      id_(id) {
    // nop
  }

  void begin() {
    if (is_stopped)
      return;
    auto& rng = sim_.rng();
    testing::operation x;
    x.client = id_;
    x.invoked = time();
    x.key = fmt::format("k{}", rng() % 2);
    if (rng() % 2 == 0) {
      x.kind = op_kind::put;
      x.value = fmt::format("v{}-{}", id_, history.size());
    }
    history.push_back(x);
    remote_.submit(kind_of(x), payload_of(x), 2s, [this](const outcome& y) {
      auto& last = history.back();
      take_answer(last, y.code, y.answer);
      if (last.result != op_result::unknown)
        last.returned = time();
      sim_.at(sim_.now() + 10ms, [this] { begin(); });
    });
  }

  std::vector<testing::operation> history;
  bool is_stopped = false;

private:
  uint64_t time() const {
    return static_cast<uint64_t>(sim_.now().time_since_epoch().count());
  }

  sim_cluster& sim_;
  sim_remote& remote_;
  uint64_t id_;
};

/// A cluster with a remote client.
struct remote_cluster {
  explicit remote_cluster(cluster_settings cfg, size_t known_members = 3)
    : remote{cfg.seed},
      sim{published(std::move(cfg))} {
    sim.start_all();
    auto known = sim.ids();
    known.resize(known_members);
    remote.start(sim, known);
  }

  cluster_settings published(cluster_settings cfg) {
    cfg.application = remote.publisher();
    return cfg;
  }

  /// Submits a command.
  /// @returns Its result, or `outcome_unknown` if there is none in time.
  errc write(timespan limit) {
    auto result = errc::outcome_unknown;
    auto is_done = false;
    remote.submit(request_kind::command, to_bytes("put a b"), limit,
                  [&](const outcome& x) {
                    result = x.code;
                    is_done = true;
                  });
    REQUIRE(sim.run_until([&] { return is_done; }, 2 * limit));
    return result;
  }

  sim_remote remote;
  sim_cluster sim;
};

} // namespace

TEST_CASE("a gateway refuses the operations of the leader") {
  remote_cluster it{cluster_settings{}};
  std::vector<errc> codes;
  for (auto& x :
       {encode_operation({op::tick{}}), as_client::session_payload::open(1s)})
    it.remote.submit(request_kind::operation, x, 10s,
                     [&](const outcome& y) { codes.push_back(y.code); });
  REQUIRE(it.sim.run_until([&] { return codes.size() == 2; }, 20s));
  CHECK(codes == std::vector{errc::invalid_argument, errc::none});
}

TEST_CASE("a remote client uses the group as long as one member is reachable") {
  remote_cluster it{cluster_settings{}};
  CHECK(it.write(10s) == errc::none);
  auto leader = it.sim.leader();
  SUBCASE("the leader crashes") {
    it.sim.crash(leader, crash_kind::process);
  }
  SUBCASE("the leader is gone without a notice") {
    it.remote.silence(leader);
    it.sim.crash(leader, crash_kind::power);
  }
  SUBCASE("only a follower can be reached") {
    for (auto id : it.sim.ids())
      if (id != server_id{leader.value % 3 + 1})
        it.remote.silence(id);
  }
  it.sim.run_for(5s);
  CHECK(it.write(10s) == errc::none);
}

TEST_CASE("a remote client passes over a follower whose disk is full") {
  remote_cluster it{cluster_settings{}};
  CHECK(it.write(10s) == errc::none);
  // So the client has only followers to choose from.
  auto leader = it.sim.leader();
  it.remote.silence(leader);
  for (auto id : it.sim.ids()) {
    if (id == leader)
      continue;
    it.sim.fill_disk(id, 0);
    for (auto i = 0; i < 2; ++i) {
      it.sim.submit(leader, group_id{1}, request_kind::command,
                    to_bytes("put a c"), 1s, [](auto&) {});
      it.sim.run_for(5s);
    }
    // It takes the member that answers its probe first, which varies.
    for (auto i = 0; i < 8; ++i)
      CHECK(it.write(10s) == errc::none);
    it.sim.clear_disk(id);
    it.sim.run_for(10s);
  }
}

TEST_CASE("a command that no member has got is not done") {
  remote_cluster it{cluster_settings{}};
  CHECK(it.write(10s) == errc::none);
  for (auto id : it.sim.ids())
    it.remote.silence(id);
  it.sim.run_for(5s);
  CHECK(it.write(3s) == errc::no_leader);
}

TEST_CASE("a remote client gives up a connection that stays silent") {
  remote_cluster it{cluster_settings{}};
  CHECK(it.write(10s) == errc::none);
  for (auto id : it.sim.ids())
    it.remote.silence(id);
  it.sim.run_for(5s);
  std::string text;
  it.remote.submit(request_kind::command, to_bytes("put a b"), 40s,
                   [&](const outcome& x) { text = x.text; });
  it.sim.run_for(41s);
  CAPTURE(text);
  // Only an attempt to connect finds a reason.
  CHECK(text.find("nothing was done (") != text.npos);
}

TEST_CASE("a remote client finds a cluster whose members have all moved") {
  remote_cluster it{cluster_settings{}, 1};
  CHECK(it.write(10s) == errc::none);
  for (auto id : it.sim.ids()) {
    auto is_down = false;
    it.sim.shut_down(id, 5s, [&] { is_down = true; });
    REQUIRE(it.sim.run_until([&] { return is_down; }, 10s));
    it.sim.move(id);
    it.sim.start(id);
    it.sim.run_for(10s);
  }
  CHECK(it.write(10s) == errc::none);
}

TEST_CASE("a command of a remote client is done once or not at all, and its "
          "reads are linearizable, whatever goes wrong") {
  size_t done = 0;
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    cluster_settings cfg;
    cfg.seed = seed;
    remote_cluster it{cfg};
    std::vector<remote_user> users;
    for (uint64_t id = 1; id <= 4; ++id)
      users.emplace_back(it.sim, it.remote, id);
    for (auto& x : users)
      x.begin();
    swarm_faults faults{it.sim, draw_plan(seed).faults};
    faults.start();
    for (auto i = 0; i < 20; ++i) {
      it.sim.run_for(1s);
      server_id member{1 + it.sim.rng()() % 3};
      if (i % 4 == 3)
        it.remote.end_silence();
      else if (i % 4 == 1)
        it.remote.silence(member);
      else
        it.remote.break_connections(member);
    }
    faults.stop();
    it.remote.end_silence();
    for (auto& x : users)
      x.is_stopped = true;
    it.sim.run_for(20s);
    CHECK(it.remote.open_requests() == 0);
    if (faults.can_recover())
      CHECK(it.write(10s) == errc::none);
    history all;
    for (auto& x : users)
      all.insert(all.end(), x.history.begin(), x.history.end());
    for (auto& x : all)
      done += x.result == op_result::ok ? 1 : 0;
    CHECK(check_linearizability(all, 1'000'000).result != verdict::violated);
  }
  CHECK(done > 1000);
}

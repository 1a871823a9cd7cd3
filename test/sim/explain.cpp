// What members say about the causes of real trouble. test/cluster/explain.cpp has
// every finding.

#include "fixtures/sim_fixture.hpp"

#include "caf/raft/explain.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

struct asked_cluster : sim_cluster {
  using sim_cluster::sim_cluster;

  status status_at(server_id id) {
    auto found = std::make_shared<std::optional<status>>();
    ask_status(
      id, one, [=](const status& x) { *found = x; }, true);
    REQUIRE(run_until([&] { return found->has_value(); }, 1s));
    return **found;
  }

  std::vector<finding> explanation_of(server_id id) {
    return explain(status_at(id));
  }

  /// Waits until a member names this cause.
  /// @returns The members that it blames.
  std::vector<server_id> await(server_id id, std::string_view code) {
    // Not `run_until`, which `explanation_of` uses.
    for (int i = 0; i < 600; ++i) {
      for (auto& x : explanation_of(id))
        if (x.code == code)
          return x.members;
      run_for(100ms);
    }
    FAIL((std::string{code} + " is not named"));
    return {};
  }

  server_id await_leader() {
    REQUIRE(run_until([this] { return bool{leader()}; }, 30s));
    return leader();
  }

  void write(server_id at) {
    auto done = std::make_shared<bool>(false);
    submit(at, one, request_kind::command, to_bytes("put a 1"), 5s,
           [=](const outcome& x) { *done = x.code == errc::none; });
    REQUIRE(run_until([&] { return *done; }, 10s));
  }
};

} // namespace

TEST_CASE("the last member names those that are missing for a majority") {
  asked_cluster sim{seeded(3)};
  sim.start_all();
  auto last = sim.await_leader();
  std::vector<server_id> others;
  for (auto id : sim.ids())
    if (id != last) {
      sim.crash(id, crash_kind::process);
      others.push_back(id);
    }
  CHECK(sim.await(last, "no_majority") == others);
  INFO("also if they come back with empty directories");
  for (auto id : others) {
    sim.wipe(id);
    sim.start(id);
  }
  sim.run_for(10s);
  CHECK(sim.await(last, "no_majority") == others);
}

TEST_CASE("a member whose log is too short learns why it gets no vote") {
  asked_cluster sim{seeded(4)};
  // Member 3 remembers the leader for a minute, and hardly ever campaigns.
  auto patient = sim.usual_settings();
  patient.election_timeout = 60s;
  patient.election_jitter = 6000s;
  sim.set_settings(server_id{3}, patient);
  sim.start_all();
  auto leader = sim.await_leader();
  REQUIRE(leader != server_id{3});
  server_id behind{3 - leader.value};
  sim.write(leader);
  sim.crash(behind, crash_kind::process);
  sim.write(leader);
  sim.crash(leader, crash_kind::process);
  sim.start(behind);
  std::vector<server_id> third{server_id{3}};
  CHECK(sim.await(behind, "vote_refused_has_leader") == third);
  sim.run_for(60s);
  CHECK(sim.await(behind, "vote_refused_newer_log") == third);
}

TEST_CASE("a member notices that its own disk hangs") {
  asked_cluster sim{seeded(5)};
  sim.start_all();
  auto leader = sim.await_leader();
  server_id follower{leader.value % 3 + 1};
  sim.stall_disk(follower);
  sim.write(leader);
  sim.await(follower, "disk_stuck");
  sim.release_disk(follower);
  sim.run_for(1s);
  CHECK(sim.explanation_of(follower).empty());
}

TEST_CASE("a leader that commits nothing says so after its client has gone") {
  auto cfg = seeded(5);
  cfg.members = 5;
  asked_cluster sim{cfg};
  sim.start_all();
  auto leader = sim.await_leader();
  sim.write(leader);
  server_id follower{leader.value % 5 + 1};
  std::vector<server_id> others;
  for (server_id id{1}; id.value <= 5; ++id)
    if (id != leader && id != follower) {
      others.push_back(id);
      sim.stall_disk(id);
    }
  sim.submit(leader, one, request_kind::command, to_bytes("put a 2"), 100ms,
             [](const outcome&) {});
  sim.run_for(5s);
  CHECK(sim.await(leader, "commit_waits") == others);
  CHECK(sim.await(follower, "requests_wait") == std::vector{leader});
  for (auto id : others)
    sim.release_disk(id);
  sim.run_for(1s);
  CHECK(sim.explanation_of(leader).empty());
}

TEST_CASE("a leader that applies nothing says so, and hands over") {
  auto cfg = seeded(5);
  cfg.group.recent_log_bytes = 1;
  asked_cluster sim{cfg};
  sim.start_all();
  auto leader = sim.await_leader();
  for (int i = 0; i < 5; ++i)
    sim.write(leader);
  // After a restart, its state machine waits for old entries.
  server_id stuck{leader.value % 3 + 1};
  sim.crash(stuck, crash_kind::process);
  sim.start(stuck);
  sim.stall_reader(stuck);
  sim.run_for(2s);
  sim.transfer(leader, one, stuck, 5s, [](const outcome&) {});
  REQUIRE(sim.run_until([&] { return sim.leader() == stuck; }, 3s));
  sim.await(stuck, "machine_stuck");
  REQUIRE(
    sim.run_until([&] { return sim.leader() && sim.leader() != stuck; }, 3s));
  sim.release_reader(stuck);
  sim.run_for(1s);
  CHECK(sim.explanation_of(stuck).empty());
}

TEST_CASE("a follower says that it is far behind, whatever holds it up") {
  auto cfg = seeded(5);
  cfg.group.recent_log_bytes = 1;
  asked_cluster sim{cfg};
  sim.start_all();
  auto leader = sim.await_leader();
  server_id slow{leader.value % 3 + 1};
  for (int i = 0; i < 5; ++i)
    sim.write(leader);
  SUBCASE("a large entry crowds its link") {
    sim.network().limit_rate(leader, slow, 64 << 10);
    sim.submit(leader, one, request_kind::command,
               to_bytes("put a " + std::string(512 << 10, 'x')), 5s,
               [](const outcome&) {});
    sim.run_for(5s);
    CHECK(sim.status_at(slow).waiting_for.starts_with("it is far behind"));
  }
  SUBCASE("it has just returned from a partition") {
    for (auto id : sim.ids()) {
      sim.network().cut(id, slow);
      sim.network().cut(slow, id);
    }
    sim.submit(leader, one, request_kind::command,
               to_bytes("put a " + std::string(256 << 10, 'x')), 5s,
               [](const outcome&) {});
    sim.run_for(20s);
    sim.network().mend_all();
    sim.network().limit_rate(leader, slow, 64 << 10);
    auto is_back = [&] {
      auto x = sim.status_at(slow);
      return x.leader && !x.symptoms.is_leader_unreachable;
    };
    for (int i = 0; i < 100 && !is_back(); ++i)
      sim.run_for(100ms);
    CHECK(sim.status_at(slow).waiting_for.starts_with("it is far behind"));
  }
  SUBCASE("it applies nothing") {
    sim.crash(slow, crash_kind::process);
    sim.start(slow);
    sim.stall_reader(slow);
    sim.run_for(5s);
    CHECK(
      sim.status_at(slow).waiting_for.starts_with("its state machine is far"));
    sim.release_reader(slow);
  }
  sim.run_for(10s);
  CHECK(sim.status_at(slow).waiting_for == "");
}

TEST_CASE("members say whose clock differs, until it is corrected") {
  asked_cluster sim{seeded(5)};
  sim.start_all();
  auto leader = sim.await_leader();
  server_id wrong{leader.value % 3 + 1};
  auto said_by = [&](server_id id) {
    sim.run_for(4s);
    std::vector<std::string> result;
    for (auto& x : sim.explanation_of(id))
      result.push_back(x.text);
    return result;
  };
  // A late answer shows nothing about the clock.
  sim.pause(wrong);
  sim.run_for(5s);
  sim.resume(wrong);
  sim.run_for(100ms);
  for (auto& x : sim.explanation_of(leader))
    CHECK(x.code != "clocks_differ");
  sim.move_date(wrong, -5500ms);
  CHECK(said_by(leader)
        == std::vector{"The clock of member " + to_string(wrong)
                       + " is 5 s behind the clock of this member."});
  CHECK(said_by(wrong).size() == 2);
  sim.move_date(wrong, 3h + 1min);
  CHECK(said_by(leader).at(0).find("3 hours ahead") != std::string::npos);
  sim.move_date(wrong, 5500ms - 3h - 1min);
  CHECK(said_by(leader).empty());
  CHECK(said_by(wrong).empty());
}

TEST_CASE("a member without a cluster names whom it cannot reach") {
  auto cfg = seeded(6);
  cfg.formed = false;
  asked_cluster sim{cfg};
  sim.start(server_id{1});
  auto missing = sim.await(server_id{1}, "unreachable");
  CHECK(missing == std::vector{server_id{2}, server_id{3}});
  CHECK(sim.explanation_of(server_id{1}).front().code == "no_cluster");
}

TEST_CASE("a member that the leader does not hear names the leader") {
  asked_cluster sim{seeded(7)};
  sim.start_all();
  auto leader = sim.await_leader();
  server_id follower{leader.value % 3 + 1};
  sim.write(follower);
  sim.network().cut(follower, leader);
  CHECK(sim.await(follower, "leader_unreachable") == std::vector{leader});
}

TEST_CASE("a learner notices that its leader is silent") {
  asked_cluster sim{seeded(8)};
  sim.start_all();
  auto leader = sim.await_leader();
  server_id learner{leader.value % 3 + 1};
  sim.change(leader, one, {change_kind::demote, {{learner, {}}}, {}, false},
             false, 5s, [](const members_changed&) { /* nop */ });
  sim.run_for(1s);
  sim.network().cut(leader, learner);
  CHECK(sim.await(learner, "leader_unreachable") == std::vector{leader});
}

TEST_CASE("the leader stays reachable when idle, and over a reconnect") {
  asked_cluster sim{seeded(9)};
  sim.start_all();
  auto leader = sim.await_leader();
  server_id follower{leader.value % 3 + 1};
  sim.write(follower);
  size_t unreachable = 0;
  for (auto i = 1; i <= 1000; ++i) {
    if (i % 200 == 0)
      sim.network().break_connections(follower, leader);
    sim.ask_status(follower, one, [&](const status& x) {
      unreachable += x.symptoms.is_leader_unreachable ? 1 : 0;
    });
    sim.run_for(10ms);
  }
  CHECK(unreachable == 0);
}

TEST_CASE("a follower makes room for a large entry, or says that it cannot") {
  auto cfg = seeded(5);
  cfg.group.max_command_bytes = 8 << 20;
  asked_cluster sim{cfg};
  sim.start_all();
  auto leader = sim.await_leader();
  server_id small{leader.value % 3 + 1};
  sim.write(leader);
  sim.disk(small).set_reserve(4 << 20);
  auto write_large = [&] {
    sim.submit(leader, one, request_kind::command,
               to_bytes("put a " + std::string(5 << 20, 'x')), 5s,
               [](const outcome&) {});
  };
  // Its log tells it of the lower reserve with the next write.
  sim.write(leader);
  auto before = sim.status_at(leader).last_index;
  SUBCASE("its disk has space") {
    // So it need not exceed its limit.
    sim.submit(leader, one, request_kind::command,
               to_bytes("put b " + std::string(1 << 20, 'x')), 5s,
               [](const outcome&) {});
    sim.run_for(1s);
    before = sim.status_at(leader).last_index;
    write_large();
  }
  SUBCASE("its log has reached its limit, with nothing to compact") {
    sim.disk(small).limit_reserve();
    write_large();
  }
  SUBCASE("its disk gets space later") {
    sim.disk(small).fill(4 << 20);
    write_large();
    sim.await(small, "disk_full");
    CHECK(sim.status_at(small).last_index == before);
    // The leader must not count on it.
    std::string refusal;
    server_id third{small.value % 3 + 1};
    sim.change(leader, one, {change_kind::remove, {{third, {}}}, {}, false},
               false, 5s, [&](const auto& x) { refusal = x.text; });
    sim.run_for(1s);
    CHECK(refusal.find("has a full disk") != std::string::npos);
    sim.disk(small).clear_space();
  }
  sim.run_for(3s);
  CHECK(sim.status_at(small).applied_index > before);
  CHECK(sim.explanation_of(small).empty());
}

#include "caf/raft/core/sleep.hpp"

#include "core/leader_fixture.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;
using namespace std::chrono_literals;

namespace {

/// Member 1 leads three members that have its whole log, and sleep.
struct idle_leader {
  idle_leader() {
    commit_first(self, 2);
    acknowledge_at(self, 3, self.first_own.value);
    self.has_node_heartbeats = true;
    ask_all(self, t0);
    answers(2, self.round, true);
    answers(3, self.round, true);
  }

  bool is_quiet() const {
    return node_heartbeats_suffice(self, connected, cfg);
  }

  read_queue::confirmed_reads answers(uint64_t id, round_t round, bool sleeps) {
    auto msg = beat_of(self, member_sender(id), round);
    msg.sleeps = sleeps;
    return on_heartbeat_result(self, msg, t0);
  }

  /// Returns the ids of the voters to which the node may hand over.
  std::vector<uint64_t> successors(bool drains) const {
    std::vector<uint64_t> result;
    for (auto id :
         succession_of(self, connected, false, drains, t0, cfg).voters)
      result.push_back(id.value);
    return result;
  }

  settings cfg;
  leader self = lead(1, log_of({}));
  std::set<server_id> connected{server_id{2}, server_id{3}};
};

using ids = std::vector<uint64_t>;

follower follower_of_1(uint64_t id, uint64_t group, uint64_t draw) {
  auto result = become_follower(state_of(id, 1, log_of({})), t0, {}, draw);
  result.state.group = group_id{group};
  on_leader_message(result, member_sender(1), tenure_id{1}, t0);
  return result;
}

} // namespace

TEST_CASE_FIXTURE(idle_leader,
                  "late answers delay heartbeats by half a timeout at most") {
  auto skips = [this](timespan since) {
    return skips_heartbeats(self, connected, since, cfg);
  };
  CHECK(!skips(100ms));
  ask_all(self, t0);
  answers(2, self.round, false);
  CHECK(skips(100ms));
  CHECK(skips(400ms));
  CHECK(!skips(401ms));
  SUBCASE("the answer arrives") {
    answers(3, self.round, false);
  }
  SUBCASE("the member is not connected") {
    connected.erase(server_id{3});
  }
  SUBCASE("its node is silent") {
    record_of(self, 3).is_silent = true;
  }
  SUBCASE("heartbeats are rare anyway") {
    cfg.heartbeat_interval = 500ms;
  }
  CHECK(!skips(100ms));
}

TEST_CASE_FIXTURE(
  idle_leader,
  "node heartbeats do not suffice while a leader waits for answers") {
  CHECK(is_quiet());
  SUBCASE("its node sends none") {
    self.has_node_heartbeats = false;
  }
  SUBCASE("a follower has woken") {
    answers(3, round_t{}, false);
  }
  SUBCASE("the sleepers are no quorum") {
    on_peer_reset(record_of(self, 2));
    on_peer_reset(record_of(self, 3));
    connected.clear();
  }
  SUBCASE("leadership is being transferred") {
    REQUIRE(begin_transfer(self, server_id{2}, t0, {}));
  }
  SUBCASE("a voter has a higher priority") {
    record_of(self, 2).offer.priority = 1;
  }
  SUBCASE("a member has a new address") {
    self.announced[server_id{2}] = "new:1";
  }
  CHECK(!is_quiet());
}

TEST_CASE_FIXTURE(idle_leader,
                  "a follower that cannot be reached needs no heartbeats") {
  end_sleep(record_of(self, 3), t0);
  CHECK(!is_quiet());
  CHECK(node_heartbeats_suffice(self, {server_id{2}}, cfg));
  record_of(self, 3).is_silent = true;
  CHECK(is_quiet());
  answers(3, round_t{}, false);
  CHECK(!is_quiet());
}

TEST_CASE_FIXTURE(
  idle_leader, "entries and reads keep a leader busy, but need no heartbeats") {
  CHECK(is_idle(self));
  propose_many(self, 1);
  store_all(self);
  CHECK(!is_idle(self));
  CHECK(is_quiet());
  acknowledge_at(self, 2, self.first_own.value + 1);
  REQUIRE(update_commit(self));
  CHECK(!is_idle(self));
  end_sleep(record_of(self, 3), t0);
  CHECK(is_idle(self));
  self.reads.add({server_id{1}, request_id{1}});
  CHECK(!is_idle(self));
}

TEST_CASE_FIXTURE(idle_leader,
                  "a sleeper counts as heard until its last node heartbeat") {
  CHECK(has_quorum(self, t0 + 2h, cfg));
  end_sleep(record_of(self, 2), t0 + 1h);
  end_sleep(record_of(self, 3), t0 + 1h);
  CHECK(has_quorum(self, t0 + 1h + 999ms, cfg));
  CHECK(!has_quorum(self, t0 + 1h + 1s, cfg));
}

TEST_CASE_FIXTURE(idle_leader, "sleepers confirm no read and give no lease") {
  auto later = t0 + 1h;
  CHECK(lease_end(self) < later);
  self.reads.add({server_id{1}, request_id{1}});
  ask_all(self, later);
  CHECK(take_confirmed_reads(self).readers.empty());
  CHECK(answers(2, round_t{}, false).readers.empty());
  CHECK(answers(2, self.round, false).readers.size() == 1);
}

TEST_CASE_FIXTURE(idle_leader,
                  "only a voter that could take over is a successor") {
  CHECK(successors(false) == ids{2, 3});
  SUBCASE("it is not connected") {
    connected.erase(server_id{3});
  }
  SUBCASE("it is silent") {
    end_sleep(record_of(self, 3), t0);
    record_of(self, 3).is_silent = true;
  }
  SUBCASE("it lacks many entries") {
    cfg.max_append_entries = 2;
    propose_many(self, 3);
    store_all(self);
    acknowledge_at(self, 2, self.first_own.value + 3);
    REQUIRE(update_commit(self));
  }
  SUBCASE("it drains") {
    record_of(self, 3).drains = true;
    CHECK(!begin_transfer(self, server_id{3}, t0, cfg));
  }
  CHECK(successors(false) == ids{2});
  CHECK(successors(true) == ids{2});
}

TEST_CASE_FIXTURE(idle_leader,
                  "a drain passes over a voter that cannot serve") {
  auto msg = beat_of(self, member_sender(3), self.round);
  on_heartbeat_result(self, msg, t0);
  CHECK(successors(true) == ids{2, 3});
  SUBCASE("its disk is full") {
    msg.is_full = true;
  }
  SUBCASE("it cannot follow the group") {
    msg.lacks_state = true;
  }
  on_heartbeat_result(self, msg, t0);
  CHECK(successors(true) == ids{2});
}

TEST_CASE_FIXTURE(idle_leader, "a leader whose voters all drain says so") {
  record_of(self, 2).drains = record_of(self, 3).drains = true;
  CHECK(begin_transfer(self, server_id{}, t0, cfg)
          .error()
          .text.ends_with("drained of their leaderships"));
}

TEST_CASE_FIXTURE(
  idle_leader,
  "a sleeper is a better successor than a voter that has just gone") {
  auto later = t0 + 1h;
  end_sleep(record_of(self, 2), later);
  auto to = begin_transfer(self, server_id{}, later, cfg);
  REQUIRE(to);
  CHECK(*to == server_id{3});
}

TEST_CASE_FIXTURE(idle_leader,
                  "balance yields to priorities, and a drain follows them") {
  cfg.priority = 2;
  record_of(self, 3).offer.priority = 1;
  CHECK(successors(false).empty());
  CHECK(successors(true) == ids{3});
  record_of(self, 3).offer.priority = 2;
  CHECK(successors(false) == ids{3});
  record_of(self, 2).offer.priority = 3;
  CHECK(successors(false).empty());
  CHECK(successors(true) == ids{2});
}

TEST_CASE_FIXTURE(idle_leader,
                  "a transfer holds against balance, but not against a drain") {
  auto not_before = [&](bool is_chosen, bool drains) {
    return succession_of(self, connected, is_chosen, drains, t0, cfg)
      .not_before;
  };
  CHECK(not_before(true, false) == t0 + cfg.transfer_hold);
  CHECK(not_before(false, false) <= t0);
  CHECK(not_before(true, true) <= t0);
}

TEST_CASE(
  "a follower that wakes counts its timeout from the last node heartbeat") {
  auto self = follower_of_1(2, 1, 0);
  self.sleeps = true;
  CHECK(!election_due(self, t0 + 1h));
  CHECK(!end_sleep(self, t0 + 1h, 1s).sleeps);
  CHECK(!election_due(self, t0 + 1h + 999ms));
  CHECK(election_due(self, t0 + 1h + 1s));
}

TEST_CASE("the survivors of a silent node campaign in turns") {
  size_t second_is_first = 0;
  for (uint64_t i = 1; i <= 100; ++i) {
    auto x = timeout_in_turn(follower_of_1(2, 2 * i, i * 987'654'321), {});
    auto y = timeout_in_turn(follower_of_1(3, 2 * i, i * 123'456'789), {});
    CHECK(std::min(x, y) >= 1s);
    CHECK(std::min(x, y) <= 1400ms);
    CHECK(std::max(x, y) >= 1500ms);
    CHECK(std::max(x, y) < 2s);
    second_is_first += x < y ? 1 : 0;
  }
  CHECK(second_is_first > 30);
  CHECK(second_is_first < 70);
}

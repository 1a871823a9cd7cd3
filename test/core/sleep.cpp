#include "caf/raft/core/sleep.hpp"

#include "core/leader_fixture.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;
using namespace std::chrono_literals;

namespace {

/// Member 1 leads three members that have its whole log.
struct idle_leader {
  idle_leader() {
    commit_first(self, 2);
    acknowledge_at(self, 3, self.first_own.value);
  }

  bool idle() const {
    return is_idle(self, connected, settings{});
  }

  void doze() {
    self.drowsy_since = self.round + 1;
    ask_all(self, t0);
  }

  read_queue::confirmed_reads answers(uint64_t id, round_t round, bool sleeps) {
    auto msg = beat_of(self, member_sender(id), round);
    msg.sleeps = sleeps;
    return on_heartbeat_result(self, msg, t0);
  }

  leader self = lead(1, log_of({}));
  std::set<server_id> connected{server_id{2}, server_id{3}};
};

follower follower_of_1(uint64_t id, uint64_t group, uint64_t draw) {
  auto result = become_follower(state_of(id, 1, log_of({})), t0, {}, draw);
  result.state.group = group_id{group};
  on_leader_message(result, member_sender(1), tenure_id{1}, t0);
  return result;
}

} // namespace

TEST_CASE_FIXTURE(idle_leader,
                  "a leader is idle only if it has nothing to do") {
  CHECK(idle());
  SUBCASE("an entry is not committed") {
    propose_many(self, 1);
    store_all(self);
    connected.clear();
  }
  SUBCASE("a read waits") {
    self.reads.add({server_id{1}, request_id{1}});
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
  CHECK(!idle());
}

TEST_CASE_FIXTURE(idle_leader,
                  "only a connected member that lags keeps it busy") {
  propose_many(self, 1);
  store_all(self);
  acknowledge_at(self, 2, self.first_own.value + 1);
  REQUIRE(update_commit(self));
  CHECK(!idle());
  connected.erase(server_id{3});
  CHECK(idle());
  doze();
  CHECK(heartbeat_for(self, record_of(self, 2)).sleeps);
  CHECK(!heartbeat_for(self, record_of(self, 3)).sleeps);
}

TEST_CASE_FIXTURE(idle_leader,
                  "a leader sleeps after its followers, in a quorum") {
  doze();
  answers(2, self.round, true);
  CHECK(!followers_sleep(self, connected));
  CHECK(followers_sleep(self, {server_id{2}}));
  answers(3, self.round, true);
  CHECK(followers_sleep(self, connected));
  answers(3, round_t{}, false);
  CHECK(!followers_sleep(self, connected));
  on_peer_reset(record_of(self, 2));
  CHECK(!followers_sleep(self, {}));
}

TEST_CASE_FIXTURE(idle_leader,
                  "an answer from an earlier sleep does not count") {
  doze();
  auto earlier = self.round;
  end_sleep(self);
  doze();
  answers(2, earlier, true);
  CHECK(!record_of(self, 2).sleeps);
}

TEST_CASE_FIXTURE(idle_leader, "sleepers confirm no read and give no lease") {
  doze();
  answers(2, self.round, true);
  answers(3, self.round, true);
  auto later = t0 + 1h;
  hear_sleepers(self, later);
  CHECK(has_quorum(self, later, {}));
  CHECK(lease_end(self) < later);
  self.reads.add({server_id{1}, request_id{1}});
  ask_all(self, later);
  hear_sleepers(self, later);
  CHECK(take_confirmed_reads(self).readers.empty());
  CHECK(answers(2, round_t{}, false).readers.empty());
  CHECK(answers(2, self.round, false).readers.size() == 1);
}

TEST_CASE("a follower that wakes counts its timeout from the last pulse") {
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

#include "caf/raft/core/follower.hpp"

#include "core/leader_membership_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

TEST_CASE("a new leader accepts changes once it has committed an entry of its "
          "own term") {
  auto x = lead(2, log_of({1}));
  CHECK(code_for(x, adding(4)) == "no_leader");
  CHECK_FALSE(step(x));
  commit_first(x, 2);
  CHECK(code_for(x, adding(4)) == "none");
}

TEST_CASE("only one change is under way at a time") {
  auto x = lead_all(conf({1, 2, 3}));
  auto begun = begin_change(x, adding(4), t0, cfg);
  REQUIRE(begun);
  append(x, *begun->append);
  CHECK(code_for(x, adding(5)) == "rejected");
  CHECK(dies([&] { append(x, conf({1, 2, 3}, {}, {4, 5})); }));
  catch_all_up(x, {2});
  CHECK(code_for(x, adding(5)) == "none");
}

TEST_CASE("a change for another configuration than the newest is rejected") {
  auto x = lead_all(conf({1, 2, 3}));
  auto request = adding(4);
  request.only_at = index_t{1};
  CHECK(code_for(x, request) == "rejected");
  request.only_at = index_t{};
  CHECK(code_for(x, request) == "none");
}

TEST_CASE("a dry run returns the resulting configuration and appends nothing") {
  auto x = lead_all(conf({1, 2, 3}));
  auto request = removing(3);
  request.dry_run = true;
  auto result = begin_change(x, request, t0, cfg);
  REQUIRE(result);
  CHECK_FALSE(result->append);
  CHECK(result->result.voters == ids({1, 2}));
  CHECK(result->result.removed == ids({3}));
}

TEST_CASE("no change leaves the majority to a voter that cannot store") {
  auto x = lead_all(conf({1, 2, 3}));
  CHECK(code_for(x, removing(2)) == "none");
  SUBCASE("it has returned without its directory") {
    x.peers.at(server_id{3}).unformed = incarnation_t{99};
  }
  SUBCASE("its disk is full") {
    x.peers.at(server_id{3}).is_full = true;
  }
  CHECK(code_for(x, removing(2)) == "rejected");
  CHECK(code_for(x, removing(3)) == "none");
}

TEST_CASE("voters whose disks are all full can still be changed") {
  auto x = lead_all(conf({1, 2, 3}));
  for (auto& [id, peer] : x.peers)
    peer.is_full = true;
  CHECK(code_for(x, removing(2)) == "none");
}

TEST_CASE("a change without effect appends nothing") {
  auto x = lead_all(conf({1, 2, 3}));
  auto result = begin_change(x, adding(3), t0, cfg);
  REQUIRE(result);
  CHECK_FALSE(result->append);
}

TEST_CASE("any leader leaves a joint configuration once it is committed, "
          "§4.3") {
  auto x = lead_all(conf({1, 2, 3, 4}));
  append(x, *begin_change(x, removing(4), t0, cfg)->append);
  CHECK(is_joint(x.state.members()));
  CHECK_FALSE(step(x));
  catch_all_up(x, {2});
  // Two of three incoming voters are a majority, two of four outgoing are not.
  CHECK_FALSE(step(x));
  catch_all_up(x, {2, 3});
  CHECK(step(x));
  CHECK(x.state.members().voters == ids({1, 2, 3}));
  CHECK(is_removed(x.state.members(), server_id{4}));
  CHECK_FALSE(step(x));

  // Another leader, which found the joint configuration in its log.
  auto log = log_of({1}, conf({1, 2, 3, 4}));
  log.append(
    {configuration_entry(2, 1, conf_ptr(conf({1, 2, 3}, {1, 2, 3, 4})))},
    log.next_write());
  auto y = lead(2, std::move(log), 2);
  CHECK_FALSE(step(y));
  catch_all_up(y, {1, 3});
  CHECK(step(y));
  CHECK_FALSE(is_joint(y.state.members()));
}

TEST_CASE(
  "a new member gets entries as soon as its configuration is appended") {
  auto x = lead_all(conf({1, 2, 3}));
  append(x, *begin_change(x, adding(4), t0, cfg)->append);
  CHECK(text_of(next_for(x, 4)) == "2@2 [3,4)");
}

TEST_CASE("after the largest id, a new member gets one that was never used") {
  auto x = lead_all(conf({1, 2, 3}));
  change request{change_kind::add, {{server_id{max_member_id + 1}, "new:1"}}};
  CHECK(code_for(x, request) == "invalid_argument");
  request.members.front().id = server_id{max_member_id};
  append(x, *begin_change(x, request, t0, cfg)->append);
  catch_all_up(x, {2, 3});
  auto next = begin_change(x, {change_kind::add, {{server_id{}, "new:2"}}}, t0,
                           cfg);
  REQUIRE(next);
  CHECK(find_member(*next->append, server_id{4})->address == "new:2");
}

TEST_CASE("when all ids were used, no new member can be added") {
  auto members = conf({1, 2, 3});
  for (uint64_t id = 4; id <= max_member_id; ++id)
    members.removed.emplace_back(id);
  auto x = lead_all(members);
  CHECK(code_for(x, {change_kind::add, {{server_id{}, "new:1"}}})
        == "rejected");
}

TEST_CASE("a heartbeat tells a member that it lacks acknowledged entries") {
  auto x = lead_all(conf({1, 2, 3}));
  auto beat = heartbeat_for(x, record_of(x, 2));
  auto self = become_follower(state_of(2, 2, log_of({1, 2})), t0, cfg, 0);
  CHECK_FALSE(lacks_acknowledged(self, beat));
  // An old copy of its directory was restored.
  self = become_follower(state_of(2, 2, log_of({1})), t0, cfg, 0);
  CHECK(lacks_acknowledged(self, beat));
  // Acknowledgements of another incarnation do not bind it.
  self.state.me.incarnation = incarnation_t{77};
  CHECK_FALSE(lacks_acknowledged(self, beat));
}

TEST_CASE("a leader stays in a joint configuration until it has committed an "
          "entry of its own term, and during a transfer") {
  auto log = log_of({1}, conf({1, 2, 3, 4}));
  log.append(
    {configuration_entry(2, 1, conf_ptr(conf({1, 2, 3}, {1, 2, 3, 4})))},
    log.next_write());
  auto self = state_of(2, 2, std::move(log));
  self.commit_index = index_t{2};
  auto x = become_leader(std::move(self), t0);
  CHECK_FALSE(step(x));
  catch_all_up(x, {1, 3});
  REQUIRE(begin_transfer(x, server_id{3}, t0, cfg));
  CHECK_FALSE(step(x));
  auto later = t0 + cfg.election_timeout;
  REQUIRE(abandon_transfer(x, later));
  CHECK(step(x, later));
}

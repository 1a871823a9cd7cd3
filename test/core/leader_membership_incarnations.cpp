// Members that are added, removed, move, or lose their directories.

#include "core/leader_membership_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

/// Returns true if the leader forgets a member that it has told of this commit.
bool forgets(leader& self, uint64_t id, index_t told, time_point now = t0) {
  record_of(self, id).told = told;
  forget_removed(self, now, cfg);
  return find_peer(self, server_id{id}) == nullptr;
}

} // namespace

TEST_CASE(
  "changes are refused in a joint configuration and during a transfer") {
  auto x = lead_all(conf({1, 2, 3, 4}));
  append(x, *begin_change(x, removing(4), t0, cfg)->append);
  catch_all_up(x, {2, 3});
  CHECK(code_for(x, adding(5)) == "rejected");
  auto y = lead_all(conf({1, 2, 3}));
  REQUIRE(begin_transfer(y, server_id{2}, t0, cfg));
  CHECK(code_for(y, adding(5)) == "no_leader");
}

TEST_CASE("a change that would leave no live quorum is refused") {
  auto x = lead_all(conf({1, 2, 3}));
  auto later = t0 + cfg.election_timeout;
  peer(x, 2).heard(later);
  // Member 3 is silent.
  CHECK(code_for(x, removing(2), later) == "rejected");
  CHECK(code_for(x, removing(3), later) == "none");
  CHECK(code_for(x, adding(4), later) == "none");
}

TEST_CASE("a removed member gets entries until it knows of its removal") {
  auto x = lead_all(conf({1, 2, 3, 4}));
  append(x, *begin_change(x, removing(4), t0, cfg)->append);
  catch_all_up(x, {2, 3, 4});
  REQUIRE(step(x));
  auto removed_at = x.state.log.last_index();
  catch_all_up(x, {2, 3});
  CHECK(text_of(next_for(x, 4)) != "nothing");
  CHECK(acknowledge_at(x, 4, removed_at.value));
  CHECK(commit_for(x, record_of(x, 4)) == removed_at);
  CHECK_FALSE(forgets(x, 4, removed_at - 1));
  CHECK(forgets(x, 4, removed_at));
  CHECK(x.peers.count(server_id{4}) == 0);
  CHECK_FALSE(forgets(x, 2, removed_at));
}

TEST_CASE("a new learner gets its incarnation, catches up and is promoted") {
  auto x = lead_all(conf({1, 2, 3}));
  append(x, *begin_change(x, adding(4), t0, cfg)->append);
  catch_all_up(x, {2, 3});
  // It was never started.
  CHECK_FALSE(step(x));
  on_unformed_member(x, member_sender(4), "elsewhere:1");
  CHECK_FALSE(step(x));
  on_unformed_member(x, member_sender(4), make_member(4).address);
  CHECK(step(x));
  CHECK(names(x.state.members(), member_sender(4)));
  CHECK(is_learner(x.state.members(), server_id{4}));
  catch_all_up(x, {2, 3});
  CHECK_FALSE(step(x));
  // On an idle cluster it is ready as soon as it has all entries.
  catch_all_up(x, {4});
  CHECK(step(x));
  CHECK(is_joint(x.state.members()));
  CHECK(x.state.members().voters == ids({1, 2, 3, 4}));
}

TEST_CASE("a learner that is not to be promoted stays a learner") {
  auto x = lead_all(conf({1, 2, 3}, {}, {4}));
  CHECK_FALSE(step(x));
}

TEST_CASE(
  "a voter that lost its directory is readmitted as a learner, then promoted") {
  auto x = lead_all(conf({1, 2, 3}));
  member_identity second{server_id{3}, incarnation_t{77}};
  on_unformed_member(x, second, make_member(3).address);
  // The old incarnation still answers, so another node may use its id.
  CHECK_FALSE(step(x));
  auto later = t0 + cfg.election_timeout;
  peer(x, 2).heard(later);
  REQUIRE(step(x, later));
  CHECK(is_joint(x.state.members()));
  catch_all_up(x, {2}, later);
  REQUIRE(step(x, later));
  catch_all_up(x, {2}, later);
  CHECK(x.state.members().voters == ids({1, 2}));
  REQUIRE(step(x, later));
  CHECK(names(x.state.members(), second));
  // The acknowledgements of the old incarnation are forgotten.
  CHECK(peer(x, 3).match_index() == index_t{});
  catch_all_up(x, {2}, later);
  CHECK_FALSE(step(x, later));
  auto last = x.state.log.last_index().value;
  acknowledge_at(x, 3, last, later);
  CHECK(peer(x, 3).match_index() == index_t{});
  on_append_result(x, success_of(x, second, last), later);
  REQUIRE(step(x, later));
  CHECK(x.state.members().voters == ids({1, 2, 3}));
}

TEST_CASE(
  "a voter that lost its directory stays a voter if a quorum depends on it") {
  auto x = lead_all(conf({1, 2, 3}));
  auto later = t0 + cfg.election_timeout;
  on_unformed_member(x, {server_id{3}, incarnation_t{77}},
                     make_member(3).address);
  CHECK_FALSE(step(x, later));
}

TEST_CASE("a member's new address is written to the configuration") {
  auto x = lead_all(conf({1, 2, 3}));
  on_address(x, {server_id{2}, incarnation_t{9}}, "new:1");
  on_address(x, member_sender(3), "host2:9021");
  CHECK_FALSE(step(x));
  on_address(x, member_sender(2), "new:1");
  REQUIRE(step(x));
  CHECK_FALSE(is_joint(x.state.members()));
  CHECK(find_member(x.state.members(), server_id{2})->address == "new:1");
}

TEST_CASE(
  "a leader that removes itself leads until its removal is committed, §4.2.2") {
  auto x = lead_all(conf({1, 2, 3}));
  append(x, *begin_change(x, removing(1), t0, cfg)->append);
  catch_all_up(x, {2, 3});
  CHECK_FALSE(must_step_down(x));
  REQUIRE(step(x));
  CHECK_FALSE(must_step_down(x));
  // It does not count itself.
  catch_all_up(x, {2});
  CHECK_FALSE(must_step_down(x));
  catch_all_up(x, {3});
  CHECK(must_step_down(x));
}

TEST_CASE(
  "a learner is ready after a short round, or with the whole log, §4.2.1") {
  using std::chrono::seconds;
  auto limit = seconds(1);
  catch_up x{index_t{100}, t0};
  x.progressed(index_t{99}, index_t{150}, t0 + seconds(3), limit);
  CHECK_FALSE(x.ready());
  x.progressed(index_t{100}, index_t{150}, t0 + seconds(4), limit);
  CHECK_FALSE(x.ready());
  x.progressed(index_t{150}, index_t{200}, t0 + 4500ms, limit);
  CHECK(x.ready());
  // A slow round after which the learner has the whole log.
  catch_up y{index_t{100}, t0};
  y.progressed(index_t{100}, index_t{100}, t0 + seconds(9), limit);
  CHECK(y.ready());
}

TEST_CASE("a learner is too slow after ten slow rounds in a row") {
  catch_up x{index_t{1}, t0};
  auto now = t0;
  for (uint64_t i = 1; i <= catch_up::max_rounds; ++i) {
    CHECK_FALSE(x.too_slow());
    now += std::chrono::seconds(2);
    x.progressed(index_t{i}, index_t{i + 1}, now, std::chrono::seconds(1));
  }
  CHECK(x.too_slow());
}

TEST_CASE(
  "a removed member gets entries until it has acknowledged its removal") {
  auto x = lead_all(conf({1, 2, 3}, {}, {4}));
  append(x, *begin_change(x, removing(4), t0, cfg)->append);
  auto removed_at = x.state.log.last_index();
  catch_all_up(x, {2, 3});
  // Being told of the commit index is not enough: it may lack the entry.
  CHECK_FALSE(forgets(x, 4, removed_at));
  acknowledge_at(x, 4, removed_at.value);
  CHECK(forgets(x, 4, removed_at));
}

TEST_CASE("a removed member that stays silent is given up") {
  auto x = lead_all(conf({1, 2, 3}, {}, {4}));
  append(x, *begin_change(x, removing(4), t0, cfg)->append);
  catch_all_up(x, {2, 3});
  CHECK_FALSE(forgets(x, 4, index_t{}, t0));
  auto later = t0 + cfg.election_timeout;
  CHECK(forgets(x, 4, index_t{}, later));
  CHECK_FALSE(forgets(x, 3, index_t{}, later));
}

TEST_CASE("a new leader gives each voter an election timeout to answer") {
  auto x = lead_all(conf({1, 2, 3}));
  member_identity second{server_id{3}, incarnation_t{77}};
  x.since = t0 + cfg.election_timeout;
  on_unformed_member(x, second, make_member(3).address);
  auto later = t0 + cfg.election_timeout;
  peer(x, 2).heard(later);
  CHECK_FALSE(step(x, later));
  peer(x, 2).heard(later + cfg.election_timeout);
  CHECK(step(x, later + cfg.election_timeout));
}

TEST_CASE("a voter that answers with one new incarnation for an election "
          "timeout is readmitted") {
  auto x = lead_all(conf({1, 2, 3}));
  member_identity second{server_id{3}, incarnation_t{77}};
  auto later = t0 + cfg.election_timeout;
  on_incarnation(x, second, t0, cfg);
  on_incarnation(x, {server_id{3}, incarnation_t{78}}, t0 + 1ms, cfg);
  on_incarnation(x, second, t0 + 2ms, cfg);
  on_incarnation(x, second, later, cfg);
  peer(x, 2).heard(later);
  CHECK_FALSE(step(x, later));
  on_incarnation(x, second, later + 2ms, cfg);
  peer(x, 2).heard(later + 2ms);
  REQUIRE(step(x, later + 2ms));
  CHECK(is_joint(x.state.members()));
  // An answer from the named incarnation discards all others.
  on_incarnation(x, member_sender(3), later, cfg);
  CHECK(!record_of(x, 3).other);
}

TEST_CASE("several new addresses are written one after the other") {
  auto x = lead_all(conf({1, 2, 3}));
  on_address(x, member_sender(2), "new:2");
  on_address(x, member_sender(3), "new:3");
  REQUIRE(step(x));
  CHECK(find_member(x.state.members(), server_id{2})->address == "new:2");
  CHECK_FALSE(step(x));
  catch_all_up(x, {2, 3});
  REQUIRE(step(x));
  CHECK(find_member(x.state.members(), server_id{3})->address == "new:3");
}

TEST_CASE(
  "members that swap their addresses are changed in one configuration") {
  auto x = lead_all(conf({1, 2, 3}));
  auto of_2 = make_member(2).address;
  auto of_3 = make_member(3).address;
  on_address(x, member_sender(2), of_3);
  // Member 3 has not announced its new address yet.
  CHECK_FALSE(step(x));
  on_address(x, member_sender(3), of_2);
  REQUIRE(step(x));
  CHECK(find_member(x.state.members(), server_id{2})->address == of_3);
  CHECK(find_member(x.state.members(), server_id{3})->address == of_2);
  catch_all_up(x, {2, 3});
  CHECK_FALSE(step(x));
}

TEST_CASE("a member that moves back before the change cancels it") {
  auto x = lead_all(conf({1, 2, 3}));
  on_address(x, member_sender(2), "new:2");
  on_address(x, member_sender(2), make_member(2).address);
  CHECK_FALSE(step(x));
}

TEST_CASE("a learner that lacks entries is not promoted, §4.2.1") {
  auto x = lead_all(conf({1, 2, 3}, {}, {4}));
  change request{change_kind::promote, {{server_id{4}, ""}}};
  append(x, *begin_change(x, request, t0, cfg)->append);
  catch_all_up(x, {2, 3});
  CHECK_FALSE(step(x));
  catch_all_up(x, {4});
  REQUIRE(step(x));
  CHECK(x.state.members().voters == ids({1, 2, 3, 4}));
}

TEST_CASE("a voter is not considered lost while its old incarnation answers") {
  auto x = lead_all(conf({1, 2, 3}));
  on_unformed_member(x, {server_id{3}, incarnation_t{77}},
                     make_member(3).address);
  auto later = t0 + 2 * cfg.election_timeout;
  peer(x, 2).heard(later);
  peer(x, 3).heard(later);
  CHECK_FALSE(step(x, later));
  later += cfg.election_timeout;
  peer(x, 2).heard(later);
  CHECK(step(x, later));
}

TEST_CASE("a learner's progress is reset with its new incarnation") {
  auto x = lead_all(conf({1, 2, 3}, {}, {4}));
  change request{change_kind::promote, {{server_id{4}, ""}}};
  append(x, *begin_change(x, request, t0, cfg)->append);
  catch_all_up(x, {4});
  answer_round(x, 4);
  // The learner has caught up, but the change is not committed.
  CHECK_FALSE(step(x));
  auto later = t0 + 2 * cfg.election_timeout;
  catch_all_up(x, {2, 3}, later);
  // The learner is silent.
  CHECK_FALSE(step(x, later));
  member_identity second{server_id{4}, incarnation_t{77}};
  on_unformed_member(x, second, make_member(4).address);
  REQUIRE(step(x, later));
  CHECK(names(x.state.members(), second));
  catch_all_up(x, {2, 3}, later);
  CHECK_FALSE(is_alive(x, server_id{4}, later, cfg));
  on_append_result(x, success_of(x, second, 1), later);
  CHECK(is_alive(x, server_id{4}, later, cfg));
  CHECK_FALSE(step(x, later));
  on_append_result(x, success_of(x, second, x.state.log.last_index().value),
                   later);
  CHECK(step(x, later));
}

TEST_CASE("a new incarnation counts only while the named one is silent") {
  auto x = lead_all(conf({1, 2, 3}));
  member_identity second{server_id{3}, incarnation_t{77}};
  on_incarnation(x, second, t0, cfg);
  on_incarnation(x, member_sender(3), t0 + 1ms, cfg);
  on_incarnation(x, second, t0 + cfg.election_timeout, cfg);
  CHECK(!record_of(x, 3).unformed);
}

TEST_CASE(
  "another incarnation of a removed member does not acknowledge its removal") {
  auto x = lead_all(conf({1, 2, 3}, {}, {4}));
  append(x, *begin_change(x, removing(4), t0, cfg)->append);
  auto removed_at = x.state.log.last_index();
  catch_all_up(x, {2, 3});
  member_identity second{server_id{4}, incarnation_t{77}};
  on_append_result(x, success_of(x, second, removed_at.value), t0);
  CHECK_FALSE(forgets(x, 4, removed_at));
}

TEST_CASE("a removed member that never answered is given up after an election "
          "timeout") {
  auto x = lead_all(conf({1, 2, 3}));
  append(x, *begin_change(x, adding(4), t0, cfg)->append);
  catch_all_up(x, {2, 3});
  auto later = t0 + cfg.election_timeout;
  append(x, *begin_change(x, removing(4), later, cfg)->append, later);
  CHECK_FALSE(forgets(x, 4, index_t{}, later));
  CHECK(forgets(x, 4, index_t{}, later + cfg.election_timeout));
}

TEST_CASE("a demoted voter has to catch up again before it is promoted") {
  auto x = lead_all(conf({1, 2, 3}, {}, {4}));
  auto do_all = [&](change_kind kind) {
    append(x, *begin_change(x, {kind, {{server_id{4}, ""}}}, t0, cfg)->append);
    catch_all_up(x, {2, 3, 4});
    while (step(x))
      catch_all_up(x, {2, 3, 4});
  };
  do_all(change_kind::promote);
  REQUIRE(x.state.members().voters == ids({1, 2, 3, 4}));
  do_all(change_kind::demote);
  REQUIRE(x.state.members().voters == ids({1, 2, 3}));
  append(x,
         *begin_change(x, {change_kind::promote, {{server_id{4}, ""}}}, t0, cfg)
            ->append);
  catch_all_up(x, {2, 3});
  CHECK_FALSE(step(x));
}

TEST_CASE("an introduction does not outlast the process that made it") {
  auto x = lead_all(conf({1, 2, 3}));
  on_unformed_member(x, {server_id{3}, incarnation_t{77}},
                     make_member(3).address);
  SUBCASE("the connection to it ends") {
    on_peer_reset(record_of(x, 3));
  }
  SUBCASE("the named incarnation answers") {
    on_incarnation(x, member_sender(3), t0, cfg);
  }
  // Much later, member 3 is down for a restart.
  auto later = t0 + 1000 * cfg.election_timeout;
  peer(x, 2).heard(later);
  CHECK_FALSE(step(x, later));
}

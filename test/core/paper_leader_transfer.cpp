// Claims of the Raft dissertation about leadership transfer, §3.10.

#include "caf/raft/core/candidate.hpp"
#include "caf/raft/core/follower.hpp"

#include "core/death.hpp"
#include "core/leader_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

const settings cfg;

/// Member 1 leads in term 2. All members have acknowledged its no-op.
leader leading(configuration members = conf({1, 2, 3})) {
  auto result = lead(2, log_of({1}, std::move(members)));
  store_all(result);
  for (auto& [id, x] : result.peers)
    acknowledge_at(result, id.value, 2);
  update_commit(result);
  return result;
}

} // namespace

TEST_CASE("the target is told to campaign once it has the whole log, §3.10") {
  auto x = leading();
  propose_many(x, 2);
  auto to = begin_transfer(x, server_id{3}, t0, cfg);
  REQUIRE(to);
  CHECK(*to == server_id{3});
  CHECK(!ready_to_transfer(x));
  // The target first gets the writes in flight.
  CHECK(text_of(next_for(x, 3)) == "2@2 [3,5)");
  acknowledge_at(x, 3, 3);
  CHECK(!ready_to_transfer(x));
  acknowledge_at(x, 2, 4);
  CHECK(!ready_to_transfer(x));
  acknowledge_at(x, 3, 4);
  auto msg = ready_to_transfer(x);
  REQUIRE(msg.has_value());
  CHECK(msg->term == term_t{2});
  CHECK(msg->tenure == x.state.tenure);
  // It is told only once.
  CHECK(!ready_to_transfer(x));
}

TEST_CASE("a target that has the whole log is told at once, §3.10") {
  auto x = leading();
  REQUIRE(begin_transfer(x, server_id{2}, t0, cfg));
  CHECK(ready_to_transfer(x));
}

TEST_CASE("proposing during a transfer stops the process, §3.10") {
  auto x = leading();
  REQUIRE(begin_transfer(x, server_id{2}, t0, cfg));
  CHECK(dies([&] { propose_many(x, 1); }));
}

TEST_CASE(
  "other members vote for the target although the leader is alive, §3.10") {
  auto x = leading();
  REQUIRE(begin_transfer(x, server_id{2}, t0, cfg));
  REQUIRE(ready_to_transfer(x));
  auto next = next_state(state_of(2, 2, x.state.log), term_t{3}, tenure_id{9});
  next.voted_for = server_id{2};
  auto candidacy = become_candidate(next, true, t0, cfg, 0);
  message vote = ask(candidacy);
  CHECK(check_term(term_t{2}, x.state.tenure, vote, true)
        == term_verdict::newer_term);
}

TEST_CASE("a transfer ends after an election timeout, §3.10") {
  auto x = leading();
  CHECK(!abandon_transfer(x, t0 + 1h));
  REQUIRE(begin_transfer(x, server_id{2}, t0, cfg));
  ready_to_transfer(x);
  CHECK(!abandon_transfer(x, t0 + cfg.election_timeout - 1ns));
  CHECK(abandon_transfer(x, t0 + cfg.election_timeout));
  CHECK(!abandon_transfer(x, t0 + cfg.election_timeout));
  // The leader accepts proposals again.
  propose_many(x, 1);
  CHECK(x.state.log.last() == at(3, 2));
  // Another transfer may follow, but not to a member that is silent.
  CHECK(begin_transfer(x, server_id{3}, t0 + 2s, cfg).error().code
        == errc::rejected);
  acknowledge_at(x, 3, 2, t0 + 2s);
  REQUIRE(begin_transfer(x, server_id{3}, t0 + 2s, cfg));
  CHECK(!ready_to_transfer(x));
  acknowledge_at(x, 3, 3);
  CHECK(ready_to_transfer(x));
}

TEST_CASE("a transfer to a member that cannot lead is refused, §3.10") {
  auto x = leading(conf({1, 2, 3}, {}, {4}));
  auto code = [&](uint64_t to) {
    return begin_transfer(x, server_id{to}, t0, cfg).error().code;
  };
  CHECK(code(1) == errc::rejected);
  CHECK(code(4) == errc::rejected);
  CHECK(code(9) == errc::invalid_argument);
  CHECK(!x.transfer_in_progress);
  REQUIRE(begin_transfer(x, server_id{2}, t0, cfg));
  CHECK(code(3) == errc::rejected);
  CHECK(x.transfer_in_progress->to == server_id{2});
  auto alone = leading(conf({1}, {}, {2}));
  CHECK(begin_transfer(alone, server_id{}, t0, cfg).error().code
        == errc::rejected);
}

TEST_CASE("the default target is the live voter with the longest log, §3.10") {
  auto x = leading(conf({1, 2, 3, 4}, {1, 5}, {6}));
  propose_many(x, 9);
  auto now = t0 + cfg.election_timeout;
  auto best = [&] {
    x.transfer_in_progress.reset();
    auto result = begin_transfer(x, server_id{}, now, cfg);
    return result ? *result : server_id{};
  };
  // No member has answered lately.
  CHECK(!best());
  acknowledge_at(x, 3, 2, now);
  CHECK(best() == server_id{3});
  acknowledge_at(x, 4, 5, now);
  CHECK(best() == server_id{4});
  // Neither a learner nor a leaving voter is chosen.
  acknowledge_at(x, 6, 11, now);
  acknowledge_at(x, 5, 11, now);
  CHECK(best() == server_id{4});
  // The longest log, but silent for an election timeout.
  acknowledge_at(x, 2, 9, t0);
  CHECK(best() == server_id{4});
  acknowledge_at(x, 2, 9, now);
  CHECK(best() == server_id{2});
  // An equal log, and a later answer.
  acknowledge_at(x, 3, 9, now + 1ms);
  CHECK(best() == server_id{3});
}

TEST_CASE(
  "others_are_quorum tells if the live members can elect a leader without us") {
  auto x = leading();
  auto now = t0 + cfg.election_timeout;
  CHECK(!others_are_quorum(x, now, cfg));
  answer_round(x, 2, now);
  CHECK(!others_are_quorum(x, now, cfg));
  answer_round(x, 3, now);
  CHECK(others_are_quorum(x, now, cfg));
  auto two = leading(conf({1, 2}));
  answer_round(two, 2, now);
  CHECK(!others_are_quorum(two, now, cfg));
}

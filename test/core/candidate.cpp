#include "caf/raft/core/candidate.hpp"

#include "core/death.hpp"
#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr auto pending = tally_result::pending;
constexpr auto won = tally_result::won;
constexpr auto lost = tally_result::lost;

/// Member 1 asks for votes in term 5. Write 1 stores its own vote.
candidate make_candidate(configuration members, bool transfer = false) {
  auto state = state_of(1, 5, log_of({1, 2}, std::move(members)));
  state.voted_for = server_id{1};
  state.log.next_write();
  return become_candidate(std::move(state), transfer, t0, settings{}, 0);
}

/// Member 1, in term 5, asks for pre-votes for term 6.
candidate make_pre_candidate(configuration members) {
  auto state = state_of(1, 5, log_of({1, 2}, std::move(members)));
  state.voted_for = server_id{3};
  state.leader = server_id{3};
  return become_pre_candidate(std::move(state), t0, settings{}, 0);
}

vote_result answer(const candidate& self, uint64_t from, bool granted) {
  auto term = self.pre_vote && granted ? self.state.term + 1 : self.state.term;
  return {member_sender(from), term, self.state.tenure, self.pre_vote, granted};
}

tally_result yes(candidate& self, uint64_t from) {
  return count(self, answer(self, from, true));
}

tally_result no(candidate& self, uint64_t from) {
  return count(self, answer(self, from, false));
}

tally_result own(candidate& self, uint64_t stored_up_to = 1) {
  return count_own_vote(self, write_id{1}, stored(stored_up_to));
}

} // namespace

TEST_CASE("a candidate wins with its own vote and those of a majority, §3.4") {
  auto self = make_candidate(conf({1, 2, 3, 4, 5}));
  CHECK(tally(self) == pending);
  CHECK(own(self) == pending);
  CHECK(yes(self, 2) == pending);
  CHECK(no(self, 3) == pending);
  CHECK(yes(self, 4) == won);
}

TEST_CASE("a candidate has lost as soon as no majority is possible") {
  auto self = make_candidate(conf({1, 2, 3, 4, 5}));
  CHECK(no(self, 2) == pending);
  CHECK(no(self, 3) == pending);
  CHECK(no(self, 4) == lost);
}

TEST_CASE("a candidate's own vote counts once it is durable") {
  auto self = make_candidate(conf({1, 2, 3}));
  CHECK(own(self, 0) == pending);
  CHECK(yes(self, 2) == pending);
  CHECK(own(self) == won);
}

TEST_CASE("no election is won before the candidate's own vote is durable") {
  // A leader that forgot its term in a crash could be elected in it again.
  auto self = make_candidate(conf({1, 2, 3}));
  CHECK(yes(self, 2) == pending);
  CHECK(yes(self, 3) == pending);
  CHECK(own(self) == won);
}

TEST_CASE("a single voter wins with its own vote") {
  auto self = make_candidate(conf({1}, {}, {2}));
  CHECK(tally(self) == pending);
  CHECK(own(self) == won);
  auto before = make_pre_candidate(conf({1}));
  CHECK(tally(before) == won);
}

TEST_CASE("an election in a joint configuration needs both majorities, §4.3") {
  auto self = make_candidate(conf({1, 4, 5}, {1, 2, 3}));
  CHECK(own(self) == pending);
  CHECK(yes(self, 4) == pending);
  CHECK(yes(self, 5) == pending);
  CHECK(yes(self, 3) == won);
}

TEST_CASE("only answers of voters to this candidacy count") {
  auto self = make_candidate(conf({1, 2, 3}, {}, {4}));
  own(self);
  auto good = answer(self, 2, true);
  SUBCASE("for another tenure") {
    good.tenure = tenure_id{9};
  }
  SUBCASE("for a pre-vote") {
    good.pre_vote = true;
  }
  SUBCASE("for another term") {
    good.term = term_t{4};
  }
  SUBCASE("from another incarnation of the voter") {
    good.from.incarnation = incarnation_t{9};
  }
  SUBCASE("from a learner") {
    good.from = member_sender(4);
  }
  SUBCASE("from a node that is not a member") {
    good.from = member_sender(9);
  }
  SUBCASE("from the candidate itself") {
    good.from = member_sender(1);
  }
  CHECK(count(self, good) == pending);
  CHECK(yes(self, 2) == won);
}

TEST_CASE("only the first answer of each voter counts") {
  auto self = make_candidate(conf({1, 2, 3, 4, 5}));
  own(self);
  no(self, 2);
  CHECK(yes(self, 2) == pending);
  CHECK(yes(self, 3) == pending);
  CHECK(yes(self, 3) == pending);
  CHECK(no(self, 3) == pending);
  CHECK(yes(self, 4) == won);
}

TEST_CASE("a pre-candidate asks about the next term and keeps its vote, §9.6") {
  auto self = make_pre_candidate(conf({1, 2, 3}));
  CHECK(ask(self)
        == request_vote{.from = member_sender(1),
                        .term = term_t{6},
                        .tenure = self.state.tenure,
                        .pre_vote = true,
                        .last = at(2, 2)});
  CHECK(self.state.state() == hard_state{term_t{5}, server_id{3}});
  // It has no leader.
  CHECK(self.state.leader == server_id{});
  CHECK(no(self, 2) == pending);
  CHECK(yes(self, 3) == won);
}

TEST_CASE("a refused pre-vote counts whatever the voter's term is") {
  auto self = make_pre_candidate(conf({1, 2, 3}));
  auto msg = answer(self, 2, false);
  msg.term = term_t{3};
  CHECK(count(self, msg) == pending);
  CHECK(no(self, 3) == lost);
}

TEST_CASE("a granted pre-vote of another term does not count") {
  auto self = make_pre_candidate(conf({1, 2, 3}));
  auto msg = answer(self, 2, true);
  msg.term = term_t{5};
  CHECK(count(self, msg) == pending);
  CHECK(yes(self, 2) == won);
}

TEST_CASE(
  "a vote request has the candidate's term and tells if the leader caused it") {
  CHECK(ask(make_candidate(conf({1, 2, 3})))
        == request_vote{.from = member_sender(1),
                        .term = term_t{5},
                        .tenure = tenure_id{1005},
                        .last = at(2, 2)});
  CHECK(ask(make_candidate(conf({1, 2, 3}), true)).transfer);
}

TEST_CASE("a candidacy ends after a random timeout, §3.4") {
  settings cfg;
  auto state = state_of(1, 5, log_of({1}));
  auto before = become_pre_candidate(state, t0, cfg, 77);
  CHECK(before.deadline == t0 + cfg.election_timeout + 77ns);
  state.voted_for = server_id{1};
  auto self = become_candidate(state, false, t0, cfg, 78);
  CHECK(self.deadline == t0 + cfg.election_timeout + 78ns);
}

TEST_CASE("counting its own vote tells the log which writes are stored") {
  auto state = state_of(1, 5, log_of({1}));
  state.log.append(entries_from(2, {4}), state.log.next_write());
  auto self = become_pre_candidate(std::move(state), t0, settings{}, 0);
  count_own_vote(self, write_id{}, stored(1));
  CHECK(self.state.log.durable_index() == index_t{2});
}

TEST_CASE("only voters campaign, and a candidate has voted for itself") {
  auto learner = state_of(4, 5, log_of({1}, conf({1, 2, 3}, {}, {4})));
  learner.voted_for = server_id{4};
  CHECK(dies([&] { become_pre_candidate(learner, t0, settings{}, 0); }));
  CHECK(dies([&] { become_candidate(learner, false, t0, settings{}, 0); }));
  auto voter = state_of(1, 5, log_of({1}));
  CHECK(dies([&] { become_candidate(voter, false, t0, settings{}, 0); }));
}

TEST_CASE(
  "a candidate that its configuration removes counts only the others, §4.2.2") {
  auto state = state_of(2, 5, log_of({1}, conf({3, 4, 5}, {1, 2, 3})));
  auto after = conf_ptr(conf({3, 4, 5}));
  state.log.append({configuration_entry(2, 1, after)}, state.log.next_write());
  state.blocks_a_voter = true;
  state.voted_for = server_id{2};
  auto self = become_candidate(std::move(state), false, t0, settings{}, 0);
  CHECK(own(self) == pending);
  CHECK(yes(self, 3) == pending);
  CHECK(yes(self, 4) == won);
}

#include "caf/raft/core/candidate.hpp"
#include "caf/raft/core/follower.hpp"
#include "caf/raft/core/leader.hpp"

#include "core/death.hpp"
#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr tenure_id leading{70};

heartbeat beat() {
  return {member_sender(2), term_t{5}, leading, round_t{3}, index_t{}};
}

request_vote vote_of(uint64_t candidate, entry_id last, uint64_t term = 5) {
  return {
    member_sender(candidate), term_t{term}, tenure_id{9}, false, false, last};
}

request_vote pre_vote_of(uint64_t candidate, entry_id last, uint64_t term) {
  auto result = vote_of(candidate, last, term);
  result.pre_vote = true;
  return result;
}

} // namespace

// -- votes --------------------------------------------------------------------

TEST_CASE("votes are given first come, first served, one per term, §3.4") {
  auto self = state_of(1, 5, log_of({1, 1}));
  auto first = vote_of(2, at(2, 1));
  CHECK(grant_vote(self, first));
  CHECK(vote_answer(self, first, true)
        == vote_result{.from = member_sender(1),
                       .term = term_t{5},
                       .tenure = tenure_id{9},
                       .granted = true});
  CHECK(self.state() == hard_state{term_t{5}, server_id{2}});
  CHECK_FALSE(grant_vote(self, vote_of(3, at(9, 4))));
  CHECK(self.voted_for == server_id{2});
  // The same candidate may ask again: the answer was lost.
  CHECK(grant_vote(self, vote_of(2, at(2, 1))));
}

TEST_CASE("a repeated vote request with a shorter log is refused") {
  // The candidate crashed before it had stored its last entries, and restarted
  // in the same term.
  auto self = state_of(1, 5, log_of({1, 1}));
  CHECK(grant_vote(self, vote_of(2, at(3, 1))));
  CHECK_FALSE(grant_vote(self, vote_of(2, at(1, 1))));
}

TEST_CASE("the voter's log counts with entries that are not durable yet") {
  auto self = state_of(1, 5, log_of({1}));
  self.log.append(entries_from(2, {4}), self.log.next_write());
  CHECK_FALSE(grant_vote(self, vote_of(2, at(9, 3))));
  CHECK(self.voted_for == server_id{});
  CHECK(grant_vote(self, vote_of(3, at(2, 4))));
}

TEST_CASE("a learner votes, and for a candidate that it does not know, §4.1") {
  auto self = state_of(4, 5, log_of({1}, conf({1, 2, 3}, {}, {4})));
  CHECK(grant_vote(self, vote_of(9, at(1, 1))));
}

TEST_CASE(
  "a vote request handled as a pre-vote, or the reverse, stops the process") {
  auto self = state_of(1, 5, log_of({1}));
  CHECK(dies([&] { grant_vote(self, pre_vote_of(2, at(1, 1), 5)); }));
  CHECK(dies([&] { grant_vote(self, vote_of(2, at(1, 1), 6)); }));
  CHECK(dies([&] { grant_pre_vote(self, vote_of(2, at(1, 1), 6), false); }));
}

TEST_CASE("a pre-vote tells whether the member would vote in that term, §9.6") {
  auto self = state_of(1, 5, log_of({1, 1}));
  self.voted_for = server_id{3};
  struct row {
    std::string name;
    request_vote msg;
    bool leader_is_alive;
    bool expected;
  };
  row rows[]{
    {"the next term", pre_vote_of(2, at(2, 1), 6), false, true},
    {"a much later term", pre_vote_of(2, at(2, 1), 60), false, true},
    {"a leader is alive", pre_vote_of(2, at(2, 1), 6), true, false},
    {"a shorter log", pre_vote_of(2, at(1, 1), 6), false, false},
    {"our term, voted for another", pre_vote_of(2, at(2, 1), 5), false, false},
    {"our term, voted for it", pre_vote_of(3, at(2, 1), 5), false, true},
    {"an older term", pre_vote_of(3, at(2, 1), 4), false, false},
  };
  for (auto& x : rows) {
    CAPTURE(x.name);
    CHECK(grant_pre_vote(self, x.msg, x.leader_is_alive) == x.expected);
  }
  // It promises nothing.
  CHECK(self.voted_for == server_id{3});
  CHECK(vote_answer(self, rows[0].msg, true)
        == vote_result{.from = member_sender(1),
                       .term = term_t{6},
                       .tenure = tenure_id{9},
                       .pre_vote = true,
                       .granted = true});
  CHECK(vote_answer(self, rows[0].msg, false)
        == vote_result{.from = member_sender(1),
                       .term = term_t{5},
                       .tenure = tenure_id{9},
                       .pre_vote = true});
}

TEST_CASE("a refusal names its reason") {
  auto self = state_of(1, 5, log_of({1, 1}));
  self.voted_for = server_id{3};
  struct row {
    request_vote msg;
    bool leader_is_alive;
    vote_refusal expected;
  };
  row rows[]{
    {pre_vote_of(2, at(2, 1), 6), true, vote_refusal::has_leader},
    {pre_vote_of(2, at(1, 1), 6), false, vote_refusal::newer_log},
    {pre_vote_of(2, at(2, 1), 5), false, vote_refusal::has_voted},
    {pre_vote_of(3, at(2, 1), 4), false, vote_refusal::newer_term},
    {vote_of(2, at(2, 1)), false, vote_refusal::has_voted},
    {vote_of(3, at(1, 1)), false, vote_refusal::newer_log},
  };
  for (auto& x : rows) {
    CHECK_FALSE((x.msg.pre_vote ? grant_pre_vote(self, x.msg, x.leader_is_alive)
                                : grant_vote(self, x.msg)));
    CHECK((why_refused(self, x.msg, x.leader_is_alive) == x.expected));
  }
}

// -- elections ----------------------------------------------------------------

TEST_CASE("an election is due after a timeout without a leader, §3.4") {
  settings cfg;
  auto half = static_cast<uint64_t>(cfg.election_timeout.count() / 2);
  auto self = become_follower(state_of(1, 5, log_of({1})), t0, cfg, half);
  auto timeout = cfg.election_timeout * 3 / 2;
  CHECK(self.timeout == timeout);
  CHECK_FALSE(election_due(self, t0 + timeout - 1ns));
  CHECK(election_due(self, t0 + timeout));
  on_heartbeat(self, beat(), t0 + 1s);
  CHECK_FALSE(election_due(self, t0 + 1s + timeout - 1ns));
  CHECK(election_due(self, t0 + 1s + timeout));
  append_entries msg{.from = member_sender(2),
                     .term = term_t{5},
                     .tenure = leading,
                     .prev = at(9, 9)};
  on_append(self, msg, t0, plenty);
  CHECK(election_due(self, t0 + timeout));
}

// Otherwise a candidate that cannot win would delay those that can.
TEST_CASE("a newer term does not postpone an election, §3.4") {
  settings cfg;
  auto self = become_follower(state_of(1, 5, log_of({1})), t0, cfg, 0);
  auto due = self.election_deadline;
  self.state.election_due = due;
  auto next = become_follower(next_state(self.state, term_t{6}, tenure_id{6}),
                              t0 + 500ms, cfg, 12345);
  CHECK(next.election_deadline == due);
  // A lost election does not either.
  auto asks = become_pre_candidate(next.state, due, cfg, 7);
  auto lost = become_follower(next_state(asks.state, term_t{6}, tenure_id{7}),
                              due + 1ms, cfg, 12345);
  CHECK(lost.election_deadline == asks.deadline);
  // A leadership does.
  auto leads = become_leader(lost.state, due + 1s);
  auto after = become_follower(next_state(leads.state, term_t{7}, tenure_id{8}),
                               due + 2s, cfg, 0);
  CHECK(after.election_deadline == due + 2s + cfg.election_timeout);
}

TEST_CASE("an overdue election begins soon, also in a new term") {
  settings cfg;
  auto state = state_of(1, 5, log_of({1}));
  state.election_due = t0 + 2s;
  auto self = become_follower(std::move(state), t0, cfg, 0);
  CHECK(next_election_check(self, t0) == t0 + 2s);
  CHECK(next_election_check(self, t0 + 3s) == t0 + 3s + self.timeout / 8);
  SUBCASE("but a learner looks only whether it became a voter") {
    auto learner = state_of(4, 5, log_of({1}, conf({1, 2, 3}, {}, {4})));
    self = become_follower(std::move(learner), t0, cfg, 0);
    CHECK(next_election_check(self, t0 + 3s) == t0 + 3s + self.timeout);
  }
}

TEST_CASE("a learner never campaigns") {
  auto state = state_of(4, 5, log_of({1}, conf({1, 2, 3}, {}, {4})));
  auto self = become_follower(std::move(state), t0, settings{}, 0);
  CHECK_FALSE(election_due(self, t0 + 1h));
}

TEST_CASE(
  "a former voter campaigns only if a voter does not know of its removal, "
  "§4.2.2") {
  // Member 2 has a configuration that others may not have, and is a learner in
  // it.
  auto state = state_of(2, 5, log_of({1}, conf({1, 3, 4}, {1, 2, 3})));
  auto after = conf_ptr(conf({1, 3, 4}, {}, {2}));
  state.log.append({configuration_entry(2, 1, after)}, state.log.next_write());
  settings cfg;
  auto self = become_follower(std::move(state), t0, cfg, 0);
  auto timeout = self.timeout;
  CHECK_FALSE(election_due(self, t0 + 1h));
  on_candidacy(self, pre_vote_of(3, at(2, 1), 6), t0 + 1h);
  CHECK_FALSE(election_due(self, t0 + 2h));
  on_candidacy(self, pre_vote_of(5, at(1, 1), 6), t0 + 1h);
  CHECK_FALSE(election_due(self, t0 + 2h));
  // It waits twice as long, so that a voter with the whole log can win first.
  on_candidacy(self, pre_vote_of(4, at(1, 1), 7), t0 + 2h);
  CHECK_FALSE(election_due(self, t0 + 2h + 2 * timeout - 1ns));
  on_candidacy(self, pre_vote_of(1, at(1, 1), 7), t0 + 2h + timeout);
  CHECK(election_due(self, t0 + 2h + 2 * timeout));
  // There is a leader, so it need not campaign.
  on_leader_message(self, member_sender(3), leading, t0 + 3h);
  CHECK_FALSE(election_due(self, t0 + 4h));
}

TEST_CASE("a leader is alive for the minimum election timeout, §4.2.3") {
  settings cfg;
  auto self = become_follower(state_of(1, 5, log_of({1})), t0, cfg, 12345);
  auto alive = [&](timespan after, uint64_t asking) {
    return leader_is_alive(self, t0 + after, cfg, server_id{asking});
  };
  CHECK_FALSE(alive(0s, 3));
  on_heartbeat(self, beat(), t0 + 1s);
  CHECK(alive(1s, 3));
  CHECK(alive(1s + cfg.election_timeout - 1ns, 3));
  CHECK_FALSE(alive(1s + cfg.election_timeout, 3));
  // A leader that asks for votes does not lead.
  CHECK_FALSE(alive(1s, 2));
}

TEST_CASE("a new follower has no leader") {
  // Otherwise each failed pre-vote would make a lost leader look alive.
  auto state = state_of(1, 5, log_of({1}));
  state.leader = server_id{2};
  auto self = become_follower(std::move(state), t0, settings{}, 0);
  CHECK(self.state.leader == server_id{});
  CHECK_FALSE(leader_is_alive(self, t0, settings{}, server_id{3}));
}

// Claims of the Raft dissertation about linearizable reads, §6.4, and about
// leaders that lose their quorum, §6.2.

#include "core/death.hpp"
#include "core/leader_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

requester r(uint64_t member, uint64_t id) {
  return {server_id{member}, request_id{id}};
}

/// Member 1 leads three voters in term 2 and has committed its no-op.
leader leading() {
  auto result = lead(2, log_of({1}));
  commit_first(result, 2);
  return result;
}

} // namespace

TEST_CASE(
  "the read index is the commit index at the start of the round, §6.4") {
  auto x = leading();
  x.reads.add(r(1, 1));
  CHECK(wants_round(x, t0));
  ask_all(x, t0);
  CHECK(!wants_round(x, t0));
  // Entries committed in the meantime do not move the read index.
  propose_many(x, 1);
  store_all(x);
  acknowledge_at(x, 2, 3);
  CHECK(committed(x) == 3);
  auto confirmed = answer_round(x, 3);
  CHECK(confirmed.index == index_t{2});
  CHECK(confirmed.readers == std::vector{r(1, 1)});
}

TEST_CASE(
  "a new leader gives no read index before it has committed its no-op, §6.4") {
  auto x = lead(2, log_of({1}));
  x.state.commit_index = index_t{1};
  x.reads.add(r(1, 1));
  CHECK(!wants_round(x, t0));
  // Heartbeat rounds go on, but confirm no read.
  ask_all(x, t0);
  CHECK(answer_round(x, 2).readers.empty());
  commit_first(x, 2);
  CHECK(wants_round(x, t0));
  CHECK(answer_round(x, 2).readers.empty());
  ask_all(x, t0);
  auto confirmed = answer_round(x, 2);
  CHECK(confirmed.readers.size() == 1);
  CHECK(confirmed.index >= x.first_own);
}

TEST_CASE(
  "a read is confirmed only by a round that started after it arrived, §6.4") {
  auto x = leading();
  ask_all(x, t0);
  auto old_round = x.round;
  x.reads.add(r(1, 1));
  ask_all(x, t0);
  x.reads.add(r(1, 2));
  // Answers to the previous round.
  for (uint64_t id : {2, 3})
    CHECK(on_heartbeat_result(x, beat_of(x, member_sender(id), old_round), t0)
            .readers.empty());
  CHECK(answer_round(x, 2).readers == std::vector{r(1, 1)});
  CHECK(answer_round(x, 3).readers.empty());
  CHECK(wants_round(x, t0));
  ask_all(x, t0);
  CHECK(answer_round(x, 3).readers == std::vector{r(1, 2)});
}

TEST_CASE("a later read never gets a lower read index") {
  auto x = leading();
  auto last = index_t{};
  for (uint64_t id = 1; id <= 20; ++id) {
    x.reads.add(r(3, id));
    if (wants_round(x, t0))
      ask_all(x, t0);
    if (id % 3 == 0) {
      propose_many(x, 1);
      store_all(x);
      acknowledge_at(x, 2, x.state.log.last_index().value);
      update_commit(x);
    }
    if (id % 2 == 0) {
      auto confirmed = answer_round(x, 2);
      CHECK(confirmed.index >= last);
      last = confirmed.index;
    }
  }
}

TEST_CASE("a later round confirms the reads of a lost one, §6.4") {
  auto x = leading();
  x.reads.add(r(1, 1));
  ask_all(x, t0);
  // All heartbeats of this round are lost. The next round is a regular one.
  ask_all(x, t0);
  CHECK(answer_round(x, 3).readers.size() == 1);
}

namespace {

/// Adds a read and starts its round. Returns the members that are asked.
std::vector<server_id> asked_for_read(leader& x, uint64_t id,
                                      time_point now = t0) {
  x.reads.add(r(1, id));
  return ask_quorum(x, now);
}

} // namespace

TEST_CASE("a read asks no more members than a quorum needs, §6.4") {
  auto x = leading();
  // No member has answered a round yet.
  CHECK(asked_for_read(x, 1) == ids({2, 3}));
  CHECK(answer_round(x, 3).readers.size() == 1);
  CHECK(asked_for_read(x, 2) == ids({3}));
  CHECK(answer_round(x, 3).readers.size() == 1);
  CHECK(!x.ask_all_at);
}

TEST_CASE("the next read avoids a member that did not answer") {
  auto x = leading();
  ask_all(x, t0);
  answer_round(x, 2);
  CHECK(asked_for_read(x, 1) == ids({2}));
  auto late = x.ask_all_at;
  REQUIRE(late);
  CHECK(*late > t0);
  CHECK(next_round_at(x) == late);
  ask_all(x, *late);
  CHECK(!x.ask_all_at);
  // An answer to the later round confirms the earlier one.
  CHECK(answer_round(x, 3).readers.size() == 1);
  CHECK(asked_for_read(x, 2) == ids({3}));
}

TEST_CASE("on slow links a read asks all members and takes the first answers") {
  auto x = leading();
  ask_all(x, t0);
  answer_round(x, 2, t0 + 20ms);
  CHECK(asked_for_read(x, 1) == ids({2, 3}));
  CHECK(!x.ask_all_at);
}

TEST_CASE("in a joint configuration a read asks a majority of each set, §4.3") {
  auto x = lead(2, log_of({1}, conf({1, 4, 5}, {1, 2, 3}, {6})));
  store_all(x);
  for (uint64_t id : {2, 3, 4, 5})
    acknowledge_at(x, id, 2);
  REQUIRE(update_commit(x));
  ask_all(x, t0);
  for (uint64_t id : {6, 5, 4, 3, 2})
    answer_round(x, id);
  auto asked = asked_for_read(x, 1);
  auto is_asked = [&](server_id id) {
    return std::find(asked.begin(), asked.end(), id) != asked.end();
  };
  CHECK(is_quorum_with_self(x, is_asked));
  CHECK(!is_asked(server_id{6}));
}

TEST_CASE("a round is confirmed by a quorum that includes the leader, §6.4") {
  auto x = lead(2, log_of({1}, conf({1, 2, 3, 4, 5}, {}, {6})));
  store_all(x);
  acknowledge_at(x, 2, 2);
  acknowledge_at(x, 3, 2);
  REQUIRE(update_commit(x));
  x.reads.add(r(1, 1));
  ask_all(x, t0);
  CHECK(answer_round(x, 2).readers.empty());
  CHECK(answer_round(x, 2).readers.empty());
  CHECK(answer_round(x, 6).readers.empty());
  CHECK(answer_round(x, 5).readers.size() == 1);
}

TEST_CASE("a late answer to an older round does not replace a newer one") {
  auto x = lead(2, log_of({1}, conf({1, 2, 3, 4, 5})));
  store_all(x);
  acknowledge_at(x, 2, 2);
  acknowledge_at(x, 3, 2);
  REQUIRE(update_commit(x));
  ask_all(x, t0);
  auto older = beat_of(x, member_sender(2), x.round);
  x.reads.add(r(1, 1));
  ask_all(x, t0);
  answer_round(x, 2);
  on_heartbeat_result(x, older, t0);
  CHECK(answer_round(x, 3).readers.size() == 1);
}

TEST_CASE("a round needs both quorums of a joint configuration, §4.3") {
  auto x = lead(2, log_of({1}, conf({3, 4, 5}, {1, 2, 3})));
  store_all(x);
  for (uint64_t id : {2, 3, 4})
    acknowledge_at(x, id, 2);
  REQUIRE(update_commit(x));
  x.reads.add(r(1, 1));
  ask_all(x, t0);
  CHECK(answer_round(x, 2).readers.empty());
  CHECK(answer_round(x, 4).readers.empty());
  CHECK(answer_round(x, 5).readers.size() == 1);
}

TEST_CASE(
  "a leader that is not a voter does not count itself for reads, §4.2.2") {
  auto x = lead(2, log_of({1}, conf({2, 3}, {}, {1})));
  for (uint64_t id : {2, 3})
    acknowledge_at(x, id, 2);
  REQUIRE(update_commit(x));
  x.reads.add(r(1, 1));
  ask_all(x, t0);
  CHECK(take_confirmed_reads(x).readers.empty());
  CHECK(answer_round(x, 2).readers.empty());
  CHECK(answer_round(x, 3).readers.size() == 1);
}

TEST_CASE("a single voter confirms its reads alone, §6.4") {
  auto x = lead(1, log_of({}, conf({1}, {}, {2})));
  store_all(x);
  x.reads.add(r(1, 1));
  CHECK(!wants_round(x, t0));
  REQUIRE(update_commit(x));
  ask_all(x, t0);
  auto confirmed = take_confirmed_reads(x);
  CHECK(confirmed.readers.size() == 1);
  CHECK(confirmed.index == index_t{1});
  CHECK(take_confirmed_reads(x).readers.empty());

  auto y = leading();
  y.reads.add(r(1, 1));
  ask_all(y, t0);
  CHECK(take_confirmed_reads(y).readers.empty());
}

TEST_CASE(
  "only heartbeat answers of the configured incarnation confirm reads") {
  auto x = leading();
  x.reads.add(r(1, 1));
  ask_all(x, t0);
  for (uint64_t id : {2, 3})
    CHECK(on_heartbeat_result(
            x, beat_of(x, {server_id{id}, incarnation_t{9}}, x.round), t0)
            .readers.empty());
  CHECK(answer_round(x, 2).readers.size() == 1);
}

TEST_CASE("a leader does not count itself if the configuration names another "
          "incarnation") {
  // The newest configuration names another incarnation of the leader.
  settings cfg;
  auto members = conf({1, 2, 3});
  members.members[0].incarnation = incarnation_t{9};
  auto x = lead(2, log_of({1}, members));
  for (uint64_t id : {2, 3})
    acknowledge_at(x, id, 2);
  REQUIRE(update_commit(x));
  x.reads.add(r(1, 1));
  ask_all(x, t0);
  auto now = t0 + cfg.election_timeout;
  CHECK(answer_round(x, 2, now).readers.empty());
  CHECK(!has_quorum(x, now, cfg));
  CHECK(answer_round(x, 3, now).readers.size() == 1);
  CHECK(has_quorum(x, now, cfg));
}

TEST_CASE("unconfirmed reads are returned when the leader's role ends") {
  auto x = leading();
  x.reads.add(r(1, 1));
  ask_all(x, t0);
  x.reads.add(r(2, 5));
  CHECK(x.reads.take_all() == std::vector{r(1, 1), r(2, 5)});
}

// -- check-quorum -------------------------------------------------------------

TEST_CASE("a leader that gets no answers from a quorum loses it, §6.2") {
  settings cfg;
  auto x = lead(2, log_of({1}, conf({1, 2, 3, 4, 5})));
  auto at_ms = [](int ms) { return t0 + std::chrono::milliseconds{ms}; };
  // In its first election timeout a leader needs no answers.
  CHECK(has_quorum(x, at_ms(999), cfg));
  CHECK(!has_quorum(x, at_ms(1000), cfg));
  ask_all(x, t0);
  answer_round(x, 2, at_ms(500));
  CHECK(!has_quorum(x, at_ms(1000), cfg));
  acknowledge_at(x, 4, 2, at_ms(700));
  CHECK(has_quorum(x, at_ms(1499), cfg));
  CHECK(!has_quorum(x, at_ms(1500), cfg));
  // A refusal counts as an answer.
  on_append_result(x, refusal_of(x, member_sender(3), 1, at(0, 0)),
                   at_ms(1600));
  CHECK(has_quorum(x, at_ms(1699), cfg));
  CHECK(!has_quorum(x, at_ms(1700), cfg));
}

TEST_CASE("check-quorum counts voters of both configurations, §6.2, §4.3") {
  settings cfg;
  auto x = lead(2, log_of({1}, conf({3, 4, 5}, {1, 2, 3}, {6})));
  ask_all(x, t0);
  auto now = t0 + cfg.election_timeout;
  for (auto [id, expected] :
       {std::pair{6, false}, {2, false}, {4, false}, {5, true}}) {
    answer_round(x, static_cast<uint64_t>(id), now);
    CHECK(has_quorum(x, now, cfg) == expected);
  }
}

TEST_CASE("a single voter always has a quorum, §6.2") {
  auto x = lead(1, log_of({}, conf({1}, {}, {2, 3})));
  CHECK(has_quorum(x, t0 + 24h, settings{}));
}

TEST_CASE("a leader that is not a voter needs a quorum of the others, §6.2") {
  settings cfg;
  auto x = lead(2, log_of({1}, conf({2, 3}, {}, {1})));
  ask_all(x, t0);
  auto now = t0 + cfg.election_timeout;
  answer_round(x, 2, now);
  CHECK(!has_quorum(x, now, cfg));
  answer_round(x, 3, now);
  CHECK(has_quorum(x, now, cfg));
}

TEST_CASE("answers of another incarnation do not count for the quorum, §6.2") {
  settings cfg;
  auto x = lead(2, log_of({1}));
  ask_all(x, t0);
  auto now = t0 + cfg.election_timeout;
  member_identity lost{server_id{2}, incarnation_t{9}};
  on_heartbeat_result(x, beat_of(x, lost, x.round), now);
  on_append_result(x, success_of(x, lost, 2), now);
  CHECK(!has_quorum(x, now, cfg));
}

// Claims of the Raft dissertation about log replication by leaders, §3.5 and
// §10.2.1. The followers run the real rules.

#include "caf/raft/core/follower.hpp"

#include "core/leader_fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

std::vector<uint64_t> terms_of(const log_tail& log) {
  std::vector<uint64_t> result;
  for (auto i = log.first_index(); i <= log.last_index(); ++i)
    result.push_back(log.term_at(i)->value);
  return result;
}

/// Member 2 as a follower in this term, with a durable log.
follower follow(uint64_t term, std::initializer_list<uint64_t> terms) {
  return become_follower(state_of(2, term, log_of(terms)), t0, {}, 0);
}

/// The follower handles a message, and its disk stores everything at once.
std::optional<append_result> deliver(follower& to, const append_entries& msg) {
  auto outcome = on_append(to, msg, t0, plenty);
  if (outcome.answer)
    return outcome.answer;
  return acknowledge(to, stored(to.state.log.newest_write()));
}

/// The leader sends to member 2 until no entries are left.
/// @returns How many messages were refused.
int replicate(leader& self, follower& to) {
  auto refused = 0;
  for (auto round = 0; round < 100; ++round) {
    auto order = next_for(self, 2);
    if (!order)
      return refused;
    auto answer = deliver(to, message_of(self, *order));
    REQUIRE(answer.has_value());
    refused += answer->success ? 0 : 1;
    on_append_result(self, *answer, t0);
  }
  FAIL("no end");
  return refused;
}

struct log_row {
  const char* name;
  std::initializer_list<uint64_t> terms;
  /// How many messages may be refused at most.
  int most_refusals;
};

} // namespace

TEST_CASE("the leader makes every log of Figure 3.6 equal to its own, §3.5") {
  for (auto& x : {log_row{"a", {1, 1, 1, 4, 4, 5, 5, 6, 6}, 1},
                  log_row{"b", {1, 1, 1, 4}, 1},
                  log_row{"c", {1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6}, 0},
                  log_row{"d", {1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7}, 0},
                  log_row{"e", {1, 1, 1, 4, 4, 4, 4}, 2},
                  log_row{"f", {1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3}, 2},
                  log_row{"empty", {}, 1}}) {
    CAPTURE(x.name);
    auto self = lead(8, log_of({1, 1, 1, 4, 4, 5, 5, 6, 6, 6}));
    auto to = follow(8, x.terms);
    auto refused = replicate(self, to);
    CHECK(refused <= x.most_refusals);
    CHECK(terms_of(to.state.log) == terms_of(self.state.log));
    CHECK(peer(self, 2).match_index() == self.state.log.last_index());
  }
}

TEST_CASE("a conflict costs one round trip per term, not per entry, §3.5") {
  // Each log has five terms of 200 entries.
  log_tail::contents here;
  log_tail::contents there;
  auto conf_of_all = conf_ptr(conf({1, 2, 3}));
  for (auto* xs : {&here, &there}) {
    xs->base_configuration = conf_of_all;
    xs->last_index = index_t{1000};
    for (uint64_t i = 0; i < 5; ++i)
      xs->term_starts.push_back(at(1 + 200 * i, (xs == &here ? 2 : 1) + 2 * i));
    for (uint64_t i = 1; i <= 1000; ++i)
      xs->recent.push_back(
        entries_from(i, {(xs == &here ? 2 : 1) + (i - 1) / 200 * 2}).front());
  }
  auto self = lead(20, log_tail{std::move(here)});
  auto to = become_follower(state_of(2, 20, log_tail{std::move(there)}), t0, {},
                            0);
  CHECK(replicate(self, to) <= 6);
  CHECK(terms_of(to.state.log) == terms_of(self.state.log));
}

TEST_CASE("a leader never overwrites or deletes entries of its log, §3.5") {
  auto self = lead(8, log_of({1, 1, 4}));
  auto before = terms_of(self.state.log);
  auto to = follow(8, {1, 2, 2, 2, 2});
  replicate(self, to);
  on_append_result(self, refusal_of(self, member_sender(3), 3, at(0, 0)), t0);
  on_peer_reset(record_of(self, 3));
  CHECK(terms_of(self.state.log) == before);
}

TEST_CASE("entries are sent again until the follower has stored them, §3.5") {
  settings cfg;
  auto self = lead(2, log_of({1}));
  auto to = follow(2, {1});
  auto now = t0;
  // The first three messages are lost.
  for (auto i = 0; i < 3; ++i) {
    auto order = next_for(self, 2, now);
    CHECK(text_of(order) == "1@1 [2,3)");
    CHECK(text_of(next_for(self, 2, now)) == "nothing");
    ask_all(self, now);
    answer_round(self, 2, now);
    now += cfg.election_timeout + 1ns;
    ask_stalled(self, now, cfg);
    CHECK(text_of(next_for(self, 2, now)) == "2@2 [3,3)");
    on_append_result(self, refusal_of(self, member_sender(2), 2, at(1, 1)),
                     now);
  }
  CHECK(replicate(self, to) == 0);
  CHECK(to.state.log.last() == at(2, 2));
}

TEST_CASE("a message that arrives twice is answered twice, §3.5") {
  auto self = lead(2, log_of({1}));
  auto to = follow(2, {1});
  auto msg = message_of(self, *next_for(self, 2));
  for (auto i = 0; i < 2; ++i) {
    auto answer = deliver(to, msg);
    REQUIRE(answer.has_value());
    on_append_result(self, *answer, t0);
    CHECK(peer(self, 2).match_index() == index_t{2});
  }
  CHECK(terms_of(to.state.log) == terms_of(self.state.log));
}

TEST_CASE(
  "the leader sends entries before its own disk has stored them, §10.2.1") {
  auto self = lead(2, log_of({1}));
  // The leader has not even started its own write.
  CHECK(text_of(next_for(self, 2)) == "1@1 [2,3)");
  CHECK(self.state.log.durable_index() == index_t{1});
}

TEST_CASE("messages are sent without waiting for answers, §10.2.1") {
  settings cfg;
  cfg.max_append_entries = 40;
  auto self = lead(2, log_of({1}));
  auto to = follow(2, {1});
  replicate(self, to);
  propose_many(self, 120);
  std::vector<append_entries> sent;
  while (auto order = next_for(self, 2, t0, cfg))
    sent.push_back(message_of(self, *order));
  CHECK(sent.size() == 3);
  SUBCASE("all arrive in order") {
    for (auto& x : sent)
      on_append_result(self, *deliver(to, x), t0);
  }
  SUBCASE("after a lost message, all entries from there on are sent again") {
    for (size_t i = 1; i < 3; ++i) {
      auto answer = deliver(to, sent[i]);
      REQUIRE(answer.has_value());
      CHECK(!answer->success);
      on_append_result(self, *answer, t0);
    }
    CHECK(text_of(next_for(self, 2, t0, cfg)) == "2@2 [3,43)");
    on_append_result(self, *deliver(to, sent[0]), t0);
    replicate(self, to);
  }
  SUBCASE("they arrive out of order") {
    for (size_t i : {2, 0, 1})
      on_append_result(self, *deliver(to, sent[i]), t0);
    replicate(self, to);
  }
  CHECK(peer(self, 2).match_index() == index_t{122});
  CHECK(to.state.log.last_index() == index_t{122});
}

TEST_CASE("a heartbeat's commit index stays within the acknowledged entries") {
  auto self = lead(2, log_of({1, 1, 1}));
  propose_many(self, 4);
  store_all(self);
  acknowledge_at(self, 2, 8);
  acknowledge_at(self, 3, 5);
  CHECK(committed(self) == 8);
  ask_all(self, t0);
  CHECK(heartbeat_for(self, record_of(self, 2)).commit == index_t{8});
  CHECK(heartbeat_for(self, record_of(self, 3)).commit == index_t{5});
  CHECK(commit_for(self, record_of(self, 3)) == index_t{5});
  propose_many(self, 1);
  acknowledge_at(self, 2, 9);
  // Acknowledged entries that are not committed do not count.
  CHECK(commit_for(self, record_of(self, 2)) == index_t{8});
}

TEST_CASE("a follower that has acknowledged nothing gets commit index 0") {
  // All of its entries may conflict with the leader's.
  auto self = lead(2, log_of({1, 1, 1}));
  store_all(self);
  acknowledge_at(self, 2, 4);
  CHECK(committed(self) == 4);
  ask_all(self, t0);
  CHECK(heartbeat_for(self, record_of(self, 3)).commit == index_t{0});
}

#include "caf/raft/core/raft_state.hpp"

#include "core/death.hpp"
#include "core/fixture.hpp"

#include <random>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr tenure_id next{9};

/// A snapshot beyond the log of `member_in_term_5`.
snapshot_head_ptr snapshot_of(configuration members) {
  snapshot_head result;
  result.last = at(7, 5);
  result.members = conf_ptr(std::move(members));
  return std::make_shared<const snapshot_head>(result);
}

raft_state member_in_term_5() {
  auto result = state_of(1, 5, log_of({1, 2}));
  result.voted_for = server_id{2};
  return result;
}

} // namespace

TEST_CASE("a tenure in the same term keeps the vote and stores nothing") {
  auto begun = start_tenure(member_in_term_5(), role_kind::pre_candidate,
                            term_t{5}, next, nullptr);
  CHECK(begun.role == role_kind::pre_candidate);
  CHECK(begun.state.tenure == next);
  CHECK(begun.state.voted_for == server_id{2});
  CHECK(begun.writes.empty());
  CHECK_FALSE(begun.term_write);
}

TEST_CASE("a candidate's term and its vote for itself are one write, §3.4") {
  auto begun = start_tenure(member_in_term_5(), role_kind::candidate, term_t{6},
                            next, nullptr);
  CHECK(begun.role == role_kind::candidate);
  REQUIRE(begun.writes.size() == 1);
  CHECK(begun.writes[0].number == begun.term_write);
  REQUIRE(begun.writes[0].state);
  CHECK(*begun.writes[0].state == hard_state{term_t{6}, server_id{1}});
}

TEST_CASE("a follower enters a newer term without a vote") {
  auto begun = start_tenure(member_in_term_5(), role_kind::follower, term_t{6},
                            next, nullptr);
  REQUIRE(begun.writes.size() == 1);
  REQUIRE(begun.writes[0].state);
  CHECK(*begun.writes[0].state == hard_state{term_t{6}, server_id{}});
}

TEST_CASE("a snapshot that no role could install replaces the log before the "
          "term is stored") {
  // Without a vote in its configuration, this member does not campaign.
  for (auto is_voter : {true, false}) {
    CAPTURE(is_voter);
    auto found = snapshot_of(is_voter ? conf({1, 2, 3})
                                      : conf({2, 3}, {}, {1}));
    auto begun = start_tenure(member_in_term_5(), role_kind::candidate,
                              term_t{6}, next, found);
    CHECK(begun.is_log_replaced);
    CHECK(begun.state.log.base() == at(7, 5));
    CHECK((begun.role == role_kind::candidate) == is_voter);
    REQUIRE(begun.writes.size() == 2);
    CHECK(begun.writes[0].base);
    REQUIRE(begun.writes[1].state);
    CHECK(begun.writes[0].number < begun.writes[1].number);
    auto vote = is_voter ? server_id{1} : server_id{};
    CHECK(*begun.writes[1].state == hard_state{term_t{6}, vote});
  }
}

TEST_CASE("a newer term clears vote and leader, the same term keeps them") {
  auto x = state_of(1, 5, log_of({1, 2}));
  x.voted_for = server_id{2};
  x.leader = server_id{2};
  x.commit_index = index_t{1};
  auto same = next_state(x, term_t{5}, tenure_id{9});
  CHECK(same.tenure == tenure_id{9});
  CHECK(same.voted_for == server_id{2});
  CHECK(same.leader == server_id{2});
  auto later = next_state(x, term_t{6}, tenure_id{9});
  CHECK(later.term == term_t{6});
  CHECK(later.state() == hard_state{term_t{6}, server_id{}});
  CHECK(later.leader == server_id{});
  CHECK(later.commit_index == index_t{1});
  CHECK(later.log.last() == at(2, 2));
  CHECK(dies([&] { next_state(x, term_t{4}, tenure_id{9}); }));
}

TEST_CASE("the commit index never moves back and never beyond the log") {
  auto x = state_of(1, 5, log_of({1, 2, 2}));
  CHECK(advance_commit(x, index_t{2}));
  CHECK(x.commit_index == index_t{2});
  CHECK_FALSE(advance_commit(x, index_t{2}));
  CHECK_FALSE(advance_commit(x, index_t{1}));
  CHECK(x.commit_index == index_t{2});
  CHECK(advance_commit(x, index_t{9}));
  CHECK(x.commit_index == index_t{3});
}

TEST_CASE("an entry may be applied once it is committed and durable here") {
  auto x = state_of(1, 5, log_of({1, 2}));
  x.log.append(entries_from(3, {5, 5}), x.log.next_write());
  advance_commit(x, index_t{1});
  CHECK(applicable_index(x) == index_t{1});
  advance_commit(x, index_t{4});
  CHECK(applicable_index(x) == index_t{2});
  x.log.stored(stored(1));
  CHECK(applicable_index(x) == index_t{4});
}

TEST_CASE(
  "only voters campaign, and only with the incarnation in the configuration") {
  auto campaigns = [](uint64_t id, configuration members) {
    return may_campaign(state_of(id, 5, log_of({1}, std::move(members))));
  };
  CHECK(campaigns(1, conf({1, 2, 3})));
  CHECK(campaigns(1, conf({3, 4}, {1, 2})));
  CHECK_FALSE(campaigns(4, conf({1, 2, 3}, {}, {4})));
  CHECK_FALSE(campaigns(5, conf({1, 2, 3})));
  CHECK_FALSE(campaigns(1, configuration{}));
  auto other_incarnation = conf({1, 2, 3});
  other_incarnation.members[0].incarnation = incarnation_t{9};
  CHECK_FALSE(campaigns(1, other_incarnation));
}

TEST_CASE("a voter that is being removed may campaign if another lacks the "
          "new configuration, §4.2.2") {
  // Members 1 and 2 leave. Only member 2 has the new configuration, and the
  // others have no majority of the outgoing voters without it.
  auto x = state_of(2, 5, log_of({1}, conf({3, 4, 5}, {1, 2, 3})));
  auto after = conf_ptr(conf({3, 4, 5}));
  x.log.append({configuration_entry(2, 1, after)}, x.log.next_write());
  CHECK_FALSE(may_campaign(x));
  x.blocks_a_voter = true;
  CHECK(may_campaign(x));
  advance_commit(x, index_t{1});
  CHECK(may_campaign(x));
  advance_commit(x, index_t{2});
  CHECK_FALSE(may_campaign(x));
}

TEST_CASE("a configuration with another one after it in the log is committed") {
  // After a restart the commit index is zero.
  auto x = state_of(2, 5, log_of({1}, conf({1, 2, 3})));
  for (uint64_t i = 2; i <= 3; ++i)
    x.log.append({configuration_entry(i, 1, conf_ptr(conf({1, 3}, {}, {2})))},
                 x.log.next_write());
  x.blocks_a_voter = true;
  CHECK_FALSE(may_campaign(x));
}

TEST_CASE("a learner that was never a voter does not campaign") {
  auto x = state_of(4, 5, log_of({1}, conf({1, 2, 3})));
  auto with_learner = conf_ptr(conf({1, 2, 3}, {}, {4}));
  x.log.append({configuration_entry(2, 1, with_learner)}, x.log.next_write());
  x.blocks_a_voter = true;
  CHECK_FALSE(may_campaign(x));
}

TEST_CASE("a learner that is being promoted campaigns if it blocks a voter") {
  auto members = conf({1, 2, 3}, {}, {4});
  members.members.back().promote = true;
  auto x = state_of(4, 5, log_of({1}, members));
  CHECK_FALSE(may_campaign(x));
  x.blocks_a_voter = true;
  CHECK(may_campaign(x));
  x.me.incarnation = incarnation_t{9};
  CHECK_FALSE(may_campaign(x));
}

TEST_CASE("election timeouts are random in [timeout, timeout + jitter), §3.4") {
  settings cfg;
  cfg.election_timeout = 150ms;
  cfg.heartbeat_interval = 50ms;
  cfg.election_jitter = 5ns;
  CHECK(random_timeout(cfg, 0) == 150ms);
  CHECK(random_timeout(cfg, 4) == 150ms + 4ns);
  CHECK(random_timeout(cfg, 5) == 150ms);
  cfg.election_jitter = 0ns;
  CHECK(random_timeout(cfg, 7) == 150ms);
  CHECK(validate(cfg));
  cfg.election_jitter = -1ns;
  CHECK_FALSE(validate(cfg));
}

TEST_CASE(
  "by default, election timeouts are random in [timeout, 2 * timeout), §3.4") {
  settings cfg;
  cfg.election_timeout = 150ms;
  CHECK(random_timeout(cfg, 0) == 150ms);
  CHECK(random_timeout(cfg, 1) == 150ms + 1ns);
  std::mt19937_64 generator{1};
  size_t tenths[10] = {};
  for (int i = 0; i < 10'000; ++i) {
    auto x = random_timeout(cfg, generator());
    REQUIRE(x >= 150ms);
    REQUIRE(x < 300ms);
    ++tenths[(x - 150ms) / 15ms];
  }
  for (auto n : tenths) {
    CHECK(n > 800);
    CHECK(n < 1200);
  }
}

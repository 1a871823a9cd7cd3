#include "caf/raft/cluster/founding.hpp"

#include "caf/raft/core/membership.hpp"
#include "founders.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

std::optional<proposed_cluster>
outcome_of(const std::vector<founder>& settings,
           std::vector<founding_record> stored = {}) {
  stored.resize(settings.size());
  std::vector<founding> members;
  for (size_t i = 0; i < settings.size(); ++i)
    members.emplace_back(settings[i], stored[i]);
  return agree(members, settings);
}

founder needing_all(uint64_t id) {
  auto result = founder_of(id);
  result.by_majority = false;
  return result;
}

founder alone(uint64_t id) {
  auto result = restored_founder_of(id);
  result.may_begin_alone = true;
  return result;
}

/// What member 1 has stored after it has proposed a cluster of itself and member 2.
founding_record after_proposal() {
  founding_ballot first{1, incarnation_of(1)};
  proposed_cluster x{first, cluster_id{77}, conf({1, 2, 3})};
  x.initial.members[2].incarnation = absent_incarnation;
  return {first, {x}};
}

bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

} // namespace

TEST_CASE("an empty cluster needs all members unless it begins by majority") {
  CHECK_FALSE(outcome_of({needing_all(1), needing_all(2)}));
  auto all = outcome_of({needing_all(1), needing_all(2), needing_all(3)});
  REQUIRE(all);
  CHECK(all->initial == conf({1, 2, 3}));
  CHECK(all->first == entry_id{});
  CHECK_FALSE(outcome_of({founder_of(3)}));
  CHECK(outcome_of({founder_of(2), founder_of(3)}));
  CHECK_FALSE(outcome_of({founder_of(1, 4), founder_of(2, 4)}));
  CHECK(outcome_of({founder_of(1, 1)}));
}

TEST_CASE(
  "absent members are voters, so a write needs a majority of the list") {
  auto chosen = outcome_of({restored_founder_of(2), restored_founder_of(3)});
  REQUIRE(chosen);
  CHECK(chosen->initial.voters == ids({1, 2, 3}));
  CHECK(chosen->initial.members[0].incarnation == absent_incarnation);
  CHECK(chosen->first == restored_founder_of(3).first);
  CHECK(chosen->state() == state_of_cluster(restored_founder_of(3).restored));
}

TEST_CASE("a member reports only what is durable") {
  founding x{founder_of(2), {}};
  founding_ballot theirs{1, incarnation_of(1)};
  x.hear(member_sender(1), founding_report{{}, theirs});
  auto step = x.next(t0, t0, 0);
  REQUIRE(step.to_store);
  CHECK(step.to_store->promised == theirs);
  CHECK(x.report().promised == founding_ballot{});
  CHECK_FALSE(x.next(t0 + 1min, t0, 0).to_store);
  x.on_stored();
  CHECK(x.report().promised == theirs);
}

TEST_CASE("a member takes no step while it may be hearing a running cluster") {
  founding x{founder_of(2), {}};
  x.hear(member_sender(1), founding_report{{}, {1, incarnation_of(1)}});
  CHECK_FALSE(x.next(t0, std::nullopt, 0).to_store);
  auto step = x.next(t0, t0 + 1s, 0);
  CHECK_FALSE(step.to_store);
  CHECK(step.ask_at == t0 + 1s);
}

TEST_CASE("lower members try first, and a majority waits for the others") {
  auto time_of_ballot = [](uint64_t id, const std::vector<uint64_t>& present) {
    founding x{founder_of(id), {}};
    for (auto other : present)
      x.hear(member_sender(other), founding_report{});
    return x.next(t0, t0, 0).ask_at.value_or(t0) - t0;
  };
  CHECK(time_of_ballot(1, {2, 3}) == 0s);
  CHECK(time_of_ballot(3, {1, 2}) == 2s);
  CHECK(time_of_ballot(2, {3}) == 1s);
  CHECK(time_of_ballot(3, {2}) == 2s);
}

TEST_CASE("a proposal outlasts starts with another list") {
  auto stored = after_proposal();
  std::vector mistaken{founder_of(1), founder_of(2)};
  for (auto& x : mistaken)
    x.list[2] = "typo:1";
  founding x{mistaken[0], stored};
  CHECK_FALSE(x.report().accepted);
  x.hear(member_sender(2), founding_report{{}, stored.promised});
  auto step = x.next(t0, t0, 0);
  REQUIRE(step.to_store);
  CHECK(step.to_store->accepted.back().initial.members[2].address == "typo:1");
  CHECK(founding{founder_of(1), *step.to_store}.report().accepted
        == stored.accepted.front());
}

TEST_CASE("a proposal waits for the directories that it names, unless they are "
          "lost") {
  CHECK_FALSE(outcome_of({founder_of(1), founder_of(3)}, {after_proposal()}));
  auto same = outcome_of({founder_of(1), founder_of(2)}, {after_proposal()});
  REQUIRE(same);
  CHECK(same->cluster == cluster_id{77});
  auto emptied = founder_of(2);
  emptied.self.incarnation = incarnation_t{999};
  auto other = outcome_of({founder_of(1), emptied}, {after_proposal()});
  REQUIRE(other);
  CHECK(other->cluster != cluster_id{77});
  CHECK(names(other->initial, emptied.self));
}

TEST_CASE("members with different first states begin no cluster") {
  SUBCASE("empty ones beside a restored one") {
    CHECK_FALSE(
      outcome_of({restored_founder_of(1), founder_of(2), founder_of(3)}));
    founding x{founder_of(2), {}};
    x.hear(member_sender(1), founding{restored_founder_of(1), {}}.report());
    CHECK(has(x.other_state(), "member 1 at host1:9021 was restored"));
    x.forget(server_id{1});
    CHECK(has(x.other_state(), "was restored"));
    x.hear(member_sender(1), founding{founder_of(1), {}}.report());
    CHECK(x.other_state().empty());
  }
  SUBCASE("two backups") {
    CHECK_FALSE(outcome_of({restored_founder_of(1), restored_founder_of(2),
                            restored_founder_of(3, 8)}));
    founding x{restored_founder_of(3, 8), {}};
    x.hear(member_sender(1), founding{restored_founder_of(1), {}}.report());
    CHECK(has(x.other_state(), "another backup"));
    x.forget(server_id{1});
    CHECK(x.other_state().empty());
  }
}

TEST_CASE("a restored member is not passed over because its list differs") {
  auto begins = [](const founder& self, uint64_t its_state) {
    founding x{self, {}};
    x.hear_stranger(server_id{3},
                    founding{restored_founder_of(3, its_state), {}}.report());
    if (!self.may_begin_alone)
      x.hear(member_sender(2), founding{self, {}}.report());
    return x.next(t0, t0, 0).to_store || x.next(t0 + 1min, t0, 0).to_store;
  };
  CHECK_FALSE(begins(founder_of(1), 7));
  CHECK_FALSE(begins(alone(1), 7));
  CHECK_FALSE(begins(alone(1), 8));
  auto only = restored_founder_of(1);
  only.list.resize(1);
  only.may_begin_alone = true;
  CHECK_FALSE(begins(only, 7));
  CHECK(begins(restored_founder_of(1), 7));
}

TEST_CASE("a restored majority goes on without an empty member") {
  auto chosen = outcome_of(
    {founder_of(1), restored_founder_of(2), restored_founder_of(3)});
  REQUIRE(chosen);
  CHECK(chosen->first.index);
  CHECK_FALSE(names(chosen->initial, member_sender(1)));
}

TEST_CASE("a restore begins alone only if it was told to and meets no other") {
  CHECK_FALSE(outcome_of({restored_founder_of(2)}));
  auto one = outcome_of({founder_of(1), alone(2)});
  REQUIRE(one);
  CHECK(one->cluster == alone(2).restored);
  CHECK(one->initial.voters == ids({2}));
  CHECK(validate(one->initial));
  auto two = outcome_of({alone(2), alone(3)});
  REQUIRE(two);
  CHECK(two->initial.voters == ids({1, 2, 3}));
  // Member 1 may have been told to expect it.
  CHECK(two->cluster == alone(2).restored);
  founding left{alone(2), {}};
  left.hear(member_sender(3), founding{alone(3), {}}.report());
  left.forget(server_id{3});
  CHECK_FALSE(left.next(t0 + 1min, t0, 0).to_store);
}

TEST_CASE(
  "only a member that has accepted a restored cluster stores its state") {
  auto stored = after_proposal();
  CHECK_FALSE(promised_first_entry(stored, cluster_id{77}));
  auto first = stored.accepted.front().first = {term_t{3}, index_t{4}};
  CHECK(promised_first_entry(stored, cluster_id{77}) == first);
  CHECK_FALSE(promised_first_entry(stored, cluster_id{79}));
}

TEST_CASE("beside members with 0.3.0, the lowest member founds the cluster") {
  auto outcome = [](uint64_t id) -> std::optional<proposed_cluster> {
    founding x{needing_all(id), {}};
    for (uint64_t other = 1; other <= 3; ++other)
      if (other != id)
        x.hear(member_sender(other), std::nullopt);
    for (auto now = t0; now < t0 + 1min; now += 1s) {
      if (auto step = x.next(now, t0, 0); step.chosen)
        return step.chosen;
      else if (step.to_store)
        x.on_stored();
    }
    return std::nullopt;
  };
  REQUIRE(outcome(1));
  CHECK(outcome(1)->initial == conf({1, 2, 3}));
  CHECK_FALSE(outcome(2));
}

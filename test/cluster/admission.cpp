#include "caf/raft/cluster/admission.hpp"

#include "caf/raft/cluster/cluster_bootstrap.hpp"
#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr group_id one{1};

constexpr group_id two{2};

/// Members 1 to 3; member 3 has a new incarnation.
configuration with_new_incarnation_of_3() {
  auto result = conf({1, 2, 3});
  result.members[2].incarnation = incarnation_t{999};
  return result;
}

const member_identity new_incarnation_of_3{server_id{3}, incarnation_t{999}};

known_members known(uint64_t index, configuration conf) {
  placed_configuration result{index_t{index}, conf_ptr(std::move(conf))};
  return {result, result};
}

/// Two groups that know different incarnations of member 3.
members_by_group mixed(bool first_knows_new_life) {
  auto older = known(9, conf({1, 2, 3}));
  auto newer = known(5, with_new_incarnation_of_3());
  return {{one, first_knows_new_life ? newer : older},
          {two, first_knows_new_life ? older : newer}};
}

introduce introduction_of_3() {
  return {new_incarnation_of_3, make_member(3).address, {}, {}};
}

const configuration initial = conf({1, 2, 3});

} // namespace

TEST_CASE("a readmitted member may connect, whatever the order of the groups") {
  for (auto first : {true, false}) {
    CAPTURE(first);
    hello self;
    self.version = 1;
    self.cluster = cluster_id{7};
    self.id = server_id{1};
    auto msg = self;
    msg.id = server_id{3};
    msg.incarnation = new_incarnation_of_3.incarnation;
    msg.to = self.id;
    // A node with several groups sends no index that could be compared.
    msg.newest_configuration = index_t{};
    CHECK_FALSE(check_hello(self, judge_of_incarnations(mixed(first)), msg));
  }
}

TEST_CASE("any group can admit a readmitted member") {
  for (auto first : {true, false}) {
    CAPTURE(first);
    auto groups = mixed(first);
    CHECK_FALSE(
      answer_unformed(member_sender(1), initial, groups, introduction_of_3()));
    auto msg = bootstrapped_for(member_sender(1), cluster_id{7}, initial,
                                groups, new_incarnation_of_3);
    REQUIRE(msg);
    CHECK(msg->initial == initial);
    CHECK(msg->members == with_new_incarnation_of_3());
  }
  CHECK_FALSE(bootstrapped_for(member_sender(1), cluster_id{7}, initial,
                               {{one, known(9, initial)}},
                               new_incarnation_of_3));
}

TEST_CASE("a member is answered by the group that knows it") {
  auto verdict = [](members_by_group groups) {
    auto answer = answer_unformed(member_sender(1), initial, groups,
                                  introduction_of_3());
    REQUIRE(answer);
    return answer->verdict;
  };
  auto without = known(7, conf({1, 2}));
  auto with = known(3, conf({1, 2, 3}));
  CHECK(verdict({{one, without}}) == introduction_verdict::not_a_member);
  CHECK(verdict({{one, without}, {two, with}})
        == introduction_verdict::lost_directory);
  CHECK(verdict({{one, with}, {two, without}})
        == introduction_verdict::lost_directory);
  // No group has loaded its configuration yet.
  CHECK(verdict({}) == introduction_verdict::lost_directory);
}

TEST_CASE(
  "a readmitted member reports no index before it stores its configuration") {
  auto newest = [](const member_identity& self,
                   const members_by_group& groups) {
    return newest_stored(self, initial, groups);
  };
  CHECK(newest(member_sender(3), {}) == index_t{0});
  CHECK(newest(member_sender(3), {{one, known(4, initial)}}) == index_t{4});
  // The initial configuration names the previous incarnation.
  CHECK_FALSE(newest(new_incarnation_of_3, {}));
  CHECK_FALSE(newest(new_incarnation_of_3, {{one, known(0, initial)}}));
  CHECK(
    newest(new_incarnation_of_3, {{one, known(5, with_new_incarnation_of_3())}})
    == index_t{5});
  // Indexes of different groups cannot be compared.
  CHECK_FALSE(newest(member_sender(3),
                     {{one, known(4, initial)}, {two, known(4, initial)}}));
}

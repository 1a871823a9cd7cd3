#include "caf/raft/cluster/cluster_bootstrap.hpp"

#include "core/death.hpp"
#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

const std::vector<std::string> addresses{"host1:9021", "host2:9021",
                                         "host3:9021"};

cluster_bootstrap make(uint64_t id) {
  return {member_sender(id), addresses};
}

introduce introduction(uint64_t id) {
  return {member_sender(id), addresses[id - 1], incarnation_of(1), addresses};
}

bool contains(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

bool contains(const std::string& text,
              std::initializer_list<std::string_view> parts) {
  for (auto part : parts)
    if (!contains(text, part)) {
      MESSAGE("no \"" << std::string{part} << "\" in: " << text);
      return false;
    }
  return true;
}

bootstrapped bootstrapped_by(uint64_t id) {
  return {member_sender(id), cluster_id{77}, conf({1, 2, 3})};
}

constexpr auto waiting = introduction_verdict::waiting;
constexpr auto differs = introduction_verdict::differs;
constexpr auto lost_directory = introduction_verdict::lost_directory;
constexpr auto not_a_member = introduction_verdict::not_a_member;

} // namespace

// -- the bootstrap member -----------------------------------------------------

TEST_CASE("the bootstrap member waits for every initial member") {
  auto member_1 = make(1);
  CHECK(member_1.is_bootstrap_member());
  CHECK_FALSE(member_1.complete());
  CHECK(member_1.waiting_for()
        == "waiting for member 2 at host2:9021, member 3 at host3:9021 to come "
           "up");
  auto answer = member_1.on_introduce(introduction(3));
  CHECK(answer.verdict == waiting);
  CHECK(answer.from == member_sender(1));
  CHECK(answer.text == "waiting for member 2 at host2:9021 to come up");
  CHECK_FALSE(member_1.complete());
  member_1.on_introduce(introduction(2));
  CHECK(member_1.waiting_for() == "all members are present");
  REQUIRE(member_1.complete());
  CHECK(*member_1.complete() == conf({1, 2, 3}));
}

TEST_CASE("a member that is alone in its list bootstraps at once") {
  cluster_bootstrap member_1{member_sender(1), {"host1:9021"}};
  REQUIRE(member_1.complete());
  CHECK(*member_1.complete() == conf({1}));
}

TEST_CASE("only the bootstrap member bootstraps the cluster") {
  auto other = make(2);
  CHECK_FALSE(other.is_bootstrap_member());
  CHECK(cluster_bootstrap::bootstrap_member == server_id{1});
  auto to_other = introduction(1);
  to_other.to = incarnation_of(2);
  CHECK(other.on_introduce(to_other).verdict == waiting);
  to_other.from = member_sender(3);
  to_other.address = addresses[2];
  CHECK(other.on_introduce(to_other).verdict == waiting);
  CHECK_FALSE(other.complete());
  CHECK(dies([] { cluster_bootstrap{member_sender(4), addresses}; }));
}

TEST_CASE("a member that disconnected does not count") {
  auto member_1 = make(1);
  member_1.on_introduce(introduction(2));
  member_1.on_introduce(introduction(3));
  member_1.on_gone(server_id{2});
  CHECK_FALSE(member_1.complete());
  member_1.on_introduce(introduction(2));
  CHECK(member_1.complete());
}

TEST_CASE("a new incarnation of a member replaces the previous one") {
  auto member_1 = make(1);
  member_1.on_introduce(introduction(2));
  member_1.on_introduce(introduction(3));
  auto again = introduction(2);
  again.from.incarnation = incarnation_t{999};
  member_1.on_introduce(again);
  auto initial = member_1.complete();
  REQUIRE(initial);
  CHECK(initial->members[1].incarnation == incarnation_t{999});
}

TEST_CASE("an introduction that does not match the list does not count") {
  auto member_1 = make(1);
  member_1.on_introduce(introduction(3));
  auto msg = introduction(2);
  std::vector<std::string_view> expected;
  SUBCASE("another list") {
    msg.initial_members = {"host1:9021", "host2:9021"};
    expected = {"member 2 at host2:9021", "another --cluster list",
                "member 1 at host1:9021", "its list is host1:9021,host2:9021,",
                "the other is host1:9021,host2:9021,host3:9021"};
  }
  SUBCASE("another address") {
    msg.address = "elsewhere:1";
    expected = {"member 2 at elsewhere:1", "member 2 at host2:9021"};
  }
  SUBCASE("an id that is not in the list") {
    msg.from = member_sender(4);
    msg.address = "host4:9021";
    expected = {"member 4 at host4:9021", "--id", "--join"};
  }
  SUBCASE("no id") {
    msg.from.id = server_id{};
    expected = {"--id"};
  }
  SUBCASE("the id of the bootstrap member") {
    msg.from.id = server_id{1};
    expected = {"member 1 at host2:9021", "member 1 at host1:9021",
                "same --id"};
  }
  SUBCASE("no incarnation") {
    msg.from.incarnation = incarnation_t{};
    expected = {"incarnation"};
  }
  SUBCASE("meant for another incarnation of the bootstrap member") {
    msg.to = incarnation_t{999};
    expected = {"earlier incarnation of member 1"};
  }
  auto answer = member_1.on_introduce(msg);
  CHECK(answer.verdict == differs);
  for (auto part : expected)
    CHECK(contains(answer.text, {part}));
  CHECK_FALSE(member_1.complete());
  CHECK(contains(member_1.waiting_for(), "member 2 at host2:9021"));
}

TEST_CASE(
  "the bootstrap member reports a mismatch until the member corrects it") {
  auto member_1 = make(1);
  member_1.on_introduce(introduction(3));
  auto msg = introduction(2);
  msg.initial_members.pop_back();
  member_1.on_introduce(msg);
  CHECK(contains(member_1.waiting_for(),
                 {"waiting for member 2 at host2:9021 to come up",
                  "another --cluster list"}));
  member_1.on_introduce(introduction(2));
  CHECK(member_1.waiting_for() == "all members are present");
}

TEST_CASE("a member that returns with another list does not count") {
  auto member_1 = make(1);
  member_1.on_introduce(introduction(2));
  member_1.on_introduce(introduction(3));
  auto msg = introduction(2);
  msg.initial_members.pop_back();
  SUBCASE("from the same directory") {
    // nop
  }
  SUBCASE("from another directory at the same address") {
    msg.from.incarnation = incarnation_t{999};
  }
  member_1.on_introduce(msg);
  CHECK_FALSE(member_1.complete());
}

TEST_CASE("a node that claims the id of a present member does not replace it") {
  auto member_1 = make(1);
  member_1.on_introduce(introduction(2));
  member_1.on_introduce(introduction(3));
  introduce stranger{{server_id{2}, incarnation_t{999}},
                     "elsewhere:1",
                     incarnation_of(1),
                     addresses};
  CHECK(member_1.on_introduce(stranger).verdict == differs);
  REQUIRE(member_1.complete());
  CHECK(*member_1.complete() == conf({1, 2, 3}));
}

// -- the other initial members ------------------------------------------------

TEST_CASE(
  "a member introduces itself to one incarnation of the bootstrap member") {
  auto self = make(2);
  auto msg = self.introduction_to(member_sender(1));
  REQUIRE(msg);
  CHECK(msg->from == member_sender(2));
  CHECK(msg->address == addresses[1]);
  CHECK(msg->to == incarnation_of(1));
  CHECK(msg->initial_members == addresses);
  // It repeats the introduction to the same incarnation.
  CHECK(self.introduction_to(member_sender(1)) == msg);
  CHECK(self.check(bootstrapped_by(1)));
}

TEST_CASE("an older incarnation of the bootstrap member is refused") {
  auto self = make(2);
  self.introduction_to(member_sender(1));
  self.introduction_to({server_id{1}, incarnation_t{999}});
  auto verdict = self.check(bootstrapped_by(1));
  REQUIRE_FALSE(verdict);
  CHECK(verdict.error().code == errc::rejected);
  CHECK(contains(verdict.error().text, {"member 1", "incarnation"}));
  // Another member that has taken it proves that the cluster exists.
  CHECK(self.check(bootstrapped_by(3)));
}

TEST_CASE(
  "two alternating disks of the bootstrap member cannot make two clusters") {
  // Disk a bootstraps with members 2 and 3 and is removed before it tells them.
  // Disk b does the same, but tells member 3. If member 2 then joined a, each
  // disk would have a majority for its own cluster.
  const member_identity a{server_id{1}, incarnation_t{500}};
  const member_identity b{server_id{1}, incarnation_t{600}};
  auto initial = [](member_identity identity, uint64_t cluster) {
    bootstrapped result{identity, cluster_id{cluster}, conf({1, 2, 3})};
    result.initial.members[0].incarnation = identity.incarnation;
    return result;
  };
  auto two = make(2);
  auto three = make(3);
  for (auto& identity : {a, b}) {
    cluster_bootstrap self{identity, addresses};
    for (auto* member : {&two, &three}) {
      auto msg = member->introduction_to(identity);
      REQUIRE(msg);
      CHECK(self.on_introduce(*msg).verdict == waiting);
    }
    CHECK(self.complete());
  }
  CHECK(three.check(initial(b, 66)));
  // Disk a returns.
  CHECK_FALSE(two.introduction_to(a));
  CHECK_FALSE(two.check(initial(a, 55)));
  // Disk b returns, or a member that it told.
  CHECK(two.introduction_to(b));
  CHECK(two.check(initial(b, 66)));
}

TEST_CASE(
  "an introduction to another member does not bind to its incarnation") {
  auto self = make(2);
  self.introduction_to({server_id{3}, incarnation_t{999}});
  CHECK(self.check(bootstrapped_by(1)));
}

TEST_CASE(
  "an initial configuration is taken only if it names this member as it is") {
  auto self = make(2);
  auto msg = bootstrapped_by(3);
  std::vector<std::string_view> expected;
  SUBCASE("without its id") {
    msg.initial = conf({1, 3});
    expected = {"does not name member 2 at host2:9021", "another cluster"};
  }
  SUBCASE("with another incarnation") {
    msg.initial.members[1].incarnation = incarnation_t{999};
    expected = {"the directory of member 2 at host2:9021 was lost",
                "000000000000004d", "00000000000003e7", "0000000000000066"};
  }
  SUBCASE("with another address") {
    msg.initial.members[1].address = "elsewhere:1";
    expected = {"elsewhere:1", "host2:9021", "--cluster"};
  }
  SUBCASE("without a cluster id") {
    msg.cluster = cluster_id{};
    expected = {"no cluster"};
  }
  SUBCASE("without voters") {
    msg.initial.voters.clear();
    expected = {"there is no voter"};
  }
  auto verdict = self.check(msg);
  REQUIRE_FALSE(verdict);
  CHECK(verdict.error().code == errc::rejected);
  for (auto part : expected)
    CHECK(contains(verdict.error().text, {part}));
}

TEST_CASE("a waiting member tells which member it waits for") {
  auto self = make(2);
  CHECK(self.waiting_for()
        == "waiting for member 1 at host1:9021 to bootstrap the cluster");
  self.on_answer({member_sender(1), waiting,
                  "waiting for member 3 at host3:9021 to come up"});
  self.on_answer(
    {member_sender(3), waiting,
     "waiting for member 1 at host1:9021 to bootstrap the cluster"});
  CHECK(
    self.waiting_for()
    == "waiting for member 1 at host1:9021 to bootstrap the cluster; waiting "
       "for member 3 at host3:9021 to come up");
  self.on_answer({member_sender(3), not_a_member, "the text of member 3"});
  CHECK(contains(self.waiting_for(), "the text of member 3"));
  self.on_gone(server_id{1});
  self.on_gone(server_id{3});
  CHECK(self.waiting_for()
        == "waiting for member 1 at host1:9021 to bootstrap the cluster");
}

TEST_CASE("a lost directory is reported before anything else") {
  // Also by the bootstrap member, which cannot bootstrap a second time.
  for (uint64_t id : {1, 2}) {
    auto self = make(id);
    self.on_answer({member_sender(3), lost_directory, "it was lost"});
    CHECK(self.waiting_for() == "it was lost");
    self.on_gone(server_id{3});
    CHECK(self.waiting_for() == "it was lost");
  }
}

// -- members of a cluster -----------------------------------------------------

TEST_CASE(
  "a member of the cluster sends the initial configuration to those it names") {
  auto initial = conf({1, 2, 3});
  CHECK_FALSE(
    answer_unformed(member_sender(3), initial, initial, introduction(2)));
  // Even if later changes have removed the recipient.
  CHECK_FALSE(answer_unformed(member_sender(3), initial, conf({2, 3, 4}),
                              introduction(2)));
}

TEST_CASE("a member of the cluster tells a new node why it is not admitted") {
  auto initial = conf({1, 2, 3});
  auto newest = conf({1, 2, 3}, {}, {4, 5});
  newest.members[4].incarnation = incarnation_t{};
  newest.removed = ids({6});
  auto told = [&](member_identity from, std::string address) {
    introduce msg{from, std::move(address), {}, addresses};
    auto answer = answer_unformed(member_sender(3), initial, newest, msg);
    REQUIRE(answer);
    CHECK(answer->from == member_sender(3));
    return *answer;
  };
  auto lost = told({server_id{2}, incarnation_t{999}}, "host2:9021");
  CHECK(lost.verdict == lost_directory);
  CHECK(contains(lost.text, {"the directory of member 2 at host2:9021 was lost",
                             "member 3 at host3:9021", "0000000000000066",
                             "00000000000003e7"}));
  auto removed = told(member_sender(6), "host6:9021");
  CHECK(removed.verdict == not_a_member);
  CHECK(contains(removed.text, "member 6 was removed"));
  auto unknown = told(member_sender(7), "host7:9021");
  CHECK(unknown.verdict == not_a_member);
  CHECK(contains(unknown.text, {"member 7 at host7:9021", "--join"}));
  auto joined = told(member_sender(5), "host5:9021");
  CHECK(joined.verdict == waiting);
  CHECK(contains(joined.text, "leader will admit it"));
  auto elsewhere = told(member_sender(5), "host6:9021");
  CHECK(elsewhere.verdict == differs);
  CHECK(contains(elsewhere.text, {"host6:9021", "member 5 at host5:9021"}));
}

TEST_CASE("a replaced disk does not get the initial configuration") {
  // That configuration names this disk, but the member has returned with
  // another incarnation.
  auto newest = conf({1, 2, 3});
  newest.members[1].incarnation = incarnation_t{999};
  auto answer = answer_unformed(member_sender(3), conf({1, 2, 3}), newest,
                                introduction(2));
  REQUIRE(answer);
  CHECK(answer->verdict == lost_directory);
}

TEST_CASE("a list contradicts a cluster that never had its last members") {
  auto problem = list_problem(addresses, conf({1}));
  CHECK(problem.find("has 1 member and runs without member 2 at host2:9021, "
                     "member 3 at host3:9021,")
        != std::string::npos);
  CHECK(list_problem(addresses, conf({1, 2})).find("without member 3 ")
        != std::string::npos);
}

TEST_CASE("a list that changes have outdated contradicts nothing") {
  auto shrunk = conf({1});
  shrunk.removed = ids({2, 3});
  auto moved = conf({1, 2, 3});
  moved.members[1].address = "elsewhere:1";
  // Ids may be skipped, but the list needs an entry for each.
  auto with_gap = conf({1, 3});
  for (auto& x :
       {conf({1, 2, 3, 4}), conf({1, 2}, {}, {3}), shrunk, moved, with_gap})
    CHECK(list_problem(addresses, x).empty());
}

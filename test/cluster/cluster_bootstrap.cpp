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

// -- the introductions of others ----------------------------------------------

TEST_CASE("a member says which others are missing, and why") {
  auto member_1 = make(1);
  CHECK(member_1.waiting_for()
        == "waiting for member 2 at host2:9021, member 3 at host3:9021 to come "
           "up");
  auto answer = member_1.on_introduce(introduction(3));
  CHECK(answer.verdict == waiting);
  CHECK(answer.from == member_sender(1));
  CHECK(answer.text == "waiting for member 2 at host2:9021 to come up");
  CHECK_FALSE(member_1.has_tried_all());
  member_1.on_link(server_id{2}, "its certificate has expired");
  CHECK(member_1.has_tried_all());
  CHECK(contains(member_1.waiting_for(), "member 2: its certificate has"));
  member_1.on_link(server_id{2}, "");
  member_1.on_introduce(introduction(2));
  CHECK(member_1.waiting_for() == "all members are present");
  CHECK(member_1.waiting_for("a cluster runs") == "a cluster runs");
  CHECK(dies([] { cluster_bootstrap{member_sender(4), addresses}; }));
}

TEST_CASE("a member that disconnected does not count") {
  auto member_1 = make(1);
  member_1.on_introduce(introduction(2));
  member_1.on_gone(server_id{2});
  CHECK_FALSE(member_1.is_present(server_id{2}));
  member_1.on_introduce(introduction(2));
  CHECK(member_1.is_present(server_id{2}));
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
  SUBCASE("the id of the receiver") {
    msg.from.id = server_id{1};
    expected = {"member 1 at host2:9021", "member 1 at host1:9021",
                "same --id"};
  }
  SUBCASE("no incarnation") {
    msg.from.incarnation = incarnation_t{};
    expected = {"incarnation"};
  }
  SUBCASE("meant for another incarnation of the receiver") {
    msg.to = incarnation_t{999};
    expected = {"earlier incarnation of member 1"};
  }
  auto answer = member_1.on_introduce(msg);
  CHECK(answer.verdict == differs);
  for (auto part : expected)
    CHECK(contains(answer.text, {part}));
  CHECK_FALSE(member_1.is_present(server_id{2}));
  CHECK(contains(member_1.waiting_for(), "member 2 at host2:9021"));
}

TEST_CASE("a member reports a mismatch until the other one corrects it") {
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
  CHECK_FALSE(member_1.is_present(server_id{2}));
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
  CHECK(member_1.is_present(server_id{2}));
}

// -- our own introduction -----------------------------------------------------

TEST_CASE("a member introduces itself to one incarnation of another") {
  auto msg = make(2).introduction_to(member_sender(1));
  CHECK(msg == introduction(2));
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

TEST_CASE("a waiting member repeats what others have against it") {
  auto self = make(2);
  auto before = self.waiting_for();
  self.on_answer({member_sender(1), waiting, "the text of member 1"});
  CHECK(self.waiting_for() == before);
  self.on_answer({member_sender(3), not_a_member, "the text of member 3"});
  CHECK(self.waiting_for() == before + "; the text of member 3");
  self.on_gone(server_id{3});
  CHECK(self.waiting_for() == before);
}

TEST_CASE("a lost directory is reported before anything else") {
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

TEST_CASE("a list that differs from the first one is named") {
  auto initial = conf({1, 2, 3});
  CHECK(changed_list(addresses, server_id{1}, initial).empty());
  // A member that has joined lists its own address for others.
  CHECK(changed_list({"new:1", "new:1", "host3:9021", "new:1"}, server_id{4},
                     initial)
          .empty());
  CHECK(contains(changed_list({"host1:9021", "other:1"}, server_id{1}, initial),
                 "member 2 at host2:9021, not at other:1"));
}

TEST_CASE("messages name the options that the operator has used") {
  CHECK(with_option_names("--cluster, not --cluster-id; --join",
                          {{"--cluster", "--initial-cluster"},
                           {"--join", "--state --join"}})
        == "--initial-cluster, not --cluster-id; --state --join");
}

TEST_CASE("a member follows no cluster that is strange to most of its list") {
  auto msg = bootstrapped_by(2);
  CHECK(check_same_members(addresses, msg));
  CHECK(check_same_members({"host1:9021"}, msg));
  CHECK(check_same_members({"host1:9021", "host4:9021"}, msg));
  const std::vector<std::string> other{"host1:9021", "host4:9021",
                                       "host5:9021"};
  auto refused = check_same_members(other, msg);
  REQUIRE(!refused);
  CHECK(contains(refused.error().text, "host4:9021, host5:9021"));
  msg.members = conf({1, 4, 5});
  CHECK(check_same_members(other, msg));
  CHECK(!check_same_members({"host1:9021", "host2:9021", "host6:9021"}, msg));
  CHECK(check_same_members(addresses, msg));
}

#include "caf/raft/cluster/cluster_bootstrap.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

const std::vector<std::string> addresses{"host1:9021", "host2:9021",
                                         "host3:9021"};

} // namespace

TEST_CASE(
  "a joining member gets the initial configuration once it is a member") {
  auto initial = conf({1, 2, 3});
  introduce msg{member_sender(4), "host4:9021", {}, addresses};
  CHECK_FALSE(
    answer_unformed(member_sender(3), initial, conf({1, 2, 3}, {}, {4}), msg));
  msg.address = "host5:9021";
  CHECK(
    answer_unformed(member_sender(3), initial, conf({1, 2, 3}, {}, {4}), msg));
}

TEST_CASE("a joining member accepts a later configuration") {
  std::vector<std::string> list{"host1:9021", "host2:9021", "host3:9021",
                                "host4:9021"};
  cluster_bootstrap x{member_sender(4), list, true};
  bootstrapped msg{member_sender(1), cluster_id{7}, conf({1, 2, 3}),
                   std::nullopt};
  CHECK_FALSE(x.check(msg));
  msg.members = conf({1, 2, 3}, {}, {4});
  CHECK(x.check(msg));
  msg.members->members[3].incarnation = incarnation_t{9};
  CHECK_FALSE(x.check(msg));
  msg.members = conf({1, 2, 3}, {}, {4});
  msg.members->voters.clear();
  CHECK_FALSE(x.check(msg));
  cluster_bootstrap alone{member_sender(1), {"host1:9021"}, true};
  CHECK(alone.waiting_for().starts_with("waiting for a leader"));
}

TEST_CASE("a joining member with a large id sends the beginning of its list") {
  std::vector<std::string> list(max_members + 1, "old:1");
  list.back() = "new:1";
  cluster_bootstrap x{member_sender(list.size()), list, true};
  auto msg = x.introduction_to(member_sender(1));
  CHECK(msg.address == "new:1");
  CHECK(msg.initial_members.size() == max_members);
}

TEST_CASE("an initial member that lost its directory can be readmitted") {
  // The others have readmitted it as a learner with its new incarnation.
  cluster_bootstrap x{{server_id{1}, incarnation_t{9}}, addresses};
  auto members = conf({2, 3}, {}, {1});
  members.members[0].incarnation = incarnation_t{9};
  CHECK(x.check({member_sender(2), cluster_id{7}, conf({1, 2, 3}), members}));
}

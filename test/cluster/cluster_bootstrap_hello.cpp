#include "caf/raft/cluster/cluster_bootstrap.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

const std::vector<std::string> addresses{"host1:9021", "host2:9021",
                                         "host3:9021"};

hello hello_of(uint64_t id, uint64_t to) {
  hello result;
  result.version = 1;
  result.cluster = cluster_id{0x77};
  result.id = server_id{id};
  result.incarnation = incarnation_of(id);
  result.address = addresses[id - 1];
  result.to = server_id{to};
  result.newest_configuration = index_t{5};
  return result;
}

placed_configuration committed_at(uint64_t index) {
  return {index_t{index}, conf_ptr(conf({1, 2, 3}))};
}

} // namespace

TEST_CASE("members, former members and new nodes may connect") {
  auto self = hello_of(1, 2);
  auto msg = hello_of(2, 1);
  auto committed = committed_at(9);
  SUBCASE("a member") {
    // nop
  }
  SUBCASE("a node that the configuration does not name") {
    committed.value = conf_ptr(conf({1, 3}));
  }
  SUBCASE("a removed member, which has to learn of it") {
    auto removed = conf({1, 3});
    removed.removed = ids({2});
    committed.value = conf_ptr(removed);
  }
  SUBCASE("a node without a cluster") {
    msg.cluster = cluster_id{};
    msg.newest_configuration = std::nullopt;
  }
  SUBCASE("a node without a cluster, with another incarnation") {
    msg.cluster = cluster_id{};
    msg.newest_configuration = std::nullopt;
    msg.incarnation = incarnation_t{999};
  }
  SUBCASE("a member, while this node has no cluster") {
    self.cluster = cluster_id{};
    committed = {};
  }
  SUBCASE("another incarnation with a configuration as new as ours") {
    msg.incarnation = incarnation_t{999};
    msg.newest_configuration = index_t{9};
  }
  SUBCASE("a learner that starts for the first time") {
    auto members = conf({1, 3}, {}, {2});
    members.members[1].incarnation = incarnation_t{};
    committed.value = conf_ptr(members);
  }
  CHECK_FALSE(check_hello(self, committed, msg));
}

TEST_CASE("a connection is refused with the reason") {
  auto self = hello_of(1, 2);
  auto msg = hello_of(2, 1);
  refusal_reason reason{};
  std::vector<std::string_view> expected{"member 2 at host2:9021"};
  auto expect = [&](std::initializer_list<std::string_view> parts) {
    expected.insert(expected.end(), parts);
  };
  SUBCASE("another version") {
    msg.version = 2;
    msg.cluster = cluster_id{0x78};
    reason = refusal_reason::version;
    expect({"version 2", "member 1 at host1:9021", "version 1"});
  }
  SUBCASE("a release before the previous one") {
    msg.release = previous_release - 1;
    reason = refusal_reason::version;
    expect({"too old", "update it to version 0.3.0 first"});
  }
  SUBCASE("0.1.0, which states no release") {
    msg.release = {};
    reason = refusal_reason::version;
    expect({"too old", "update it to version 0.3.0 first"});
  }
  SUBCASE("meant for another member") {
    msg.to = server_id{3};
    reason = refusal_reason::wrong_id;
    expect({"expected member 3", "found member 1 at host1:9021"});
  }
  SUBCASE("meant for the member that replaces this one") {
    self.cluster = msg.cluster = cluster_id{7};
    msg.to = server_id{4};
    reason = refusal_reason::wrong_id;
    expect({"If member 4 replaces member 1", "empty data directory"});
  }
  SUBCASE("with the id of this member") {
    self.id = server_id{2};
    msg.to = server_id{2};
    reason = refusal_reason::wrong_id;
    expect({"member 2 at host1:9021", "same --id"});
  }
  SUBCASE("another cluster") {
    msg.cluster = cluster_id{0x78};
    reason = refusal_reason::wrong_cluster;
    expect({"member 1 at host1:9021", "0000000000000077", "0000000000000078",
            "was used before"});
  }
  SUBCASE("an incarnation that a newer configuration does not name") {
    msg.incarnation = incarnation_t{999};
    reason = refusal_reason::wrong_incarnation;
    expect({"was lost", "at index 9", "stored is at 5", "0000000000000066",
            "00000000000003e7"});
  }
  auto result = check_hello(self, committed_at(9), msg);
  REQUIRE(result);
  CHECK(result->reason == reason);
  for (auto part : expected) {
    CAPTURE(result->text);
    CAPTURE(std::string{part});
    CHECK(result->text.find(part) != std::string::npos);
  }
}

TEST_CASE("an incarnation is judged only by a newer configuration") {
  // Our configuration names the old incarnation of member 2, which has stored
  // the configuration at index 7.
  auto msg = hello_of(2, 1);
  msg.incarnation = incarnation_t{999};
  msg.newest_configuration = index_t{7};
  for (uint64_t index : {0, 6, 7})
    CHECK_FALSE(check_hello(hello_of(1, 2), committed_at(index), msg));
  CHECK(check_hello(hello_of(1, 2), committed_at(8), msg));
}

#include "caf/raft/restored_state.hpp"

#include "fixtures/net_node.hpp"

using namespace caf::raft;
using namespace net;

namespace {

/// Member 1 of three, which bootstraps the cluster. It is connected to both
/// others.
struct bootstrap_member : node_fixture {
  bootstrap_member() : node_fixture{unformed(1)} {
    link(2);
    link(3);
  }
};

/// Member 2 of three, connected to member 1.
struct follower : node_fixture {
  explicit follower(node_setup env = unformed(2))
    : node_fixture{std::move(env)} {
    link(1);
  }

  bootstrapped bootstrapped_by(uint64_t id, uint64_t cluster = 77) const {
    return {member_of(id), cluster_id{cluster}, *initial_of_three()};
  }
};

} // namespace

TEST_CASE("the only member of a list bootstraps a cluster at once") {
  node_fixture f{node_fixture::unformed(1, {"a:1"})};
  auto group = f.add_group();
  auto asked = f.store_promises();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].cluster);
  REQUIRE(asked[0].initial->members.size() == 1);
  CHECK(asked[0].initial->members[0].incarnation == member_of(1).incarnation);
  CHECK(group.take<formed>().empty());
  f.tell(asked[0].reply_to,
         cluster_bootstrapped{asked[0].cluster, asked[0].initial});
  auto told = group.take<formed>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].cluster == asked[0].cluster);
  CHECK(told[0].initial == asked[0].initial);
  // Groups that are added later are told, too.
  CHECK(f.add_group(2).take<formed>().size() == 1);
}

TEST_CASE("the only member of a list first waits for members that know it") {
  auto env = node_fixture::unformed(1, {"a:1"});
  env.bootstrap_wait = 1100ms;
  node_fixture f{env};
  auto group = f.add_group();
  CHECK(f.store_promises().empty());
  SUBCASE("no member comes") {
    f.run_for(1099ms);
    CHECK(f.store_promises().empty());
    f.run_for(1ms);
    CHECK(f.store_promises().size() == 1);
  }
  SUBCASE("a member comes, and the cluster readmits it") {
    f.run_for(1s);
    auto two = f.knock(f.hello_of(2, cluster_id{77}));
    CHECK(two.take<admitted>().size() == 1);
    f.link(2, cluster_id{77});
    CHECK(f.last_sent_to<introduce>(2));
    f.arrive(cluster_id{77},
             introduction_answer{member_of(2),
                                 introduction_verdict::lost_directory,
                                 "the directory of member 1 was lost"});
    CHECK(group.take<not_formed>().back().waiting_for
          == "the directory of member 1 was lost");
    f.tell(f.node,
           incoming_closed{
             member_of(2), two.as<incoming_connection_actor>(), "", "", {}});
    f.run_for(1min);
    CHECK(f.store_promises().empty());
    f.arrive(cluster_id{77},
             bootstrapped{member_of(2), cluster_id{77}, *initial_of_three()});
    auto taken = f.store_promises();
    REQUIRE(taken.size() == 1);
    CHECK(taken[0].cluster == cluster_id{77});
  }
}

TEST_CASE("a member bootstraps nothing before others can connect to it") {
  auto env = node_fixture::unformed(1, {"a:1"});
  env.bootstrap_wait = 1100ms;
  env.is_listening = false;
  node_fixture f{env};
  f.run_for(10s);
  CHECK(f.store_promises().empty());
  CHECK(f.lines_with("waiting for an address") == 1);
  f.tell(f.node, listening{});
  f.run_for(1099ms);
  CHECK(f.store_promises().empty());
  f.run_for(1ms);
  CHECK(f.store_promises().size() == 1);
}

TEST_CASE("member 1 bootstraps the cluster once all others, which run 0.3.0, "
          "have introduced themselves") {
  bootstrap_member f;
  auto group = f.add_group();
  CHECK(group.take<not_formed>().size() == 1);
  f.arrive({}, f.introduction(2));
  CHECK(f.last_sent_to<introduction_answer>(2)->verdict
        == introduction_verdict::waiting);
  CHECK(f.store_promises().empty());
  auto waiting = group.take<not_formed>();
  REQUIRE(waiting.size() == 1);
  CHECK(waiting[0].waiting_for.find("member 3 at c:3") != std::string::npos);
  f.arrive({}, f.introduction(3));
  auto asked = f.store_promises();
  REQUIRE(asked.size() == 1);
  CHECK(*asked[0].initial == *initial_of_three());
  // The others are told when it is durable, not before.
  CHECK_FALSE(f.last_sent_to<bootstrapped>(2));
  f.arrive({}, f.introduction(3));
  CHECK(f.store_promises().empty());
  // Connections are replaced to announce the cluster id, then the initial
  // configuration is sent.
  f.tell(f.node, cluster_bootstrapped{asked[0].cluster, asked[0].initial});
  for (auto id : {2, 3}) {
    CHECK(f.attempt_to(id)->wire.take<stop>().size() == 1);
    f.unlink(id);
    CHECK(f.attempt_to(id)->me.cluster == asked[0].cluster);
    CHECK(f.attempt_to(id)->me.newest_configuration == index_t{0});
    f.link(id);
    auto sent = f.last_sent_to<bootstrapped>(id);
    REQUIRE(sent);
    CHECK(sent->cluster == asked[0].cluster);
    CHECK(sent->initial == *initial_of_three());
  }
  CHECK(group.take<formed>().size() == 1);
}

TEST_CASE("a founder sends each promise when it is durable, and not before") {
  bootstrap_member f;
  auto report = [&] { return f.last_sent_to<introduce>(2).value().founding; };
  auto say = [&](uint64_t id, const std::optional<founding_report>& x) {
    auto msg = f.introduction(id);
    msg.founding = x;
    f.arrive({}, msg);
  };
  say(2, founding_report{});
  say(3, founding_report{});
  auto asked = f.log.take<store_founding>();
  REQUIRE(asked.size() == 1);
  f.run_for(1s);
  CHECK(report() == founding_report{});
  f.tell(f.node, founding_stored{});
  auto promised = report();
  CHECK(promised.value().promised == asked[0].record.promised);
  say(2, promised);
  say(3, promised);
  CHECK(f.store_promises().empty());
  auto proposal = report();
  REQUIRE(proposal.value().accepted);
  say(3, proposal);
  auto chosen = f.store_promises();
  REQUIRE(chosen.size() == 1);
  CHECK(chosen[0].cluster == proposal->accepted->cluster);
}

TEST_CASE("a member announces its cluster while it stores the restored state") {
  auto env = node_fixture::formed_one(1);
  env.promises.accepted
    = {{{}, env.cluster, *env.initial, {term_t{5}, index_t{9}}}};
  node_fixture f{env};
  auto group = f.add_group();
  CHECK(f.attempt_to(2)->me.cluster == env.cluster);
  auto asked = f.store_promises();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].keeps_founding);
  CHECK(group.take<formed>().empty());
}

TEST_CASE("a member that joins founds no cluster") {
  auto env = node_fixture::unformed(1, {"a:1"});
  env.join = true;
  node_fixture f{env};
  f.run_for(1min);
  CHECK(f.store_promises().empty());
}

TEST_CASE("a member founds no cluster while it hears of a running one") {
  auto env = node_fixture::unformed(1, {"a:1"});
  env.bootstrap_wait = 1100ms;
  node_fixture f{env};
  auto group = f.add_group();
  std::string expected = "expects member 4 here";
  cluster_id cluster{77};
  SUBCASE("that expects another member here") {
    // nop
  }
  SUBCASE("that is about to begin") {
    cluster = {};
  }
  SUBCASE("of etcd") {
    expected = "a member of etcd";
  }
  for (auto i = 0; i < 10; ++i) {
    auto msg = f.hello_of(2, cluster);
    msg.to = server_id{4};
    if (expected == "a member of etcd")
      f.tell(f.node, incoming_closed{{}, {}, "", "", {}, false, true});
    else
      f.knock(msg);
    f.run_for(1s);
  }
  // Nor when that one has fallen silent.
  f.run_for(1min);
  CHECK(f.store_promises().empty());
  CHECK(group.take<not_formed>().back().waiting_for.find(expected)
        != std::string::npos);
}

TEST_CASE("a majority founds no cluster while a listed address refuses it") {
  auto env = node_fixture::unformed(1);
  env.bootstrap_by_majority = true;
  node_fixture f{env};
  f.link(2);
  f.tell(f.attempt_to(3)->owner,
         link_down{"refused", refusal{refusal_reason::wrong_id, "not me"}});
  f.arrive({}, f.introduction(2));
  CHECK(f.store_promises().empty());
  f.run_for(100ms);
  // It may only be restarting.
  f.unlink(3);
  CHECK(f.store_promises().empty());
  f.run_for(1s);
  f.link(3);
  CHECK(f.store_promises().size() == 1);
}

TEST_CASE("a refusal at an address that a caller has claimed is no objection") {
  auto env = node_fixture::unformed(1);
  env.bootstrap_by_majority = true;
  node_fixture f{env};
  f.link(2);
  // Member 2 had a wrong list, and took itself for member 3.
  auto mistaken = f.hello_of(3);
  mistaken.address = "b:2";
  f.knock(mistaken);
  f.tell(f.network->last("b:2")->owner,
         link_down{"refused", refusal{refusal_reason::wrong_id, "not me"}});
  f.arrive({}, f.introduction(2));
  CHECK(f.store_promises().size() == 1);
}

TEST_CASE(
  "a founder that had a wrong list objects no more once it is corrected") {
  bootstrap_member f;
  auto mistaken = f.hello_of(1);
  mistaken.address = "localhost:3";
  mistaken.to = server_id{2};
  f.knock(mistaken);
  f.arrive({}, f.introduction(2));
  f.arrive({}, f.introduction(3));
  CHECK(f.store_promises().size() == 1);
}

TEST_CASE("a restored member notices that a namesake of a founder has ended") {
  auto env = node_fixture::unformed(1);
  auto state = std::make_shared<in_machine::restored_state>();
  state->cluster = cluster_id{0x1234'5678'0000'0000};
  env.restored = state;
  node_fixture f{env};
  auto group = f.add_group();
  auto former = f.hello_of(3, cluster_id{77});
  former.address = "former:3";
  former.incarnation = member_of(3, 9).incarnation;
  auto connection = f.knock(former);
  f.knock(f.hello_of(3));
  auto waits_for_it = [&] {
    return group.take<not_formed>().back().waiting_for.starts_with(
      "member 3 at former:3");
  };
  CHECK(waits_for_it());
  f.tell(
    f.node,
    incoming_closed{
      member_of(3, 9), connection.as<incoming_connection_actor>(), "", "", {}});
  CHECK(!waits_for_it());
}

TEST_CASE("a member joins only a cluster that knows one of its list") {
  auto env = node_fixture::unformed(2);
  env.join = true;
  env.joins_with = {"x:1", "y:3"};
  size_t expected = 1;
  SUBCASE("the cluster knows none") {
    expected = 0;
  }
  SUBCASE("it knows one") {
    env.joins_with.insert("c:3");
  }
  SUBCASE("the operator has named it") {
    env.expected_cluster = cluster_id{77};
  }
  follower f{env};
  f.arrive(cluster_id{77}, f.bootstrapped_by(1));
  CHECK(f.store_promises().size() == expected);
  CHECK(f.errors.size() == 1 - expected);
  for (auto& text : f.errors)
    CHECK(text.find("--cluster-id to " + to_string(cluster_id{77}))
          != text.npos);
}

TEST_CASE("a member whose id is a guess tries the one that is expected") {
  auto env = node_fixture::unformed(1, {"a:1"});
  env.join = true;
  std::vector<server_id> offered;
  env.on_other_id = [&](server_id id) { offered.push_back(id); };
  node_fixture f{env};
  auto msg = f.hello_of(2);
  msg.to = server_id{5};
  f.knock(msg);
  // Only a member of a cluster knows.
  CHECK(offered.empty());
  msg.cluster = cluster_id{77};
  CHECK(f.knock(msg).take<not_admitted>().empty());
  CHECK(offered == std::vector{server_id{5}});
}

TEST_CASE(
  "a member that left before the bootstrap has to introduce itself again") {
  bootstrap_member f;
  auto two = f.knock(f.hello_of(2));
  f.arrive({}, f.introduction(2));
  f.tell(f.node,
         incoming_closed{
           member_of(2), two.as<incoming_connection_actor>(), "", "", {}});
  f.arrive({}, f.introduction(3));
  CHECK(f.store_promises().empty());
  f.arrive({}, f.introduction(2, 2));
  auto asked = f.store_promises();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].initial->members[1].incarnation
        == member_of(2, 2).incarnation);
}

TEST_CASE("both logs show a difference between the lists of members") {
  bootstrap_member f;
  auto msg = f.introduction(2);
  msg.initial_members = {"a:1", "b:2"};
  f.arrive({}, msg);
  auto answer = f.last_sent_to<introduction_answer>(2);
  REQUIRE(answer);
  CHECK(answer->verdict == introduction_verdict::differs);
  CHECK(answer->text.find("a:1,b:2") != std::string::npos);
  CHECK(f.errors == std::vector{answer->text});
}

TEST_CASE(
  "a member without a cluster introduces itself to everyone, again and again") {
  follower f;
  auto shown = f.last_sent_to<introduce>(1);
  REQUIRE(shown);
  CHECK(shown->address == "b:2");
  CHECK(shown->to == member_of(1).incarnation);
  CHECK(shown->initial_members == three);
  CHECK_FALSE(f.last_sent_to<introduce>(3));
  f.link(3);
  CHECK(f.last_sent_to<introduce>(3));
  f.run_for(1s);
  CHECK(f.last_sent_to<introduce>(1));
  // The next introduction names the new incarnation of member 1.
  f.unlink(1);
  f.run_for(1s);
  f.link(1, {}, 2);
  shown = f.last_sent_to<introduce>(1);
  REQUIRE(shown);
  CHECK(shown->to == member_of(1, 2).incarnation);
}

TEST_CASE(
  "the initial configuration is accepted from a member of the cluster") {
  follower f;
  auto group = f.add_group();
  // Not from a member without a cluster, nor for another cluster than that of
  // the connection.
  f.arrive({}, f.bootstrapped_by(1));
  f.arrive(cluster_id{78}, f.bootstrapped_by(1));
  CHECK(f.store_promises().empty());
  f.arrive(cluster_id{77}, f.bootstrapped_by(1));
  auto asked = f.store_promises();
  REQUIRE(asked.size() == 1);
  CHECK(asked[0].cluster == cluster_id{77});
  CHECK(*asked[0].initial == *initial_of_three());
  // Only the first one is accepted.
  f.arrive(cluster_id{78}, f.bootstrapped_by(3, 78));
  CHECK(f.store_promises().empty());
  f.tell(f.node, cluster_bootstrapped{asked[0].cluster, asked[0].initial});
  CHECK(group.take<formed>().size() == 1);
  f.arrive(cluster_id{78}, f.bootstrapped_by(3, 78));
  CHECK(f.store_promises().empty());
  f.run_for(5s);
  CHECK_FALSE(f.last_sent_to<introduce>(3));
}

TEST_CASE(
  "an initial configuration that names another incarnation is refused") {
  follower f;
  auto msg = f.bootstrapped_by(1);
  msg.initial.members[1].incarnation = member_of(2, 9).incarnation;
  f.arrive(cluster_id{77}, msg);
  CHECK(f.store_promises().empty());
  REQUIRE(f.errors.size() == 1);
  CHECK(f.errors[0].find("was lost") != std::string::npos);
}

TEST_CASE("a lost directory is logged as an error and reported to groups") {
  follower f;
  auto group = f.add_group();
  group.take<not_formed>();
  f.arrive(cluster_id{77}, introduction_answer{
                             member_of(3), introduction_verdict::lost_directory,
                             "the directory of member 2 was lost"});
  CHECK(f.errors
        == std::vector<std::string>{"the directory of member 2 was "
                                    "lost"});
  auto waiting = group.take<not_formed>();
  REQUIRE(waiting.size() == 1);
  CHECK(
    waiting[0].waiting_for.starts_with("the directory of member 2 was lost"));
}

TEST_CASE("a member with an expected cluster id accepts no other cluster") {
  auto env = node_fixture::unformed(2);
  env.expected_cluster = cluster_id{78};
  follower f{env};
  f.arrive(cluster_id{77}, f.bootstrapped_by(1));
  CHECK(f.store_promises().empty());
  CHECK(f.errors.size() == 1);
  f.arrive(cluster_id{78}, f.bootstrapped_by(1, 78));
  CHECK(f.store_promises().size() == 1);
  // Nor does it bootstrap a new one.
  auto alone = node_fixture::unformed(1, {"a:1"});
  alone.expected_cluster = cluster_id{78};
  node_fixture g{alone};
  CHECK(g.store_promises().empty());
  auto waiting = g.add_group().take<not_formed>();
  REQUIRE(waiting.size() == 1);
  CHECK(waiting[0].waiting_for.find("000000000000004e") != std::string::npos);
}

TEST_CASE("a member of a cluster sends the initial configuration to those that "
          "it names") {
  node_fixture f{node_fixture::formed_one(1)};
  f.link(2);
  CHECK(f.last_sent_to<bootstrapped>(2));
  f.arrive({}, f.introduction(2));
  CHECK(f.last_sent_to<bootstrapped>(2));
  // Members of the cluster have it already.
  f.link(3, cluster_id{77});
  CHECK_FALSE(f.last_sent_to<bootstrapped>(3));
}

TEST_CASE("a new incarnation of a member is told that its directory was lost") {
  node_fixture f{node_fixture::formed_one(1)};
  f.link(2, {}, 2);
  CHECK_FALSE(f.last_sent_to<bootstrapped>(2));
  f.arrive({}, f.introduction(2, 2));
  auto answer = f.last_sent_to<introduction_answer>(2);
  REQUIRE(answer);
  CHECK(answer->verdict == introduction_verdict::lost_directory);
  CHECK(f.errors == std::vector{answer->text});
  // It is logged once a minute at most.
  for (int i = 0; i < 30; ++i) {
    f.run_for(1s);
    f.arrive({}, f.introduction(2, 2));
  }
  CHECK(f.errors.size() == 1);
  // Only the incarnation that asked gets an answer.
  CHECK(f.last_sent_to<introduction_answer>(2));
  f.arrive({}, f.introduction(2, 3));
  CHECK(f.sent_to(2).empty());
}

TEST_CASE("a node that gets a cluster disconnects members of other clusters") {
  follower f;
  auto hello_to_2 = [&](uint64_t id, cluster_id cluster) {
    auto result = f.hello_of(id, cluster);
    result.to = server_id{2};
    return result;
  };
  auto right = f.knock(hello_to_2(1, cluster_id{77}));
  auto other = f.knock(hello_to_2(3, cluster_id{78}));
  auto unformed = f.knock(hello_to_2(4, {}));
  for (auto* x : {&right, &other, &unformed}) {
    auto admission = x->take<admitted>();
    REQUIRE(admission.size() == 1);
    CHECK(admission[0].routes == nullptr);
  }
  f.tell(f.node, cluster_bootstrapped{cluster_id{77}, initial_of_three()});
  auto sent_away = other.take<not_admitted>();
  REQUIRE(sent_away.size() == 1);
  CHECK(sent_away[0].why.reason == refusal_reason::wrong_cluster);
  auto routes = right.take<route_table_ptr>();
  REQUIRE(routes.size() == 1);
  CHECK(routes[0] != nullptr);
  CHECK(unformed.take<route_table_ptr>().empty());
  CHECK(unformed.take<not_admitted>().empty());
}

#include "fixtures/net_node.hpp"

using namespace caf::raft;
using namespace net;

namespace {

constexpr cluster_id ours{77};

struct formed_node : node_fixture {
  formed_node() : node_fixture{formed_one(1)} {
    // nop
  }

  void closed(const member_identity& member, connection& from) {
    tell(node, incoming_closed{member,
                               from.as<incoming_connection_actor>(),
                               "10.0.0.9:999",
                               "closed by the peer",
                               {}});
  }
};

} // namespace

TEST_CASE("members are admitted and get the routes to the groups") {
  formed_node f;
  auto group = f.add_group();
  auto two = f.knock(f.hello_of(2, ours));
  auto admission = two.take<admitted>();
  REQUIRE(admission.size() == 1);
  CHECK(admission[0].answer
        == welcome{wire::protocol_version, ours, server_id{1},
                   member_of(1).incarnation});
  REQUIRE(admission[0].routes);
  CHECK(admission[0].routes->servers.at(group_id{1})
        == group.as<server_actor>());
  // Their routes change with the groups, and no message is needed for that.
  auto& servers = admission[0].routes->servers;
  server_actor other = f.add_group(2).as<server_actor>();
  CHECK(servers.at(group_id{2}) == other);
  f.tell(f.node, remove_group{group_id{1}});
  CHECK_FALSE(servers.contains(group_id{1}));
  CHECK(two.take<route_table_ptr>().empty());
}

TEST_CASE("members without a cluster are admitted, but get no routes") {
  formed_node f;
  auto admission = f.knock(f.hello_of(2)).take<admitted>();
  REQUIRE(admission.size() == 1);
  CHECK(admission[0].routes == nullptr);
}

TEST_CASE("members of other clusters are refused and logged") {
  formed_node f;
  for (int i = 0; i < 100; ++i) {
    auto refused = f.knock(f.hello_of(2, cluster_id{78})).take<not_admitted>();
    REQUIRE(refused.size() == 1);
    CHECK(refused[0].why.reason == refusal_reason::wrong_cluster);
    f.run_for(100ms);
  }
  REQUIRE(f.errors.size() == 1);
  for (auto* part : {"10.0.0.9:999", "b:2", "000000000000004e",
                     "000000000000004d", "used before"})
    CHECK(f.errors[0].find(part) != std::string::npos);
}

TEST_CASE("a refusal by the other side is logged") {
  formed_node f;
  f.tell(f.attempt_to(2)->owner,
         link_down{"refused: because",
                   refusal{refusal_reason::wrong_cluster, "because"}});
  CHECK(f.errors
        == std::vector<std::string>{"member 2 at b:2 refused: because"});
}

TEST_CASE("a malformed message is logged with its origin") {
  formed_node f;
  auto two = f.knock(f.hello_of(2, ours));
  incoming_closed msg{member_of(2), two.as<incoming_connection_actor>(),
                      "10.0.0.9:999", "refused: malformed message",
                      refusal{refusal_reason::malformed, "malformed message"}};
  f.tell(f.node, msg);
  CHECK(f.lines_with("the connection from member 2 at b:2 (10.0.0.9:999) "
                     "was refused: malformed message")
        == 1);
  msg.from = {};
  f.tell(f.node, msg);
  CHECK(f.lines_with("the connection from an unknown node (10.0.0.9:999) was "
                     "refused: malformed message")
        == 1);
}

TEST_CASE("a member that moved is logged with both addresses") {
  formed_node f;
  auto greeting = f.hello_of(2, ours);
  greeting.address = "b:4";
  CHECK(f.knock(greeting).take<admitted>().size() == 1);
  CHECK(f.lines_with("member 2 reports the address b:4, but was expected at "
                     "b:2")
        == 1);
}

TEST_CASE("a later connection has a larger number") {
  formed_node f;
  f.add_group();
  auto first = f.knock(f.hello_of(2, ours)).take<admitted>();
  auto second = f.knock(f.hello_of(2, ours)).take<admitted>();
  CHECK(first.at(0).number > 0);
  CHECK(second.at(0).number > first.at(0).number);
}

TEST_CASE("a second connection of the same member replaces the first") {
  formed_node f;
  auto first = f.knock(f.hello_of(2, ours));
  auto second = f.knock(f.hello_of(2, ours));
  CHECK(first.take<stop>().size() == 1);
  CHECK(second.take<admitted>().size() == 1);
  f.closed(member_of(2), first);
  CHECK(f.add_group().take<member_seen>().size() == 1);
  // A connection from another incarnation does not replace it.
  auto third = f.knock(f.hello_of(2, ours, 2));
  CHECK(third.take<admitted>().size() == 1);
  CHECK(second.take<stop>().empty());
}

TEST_CASE("groups hear of the end of a connection that is replaced") {
  formed_node f;
  f.knock(f.hello_of(2, ours));
  auto group = f.add_group();
  group.take<member_seen>();
  f.knock(f.hello_of(2, ours));
  auto seen = group.take<member_seen>();
  REQUIRE(seen.size() == 2);
  CHECK(seen[0].address.empty());
  CHECK(!seen[1].address.empty());
}

TEST_CASE(
  "a node that is in no configuration is admitted and connected back to") {
  formed_node f;
  auto group = f.add_group();
  group.take<new_peers>();
  auto four = f.knock(f.hello_of(4, ours));
  CHECK(four.take<admitted>().size() == 1);
  REQUIRE(f.attempt_to(4) != nullptr);
  CHECK(f.attempt_to(4)->me.to == server_id{4});
  auto told = group.take<new_peers>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].peers.size() == 3);
  f.link(4, ours);
  CHECK(group.take<peer_changed>().size() == 1);
  // It stays a peer until both connections have ended. Otherwise two nodes that
  // no configuration lists would keep closing each other's connections.
  f.closed(member_of(4), four);
  CHECK(group.take<new_peers>().empty());
  f.unlink(4);
  told = group.take<new_peers>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].peers.size() == 2);
  auto links = group.take<peer_changed>();
  REQUIRE(links.size() == 1);
  CHECK_FALSE(links[0].connected);
}

TEST_CASE("a node that has left is still dialled back, though no configuration "
          "lists it") {
  // Otherwise two such nodes would keep giving up because the other one did.
  formed_node f;
  auto group = f.add_group();
  auto four = f.knock(f.hello_of(4, ours));
  auto* back = f.attempt_to(4);
  REQUIRE(back != nullptr);
  f.closed(member_of(4), four);
  CHECK(back->wire.take<stop>().empty());
  group.take<new_peers>();
  SUBCASE("the attempt succeeds") {
    f.link(4, ours);
    CHECK(group.take<peer_changed>().size() == 1);
    CHECK(back->wire.take<stop>().empty());
  }
  SUBCASE("the attempt fails") {
    f.unlink(4);
    auto told = group.take<new_peers>();
    REQUIRE(told.size() == 1);
    CHECK(told[0].peers.size() == 2);
  }
}

TEST_CASE(
  "the number of connected nodes that no configuration lists is limited") {
  formed_node f;
  size_t refused = 0;
  for (uint64_t id = 4; id < 200; ++id)
    refused += f.knock(f.hello_of(id, ours)).take<not_admitted>().size();
  CHECK(refused == 200 - 4 - (128 - 2));
  // Members are still admitted.
  CHECK(f.knock(f.hello_of(2, ours)).take<admitted>().size() == 1);
}

TEST_CASE("groups are told of all links, also of earlier ones") {
  formed_node f;
  auto group = f.add_group();
  f.link(2, ours);
  auto told = group.take<peer_changed>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].id == server_id{2});
  CHECK(told[0].connected);
  auto later = f.add_group(2);
  CHECK(later.take<peer_changed>().size() == 1);
  CHECK(later.take<new_peers>().size() == 1);
  f.unlink(2);
  told = group.take<peer_changed>();
  REQUIRE(told.size() == 1);
  CHECK_FALSE(told[0].connected);
  // An attempt that failed changes nothing.
  f.run_for(1s);
  f.unlink(2);
  CHECK(group.take<peer_changed>().empty());
}

TEST_CASE("a node reports its connections, and why one is missing") {
  formed_node f;
  collector<connections_reported> client{f.sys.system()};
  f.link(2, ours);
  f.unlink(3);
  f.tell(f.node, report_connections{get_status{.id = request_id{5},
                                               .connections = true},
                                    client.as<connections_receiver>()});
  auto answers = client.take<connections_reported>();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].question.id == request_id{5});
  auto& all = answers[0].connections;
  REQUIRE(all.size() == 2);
  CHECK(all[0].id == server_id{2});
  CHECK(all[0].address == "b:2");
  CHECK(all[0].connected);
  CHECK(all[0].problem.empty());
  CHECK(all[1].id == server_id{3});
  CHECK_FALSE(all[1].connected);
  CHECK(all[1].problem == "gone");
}

TEST_CASE("an unreachable member is logged once a minute") {
  formed_node f;
  for (int i = 0; i < 50; ++i) {
    f.unlink(2);
    f.run_for(1s);
  }
  CHECK(f.lines_with("cannot reach member 2 at b:2: gone") == 1);
  for (int i = 0; i < 20; ++i) {
    f.unlink(2);
    f.run_for(1s);
  }
  CHECK(f.lines_with("cannot reach member 2 at b:2: gone") == 2);
}

TEST_CASE("the peers follow the newest configuration") {
  formed_node f;
  auto group = f.add_group();
  group.take<new_peers>();
  configuration conf = *initial_of_three();
  conf.members[1].address = "b:22";
  conf.members.pop_back();
  conf.members.push_back({server_id{4}, "x:4", incarnation_t{41}, false});
  conf.voters = {server_id{1}, server_id{2}, server_id{4}};
  auto newest = std::make_shared<const configuration>(conf);
  auto initial = initial_of_three();
  auto* old_two = f.attempt_to(2);
  auto* three = f.attempt_to(3);
  f.tell(f.node, configuration_known{
                   group_id{1}, {index_t{5}, newest}, {index_t{0}, initial}});
  auto told = group.take<new_peers>();
  REQUIRE(told.size() == 1);
  // Member 3 stays a peer until the change is committed.
  CHECK(told[0].peers.size() == 3);
  CHECK(old_two->wire.take<stop>().size() == 1);
  CHECK(f.network->last("b:22") != nullptr);
  CHECK(f.attempt_to(4) != nullptr);
  CHECK(three->wire.take<stop>().empty());
  f.tell(f.node, configuration_known{
                   group_id{1}, {index_t{5}, newest}, {index_t{5}, newest}});
  told = group.take<new_peers>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].peers.size() == 2);
  CHECK(three->wire.take<stop>().size() == 1);
}

TEST_CASE("reports of a replaced peer are ignored") {
  formed_node f;
  auto group = f.add_group();
  auto conf = std::make_shared<configuration>(*initial_of_three());
  conf->members[1].address = "b:22";
  auto old_peer = f.attempt_to(2)->owner;
  f.tell(f.node, configuration_known{
                   group_id{1}, {index_t{5}, conf}, {index_t{5}, conf}});
  peer_link_changed late;
  late.id = server_id{2};
  late.peer = old_peer;
  late.connected = true;
  late.remote = member_of(2);
  f.tell(f.node, late);
  CHECK(group.take<peer_changed>().empty());
}

TEST_CASE(
  "an incarnation that a committed configuration has replaced is refused") {
  formed_node f;
  auto group = f.add_group();
  auto conf = std::make_shared<configuration>(*initial_of_three());
  conf->members[1].incarnation = member_of(2, 2).incarnation;
  f.tell(f.node, configuration_known{
                   group_id{1}, {index_t{5}, conf}, {index_t{5}, conf}});
  auto refused = f.knock(f.hello_of(2, ours)).take<not_admitted>();
  REQUIRE(refused.size() == 1);
  CHECK(refused[0].why.reason == refusal_reason::wrong_incarnation);
  CHECK(f.knock(f.hello_of(2, ours, 2)).take<admitted>().size() == 1);
  // Our next hello has the index of that configuration.
  f.unlink(3);
  f.run_for(1s);
  CHECK(f.attempt_to(3)->me.newest_configuration == index_t{5});
}

TEST_CASE("the first hello has the index that the directory has noted") {
  auto env = node_fixture::formed_one(1);
  env.incarnation = member_of(1, 2).incarnation;
  auto conf = std::make_shared<configuration>(*initial_of_three());
  std::optional<index_t> expected;
  SUBCASE("it had only just been admitted") {
  }
  SUBCASE("it is listed") {
    conf->members[0].incarnation = env.incarnation;
    expected = index_t{5};
  }
  env.noted[group_id{1}].newest = {index_t{5}, conf};
  node_fixture f{env};
  CHECK(f.attempt_to(2)->me.newest_configuration == expected);
}

TEST_CASE("the open connection of a replaced incarnation is closed") {
  formed_node f;
  auto group = f.add_group();
  auto commit = [&](uint64_t index, uint64_t incarnation) {
    auto conf = std::make_shared<configuration>(*initial_of_three());
    conf->members[1].incarnation = member_of(2, incarnation).incarnation;
    placed_configuration placed{index_t{index}, conf};
    f.tell(f.node, configuration_known{group_id{1}, placed, placed});
  };
  auto greeting = f.hello_of(2, ours);
  SUBCASE("it knew that it is listed") {
  }
  SUBCASE("it had just joined") {
    greeting.newest_configuration.reset();
  }
  commit(4, 1);
  auto old = f.knock(greeting);
  auto other = f.knock(f.hello_of(3, ours));
  CHECK(old.take<stop>().empty());
  commit(5, 2);
  CHECK(old.take<stop>().size() == 1);
  CHECK(other.take<stop>().empty());
}

TEST_CASE("a connection to a replaced incarnation gives way to the new one") {
  formed_node f;
  auto group = f.add_group();
  auto conf = std::make_shared<configuration>(*initial_of_three());
  conf->members[1].incarnation = member_of(2, 2).incarnation;
  placed_configuration placed{index_t{5}, conf};
  f.tell(f.node, configuration_known{group_id{1}, placed, placed});
  auto reach_former = [&] {
    auto wire = f.attempt_to(2)->wire;
    f.link(2, ours);
    return wire;
  };
  SUBCASE("the new one says hello later") {
    auto wire = reach_former();
    CHECK(wire.take<stop>().empty());
    f.knock(f.hello_of(2, ours, 2));
    CHECK(wire.take<stop>().size() == 1);
  }
  SUBCASE("it has said hello before") {
    f.knock(f.hello_of(2, ours, 2));
    CHECK(reach_former().take<stop>().size() == 1);
  }
  // If only the former one can be reached, dialling again would never end.
  CHECK(reach_former().take<stop>().empty());
}

TEST_CASE("an outdated configuration does not lead back to a replaced one") {
  formed_node f;
  auto group = f.add_group();
  placed_configuration initial{index_t{}, initial_of_three()};
  f.tell(f.node, configuration_known{group_id{1}, initial, initial});
  auto newer = f.hello_of(2, ours, 2);
  newer.newest_configuration = index_t{5};
  f.knock(f.hello_of(2, ours));
  f.knock(newer);
  auto wire = f.attempt_to(2)->wire;
  f.link(2, ours, 2);
  CHECK(wire.take<stop>().empty());
}

TEST_CASE("a node that stops ends all its connections") {
  formed_node f;
  auto two = f.knock(f.hello_of(2, ours));
  f.tell(f.node, stop{});
  CHECK(two.take<stop>().size() == 1);
  CHECK(f.attempt_to(2)->wire.take<stop>().size() == 1);
  CHECK(f.attempt_to(3)->wire.take<stop>().size() == 1);
}

TEST_CASE("a group that is added later learns where the members are") {
  formed_node f;
  f.knock(f.hello_of(2, ours));
  f.knock(f.hello_of(3));
  auto seen = f.add_group().take<member_seen>();
  REQUIRE(seen.size() == 1);
  CHECK(seen[0].member == member_of(2));
  CHECK(seen[0].address == f.hello_of(2, ours).address);
}

#include "fixtures/net_links.hpp"

using namespace caf::raft;
using namespace net;

TEST_CASE("messages follow after a hello and a welcome") {
  connection both;
  both.exchange();
  REQUIRE(both.accepter.hellos().size() == 1);
  CHECK(both.accepter.hellos()[0].content == hello_of_1());
  CHECK(both.opener.ups().empty());
  both.accepter.admit(welcome_of_2());
  both.exchange();
  REQUIRE(both.opener.ups().size() == 1);
  auto& up = both.opener.ups()[0];
  CHECK(up.remote == member_identity{server_id{2}, incarnation_t{22}});
  CHECK(up.cluster == cluster_id{7});
  CHECK(up.release == this_release);
  both.opener.send(heartbeat_frame(1));
  both.opener.send(wire::encode(
    node_message{introduce{{}, "a:1", incarnation_t{22}, {"a:1", "b:2"}}}));
  both.opener.send(heartbeat_frame(2));
  both.exchange();
  REQUIRE(both.accepter.messages().size() == 2);
  auto& msg = std::get<heartbeat>(both.accepter.messages()[1].body);
  CHECK(msg.round == round_t{2});
  CHECK(msg.from == member_identity{server_id{1}, incarnation_t{11}});
  REQUIRE(both.accepter.node_messages().size() == 1);
  auto& shown = both.accepter.node_messages()[0];
  CHECK(shown.from == member_identity{server_id{1}, incarnation_t{11}});
  CHECK(shown.cluster == cluster_id{7});
  CHECK(std::get<introduce>(shown.body).from == shown.from);
  CHECK(both.opener.downs().empty());
  CHECK(both.accepter.downs().empty());
}

TEST_CASE("bytes may arrive in pieces of any size") {
  for (size_t piece : {1u, 3u, 17u, 4096u}) {
    connection both;
    both.exchange(piece);
    both.accepter.admit(welcome_of_2());
    both.exchange(piece);
    for (uint64_t i = 1; i <= 5; ++i)
      both.opener.send(heartbeat_frame(i));
    both.exchange(piece);
    REQUIRE(both.accepter.messages().size() == 5);
    CHECK(std::get<heartbeat>(both.accepter.messages()[4].body).round
          == round_t{5});
  }
}

TEST_CASE("frames are dropped while the link is not up") {
  connection both;
  both.opener.send(heartbeat_frame(1));
  both.shake_hands();
  CHECK(both.accepter.messages().empty());
  both.opener.tell(stop{});
  both.opener.send(heartbeat_frame(2));
  both.exchange();
  CHECK(both.accepter.messages().empty());
}

TEST_CASE("a refusal reaches the opener with its reason and text") {
  for (auto reason :
       {refusal_reason::version, refusal_reason::wrong_cluster,
        refusal_reason::wrong_id, refusal_reason::wrong_incarnation,
        refusal_reason::busy, refusal_reason::malformed}) {
    connection both;
    both.exchange();
    both.accepter.refuse({reason, "because"});
    CHECK(both.accepter.stream->closed);
    both.exchange();
    CHECK(both.opener.ups().empty());
    REQUIRE(both.opener.downs().size() == 1);
    CHECK(both.opener.downs()[0].refused == refusal{reason, "because"});
    CHECK(both.opener.downs()[0].reason == "refused: because");
    REQUIRE(both.accepter.downs().size() == 1);
    CHECK(both.accepter.downs()[0].refused == refusal{reason, "because"});
    CHECK(both.accepter.downs()[0].reason == "refused: because");
    // The end of a link is reported once.
    both.opener.end_stream("closed");
    both.accepter.end_stream("closed");
    CHECK(both.opener.downs().size() == 1);
    CHECK(both.accepter.downs().size() == 1);
  }
}

TEST_CASE("an established link can still be refused") {
  connection both;
  both.shake_hands();
  both.accepter.refuse({refusal_reason::wrong_cluster, "not any more"});
  both.exchange();
  REQUIRE(both.opener.downs().size() == 1);
  REQUIRE(both.opener.downs()[0].refused.has_value());
  CHECK(both.opener.downs()[0].refused->reason
        == refusal_reason::wrong_cluster);
}

TEST_CASE("a welcome from another member, cluster or version ends the link") {
  auto refused_by_opener = [](const welcome& answer) {
    connection both;
    both.exchange();
    both.accepter.admit(answer);
    both.exchange();
    CHECK(both.opener.ups().empty());
    CHECK(both.opener.stream->closed);
    REQUIRE(both.opener.downs().size() == 1);
    REQUIRE(both.opener.downs()[0].refused.has_value());
    return both.opener.downs()[0].refused->reason;
  };
  auto answer = welcome_of_2();
  answer.id = server_id{3};
  CHECK(refused_by_opener(answer) == refusal_reason::wrong_id);
  answer = welcome_of_2();
  answer.cluster = cluster_id{8};
  CHECK(refused_by_opener(answer) == refusal_reason::wrong_cluster);
  answer = welcome_of_2();
  answer.version = 2;
  CHECK(refused_by_opener(answer) == refusal_reason::version);
  answer = welcome_of_2();
  answer.release = previous_release - 1;
  CHECK(refused_by_opener(answer) == refusal_reason::version);
  // 0.1.0 states no release.
  answer.release = {};
  CHECK(refused_by_opener(answer) == refusal_reason::version);
}

TEST_CASE("a node without a cluster can talk to any cluster") {
  auto me = hello_of_1();
  me.cluster = {};
  me.newest_configuration = std::nullopt;
  connection unformed{me};
  unformed.shake_hands();
  CHECK(unformed.opener.ups()[0].cluster == cluster_id{7});
  connection formed;
  formed.exchange();
  auto answer = welcome_of_2();
  answer.cluster = {};
  formed.accepter.admit(answer);
  formed.exchange();
  CHECK(formed.opener.ups().size() == 1);
}

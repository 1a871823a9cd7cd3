#include "caf/raft/core/messages.hpp"
#include "caf/raft/net/outgoing_connection.hpp"
#include "caf/raft/net/peer_actor.hpp"
#include "net_fakes.hpp"
#include "net_links.hpp"

#include <doctest/doctest.h>

#include <variant>

using namespace caf::raft;
using namespace net;
using namespace std::chrono_literals;

namespace {

hello urgent_hello() {
  auto result = hello_of_1();
  result.carries = lane::urgent;
  return result;
}

send_frame urgent(uint64_t round) {
  return {heartbeat_frame(round), lane::urgent};
}

/// A peer actor whose connection for messages is up.
struct busy_peer : virtual_process {
  busy_peer() {
    peer_state::setup env;
    env.id = server_id{2};
    env.address = "b:2";
    env.me = hello_of_1();
    env.owner = node.as<node_actor>();
    env.net = network;
    peer = spawn_at<peer_state>(sys.system(), placement::scheduled, env);
    run();
    up(lane::messages);
    node.take<peer_link_changed>();
  }

  void up(lane carries) {
    tell(peer,
         link_up{{server_id{2}, incarnation_t{22}}, cluster_id{7}, carries});
  }

  fake_transport::attempt& last() {
    return *network->attempts.back();
  }

  collector<peer_link_changed> node{sys.system()};
  std::shared_ptr<fake_transport> network
    = std::make_shared<fake_transport>(sys.system());
  peer_actor peer;
};

} // namespace

TEST_CASE("an urgent frame that must wait is sent and reported") {
  connection both;
  both.shake_hands();
  auto& reported = both.opener.owner.all<held_up>();
  both.opener.stream->waiting = short_queue_bytes;
  both.opener.tell(urgent(1));
  CHECK(reported.empty());
  both.opener.stream->waiting = short_queue_bytes + 1;
  both.opener.send(heartbeat_frame(2));
  CHECK(reported.empty());
  auto frame = urgent(3);
  both.opener.tell(frame);
  REQUIRE(reported.size() == 1);
  CHECK(reported[0].frame == frame.frame);
  both.exchange();
  CHECK(both.accepter.messages().size() == 3);
}

TEST_CASE("the copy of an urgent frame is not queued behind many others") {
  connection both{urgent_hello()};
  both.shake_hands();
  both.opener.stream->waiting = short_queue_bytes + 1;
  both.opener.tell(urgent(1));
  CHECK(both.opener.owner.all<held_up>().empty());
  both.opener.stream->waiting = short_queue_bytes;
  both.opener.tell(urgent(2));
  both.exchange();
  CHECK(both.accepter.messages().size() == 1);
}

TEST_CASE("urgent frames do not overtake others that get nowhere") {
  connection both;
  both.shake_hands();
  auto& stream = *both.opener.stream;
  auto& reported = both.opener.owner.all<held_up>();
  // All that is sent waits.
  auto send = [&] {
    stream.waiting += heartbeat_frame(1)->view().size();
    both.opener.tell(urgent(1));
  };
  stream.written.resize(2 * short_queue_bytes);
  stream.sent += 2 * short_queue_bytes;
  stream.waiting = 2 * short_queue_bytes;
  send();
  CHECK(reported.size() == 1);
  both.opener.process.run_for(outgoing_connection::stuck_after);
  send();
  CHECK(reported.size() == 1);
  --stream.waiting;
  send();
  CHECK(reported.size() == 2);
}

TEST_CASE("a heartbeat that has overtaken others is only a sign of life") {
  connection both{urgent_hello()};
  both.shake_hands();
  heartbeat known;
  known.term = term_t{5};
  known.round = round_t{4};
  known.commit = index_t{3};
  both.opener.send(wire::encode(group_id{1}, message{known}));
  heartbeat_result answer;
  answer.round = round_t{6};
  both.opener.send(wire::encode(group_id{1}, message{answer}));
  request_vote question;
  question.term = term_t{7};
  both.opener.send(wire::encode(group_id{1}, message{question}));
  both.exchange();
  auto& got = both.accepter.messages();
  REQUIRE(got.size() == 3);
  CHECK(std::get<heartbeat>(got[0].body).term == term_t{5});
  CHECK(std::get<heartbeat>(got[0].body).round == round_t{});
  CHECK(std::get<heartbeat>(got[0].body).commit == index_t{});
  CHECK(std::get<heartbeat_result>(got[1].body).round == round_t{});
  CHECK(std::get<request_vote>(got[2].body).term == term_t{7});
}

TEST_CASE("frames that are held up get a connection of their own") {
  busy_peer f;
  auto frame = heartbeat_frame(1);
  f.tell(f.peer, held_up{frame});
  REQUIRE(f.network->attempts.size() == 2);
  CHECK(f.last().me.carries == lane::urgent);
  f.up(lane::urgent);
  auto sent = f.last().wire.take<send_frame>();
  REQUIRE(sent.size() == 1);
  CHECK(sent[0].frame == frame);
  CHECK(sent[0].by == lane::urgent);
  // The one for chunks is another one, and both end with the one for messages.
  f.tell(f.peer, send_frame{heartbeat_frame(2), lane::bulk});
  REQUIRE(f.network->attempts.size() == 3);
  CHECK(f.last().me.carries == lane::bulk);
  CHECK(f.node.take<peer_link_changed>().empty());
  f.tell(f.peer, link_down{"gone", {}});
  CHECK(f.network->attempts[1]->wire.take<stop>().size() == 1);
  CHECK(f.last().wire.take<stop>().size() == 1);
}

TEST_CASE("the newest urgent frames wait for their connection") {
  busy_peer f;
  auto last = heartbeat_frame(99);
  for (size_t i = 0; i < side_connection::max_waiting + 5; ++i)
    f.tell(f.peer, held_up{heartbeat_frame(i)});
  f.tell(f.peer, held_up{last});
  f.up(lane::urgent);
  auto sent = f.last().wire.take<send_frame>();
  REQUIRE(sent.size() == side_connection::max_waiting);
  CHECK(sent.back().frame == last);
}

TEST_CASE("votes, heartbeats and acknowledgements are urgent") {
  CHECK(core::lane_of(request_vote{}) == lane::urgent);
  CHECK(core::lane_of(vote_result{}) == lane::urgent);
  CHECK(core::lane_of(heartbeat{}) == lane::urgent);
  CHECK(core::lane_of(heartbeat_result{}) == lane::urgent);
  append_result answer;
  CHECK(core::lane_of(answer) == lane::messages);
  answer.success = true;
  CHECK(core::lane_of(answer) == lane::urgent);
  CHECK(core::lane_of(timeout_now{}) == lane::urgent);
  CHECK(core::lane_of(append_entries{}) == lane::messages);
  CHECK(core::lane_of(install_snapshot{}) == lane::bulk);
}

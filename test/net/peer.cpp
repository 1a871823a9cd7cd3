#include "caf/raft/net/peer_actor.hpp"
#include "fixtures/net_fakes.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace net;
using namespace std::chrono_literals;

namespace {

struct fixture : virtual_process {
  explicit fixture(std::vector<std::string> other_addresses = {}) {
    peer_state::setup env;
    env.other_addresses = std::move(other_addresses);
    env.id = server_id{2};
    env.address = "b:2";
    env.me = hello_of_1();
    env.owner = node.as<node_actor>();
    env.net = network;
    env.seed = 7;
    peer = spawn_at<peer_state>(sys.system(), placement::scheduled, env);
    run();
  }

  static hello hello_of_1() {
    return {wire::protocol_version,
            cluster_id{7},
            server_id{1},
            incarnation_t{11},
            "a:1",
            server_id{},
            index_t{3}};
  }

  fake_transport::attempt& last() {
    REQUIRE_FALSE(network->attempts.empty());
    return *network->attempts.back();
  }

  size_t attempts() const {
    return network->attempts.size();
  }

  void up() {
    tell(peer, link_up{{server_id{2}, incarnation_t{22}}, cluster_id{7}});
  }

  void down() {
    tell(peer, link_down{"gone", {}});
  }

  collector<peer_link_changed> node{sys.system()};
  std::shared_ptr<fake_transport> network
    = std::make_shared<fake_transport>(sys.system());
  peer_actor peer;
};

send_frame some_frame() {
  return {wire::encode(group_id{1}, message{heartbeat{}})};
}

} // namespace

TEST_CASE("a peer connects at once and names the member that it expects") {
  fixture f;
  REQUIRE(f.attempts() == 1);
  CHECK(f.last().address == "b:2");
  auto expected = fixture::hello_of_1();
  expected.to = server_id{2};
  CHECK(f.last().me == expected);
}

TEST_CASE("frames are dropped while there is no connection") {
  fixture f;
  f.tell(f.peer, some_frame());
  CHECK(f.last().wire.take<send_frame>().empty());
  f.up();
  f.tell(f.peer, some_frame());
  CHECK(f.last().wire.take<send_frame>().size() == 1);
  f.down();
  f.tell(f.peer, some_frame());
  f.run_for(2s);
  REQUIRE(f.attempts() == 2);
  CHECK(f.last().wire.take<send_frame>().empty());
}

TEST_CASE("the node is told of every change of the link") {
  fixture f;
  f.up();
  auto told = f.node.take<peer_link_changed>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].id == server_id{2});
  CHECK(told[0].peer == f.peer);
  CHECK(told[0].connected);
  CHECK(told[0].remote == member_identity{server_id{2}, incarnation_t{22}});
  CHECK(told[0].cluster == cluster_id{7});
  f.tell(f.peer, link_down{"refused: no", refusal{refusal_reason::busy, "no"}});
  told = f.node.take<peer_link_changed>();
  REQUIRE(told.size() == 1);
  CHECK_FALSE(told[0].connected);
  CHECK(told[0].reason == "refused: no");
  CHECK(told[0].refused == refusal{refusal_reason::busy, "no"});
}

TEST_CASE("after TLS has failed, an attempt without it follows at once") {
  fixture f;
  f.node.take<peer_link_changed>();
  f.tell(f.peer, link_down{"TLS", {}, true});
  CHECK(f.attempts() == 2);
  CHECK(f.node.take<peer_link_changed>().empty());
  f.down();
  CHECK(f.attempts() == 2);
  CHECK(f.node.take<peer_link_changed>().size() == 1);
}

TEST_CASE("the delay between attempts grows from 50 ms to 1 s") {
  fixture f;
  std::vector<timespan> delays;
  for (int i = 0; i < 12; ++i) {
    f.down();
    auto since = f.sys.now();
    REQUIRE(f.sys.next_timer());
    delays.push_back(*f.sys.next_timer() - since);
    auto before = f.attempts();
    f.run_for(delays.back());
    CHECK(f.attempts() == before + 1);
  }
  CHECK(delays.front() <= 50ms);
  CHECK(delays.front() >= 25ms);
  CHECK(delays[1] <= 100ms);
  CHECK(delays.back() >= 500ms);
  CHECK(delays.back() <= 1s);
  // Only a connection that lasted resets the delay.
  f.up();
  f.down();
  CHECK(*f.sys.next_timer() - f.sys.now() >= 500ms);
  f.run_for(1s);
  f.up();
  f.run_for(1s);
  f.down();
  CHECK(*f.sys.next_timer() - f.sys.now() <= 50ms);
}

TEST_CASE(
  "all addresses of a node are tried, with a pause after the last one") {
  fixture f{{"b:3", "b:4"}};
  auto tried = [&] {
    std::vector<std::string> result;
    for (auto& x : f.network->attempts)
      result.push_back(x->address);
    f.network->attempts.clear();
    return result;
  };
  f.down();
  f.down();
  CHECK(tried() == std::vector<std::string>{"b:2", "b:3", "b:4"});
  f.down();
  CHECK(tried().empty());
  f.run_for(1s);
  f.down();
  CHECK(tried() == std::vector<std::string>{"b:2", "b:3"});
  // The address that worked is tried first.
  f.up();
  CHECK(f.node.take<peer_link_changed>().back().address == "b:3");
  f.down();
  CHECK(tried().empty());
  f.run_for(1s);
  f.down();
  f.down();
  CHECK(tried() == std::vector<std::string>{"b:3", "b:4", "b:2"});
}

TEST_CASE("the first address is tried every 3 s, however many others do not "
          "respond") {
  fixture f{{"b:3", "b:4", "b:5"}};
  auto first_responds = false;
  SUBCASE("a machine that is off") {
    // nop
  }
  SUBCASE("a machine that refuses connections") {
    first_responds = true;
  }
  std::map<std::string, size_t> tried;
  auto first_tried_at = f.sys.now();
  while (f.attempts() < 40) {
    auto before = f.attempts();
    auto since = f.sys.now();
    auto& address = f.last().address;
    ++tried[address];
    if (address == "b:2") {
      // The loops below look only every 10 ms.
      CHECK(since - first_tried_at <= 3020ms);
      first_tried_at = since;
    }
    // An attempt ends after 2 s, or when the peer ends it.
    auto end = address == "b:2" && first_responds ? since : since + 2s;
    while (f.sys.now() < end && f.last().wire.take<wake>().empty())
      f.run_for(10ms);
    f.down();
    while (f.attempts() == before)
      f.run_for(1ms);
  }
  CHECK(tried.size() == 4);
  CHECK(tried["b:2"] >= 15);
}

TEST_CASE("a node that connects to us is connected back to without delay") {
  fixture f;
  for (int i = 0; i < 10; ++i) {
    f.down();
    f.run_for(1s);
  }
  f.down();
  auto before = f.attempts();
  f.tell(f.peer, peer_seen{});
  CHECK(f.attempts() == before + 1);
  // The old timer must not cause another attempt.
  f.run_for(2s);
  CHECK(f.attempts() == before + 1);
  f.tell(f.peer, peer_seen{});
  CHECK(f.attempts() == before + 1);
}

TEST_CASE("no delay follows an attempt that took longer than the delay") {
  fixture f;
  for (int i = 0; i < 10; ++i) {
    f.down();
    f.run_for(1s);
  }
  f.run_for(2s);
  f.down();
  CHECK(f.sys.next_timer() == f.sys.now());
}

TEST_CASE(
  "a node that connects during an attempt is tried again right after it") {
  fixture f;
  for (int i = 0; i < 10; ++i) {
    f.down();
    f.run_for(1s);
  }
  auto before = f.attempts();
  f.tell(f.peer, peer_seen{});
  CHECK(f.attempts() == before);
  f.down();
  CHECK(f.attempts() == before + 1);
  // Only once.
  f.down();
  CHECK(f.attempts() == before + 1);
}

TEST_CASE("a changed hello replaces the connection") {
  fixture f;
  f.up();
  auto me = fixture::hello_of_1();
  me.newest_configuration = index_t{9};
  f.tell(f.peer, new_hello{me});
  // A newer configuration is announced with the next connection.
  CHECK(f.last().wire.take<stop>().empty());
  me.cluster = cluster_id{8};
  f.tell(f.peer, new_hello{me});
  f.tell(f.peer, new_hello{me});
  CHECK(f.last().wire.take<stop>().size() == 1);
  CHECK(f.attempts() == 1);
  f.down();
  REQUIRE(f.attempts() == 2);
  me.to = server_id{2};
  CHECK(f.last().me == me);
  auto told = f.node.take<peer_link_changed>();
  REQUIRE(told.size() == 2);
  CHECK_FALSE(told[1].connected);
}

TEST_CASE("a connection that was made with an outdated hello is not used") {
  fixture f;
  auto me = fixture::hello_of_1();
  me.cluster = cluster_id{8};
  f.tell(f.peer, new_hello{me});
  f.up();
  CHECK(f.node.take<peer_link_changed>().empty());
  f.down();
  f.up();
  CHECK(f.node.take<peer_link_changed>().size() == 2);
}

TEST_CASE("a peer that stops ends its connection") {
  fixture f;
  f.up();
  f.tell(f.peer, stop{});
  CHECK(f.last().wire.take<stop>().size() == 1);
  f.down();
  f.run_for(5s);
  CHECK(f.attempts() == 1);
}

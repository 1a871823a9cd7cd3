#include "caf/raft/catalog/relay.hpp"

#include "caf/raft/data/operation.hpp"
#include "fixtures/net_fakes.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;

TEST_CASE("the relay passes any operations in order: together, or singly to a "
          "node with 0.3.0") {
  for (auto is_older : {false, true}) {
    net::virtual_process it;
    // It is the node, its peer, the member and the client. The relay talks to itself.
    net::collector<use_relay, send_frame, remote_found, submit, routed_answers>
      all{it.sys.system()};
    server_setup node;
    node.node = all.as<node_actor>();
    auto relay = in_catalog::start_relay(node, 1);
    it.tell(relay.router,
            group_published{group_id{1}, all.as<published_group>()});
    auto hub = all.take<use_relay>().at(0).relay;
    server_id other{2};
    relay_peers peers{{{other, all.as<peer_actor>()}}};
    if (is_older)
      peers.without_batches = {other};
    it.tell(hub, peers);
    relay.dial({in_catalog::relay_address(other), all.as<remote_listener>()});
    it.run();
    auto carry = [&] {
      it.run();
      CHECK(all.all<send_frame>().size() == (is_older ? 3 : 1));
      for (auto& x : all.take<send_frame>()) {
        // A slow link must not queue what no client waits for.
        CHECK(x.expires == it.sys.now() + std::chrono::seconds(10));
        it.tell(hub,
                node_message_received{{other, {}}, {}, net::content_of(x)});
      }
    };
    routed_requests batch{{}, all.as<receiver_of<routed_answers>>()};
    for (uint64_t id : {1, 2, 3})
      batch.all.push_back(
        {id, remote_kind::operation, encode_operation({op::tick{}})});
    batch.all[1].time_left = timespan{std::chrono::seconds(8)}.count();
    it.tell(caf::actor_cast<receiver_of<routed_requests>>(
              all.take<remote_found>().at(0).link),
            batch);
    carry();
    for (auto& x : all.take<submit>())
      post_from_outside(x.reply_to, outcome{x.id});
    carry();
    std::vector<uint64_t> answered;
    for (auto& x : all.take<routed_answers>())
      for (auto& y : x.all)
        answered.push_back(y.id);
    CHECK(answered == std::vector<uint64_t>{1, 2, 3});
  }
}

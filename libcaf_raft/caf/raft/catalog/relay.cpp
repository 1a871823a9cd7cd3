#include "caf/raft/catalog/relay.hpp"

#include "caf/raft/remote/remote_gateway.hpp"
#include "caf/raft/wire/codec.hpp"

#include <map>

namespace caf::raft::in_catalog {

namespace {

void send_relayed(scheduled_actor* self, const peer_actor& to, relayed_text x) {
  post(self, to, send_frame{wire::encode(std::move(x)), lane::entries});
}

/// Stands in for the router of another node, as long as that is connected.
class relay_link_state {
public:
  using handle = receiver_of<std::string, node_message_received, stop>;
  static constexpr const char* name = "raft.relay_link";

  relay_link_state(scheduled_actor* self, peer_actor peer, uint64_t seed)
    : self_(self),
      peer_(std::move(peer)),
      seed_(seed) {
    // nop
  }

  void on(std::string& request) {
    auto& client = self_->current_sender();
    auto number = seed_ + client->id();
    // Clients do not say when they end. A sweep at each doubling costs constant time for each.
    if (clients_.size() > 2 * clients_alive_) {
      std::erase_if(clients_, [](auto& x) { return !x.second.lock(); });
      clients_alive_ = clients_.size();
    }
    clients_.try_emplace(number, actor_cast<weak_actor_ptr>(client));
    send_relayed(self_, peer_, {number, false, std::move(request)});
  }

  void on(node_message_received& msg) {
    auto& answer = std::get<relayed_text>(msg.body);
    if (auto i = clients_.find(answer.handle); i != clients_.end())
      post_as_sender(self_, i->second.lock(), std::move(answer.text));
  }

  void on(stop) {
    self_->quit();
  }

private:
  scheduled_actor* self_;
  peer_actor peer_;
  uint64_t seed_;
  std::map<uint64_t, weak_actor_ptr> clients_;
  /// Their number when those that had ended were last removed.
  size_t clients_alive_ = 0;
};

class relay_state {
public:
  using handle
    = receiver_of<dial_remote, relay_peers, node_message_received, stop>;
  static constexpr const char* name = "raft.relay";

  relay_state(scheduled_actor* self, server_id me, group_router_actor router,
              uint64_t seed)
    : self_(self),
      own_address_(relay_address(me)),
      router_(std::move(router)),
      seed_(seed) {
    // nop
  }

  void on(const dial_remote& msg) {
    remote_found result{msg.address, {}, {}};
    if (msg.address == own_address_)
      result.gateway = actor_cast<actor>(router_);
    for (auto& [id, x] : links_)
      if (msg.address == relay_address(id))
        result.gateway = actor_cast<actor>(x.stand_in);
    if (!result.gateway)
      result.reason = "it is not connected";
    post(self_, msg.reply_to, std::move(result));
  }

  void on(const relay_peers& msg) {
    std::erase_if(links_, [&](auto& x) {
      auto i = msg.peers.find(x.first);
      auto is_gone = i == msg.peers.end() || i->second != x.second.peer;
      if (is_gone)
        post(self_, x.second.stand_in, stop{});
      return is_gone;
    });
    auto& sys = self_->system();
    for (auto& [id, peer] : msg.peers)
      if (!links_.contains(id))
        links_[id] = {peer, spawn_at<relay_link_state>(
                              sys, io_thread_if_any(sys), peer, seed_)};
  }

  void on(node_message_received& msg) {
    auto* x = std::get_if<relayed_text>(&msg.body);
    auto i = links_.find(msg.from.id);
    if (x == nullptr || i == links_.end())
      return;
    if (x->is_answer)
      return post(self_, i->second.stand_in, std::move(msg));
    auto reply = [peer = i->second.peer, number = x->handle](
                   scheduled_actor* self, std::string answer) {
      send_relayed(self, peer, {number, true, std::move(answer)});
    };
    post(self_, router_, routed_text{std::move(x->text), reply});
  }

  void on(stop) {
    on(relay_peers{});
    self_->quit();
  }

private:
  struct link {
    peer_actor peer;
    relay_link_state::handle stand_in;
  };

  scheduled_actor* self_;
  std::string own_address_;
  group_router_actor router_;
  uint64_t seed_;
  std::map<server_id, link> links_;
};

} // namespace

std::string relay_address(server_id node) {
  return "node " + raft::to_string(node);
}

relay start_relay(const server_setup& node, uint64_t seed) {
  auto& sys = node.node.home_system();
  // A node may get the answers for its last run, and its seed may be fixed.
  seed ^= static_cast<uint64_t>(sys.clock().now().time_since_epoch().count());
  auto router = spawn_group_router(sys);
  auto hub = spawn_at<relay_state>(sys, io_thread_if_any(sys), node.me.id,
                                   router, seed);
  router->attach_functor([hub] { post_from_outside(hub, stop{}); });
  post_from_outside(node.node, use_relay{hub});
  return {router, [hub](const dial_remote& x) { post_from_outside(hub, x); }};
}

} // namespace caf::raft::in_catalog

#include "caf/raft/catalog/relay.hpp"

#include "caf/raft/remote/caf_protocol.hpp"
#include "caf/raft/remote/group_router.hpp"
#include "caf/raft/remote/link_clients.hpp"
#include "caf/raft/wire/codec.hpp"

#include <algorithm>
#include <map>

namespace caf::raft::in_catalog {

namespace {

/// The way to another node.
struct relay_way {
  peer_actor peer;
  /// A node with 0.3.0 takes only single texts.
  bool takes_batches = true;

  bool operator==(const relay_way&) const = default;

  template <class Message>
  void send(scheduled_actor* self, std::vector<Message> all,
            time_point expires) const {
    constexpr auto is_answer = std::is_same_v<Message, remote_answer>;
    auto send_one = [&](relayed_text x) {
      post(self, peer,
           send_frame{.frame = wire::encode(std::move(x)),
                      .by = lane::entries,
                      .expires = expires});
    };
    if (takes_batches)
      for (auto& x : frames_of(all))
        send_one(
          {0, is_answer,
           std::string{as_text(x->view().subspan(wire::frame_header_size))},
           true});
    else
      for (auto& x : all)
        send_one({x.handle, is_answer, to_remote_text(x)});
  }

  static std::vector<wire::frame_ptr>
  frames_of(std::vector<remote_request>& all) {
    return wire::encode_requests(all);
  }

  static std::vector<wire::frame_ptr>
  frames_of(std::vector<remote_answer>& all) {
    return wire::encode_answers(all, largest_command);
  }
};

/// Returns none if the text is malformed.
template <class Message>
std::vector<Message> relayed_in(const relayed_text& x) {
  std::vector<Message> result;
  if (x.is_batch) {
    // A string of this length is on the heap, and so is aligned.
    auto msg = wire::decode_client(as_bytes(x.text));
    if (auto* all = msg ? std::get_if<std::vector<Message>>(&*msg) : nullptr)
      result = std::move(*all);
  } else if (Message one; from_remote_text(x.text, one)) {
    result.emplace_back(std::move(one)).handle = x.handle;
  }
  return result;
}

/// Stands in for the router of another node, as long as that is connected.
class relay_link_state {
public:
  using handle
    = receiver_of<routed_requests, forward_waiting, routed_answers, stop>;
  static constexpr const char* name = "raft.relay_link";

  relay_link_state(scheduled_actor* self, relay_way to, uint64_t seed)
    : self_(self),
      to_(std::move(to)),
      clients_(self, seed) {
    // nop
  }

  void on(routed_requests& msg) {
    clients_.add(msg);
  }

  void on(forward_waiting) {
    auto all = clients_.take();
    auto time = now(self_);
    auto expires = time;
    for (auto& x : all)
      expires = std::max(expires, expiry_of(x, time));
    to_.send(self_, std::move(all), expires);
  }

  void on(routed_answers& msg) {
    clients_.deliver(std::move(msg.all));
  }

  void on(stop) {
    self_->quit();
  }

private:
  scheduled_actor* self_;
  relay_way to_;
  link_clients clients_;
};

/// Sends our answers to another node. It ends with its last handle, since they may still
/// get there when the connection of the requests has ended.
class relay_return_state {
public:
  using handle = receiver_of<routed_answers>;
  static constexpr const char* name = "raft.relay_return";

  relay_return_state(scheduled_actor* self, relay_way to)
    : self_(self),
      to_(std::move(to)) {
    // nop
  }

  void on(routed_answers& msg) {
    to_.send(self_, std::move(msg.all), msg.expires);
  }

private:
  scheduled_actor* self_;
  relay_way to_;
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
      result.link = actor_cast<actor>(router_);
    for (auto& [id, x] : links_)
      if (msg.address == relay_address(id))
        result.link = actor_cast<actor>(x.stand_in);
    if (!result.link)
      result.reason = "it is not connected";
    post(self_, msg.reply_to, std::move(result));
  }

  void on(const relay_peers& msg) {
    auto way_to = [&](server_id id) {
      return relay_way{msg.peers.at(id), !msg.without_batches.contains(id)};
    };
    std::erase_if(links_, [&](auto& x) {
      auto is_gone = !msg.peers.contains(x.first)
                     || way_to(x.first) != x.second.to;
      if (is_gone)
        post(self_, x.second.stand_in, stop{});
      return is_gone;
    });
    auto& sys = self_->system();
    auto where = io_thread_if_any(sys);
    for (auto& [id, peer] : msg.peers)
      if (auto to = way_to(id); !links_.contains(id))
        links_[id] = {to, spawn_at<relay_link_state>(sys, where, to, seed_),
                      spawn_at<relay_return_state>(sys, where, to)};
  }

  void on(node_message_received& msg) {
    auto* x = std::get_if<relayed_text>(&msg.body);
    auto i = links_.find(msg.from.id);
    if (x == nullptr || i == links_.end())
      return;
    if (x->is_answer)
      post(self_, i->second.stand_in,
           routed_answers{relayed_in<remote_answer>(*x)});
    else
      post(self_, router_,
           routed_requests{relayed_in<remote_request>(*x), i->second.way_back});
  }

  void on(stop) {
    on(relay_peers{});
    self_->quit();
  }

private:
  struct link {
    relay_way to;
    relay_link_state::handle stand_in;
    relay_return_state::handle way_back;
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
  auto router = spawn_group_router(sys);
  auto hub = spawn_at<relay_state>(sys, io_thread_if_any(sys), node.me.id,
                                   router, seed ^ node.run);
  router->attach_functor([hub] { post_from_outside(hub, stop{}); });
  post_from_outside(node.node, use_relay{hub});
  return {router, [hub](const dial_remote& x) { post_from_outside(hub, x); }};
}

} // namespace caf::raft::in_catalog

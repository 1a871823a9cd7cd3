#include "caf/raft/server/member_connections.hpp"

#include "caf/raft/core/messages.hpp"
#include "caf/raft/wire/codec.hpp"

namespace caf::raft {

void member_connections::changed(const peer_changed& msg) {
  if (msg.connected)
    connected_.insert(msg.id);
  else
    connected_.erase(msg.id);
}

void member_connections::send(server_id to, const message& msg) const {
  if (auto i = peers_.find(to); i != peers_.end())
    post(self_, i->second,
         send_frame{.frame = wire::encode(group_, msg, joined_),
                    .by = core::lane_of(msg),
                    .expires = core::expiry_of(msg, now(self_))});
}

bool member_connections::has_node_heartbeats(const member_identity& x) const {
  auto node_heartbeats = node_heartbeats_on_.find(x.id);
  auto messages = spoke_on_.find(x);
  return node_heartbeats != node_heartbeats_on_.end()
         && messages != spoke_on_.end()
         && node_heartbeats->second == messages->second;
}

bool member_connections::takes_requests(server_id id, term_t term) const {
  auto i = left_in_.find(id);
  return peers_.contains(id) && is_connected(id)
         && (i == left_in_.end() || i->second < term);
}

} // namespace caf::raft

#pragma once

#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/interfaces/actors.hpp"

#include <algorithm>
#include <compare>
#include <map>
#include <set>
#include <utility>

namespace caf::raft {

/// The connections between a group's member and the others.
class member_connections {
public:
  member_connections(scheduled_actor* self, group_id group, index_t joined)
    : self_(self),
      group_(group),
      joined_(joined) {
    // nop
  }

  void changed(const new_peers& msg) {
    peers_ = msg.peers;
  }

  void changed(const peer_changed& msg);

  void changed(const node_heartbeat_changed& msg) {
    node_heartbeats_on_[msg.id] = msg.connection;
  }

  // -- to the others ----------------------------------------------------------

  /// Sends a message to another member, if it is a peer.
  void send(server_id to, const message& msg) const;

  const peer_table& peers() const {
    return peers_;
  }

  /// Returns whether there is a connection to a member, and it has sent no
  /// shutdown notice for this term or a later one.
  bool takes_requests(server_id id, term_t term) const;

  /// All members to which there is a connection.
  const std::set<server_id>& connected() const {
    return connected_;
  }

  bool is_connected(server_id id) const {
    return connected_.count(id) > 0;
  }

  // -- from the others --------------------------------------------------------

  /// Notes that a message has arrived.
  /// @param connection Newer connections of the same sender have larger
  ///                   numbers.
  /// @returns How its connection compares with the newest one on which this
  ///          incarnation of the sender has sent a message before.
  std::strong_ordering arrived(const member_identity& from,
                               uint64_t connection) {
    auto& newest = spoke_on_[from];
    return connection <=> std::exchange(newest, std::max(newest, connection));
  }

  /// Returns whether node heartbeats pass between this node and another one.
  bool node_heartbeats_pass(server_id id) const {
    return node_heartbeats_on_.contains(id) && node_heartbeats_on_.at(id) != 0;
  }

  /// Returns whether node heartbeats speak for another member: they arrive on the same
  /// connection as its messages, so none of these is lost unnoticed.
  bool has_node_heartbeats(const member_identity& x) const;

  /// A member has sent a shutdown notice: it does not lead this term or an
  /// earlier one.
  void left(server_id id, term_t term) {
    left_in_[id] = std::max(left_in_[id], term);
  }

private:
  scheduled_actor* self_;
  group_id group_;
  index_t joined_;
  peer_table peers_;
  std::set<server_id> connected_;
  std::map<member_identity, uint64_t> spoke_on_;
  std::map<server_id, uint64_t> node_heartbeats_on_;
  std::map<server_id, term_t> left_in_;
};

} // namespace caf::raft

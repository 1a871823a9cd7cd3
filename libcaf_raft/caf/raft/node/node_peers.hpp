#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/net/transport.hpp"

#include <map>
#include <memory>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

namespace caf::raft {

/// The possible addresses of another node, in the order in which they are tried.
using address_list = std::vector<std::string>;

using address_book = std::map<server_id, address_list>;

/// The peer actors of a node, one for each other node that it knows. Part of
/// the node actor.
class node_peers {
public:
  /// @param place Where the peer actors run.
  node_peers(scheduled_actor* self, std::shared_ptr<transport> net,
             uint64_t seed, placement place)
    : self_(self),
      net_(std::move(net)),
      place_(place),
      rng_(seed) {
    // nop
  }

  // -- members ----------------------------------------------------------------

  /// Keeps the peers of these members, of nodes that are connected to us, and
  /// those that are connected or being dialled back. Stops all others. Replaces
  /// a peer that is not connected and lacks an address of its member.
  /// @param inbound The nodes that are connected to us.
  /// @param me      The hello that the peers send.
  /// @returns Whether a peer was added, replaced or removed.
  bool keep(const address_book& members, const std::set<server_id>& inbound,
            const hello& me);

  /// Handles a hello of another node: adds a peer for it, or tells the existing
  /// one that the node is up. Replaces a peer that looks for the node at
  /// another address. Records the node's cluster.
  /// @returns Whether there is a new peer.
  bool meet(const hello& sender, const hello& me);

  /// Replaces the peer by one that tries the sender's address first.
  void dial_back(const hello& sender, const hello& me);

  /// Gives all peers the hello to send from now on.
  void set_hello(const hello& me);

  /// Lets all peers, also later ones, describe a state machine of this node.
  void announce(const machine_types& types);

  /// Ends that for a group that has stopped.
  void forget_types(group_id group);

  /// Lets the other nodes forget them, too, when the group has left this node.
  void withdraw_types(group_id group);

  bool has(server_id id) const {
    return peers_.contains(id);
  }

  size_t size() const {
    return peers_.size();
  }

  peer_table table() const;

  /// The address of the node, or the one at which it is expected.
  std::string address_of(server_id id) const;

  // -- links ------------------------------------------------------------------

  /// Records the new state of a connection.
  /// @returns False if the message comes from a peer that was replaced or
  ///          removed.
  bool on(const peer_link_changed& msg);

  /// @returns Whether the clocks have begun to differ.
  bool on(const peer_clock_changed& msg);

  /// The identity of the connected node; `nullopt` without a connection.
  std::optional<member_identity> remote(server_id id) const;

  std::set<server_id> connected() const;

  /// None without a connection.
  library_release release_of(server_id id) const;

  /// Returns the counters of a node, which outlast the replacement of its peer.
  std::shared_ptr<peer_traffic> traffic_of(server_id id) const {
    return traffic_.at(id);
  }

  /// Returns the state of all connections, for people.
  std::vector<connection_status> describe() const;

  /// See `connection_status::address_problem`.
  std::string address_problem(server_id id) const;

  /// Whether the node is connected and has not reported a cluster yet.
  bool is_unformed(server_id id) const;

  /// Sends a message if the connected node has this identity, incarnation
  /// included.
  void send(const member_identity& to, const node_message& msg);

private:
  struct peer {
    peer_actor handle;
    address_list addresses;
    /// The newest report on the connection.
    peer_link_changed link{};
    /// The node has said hello, and our attempt to reach it has not ended.
    bool dialled_back = false;
    /// Those of `addresses` that are not outdated; empty if that is unknown.
    address_list present{};
    /// Zero without a connection.
    timespan clock_offset{};

    /// The address for people to look at.
    const std::string& shown_address() const;
  };

  /// The address in a member's last hello. It outlasts the replacement of a peer.
  struct announcement {
    enum class trial_t {
      /// The member has answered there, or was never seen elsewhere.
      none,
      /// The address is dialled first after the member's next hello.
      due,
      begun,
    };

    void follow(const peer_link_changed& msg, bool was_connected);

    std::string address;
    trial_t trial = trial_t::none;
    /// Why the trial has failed.
    std::string error{};
  };

  void add(server_id id, const address_list& addresses, const hello& me);
  bool is_elsewhere(const peer& known, const hello& sender, const hello& me);
  address_list with_last_seen(server_id id, address_list addresses) const;

  scheduled_actor* self_;
  std::shared_ptr<transport> net_;
  placement place_;
  std::mt19937_64 rng_;
  std::map<server_id, peer> peers_;
  std::map<server_id, std::shared_ptr<peer_traffic>> traffic_;
  std::vector<send_frame> types_;
  /// Only of nodes that have a cluster.
  std::map<server_id, announcement> announced_;
};

} // namespace caf::raft

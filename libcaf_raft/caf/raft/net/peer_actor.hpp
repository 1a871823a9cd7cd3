#pragma once

#include "caf/raft/cluster/address_rotation.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/net/transport.hpp"

#include <memory>
#include <random>
#include <string>
#include <vector>

namespace caf::raft {

/// One other node: keeps a connection to it, and drops frames while there is none.
/// If the node has several possible addresses, tries them in turn
/// (`address_rotation`); the handshake tells whether the right node answers.
class peer_state {
public:
  using handle = peer_actor;
  static constexpr const char* name = "raft.peer";

  struct setup {
    server_id id;
    /// Tried first.
    std::string address;
    /// The hello that we send.
    hello me;
    /// Receives `peer_link_changed` and `peer_clock_changed`.
    node_actor owner;
    std::shared_ptr<transport> net;
    uint64_t seed = 0;
    /// Further possible addresses, in the order in which they are tried.
    std::vector<std::string> other_addresses{};
    /// Shared with the owner, which runs on the same thread.
    std::shared_ptr<peer_traffic> traffic = std::make_shared<peer_traffic>();
  };

  peer_state(scheduled_actor* self, setup env);

  void on(const send_frame& msg);
  void on(const drop_group& msg);
  void on(const link_up& msg);
  void on(clock_compared msg);
  void on(const link_down& msg);
  void on(const new_hello& msg);
  void on(peer_seen);
  void on(wake msg);
  void on(stop);

private:
  void dial();
  void dial_later(time_point since);
  timespan next_delay();
  peer_actor me() const;

  scheduled_actor* self_;
  setup env_;
  address_rotation addresses_;
  std::mt19937_64 rng_;
  /// Null between two attempts. There is never a second one: a connection
  /// counts until it has sent `link_down`.
  outgoing_connection_actor connection_;
  bool up_ = false;
  /// The frames that describe the state machines of this node.
  std::vector<send_frame> types_;
  time_point up_since_;
  time_point dialled_at_;
  /// The node said hello to us during this attempt, so another attempt follows
  /// at once.
  bool seen_ = false;
  /// The connection is being replaced by one with the new hello.
  bool outdated_ = false;
  /// How many attempts in a row did not lead to a lasting connection.
  unsigned failures_ = 0;
  uint64_t timer_ = 0;
};

} // namespace caf::raft

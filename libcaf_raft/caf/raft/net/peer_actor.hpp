#pragma once

#include "caf/raft/cluster/address_rotation.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/net/transport.hpp"

#include <chrono>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace caf::raft {

/// A further connection to another node, so that its frames and those of the
/// connection for messages do not wait for each other. Opened when there is
/// something to send, closed with the connection for messages. Part of a peer
/// actor.
///
/// Frames are lost if the connection is. Chunks are asked for again, and urgent
/// frames are only copies.
class side_connection {
public:
  /// How many frames may wait for the connection. More are dropped: the last
  /// chunks, but the first urgent frames.
  static constexpr size_t max_waiting = 16;

  /// How long no connection is tried after a failed attempt. Chunks use the one
  /// for messages meanwhile.
  static constexpr timespan pause = std::chrono::seconds(10);
  static constexpr timespan urgent_pause = std::chrono::seconds(1);

  side_connection(scheduled_actor* self, std::shared_ptr<transport> net,
                  lane carries)
    : self_(self),
      net_(std::move(net)),
      carries_(carries) {
    // nop
  }

  /// Returns false during the pause after a failed attempt.
  bool may_do(time_point now) const {
    return up_ || now >= barred_until_;
  }

  /// Sends a frame, and opens the connection if there is none.
  /// @param address Where to connect.
  /// @param me      The hello for a new connection.
  void send(const send_frame& msg, const std::string& address,
            const hello& me) {
    if (up_) {
      post(self_, connection_, msg);
      return;
    }
    if (waiting_.size() >= max_waiting && carries_ == lane::urgent)
      waiting_.erase(waiting_.begin());
    if (waiting_.size() < max_waiting)
      waiting_.push_back(msg);
    if (!connection_)
      connect(address, me);
  }

  void on(const link_up&) {
    if (stops_)
      return;
    up_ = true;
    for (auto& x : std::exchange(waiting_, {}))
      post(self_, connection_, x);
  }

  /// Opens a new connection if frames were queued after `stop`. The parameters
  /// are those of `send`.
  void on(const link_down& msg, const std::string& address, const hello& me) {
    connection_ = nullptr;
    if (msg.next_is_plain && !stops_)
      return connect(address, me);
    if (!up_ && !stops_)
      barred_until_ = now(self_)
                      + (carries_ == lane::urgent ? urgent_pause : pause);
    up_ = false;
    if (!std::exchange(stops_, false))
      waiting_.clear();
    if (!waiting_.empty())
      connect(address, me);
  }

  /// Closes the connection. Frames that are sent later wait for the next one.
  void stop() {
    waiting_.clear();
    if (!connection_ || stops_)
      return;
    up_ = false;
    stops_ = true;
    post(self_, connection_, raft::stop{});
  }

  /// `stop` was called, and the connection has not sent `link_down` yet.
  bool stops() const {
    return stops_;
  }

private:
  void connect(const std::string& address, const hello& me) {
    auto side_hello = me;
    side_hello.carries = carries_;
    connection_ = net_->connect(address, side_hello,
                                actor_cast<peer_actor>(self_));
  }

  scheduled_actor* self_;
  std::shared_ptr<transport> net_;
  lane carries_;
  /// There is never a second one: a connection counts until it has sent
  /// `link_down`.
  outgoing_connection_actor connection_;
  bool up_ = false;
  bool stops_ = false;
  time_point barred_until_;
  std::vector<send_frame> waiting_;
};

/// One other node: keeps a connection for messages to it, and others for bulk
/// data and urgent frames when needed. Drops frames while there is none. If the
/// node has several possible addresses, tries them in turn
/// (`address_rotation`); the handshake tells whether the right node
/// answers.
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
    /// Receives `peer_link_changed`.
    node_actor owner;
    std::shared_ptr<transport> net;
    uint64_t seed = 0;
    /// Further possible addresses, in the order in which they are tried.
    std::vector<std::string> other_addresses{};
  };

  peer_state(scheduled_actor* self, setup env);

  void on(const send_frame& msg);
  void on(const held_up& msg);
  void on(const link_up& msg);
  void on(const link_down& msg);
  void on(const new_hello& msg);
  void on(peer_seen);
  void on(wake msg);
  void on(stop);

private:
  void side_failed(const link_down& msg);
  side_connection& beside(lane carries);
  void stop_others();
  void dial();
  void dial_later(time_point since);
  timespan next_delay();
  void report(const link_down& msg, const std::string& address = {});
  peer_actor me() const;

  scheduled_actor* self_;
  setup env_;
  address_rotation addresses_;
  std::mt19937_64 rng_;
  /// Null between two attempts. There is never a second one: a connection
  /// counts until it has sent `link_down`.
  outgoing_connection_actor connection_;
  bool up_ = false;
  side_connection bulk_;
  side_connection urgent_;
  bool accepts_types_ = false;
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

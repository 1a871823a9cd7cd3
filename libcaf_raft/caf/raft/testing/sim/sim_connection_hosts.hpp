#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/net/incoming_connection.hpp"
#include "caf/raft/net/outgoing_connection.hpp"
#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/net/transport.hpp"
#include "caf/raft/testing/sim_messages.hpp"

#include <memory>
#include <string>
#include <utility>

// The actors that host connections in place of the brokers of TCP. They work on
// any stream of bytes whose events are `stream_bytes` and `stream_ended`.

namespace caf::raft::testing {

/// A stream that is also told of the frames that wait for the window.
class observed_stream : public byte_stream {
public:
  /// The connection has accepted a frame. It is written later, perhaps in parts.
  virtual void on_queued(const wire::frame_ptr&, lane) {
    // nop
  }
};

/// Hosts an outgoing connection.
class sim_outgoing_state {
public:
  using handle
    = raft::receiver_of<send_frame, wake, stop, stream_bytes, stream_ended>;

  static constexpr const char* name = "sim.outgoing";

  /// @param address Where the connection leads; only needed with TLS.
  sim_outgoing_state(scheduled_actor* self,
                     std::shared_ptr<observed_stream> stream, const hello& me,
                     peer_actor owner, tls_policy_ptr tls = {},
                     std::string address = {})
    : self_(self),
      stream_(std::move(stream)),
      secured_(*stream_, std::move(tls), std::move(address)),
      connection_(self, secured_, me, std::move(owner)) {
    secured_.begin();
    connection_.await_answer();
    connection_.say_hello();
  }

  void on(const send_frame& msg) {
    if (connection_.is_up())
      stream_->on_queued(msg.frame, msg.by);
    connection_.on(msg);
  }

  void on(const auto& msg) {
    connection_.on(msg);
  }

  void on(const stream_bytes& msg) {
    deliver_bytes(secured_, *msg.content, connection_);
  }

  void on(const stream_ended& msg) {
    connection_.on_closed(msg.reason);
    self_->quit();
  }

private:
  scheduled_actor* self_;
  std::shared_ptr<observed_stream> stream_;
  secure_stream secured_;
  outgoing_connection connection_;
};

/// Hosts an incoming connection.
class sim_incoming_state {
public:
  using handle = raft::receiver_of<admitted, not_admitted, route_table_ptr,
                                   wake, stop, stream_bytes, stream_ended>;

  static constexpr const char* name = "sim.incoming";

  sim_incoming_state(scheduled_actor* self, std::shared_ptr<byte_stream> stream,
                     node_actor owner, tls_policy_ptr tls = {},
                     sim_release release = sim_release::current)
    : self_(self),
      stream_(std::move(stream)),
      secured_(*stream_, std::move(tls)),
      connection_(self, secured_, std::move(owner)),
      release_(release) {
    connection_.start();
  }

  void on(admitted msg) {
    if (release_ != sim_release::current)
      msg.answer.release = number_of(release_);
    connection_.on(msg);
  }

  void on(const auto& msg) {
    connection_.on(msg);
  }

  void on(const stream_bytes& msg) {
    deliver_bytes(secured_, *msg.content, connection_);
  }

  void on(const stream_ended& msg) {
    connection_.on_closed(msg.reason);
    self_->quit();
  }

private:
  scheduled_actor* self_;
  std::shared_ptr<byte_stream> stream_;
  secure_stream secured_;
  incoming_connection connection_;
  sim_release release_;
};

} // namespace caf::raft::testing

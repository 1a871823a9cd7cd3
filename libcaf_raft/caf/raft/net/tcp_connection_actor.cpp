#include "caf/raft/net/tcp_connection_actor.hpp"

#include "caf/raft/cluster/listening.hpp"
#include "caf/raft/net/incoming_connection.hpp"
#include "caf/raft/net/outgoing_connection.hpp"
#include "caf/raft/net/tcp_stream.hpp"

#include <caf/io/system_messages.hpp>

#include <cerrno>
#include <system_error>
#include <utility>

namespace caf::raft {

namespace {

/// CAF does not tell the two apart.
constexpr auto ended_text = "closed by the peer, or timed out";

// -- connections that we open -------------------------------------------------

/// Why a connection could not be made. CAF does not report that, but `errno`
/// may still have it.
std::string why_not_connected() {
  switch (auto code = errno) {
    case ECONNREFUSED:
    case ECONNRESET:
    case EHOSTUNREACH:
    case ENETUNREACH:
    case ETIMEDOUT:
      return std::generic_category().message(code);
    default:
      return "connection failed";
  }
}

class tcp_outgoing_state {
public:
  using handle
    = raft::receiver_of<send_frame, wake, stop, name_resolved, io::new_data_msg,
                        io::data_transferred_msg, io::connection_closed_msg>;
  static constexpr const char* name = "raft.outgoing";

  tcp_outgoing_state(scheduled_actor* self, tcp_destination to, const hello& me,
                     peer_actor owner)
    : self_(self),
      to_(std::move(to)),
      connection_(self, secured_, me, std::move(owner)) {
    connection_.say_hello();
    // An actor must not quit before it has a behavior, so do not connect here.
    auto parts = split_address(to_.address);
    if (is_name_ && parts) {
      post(self_, to_.resolver,
           resolve_name{to_.address, to_.cfg.lookup,
                        actor_cast<name_receiver>(self_)});
      return;
    }
    name_resolved known{to_.address, {}, parts ? "" : parts.error().text};
    if (parts)
      known.addresses.on_found({to_.address});
    post_self(self_, std::move(known));
  }

  /// Handles a message, and ends the actor when its connection has ended.
  template <class T>
  void take(const T& msg) {
    on(msg);
    // Events of the socket bypass the mailbox, which must not be asked then.
    if (!std::same_as<T, send_frame> || !has_more_messages(self_))
      stream_.write_gathered();
    if (connection_.is_up() || stream_.is_closing())
      tell_resolver(connection_.is_up());
    if (stream_.is_closing() && !stream_.is_open())
      self_->quit();
  }

  void on(const send_frame& msg) {
    connection_.on(msg);
  }

  void on(stop msg) {
    // The address has not failed.
    told_resolver_ = true;
    connection_.on(msg);
  }

  void on(const name_resolved& msg) {
    if (stream_.is_closing())
      return;
    addresses_ = msg.addresses;
    problem_ = msg.problem;
    try_next();
  }

  void on(wake msg) {
    if (msg.generation == linger_timer)
      stream_.abort();
    else if (msg.generation == address_timer + tried_)
      on_address_timer();
    else
      connection_.on(msg);
  }

  void on(const io::new_data_msg& msg) {
    if (!stream_.is_for(msg.handle))
      return;
    deliver_bytes(secured_, view_of(msg.buf), connection_);
    stream_.on_read(msg.buf.size());
  }

  void on(const io::data_transferred_msg& msg) {
    if (!stream_.is_for(msg.handle))
      return;
    if (!stream_.is_established())
      connection_.await_answer(to_.cfg.handshake);
    stream_.on_written(msg.written);
  }

  void on(const io::connection_closed_msg& msg) {
    if (!stream_.is_for(msg.handle))
      return;
    auto reason = stream_.is_established() ? ended_text : why_not_connected();
    stream_.on_closed();
    if (stream_.is_established() || stream_.is_closing())
      return end(reason);
    on_failure(reason);
    try_next();
  }

private:
  void try_next() {
    while (tried_ < addresses_.addresses().size()) {
      auto time = addresses_.time_to_connect(tried_, to_.cfg.handshake);
      auto& address = addresses_.addresses()[tried_++];
      told_resolver_ = false;
      auto made = begin_connect(address);
      if (!made) {
        on_failure(made.error().text);
        continue;
      }
      if (!is_loopback(address))
        post(self_, to_.acceptor, node_is_elsewhere{});
      wake_at(self_, now(self_) + time, wake{address_timer + tried_});
      stream_.connect(made->release());
      secured_.begin();
      return;
    }
    end(problem_);
  }

  /// The time to connect to the current address is up. A connection that was
  /// made has the deadlines of its handshake instead.
  void on_address_timer() {
    // If it was given up, the loop is about to report its end.
    if (stream_.is_established() || stream_.is_closing())
      return;
    stream_.drop();
    on_failure("no answer in time");
    try_next();
  }

  /// Records that the current address has failed.
  void on_failure(const std::string& reason) {
    tell_resolver(false);
    if (!problem_.empty())
      problem_ += "; ";
    if (is_name_)
      problem_ += addresses_.addresses()[tried_ - 1] + ": ";
    problem_ += reason;
  }

  /// Reports the result of the current address, once.
  void tell_resolver(bool answered) {
    if (is_name_ && !std::exchange(told_resolver_, true))
      post(self_, to_.resolver,
           address_tried{to_.address, addresses_.addresses()[tried_ - 1],
                         answered});
  }

  /// @pre The stream is not open.
  void end(const std::string& reason) {
    connection_.on_closed(reason);
    stream_.close();
  }

  scheduled_actor* self_;
  tcp_destination to_;
  bool is_name_ = numeric_address(to_.address).empty();
  dial_order addresses_;
  /// How many addresses were tried; the last one may still be in progress.
  size_t tried_ = 0;
  /// The resolver knows the result of the current address, or there is none yet.
  bool told_resolver_ = true;
  /// Why the addresses tried so far have failed.
  std::string problem_;
  tcp_stream stream_{self_};
  secure_stream secured_{stream_, to_.cfg.tls, to_.address};
  outgoing_connection connection_;
};

// -- connections that we accept -----------------------------------------------

class tcp_incoming_state {
public:
  using handle
    = raft::receiver_of<admitted, not_admitted, route_table_ptr, wake, give_way,
                        stop, io::new_data_msg, io::data_transferred_msg,
                        io::connection_closed_msg>;
  static constexpr const char* name = "raft.incoming";

  tcp_incoming_state(scheduled_actor* self, const tcp_settings& cfg,
                     const io::scribe_ptr& socket, node_actor owner,
                     std::shared_ptr<connection_slot> slot)
    : self_(self),
      slot_(std::move(slot)),
      secured_(stream_, cfg.tls),
      connection_(self, secured_, std::move(owner),
                  socket->addr() + ":" + std::to_string(socket->port())) {
    stream_.accept(socket);
    connection_.start(cfg.handshake);
  }

  template <class T>
  void take(const T& msg) {
    on(msg);
    stream_.write_gathered();
    // While the connection lingers, a new one may replace it.
    if (slot_ && stream_.is_closing())
      slot_->is_admitted = false;
  }

  /// The connection handles all messages that are not listed below.
  template <class T>
  void on(const T& msg) {
    connection_.on(msg);
  }

  void on(const admitted& msg) {
    connection_.on(msg);
    slot_->is_admitted = true;
  }

  void on(wake msg) {
    if (msg.generation == linger_timer)
      stream_.abort();
    else
      connection_.on(msg);
  }

  void on(give_way) {
    connection_.on_closed("closed in favor of a newer connection");
    stream_.abort();
  }

  void on(const io::new_data_msg& msg) {
    deliver_bytes(secured_, view_of(msg.buf), connection_);
    stream_.on_read(msg.buf.size());
  }

  void on(const io::data_transferred_msg& msg) {
    stream_.on_written(msg.written);
  }

  void on(const io::connection_closed_msg&) {
    stream_.on_closed();
    // Free the slot before anyone learns that this connection has ended.
    slot_ = nullptr;
    connection_.on_closed(ended_text);
    self_->quit();
  }

private:
  scheduled_actor* self_;
  /// Null once the connection has ended.
  std::shared_ptr<connection_slot> slot_;
  tcp_stream stream_{self_};
  secure_stream secured_;
  incoming_connection connection_;
};

} // namespace

outgoing_connection_actor spawn_outgoing(actor_system& sys, tcp_destination to,
                                         const hello& me, peer_actor owner) {
  return spawn_at<tcp_outgoing_state>(sys, placement::io_thread, std::move(to),
                                      me, std::move(owner));
}

std::weak_ptr<connection_slot>
spawn_incoming(actor_system& sys, const tcp_settings& cfg,
               io::scribe_ptr connection, node_actor owner) {
  auto slot = std::make_shared<connection_slot>();
  slot->connection = spawn_at<tcp_incoming_state>(sys, placement::io_thread,
                                                  cfg, std::move(connection),
                                                  std::move(owner), slot);
  return slot;
}

} // namespace caf::raft

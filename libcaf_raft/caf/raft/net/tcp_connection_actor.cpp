#include "caf/raft/net/tcp_connection_actor.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/cluster/listening.hpp"
#include "caf/raft/net/incoming_connection.hpp"
#include "caf/raft/net/outgoing_connection.hpp"

#include <caf/io/abstract_broker.hpp>
#include <caf/io/receive_policy.hpp>
#include <caf/io/system_messages.hpp>

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

namespace caf::raft {

namespace {

// -- the socket ---------------------------------------------------------------

/// The bytes of one TCP connection. Owned by the broker that hosts it.
class tcp_stream : public byte_stream {
public:
  /// @param self A broker without another connection.
  explicit tcp_stream(scheduled_actor* self) : self_(self) {
    CAF_RAFT_ASSERT(broker_ != nullptr);
  }

  void out(const wire::frame_ptr& frame) override {
    write(frame->view());
  }

  void out_sealed(bytes_view sealed, const wire::frame_ptr&) override {
    write(sealed);
  }

  size_t outstanding() const override {
    return outstanding_;
  }

  /// Shuts down our side once everything is written, then waits up to `linger`
  /// for the other side to close.
  void close() override {
    write_gathered();
    if (std::exchange(is_closing_, true) || !is_open())
      return;
    if (!is_established_)
      return abort();
    wake_at(self_, now(self_) + linger, wake{linger_timer});
    finish_if_written();
  }

  /// Writes the small frames of a turn with one system call. The host calls it at
  /// the end of the turn.
  void write_gathered() {
    if (!gathered_.empty())
      write_now(gathered_);
    gathered_.clear();
  }

  /// Takes over a socket that is connecting. The first bytes must follow at once:
  /// when they are written, the connection is established.
  void connect(int socket) {
    start(broker_->add_scribe(socket));
  }

  /// Takes over an accepted connection.
  void accept(const io::scribe_ptr& connection) {
    broker_->move_scribe(connection);
    start(connection->hdl());
    watch_liveness(fd());
    is_established_ = true;
  }

  /// A read returned `n` bytes, and the connection has handled them.
  void on_read(size_t n) {
    small_reads_ = n >= small_read ? 0 : small_reads_ + 1;
    auto size = n >= read_size_                               ? large_read
                : small_reads_ > small_reads_before_shrinking ? small_read
                                                              : read_size_;
    if (size != std::exchange(read_size_, size) && is_open())
      broker_->configure_read(handle_, io::receive_policy::at_most(size));
  }

  /// The kernel has taken `n` bytes, so the connection is established.
  void on_written(size_t n) {
    is_established_ = true;
    outstanding_ -= std::min(n, outstanding_);
    finish_if_written();
  }

  /// The connection has ended.
  void on_closed() {
    handle_ = io::invalid_connection_handle;
  }

  /// Drops the connection with everything queued. If it is open, `on_closed`
  /// must follow when the broker reports its end.
  void abort() {
    is_closing_ = true;
    shut_down();
  }

  /// Drops the connection. Another one can be made if no bytes were exchanged:
  /// ignore events of this one from then on.
  void drop() {
    shut_down();
    on_closed();
  }

  /// Returns false for a connection that the stream has already dropped.
  bool is_for(io::connection_handle connection) const {
    return connection == handle_;
  }

  /// Bytes have been exchanged with the other side.
  bool is_established() const {
    return is_established_;
  }

  /// `close` or `abort` was called: the host ends with the connection.
  bool is_closing() const {
    return is_closing_;
  }

  /// There is a connection, or an attempt to make one.
  bool is_open() const {
    return !handle_.invalid();
  }

private:
  /// The most bytes per read. CAF fills the buffer with zeros before each read,
  /// so only busy connections read much at a time.
  static constexpr size_t small_read = 4 << 10;
  static constexpr size_t large_read = 64 << 10;

  /// After this many small reads in a row, a connection is no longer busy.
  static constexpr size_t small_reads_before_shrinking = 16;

  /// More bytes than this gain little from a common system call.
  static constexpr size_t max_gathered = 16 << 10;

  /// How long the other side has to read what is queued and to close.
  static constexpr timespan linger = std::chrono::seconds(1);

  /// CAF uses the file descriptor as the id of the connection.
  int fd() const {
    return static_cast<int>(handle_.id());
  }

  void start(io::connection_handle connection) {
    handle_ = connection;
    outstanding_ = 0;
    broker_->ack_writes(handle_, true);
    broker_->configure_read(handle_, io::receive_policy::at_most(read_size_));
  }

  void write(bytes_view xs) {
    if (gathered_.size() + xs.size() > max_gathered)
      write_gathered();
    if (xs.size() <= max_gathered)
      append_to(gathered_, xs);
    else
      write_now(xs);
  }

  void write_now(bytes_view xs) {
    if (is_closing_ || !is_open())
      return;
    // Bypass the broker's buffer while it is empty: that saves two calls of
    // epoll and an iteration of its loop.
    if (is_established_ && outstanding_ == 0) {
      auto n = ::send(fd(), xs.data(), xs.size(), MSG_NOSIGNAL);
      // The loop of the broker will notice any error.
      xs = xs.subspan(static_cast<size_t>(std::max<ssize_t>(n, 0)));
    }
    if (xs.empty())
      return;
    append_to(broker_->wr_buf(handle_), xs);
    outstanding_ += xs.size();
    broker_->flush(handle_);
  }

  /// After `close`, shuts down our side once everything is written. What the
  /// other side still sends is read and ignored until it closes: if we closed
  /// first, it could lose data that it has not read yet.
  void finish_if_written() const {
    if (is_closing_ && outstanding_ == 0 && is_open())
      ::shutdown(fd(), SHUT_WR);
  }

  /// Lets the I/O loop find that the connection has ended. `broker_->close`
  /// would not wait for the other side, but CAF 0.17 never closes a socket that
  /// its broker gives up before the loop has seen it.
  void shut_down() const {
    if (is_open())
      ::shutdown(fd(), SHUT_RDWR);
  }

  scheduled_actor* self_;
  io::abstract_broker* broker_ = dynamic_cast<io::abstract_broker*>(self_);
  io::connection_handle handle_;
  size_t outstanding_ = 0;
  /// Frames that wait for the end of the turn. They count as sent only then.
  bytes gathered_;
  size_t read_size_ = small_read;
  size_t small_reads_ = 0;
  bool is_established_ = false;
  bool is_closing_ = false;
};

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
    auto reason = stream_.is_established() ? "closed by the peer"
                                           : why_not_connected();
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
    connection_.on_closed("closed by the peer");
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

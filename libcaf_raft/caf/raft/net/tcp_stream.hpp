#pragma once

#include "caf/raft/assert.hpp"
#include "caf/raft/net/transport.hpp"
#include "caf/raft/support/tcp_socket.hpp"

#include <caf/io/abstract_broker.hpp>
#include <caf/io/receive_policy.hpp>
#include <caf/io/scribe.hpp>

#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace caf::raft {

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
    accepted_ = connection;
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
    // If the other side has only stopped sending, CAF would keep the socket, and the process,
    // until all is read.
    if (accepted_ && outstanding_ > 0)
      shut_down();
    accepted_ = nullptr;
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
  /// Keeps the descriptor valid until `on_closed`.
  io::scribe_ptr accepted_;
  size_t outstanding_ = 0;
  /// Frames that wait for the end of the turn. They count as sent only then.
  bytes gathered_;
  size_t read_size_ = small_read;
  size_t small_reads_ = 0;
  bool is_established_ = false;
  bool is_closing_ = false;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/net/tcp_stream.hpp"

#include <caf/io/system_messages.hpp>

#include <functional>

namespace caf::raft {

/// The broker of one socket. It ends with the connection.
/// @tparam Connection Like `member_link`.
template <class Connection>
class tcp_host {
public:
  using handle =
    typename Connection::template handle_with<give_way, io::new_data_msg,
                                              io::data_transferred_msg,
                                              io::connection_closed_msg>;
  static constexpr const char* name = Connection::name;

  /// @param open Gives the stream its socket.
  tcp_host(scheduled_actor* self, const std::function<void(tcp_stream&)>& open,
           const typename Connection::setup& env)
    : self_(self),
      connection_(self, stream_, env) {
    open(stream_);
    connection_.begin();
    stream_.write_gathered();
  }

  template <class T>
  void take(T& msg) {
    on(msg);
    stream_.write_gathered();
  }

  template <class T>
  requires requires(Connection& x, T& msg) {
    x.on(msg);
  }
  void on(T& msg) {
    connection_.on(msg);
  }

  void on(const wake& msg) {
    if (msg.generation == linger_timer)
      stream_.abort();
    else
      connection_.on(msg);
  }

  void on(give_way) {
    stream_.abort();
  }

  void on(const io::new_data_msg& msg) {
    connection_.receive(view_of(msg.buf));
    stream_.on_read(msg.buf.size());
  }

  void on(const io::data_transferred_msg& msg) {
    stream_.on_written(msg.written);
  }

  void on(const io::connection_closed_msg&) {
    stream_.on_closed();
    self_->quit();
  }

private:
  scheduled_actor* self_;
  tcp_stream stream_{self_};
  Connection connection_;
};

/// Spawns the broker of a socket that is connected, or is connecting.
template <class Connection>
auto spawn_for_socket(actor_system& sys, tcp_socket socket,
                      typename Connection::setup env) {
  auto open = [fd = socket.release()](tcp_stream& x) { x.connect(fd); };
  return spawn_at<tcp_host<Connection>>(sys, placement::io_thread, open,
                                        std::move(env));
}

} // namespace caf::raft

#pragma once

#include "caf/raft/http/call_table.hpp"
#include "caf/raft/http/http2_session.hpp"
#include "caf/raft/http/protocol_session.hpp"

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace caf::raft::admin {

/// One stream of an `http2_session`, with its buffers and its flow control. It stays
/// after its call until all was sent.
class http2_stream : public call_site {
public:
  http2_stream(http2_session& session, int32_t id);

  virtual void receive(std::string_view arrived) = 0;

  virtual void end_input() = 0;

  /// Appends the next bytes of the body to the frames for the client.
  void move_body(size_t size, std::string& to);

  /// All of the answer was sent, but the client still sends.
  void answered_early();

  /// HTTP/2 has closed the stream.
  virtual void closed();

  /// The stream or its connection has ended. The call may not have.
  virtual void client_left() {
    // nop
  }

  /// Ends the stream if its client has stopped within a request, or reads nothing.
  void expire();

  void send_client_away() final {
    session_.send_away();
  }

  /// If false, nothing was done for the client.
  bool has_begun() const {
    return has_begun_;
  }

  /// Returns up to which `http_statistics::pending_bytes` it may add to them.
  size_t memory_limit() const;

protected:
  /// Clients need a token, and this one has shown no valid one so far.
  virtual bool is_from_stranger() const = 0;

  /// The client has sent nothing for `http_settings::pause_timeout`.
  virtual void on_silence() = 0;

  /// Is called after the last byte of the body.
  /// @returns False if there are none.
  virtual bool send_trailers() = 0;

  bool can_send() const final;
  bool can_answer() const final;

  /// Sets the memory that the input of this stream takes.
  /// @returns False if that has grown, and other input takes too much.
  bool count_input(size_t bytes);

  /// @param name A literal, unless `flags` is zero.
  static nghttp2_nv field_of(std::string_view name, std::string_view value,
                             uint8_t flags = NGHTTP2_NV_FLAG_NO_COPY_NAME);

  void respond(std::span<const nghttp2_nv> headers, bool has_body);

  /// Adds to the body.
  void write(std::string_view a, std::string_view b = {},
             std::string_view c = {});

  /// Adds `first`, which is not empty, and then `size` bytes as the client takes them.
  /// Nothing may be written afterwards.
  void write_last(std::string_view first, size_t size,
                  const piece_writer& next);

  /// Ends the call, and the stream after what was written.
  void end_body();

  /// Ends the stream at once, with an error.
  void reset();

  nghttp2_session* h2() const {
    return session_.h2_.get();
  }

  http2_session& session_;
  const int32_t id_;
  /// When the client last sent something.
  time_point arrived_{};
  bool has_begun_ = false;
  bool has_responded_ = false;
  /// After an early answer, the client gets `http_settings::linger` to end the stream.
  bool may_linger_ = false;

private:
  bool is_connection_full() const;

  /// The end of the body, which is not in `output_` yet.
  struct unwritten_rest {
    piece_writer next{};
    size_t missing = 0;
    /// It counts as so many unread bytes until its last piece, since `next` keeps them all.
    size_t counted = 0;
    /// Its part of `http2_session::stream_excess_`.
    size_t excess = 0;
  };

  void stop_input();
  void resume();
  void write_pieces(size_t wanted);
  void drop_rest();
  ssize_t offer(size_t size, uint32_t& flags);

  /// Not empty while `rest_` is not.
  byte_queue output_;
  unwritten_rest rest_;
  size_t input_bytes_ = 0;
  /// When the client last took something, or had all.
  time_point moved_{};
  /// Set while it lingers.
  std::optional<time_point> linger_by_;
  /// nghttp2 has found nothing to send, and does not ask again by itself.
  bool is_deferred_ = false;
};

} // namespace caf::raft::admin

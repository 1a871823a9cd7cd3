#pragma once

#include "caf/raft/http/call_table.hpp"
#include "caf/raft/http/grpc_session.hpp"
#include "caf/raft/http/protocol_session.hpp"

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace caf::raft::admin {

/// One stream of a `grpc_session`: cuts its bytes into messages, and is the
/// channel of its call. It stays after the call until all was sent.
class grpc_stream final : public call_site {
public:
  grpc_stream(grpc_session& session, int32_t id);

  // -- for the session --------------------------------------------------------

  void open(const grpc_head& head, std::optional<timespan> timeout);

  /// Answers a request that is not gRPC.
  void refuse(bool with_body);

  void receive(std::string_view arrived);

  void end_input();

  /// HTTP/2 has closed the stream.
  void closed();

  /// Ends the stream if its client has stopped within a message, or reads nothing.
  void expire();

  bool has_got_message() const {
    return has_got_message_;
  }

  /// Returns up to which `http_statistics::pending_bytes` it may add to them.
  size_t memory_limit() const;

  // -- call_channel -----------------------------------------------------------

  void answer(const http_answer& whole) override;
  void begin_stream(std::string_view content_type) override;
  void send(std::string_view first, std::string_view rest) override;
  void finish(grpc_code code, std::string_view text) override;

private:
  bool can_send() const override;
  void go_on() override;

  size_t deliver(std::string_view from);
  void keep(std::string_view arrived);
  void after_input();
  void drop(byte_queue& buffer, size_t& sum);
  void respond(std::span<const nghttp2_nv> headers, bool has_body);
  void resume();
  void send_status(bool is_whole_answer);
  ssize_t read(uint8_t* to, size_t size, uint32_t& flags);

  nghttp2_session* h2() const {
    return session_.h2_.get();
  }

  grpc_session& session_;
  int32_t id_;
  byte_queue input_;
  byte_queue output_;
  /// Received bytes for which the client has not got its window back.
  size_t owed_ = 0;
  /// When the client last sent something, and last took something or had all.
  time_point arrived_{};
  time_point moved_{};
  /// Percent-encoded.
  std::string status_text_;
  grpc_code status_ = grpc_code::ok;
  bool is_grpc_ = true;
  bool has_got_message_ = false;
  /// A complete message waits in `input_`.
  bool is_blocked_ = false;
  /// The client has finished sending, and the call has yet to hear that.
  bool has_input_ended_ = false;
  bool has_responded_ = false;
  /// nghttp2 has found nothing to send, and does not ask again by itself.
  bool is_deferred_ = false;
};

} // namespace caf::raft::admin

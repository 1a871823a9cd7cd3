#pragma once

#include "caf/raft/http/http2_stream.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace caf::raft::admin {

/// A stream with a call of gRPC: cuts its bytes into messages.
class grpc_stream final : public http2_stream {
public:
  using http2_stream::http2_stream;

  ~grpc_stream() override;

  // -- for the session --------------------------------------------------------

  void open(const grpc_head& head, std::optional<timespan> timeout);
  void receive(std::string_view arrived) override;
  void end_input() override;
  void client_left() override;

  // -- call_channel -----------------------------------------------------------

  void answer(const http_answer& whole) override;
  void begin_stream(std::string_view content_type) override;
  void send(std::string_view first, std::string_view rest) override;
  void send_in_pieces(size_t size, const piece_writer& next) override;
  void finish(grpc_code code, std::string_view text) override;
  void count_as(size_t method) override;

private:
  bool is_from_stranger() const override {
    return call_ && call_->is_from_stranger();
  }

  void on_silence() override;
  bool send_trailers() override;
  void go_on() override;

  size_t deliver(std::string_view from);
  void keep(std::string_view arrived);
  void take_input(size_t bytes);
  void after_input();
  std::optional<std::string> begin_message(size_t size);
  void send_status(bool is_whole_answer);
  void count_end(grpc_code code);

  byte_queue input_;
  /// Received bytes for which the client has not got its window back.
  size_t owed_ = 0;
  size_t method_ = grpc_tally::unknown_method;
  time_point opened_{};
  /// Percent-encoded.
  std::string status_text_;
  grpc_code status_ = grpc_code::ok;
  /// It counts as started.
  bool is_counted_ = false;
  bool is_end_counted_ = false;
  /// A complete message waits in `input_`.
  bool is_blocked_ = false;
  /// The client has finished sending, and the call has yet to hear that.
  bool has_input_ended_ = false;
};

} // namespace caf::raft::admin

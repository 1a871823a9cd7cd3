#pragma once

#include "caf/raft/http/http2_stream.hpp"
#include "caf/raft/http/http_parser.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace caf::raft::admin {

/// A stream with a request for a route. The request goes through the parser of HTTP/1.1,
/// and the answer through its writer, so both protocols have the same rules and headers.
class route_stream final : public http2_stream {
public:
  using http2_stream::http2_stream;

  // -- for the session --------------------------------------------------------

  /// @param is_extra It is refused if memory is short.
  void open(const http2_head& head, bool has_body, bool is_extra);
  void receive(std::string_view arrived) override;
  void end_input() override;
  void closed() override;

  // -- call_channel -----------------------------------------------------------

  void answer(const http_answer& whole) override;
  void begin_stream(std::string_view content_type) override;
  void send(std::string_view first, std::string_view rest) override;
  void finish(grpc_code code, std::string_view text) override;
  void break_off() override;

private:
  bool is_from_stranger() const override {
    return is_stranger_;
  }

  bool send_trailers() override {
    return false;
  }

  void on_silence() override;
  void go_on() override;

  void parse(std::string_view text);
  void check_sender();
  void begin(plan& todo, std::string_view body);
  void forget_request(size_t kept_bytes);
  void send_head(std::string_view text, bool has_body);

  /// Empty when the request is not needed any more.
  std::optional<http_parser> parser_;
  std::string unparsed_;
  time_point receive_by_{};
  std::string_view cors_;
  http_method method_ = http_method::other;
  /// The body has no stated length, so the parser gets each frame as a chunk.
  bool is_chunked_ = false;
  bool is_parsed_ = false;
  bool has_input_ended_ = false;
  bool has_checked_sender_ = false;
  bool is_stranger_ = false;
};

} // namespace caf::raft::admin

#pragma once

#include "caf/raft/http/call_table.hpp"
#include "caf/raft/http/http_counters.hpp"
#include "caf/raft/http/http_settings.hpp"
#include "caf/raft/http/protocol_session.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct nghttp2_session;

namespace caf::raft::admin {

class grpc_stream;

/// The first bytes from a client of HTTP/2.
constexpr std::string_view http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// Speaks gRPC over HTTP/2 with one client. Each stream is a call.
class grpc_session final : public protocol_session {
public:
  /// @param all The counters of the whole server.
  /// @param own Those to increase.
  grpc_session(const http_settings& cfg, http_statistics& all, http_tally& own,
               call_host& owner);

  /// The first bytes are `http2_preface`.
  void receive(std::string_view arrived) override;

  /// The client has gone: HTTP/2 has its own way to end requests.
  void end_input() override;

  bool wants_input() const override;

  call_table& calls() override {
    return calls_;
  }

  bool go_on() override;
  void sent(size_t n) override;
  time_point end_turn() override;
  void expire() override;

  /// Sends GOAWAY, which tells the client that later calls were not processed.
  void finish() override;

  void answer_all() override;

private:
  friend class grpc_stream;

  struct callbacks;

  /// The header block that is arriving. Its strings keep their memory.
  struct head {
    std::string path{};
    std::string token{};
    std::optional<timespan> timeout{};
    bool has_token = false;
    bool needs_leader = false;
    bool is_post = false;
    bool is_head = false;
    bool is_grpc = false;
  };

  void take_header(std::string_view name, std::string_view value);
  void open(int32_t id);
  void send_away();
  void close();
  size_t unread_bytes() const;
  size_t pending_bytes() const;

  const http_settings& cfg_;
  http_statistics& all_;
  http_tally& own_;
  call_host& owner_;
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> h2_;
  head head_;
  /// This client's part of `http_statistics::unread_bytes`.
  share held_;
  /// The same of `http_statistics::pending_bytes`.
  share pending_;
  /// And of `http_statistics::grpc_connections`.
  share counted_;
  /// The sizes of the buffers of all streams.
  size_t stream_input_ = 0;
  size_t stream_output_ = 0;
  /// Set while the member catches up: what the client has sent. It gets no answer, not
  /// even our settings, so it spreads its calls over the other members.
  std::optional<std::string> early_input_;
  /// The client was asked to begin no more calls here.
  bool is_sent_away_ = false;

  // Deadlines that do not apply are `max()`.
  /// For the next call.
  time_point idle_by_ = time_point::max();
  /// For the client to read from its socket.
  time_point stall_by_ = time_point::max();
  /// For a look at the streams that have something in their buffers.
  time_point check_by_ = time_point::max();
  /// For the client to close the connection after us.
  time_point linger_by_ = time_point::max();

  /// The last member: calls use the others until they are destroyed.
  call_table calls_;
};

} // namespace caf::raft::admin

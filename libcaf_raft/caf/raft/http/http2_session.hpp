#pragma once

#include "caf/raft/http/call_table.hpp"
#include "caf/raft/http/http2_head.hpp"
#include "caf/raft/http/http_counters.hpp"
#include "caf/raft/http/http_settings.hpp"
#include "caf/raft/http/protocol_session.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

struct nghttp2_session;

namespace caf::raft::admin {

/// The first bytes from a client of HTTP/2.
constexpr std::string_view http2_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// Speaks HTTP/2 with one client. Each stream is a call of gRPC or a request for a route.
class http2_session final : public protocol_session {
public:
  /// @param all The counters of the whole server.
  /// @param own Those to increase.
  http2_session(const http_settings& cfg, http_statistics& all, http_tally& own,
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
  friend class http2_stream;
  friend class route_stream;

  struct callbacks;

  void open(int32_t id, bool has_body);
  void send_away();
  void close();
  size_t unread_bytes() const;
  size_t pending_bytes() const;

  const http_settings& cfg_;
  http_statistics& all_;
  http_tally& own_;
  call_host& owner_;
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> h2_;
  http2_head head_;
  /// This client's part of `http_statistics::unread_bytes`.
  share held_;
  /// The same of `http_statistics::pending_bytes`.
  share pending_;
  /// And of `http_statistics::http2_connections`.
  share counted_;
  /// The sizes of the buffers of all streams.
  size_t stream_input_ = 0;
  size_t stream_output_ = 0;
  /// The part of `stream_output_` that does not hold up other streams: a message in
  /// pieces counts as one full stream, however long it is.
  size_t stream_excess_ = 0;
  /// The member catches up, and the client has asked nothing yet. It does not get our
  /// settings, for which clients of gRPC wait: they spread their calls over the other
  /// members meanwhile.
  bool is_silent_ = false;
  /// The client was asked to begin no more calls here.
  bool is_sent_away_ = false;
  time_point welcome_until_ = time_point::min();

  // Deadlines that do not apply are `max()`.
  /// For the next call.
  time_point idle_by_ = time_point::max();
  /// For the client to read from its socket.
  time_point stall_by_ = time_point::max();
  /// For a look at the streams that have something in their buffers.
  time_point check_by_ = time_point::max();
  /// The same for the streams that were answered while their clients still send.
  time_point reset_by_ = time_point::max();
  size_t lingering_streams_ = 0;
  /// For the client to close the connection after us.
  time_point linger_by_ = time_point::max();

  /// The last member: calls use the others until they are destroyed.
  call_table calls_;
};

} // namespace caf::raft::admin

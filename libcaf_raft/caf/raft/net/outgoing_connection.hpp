#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/net/lane_queue.hpp"
#include "caf/raft/net/secure_stream.hpp"
#include "caf/raft/net/transport.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/wire/frame.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace caf::raft {

/// Above this, a connection counts as full.
inline constexpr size_t max_outstanding_bytes = 64 << 20;

/// A connection that we opened: we send a hello, the other side answers with
/// `welcome` or `refusal`, then we send frames. Only our marks come back.
///
/// The host, a broker or an actor of the simulated network, owns one and
/// forwards to it the messages of `outgoing_connection_actor` and the events of
/// its stream.
class outgoing_connection {
public:
  /// @param me    The first message; `me.to` is the member that we expect
  ///              there.
  /// @param owner Receives `link_up`, `clock_compared` and, last, `link_down`.
  outgoing_connection(scheduled_actor* self, secure_stream& stream, hello me,
                      peer_actor owner);

  /// Sends the hello. The stream may still be connecting if it buffers what it
  /// is given.
  void say_hello();

  /// Sets the deadline of the handshake. Call it once, when the stream is
  /// connected. The first answer, which is that of TLS if there is any, sets it
  /// anew.
  void await_answer(timespan limit = handshake_timeout);

  /// Whether the handshake is done, and the connection has not ended.
  bool is_up() const {
    return state_ == state_t::up;
  }

  /// Drops the frame unless the connection is up. An urgent frame is written at once.
  void on(const send_frame& msg);

  /// The number of bytes that wait for the window.
  size_t waiting() const {
    return lanes_.waiting();
  }

  /// How long the other side may read nothing while frames wait for the window, or
  /// more than `max_outstanding_bytes` are queued. Otherwise it has twice as long.
  /// Longer than any round trip with which a handshake succeeds.
  static constexpr timespan patience = std::chrono::seconds(3);

  /// Handles `handshake_timer`, `round_trip_timer` and `patience_timer`; others
  /// belong to the host.
  void on(wake msg);

  /// Ends the connection; frames that were sent before are still written. The
  /// host ends when its stream has.
  void on(stop);

  void on_bytes(bytes_view arrived);

  /// The stream has ended, or could not be opened.
  /// @param reason For example "connection refused".
  void on_closed(const std::string& reason);

  /// The stream has ended, since the other side cannot be trusted.
  /// @param problem What is wrong with it.
  void on_refused(const std::string& problem);

private:
  enum class state_t : uint8_t { handshake, up, down };

  void write_waiting();
  void watch_progress();
  void on_frame(const wire::received_frame& frame);
  void compare_clocks(const wire::received_frame& mark);
  void on_welcome(const welcome& msg);
  void close(const std::string& reason,
             const std::optional<refusal>& refused = std::nullopt);
  void report_end(const std::string& reason,
                  const std::optional<refusal>& refused);

  scheduled_actor* self_;
  secure_stream& stream_;
  hello me_;
  peer_actor owner_;
  wire::frame_reader reader_;
  state_t state_ = state_t::handshake;
  lane_queue lanes_;
  /// The time for one round trip, and when the present one must be complete.
  timespan round_trip_limit_{};
  time_point answer_due_;
  bool has_answer_ = false;
  bool has_content_ = false;
  bool is_web_server_ = false;
  /// How many probes were sent since the last report of any mark.
  unsigned unanswered_probes_ = 0;
  /// As the owner was told last.
  timespan clock_offset_{};
};

} // namespace caf::raft

#pragma once

#include "caf/raft/http/event_loop.hpp"
#include "caf/raft/http/http2_session.hpp"
#include "caf/raft/http/http_session.hpp"
#include "caf/raft/http/http_stream.hpp"
#include "caf/raft/http/turn_pacing.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace caf::raft::admin {

class http_worker;

/// Connects a session with its socket, its worker and the time. The first bytes
/// decide whether it is one of HTTP/1.1 or of HTTP/2.
class http_connection final : public event_loop::watcher,
                              private http_session::host {
public:
  /// @param number Names the connection, also towards the group.
  http_connection(http_worker& worker, uint64_t number,
                  std::unique_ptr<http_stream> stream);

  ~http_connection();

  uint64_t number() const {
    return number_;
  }

  /// Takes the replies to `http_worker::ask`.
  call_table& calls() {
    return session_->calls();
  }

  /// For a connection beyond the limit; see `http_session::serve_only_probe`.
  void serve_only_probe();

  /// @param arrived All that was read so far.
  void begin_http2(std::string_view arrived);

  /// Whether the connection has ended and can be removed.
  bool is_closed() const {
    return stream_ == nullptr;
  }

  /// Sends what can be sent, and prepares for the next event.
  void end_turn();

  /// Answers the requests that have arrived, also those that are still in the
  /// kernel, and closes.
  void finish();

  /// Answers all requests at once, and closes.
  void finish_now();

  /// Set by the worker while the connection waits for its `end_turn`.
  bool is_changed = false;

  /// Used by the worker.
  turn_pacing::client pace;

  // -- event_loop::watcher ----------------------------------------------------

  void on_event(uint32_t events) override;
  void on_alarm() override;

private:
  using state = transfer::state_t;

  // -- http_session::host
  time_point now() const override;
  time_point look_at_clock() override;
  void ask(request_id id, group_id group, group_request& request,
           timespan time_left) override;
  void changed() override;
  server_view server() override;
  std::string client_address() const override;
  connection_facts facts_of_connection() const override;

  http_session& only_http_1();
  size_t receive();
  void choose_protocol(std::string_view arrived);
  void send(size_t most);
  time_point handshake_deadline();
  void give_up();
  void close();

  http_worker& worker_;
  uint64_t number_;
  std::unique_ptr<http_stream> stream_;
  http_session http_;
  std::unique_ptr<http2_session> http2_;
  /// One of the two.
  protocol_session* session_ = &http_;
  /// How much of `http2_preface` has arrived, until the protocol is known.
  std::optional<size_t> preface_size_ = 0;
  /// The events that are reported to us.
  uint32_t watched_ = 0;
  /// What became of the last attempts to read and to write.
  state reading_ = state::done;
  state writing_ = state::done;
  /// `max()` until a handshake begins.
  time_point handshake_by_ = time_point::max();
  /// Whether the sending side is closed.
  bool has_finished_ = false;
};

} // namespace caf::raft::admin

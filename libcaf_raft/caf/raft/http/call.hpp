#pragma once

// A call is a request of a client while it is served. It comes by gRPC or by a route,
// and lives on the thread of its connection.

#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/http/group_request.hpp"
#include "caf/raft/http/http_message.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

namespace caf::raft::admin {

class audit_entry;
class http_statistics;
class worker_part;
struct http_settings;

/// The status codes of gRPC.
enum class grpc_code : uint8_t {
  ok = 0,
  canceled = 1,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  unauthenticated = 16,
};

/// The server, as one of its threads sees it.
struct server_view {
  const http_settings& cfg;
  const http_statistics& statistics;
  /// The application's part of this thread; null if it has none.
  worker_part* part = nullptr;
};

/// The way from a call to its client and to the group.
///
/// No function calls the call or a callback before it returns, and none destroys
/// the call. After `answer` or `finish`, the call gets no further events, anything
/// it sends is dropped, and it is destroyed at the end of the turn. It is also
/// destroyed when the client has gone; its callbacks are then dropped.
class call_channel {
public:
  // -- to the client ----------------------------------------------------------

  /// Routes only: gives the whole answer, and ends the call.
  virtual void answer(const http_answer& whole) = 0;

  /// Routes only: begins a streamed answer with status 200. It has no time limit.
  /// @param content_type A literal.
  virtual void begin_stream(std::string_view content_type) = 0;

  /// Sends one message of gRPC, or one chunk, in this turn. The parts are joined.
  virtual void send(std::string_view first, std::string_view rest = {}) = 0;

  /// Appends the next piece of a message, at least one byte.
  using piece_writer = std::function<void(std::string&)>;

  /// Like `send`, for the last message of a call. gRPC asks for its pieces only as the
  /// client takes them, also after the call has ended.
  /// @param size Of all pieces together.
  virtual void send_in_pieces(size_t size, const piece_writer& next) {
    std::string whole;
    while (whole.size() < size)
      next(whole);
    send(whole);
  }

  /// False while the client has much left to read. A stream should then wait for
  /// `call::on_room`; it gets no messages meanwhile.
  virtual bool has_room() const = 0;

  /// Says that the stream has events, and no end of its own. It then has no room while
  /// the other streams of its connection have much left to read. An answer in parts goes
  /// on, since the client may wait for its end before it reads the others.
  void announce_events() {
    has_events_ = true;
  }

  /// Ends a stream or a call of gRPC after what was sent. A route drops the status.
  virtual void finish(grpc_code code, std::string_view text) = 0;

  /// Ends a stream so that every client sees an error. HTTP/1.1 closes the connection.
  virtual void break_off() {
    finish(grpc_code::unavailable, {});
  }

  // -- to the group -----------------------------------------------------------

  // Each request gets one reply, within the server's time limit. Commands of one
  // connection keep their order.

  /// @param group None: the group of the call.
  virtual void
  request(group_request&& what, reply_handler&& then, group_id group)
    = 0;

  void ask(request_kind kind, raft::bytes payload, const read_as::mode& mode,
           outcome_handler then) {
    request(ask_machine{kind, std::move(payload), mode,
                        std::exchange(next_undo_, {})},
            std::move(then), {});
  }

  /// If the reply to the next `ask` comes when the call has ended or has given up on it,
  /// this makes a command of it, which is sent in place of the call; none if it is empty.
  void undo_next(undo_function undo) {
    next_undo_ = std::move(undo);
  }

  void ask(ask_status what, status_handler then, group_id group = {}) {
    request(what, std::move(then), group);
  }

  void ask(ask_log what, log_handler then) {
    request(what, std::move(then), {});
  }

  void ask(ask_change what, change_handler then) {
    request(std::move(what), std::move(then), {});
  }

  /// For the other requests.
  void ask(group_request what, outcome_handler then) {
    request(std::move(what), std::move(then), {});
  }

  // -- the thread -------------------------------------------------------------

  /// Calls `call::on_alarm` once after this time. Replaces an earlier alarm.
  virtual void set_alarm(timespan after) = 0;

  virtual server_view server() = 0;

  /// Returns a number that is the same for all calls of a connection.
  virtual uint64_t connection() const {
    return 0;
  }

  /// Returns `HOST:PORT` of the client; empty if that is unknown.
  virtual std::string client_address() const {
    return {};
  }

  /// Begins an entry of the audit log, which ends with the call.
  virtual void audit(const std::shared_ptr<audit_entry>&) {
    // nop
  }

  /// For a `grpc_opener`: counts the call among those of a method.
  /// @pre The number is below `grpc_tally::unknown_method`.
  virtual void count_as(size_t) {
    // nop
  }

  /// Asks a client of HTTP/2 to use a new connection for further calls, which a proxy may
  /// give to another member. Its open calls go on.
  virtual void send_client_away() {
    // nop
  }

protected:
  ~call_channel() = default;

  bool has_events() const {
    return has_events_;
  }

private:
  undo_function next_undo_;
  bool has_events_ = false;
};

/// Serves a call that needs more events than the replies to its requests. It may use its channel from its first event on; when it is
/// destroyed, it may still `ask`, without getting a reply.
class call {
public:
  virtual ~call() = default;

  /// Takes a message of gRPC. For a route it comes once, with the whole body.
  virtual void on_message(std::string_view bytes) = 0;

  /// While this is false, further messages wait where their memory is counted.
  virtual bool wants_message() const {
    return true;
  }

  /// No more messages will come. The client still reads.
  virtual void on_end_of_input() {
    // nop
  }

  virtual void on_room() {
    // nop
  }

  virtual void on_alarm() {
    // nop
  }

  /// The member stops. A call that would not end by itself must end now.
  virtual void on_stop() {
    // nop
  }

  /// Clients need a token, and this one has shown no valid one.
  virtual bool is_from_stranger() const {
    return false;
  }
};

/// The headers of a call of gRPC. The views are valid while it is opened.
struct grpc_head {
  /// Such as `/etcdserverpb.KV/Put`.
  std::string_view path{};
  /// The metadata `token` or `authorization`.
  std::optional<std::string_view> token{};
  /// The metadata `hasleader` is `true`.
  bool needs_leader = false;
  /// As in `connection_facts`.
  std::string_view certified_name{};
  std::string_view user_agent{};

  CAF_RAFT_ALL_MEMBERS(path, token, needs_leader, certified_name, user_agent)
};

/// Returns null for an unknown method.
using grpc_opener
  = std::function<std::unique_ptr<call>(const grpc_head&, call_channel&)>;

} // namespace caf::raft::admin

CAF_RAFT_BOUND_MEMBERS(caf::raft::admin::grpc_head, 4)

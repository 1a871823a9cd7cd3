#include "caf/raft/http/grpc_stream.hpp"

#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/grpc_text.hpp"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <utility>

namespace caf::raft::admin {

namespace {

/// How much larger than a body a message may be: it also has the key, and a
/// request that is a little too large gets the better error of its method.
constexpr size_t message_margin = 1 << 20;

/// How much longer than the client the group tries. Programs expect the error of
/// their own deadline, which must not lose a race with ours.
constexpr auto timeout_grace = std::chrono::milliseconds(100);

} // namespace

grpc_stream::~grpc_stream() {
  // Its connection has ended. The clock belongs to that, so the call counts without a time.
  if (is_counted_ && !is_end_counted_)
    session_.own_.grpc.count_end(method_, grpc_code::canceled, {});
}

void grpc_stream::open(const grpc_head& head, std::optional<timespan> timeout) {
  opened_ = session_.owner_.now();
  if (timeout)
    deadline_ = opened_ + *timeout + timeout_grace;
  if (auto port = session_.owner_.facts_of_connection();
      session_.cfg_.open_grpc && !port.only_monitors && !port.only_routes)
    call_ = session_.cfg_.open_grpc(head, *this);
  if (!call_)
    finish(grpc_code::unimplemented,
           fmt::format("unknown method {}", head.path));
}

void grpc_stream::count_as(size_t method) {
  method_ = method;
  is_counted_ = true;
  session_.own_.grpc.count_start(method);
}

void grpc_stream::count_end(grpc_code code) {
  if (std::exchange(is_end_counted_, true))
    return;
  session_.own_.grpc.count_end(method_, code, session_.owner_.now() - opened_);
}

// -- from the client ----------------------------------------------------------

void grpc_stream::receive(std::string_view arrived) {
  arrived_ = session_.owner_.now();
  owed_ += arrived.size();
  if (input_.empty()) {
    // Most messages arrive in one piece, and need no copy.
    keep(arrived.substr(deliver(arrived)));
    after_input();
  } else {
    keep(arrived);
    is_blocked_ ? after_input() : go_on();
  }
}

void grpc_stream::end_input() {
  has_input_ended_ = true;
  after_input();
}

void grpc_stream::go_on() {
  take_input(deliver(input_.rest()));
  arrived_ = session_.owner_.now();
  after_input();
}

/// Gives the call the complete messages, as far as it can take them.
/// @returns How many bytes were used.
size_t grpc_stream::deliver(std::string_view from) {
  auto limit = session_.cfg_.limits.max_body + message_margin;
  auto rest = from;
  is_blocked_ = false;
  while (!has_ended() && rest.size() >= grpc_prefix_size) {
    auto size = grpc_message_size(rest);
    if (rest[0] != 0) {
      finish(grpc_code::unimplemented, "compressed messages are not supported");
    } else if (size > limit) {
      finish(grpc_code::resource_exhausted,
             fmt::format("grpc: received message larger than max ({} vs. {})",
                         size, limit));
    } else if (rest.size() - grpc_prefix_size < size) {
      break;
    } else if (!can_go_on()) {
      is_blocked_ = true;
      wait();
      break;
    } else {
      has_begun_ = true;
      session_.own_.grpc.received_bytes += size;
      call_->on_message(rest.substr(grpc_prefix_size, size));
      rest.remove_prefix(grpc_prefix_size + size);
    }
  }
  return from.size() - rest.size();
}

void grpc_stream::keep(std::string_view arrived) {
  if (arrived.empty() || has_ended())
    return;
  input_.text += arrived;
  if (!count_input(input_.size()))
    finish(grpc_code::resource_exhausted,
           "other requests that are arriving take too much memory");
}

void grpc_stream::take_input(size_t bytes) {
  input_.take(bytes);
  free_if_empty(input_.text);
  count_input(input_.size());
}

void grpc_stream::after_input() {
  if (has_ended())
    return take_input(input_.size());
  // The client of a blocked stream can send at most one more window.
  if (is_blocked_)
    return;
  if (owed_ > 0)
    nghttp2_session_consume_stream(h2(), id_, std::exchange(owed_, 0));
  if (!std::exchange(has_input_ended_, false))
    return;
  if (input_.empty())
    call_->on_end_of_input();
  else
    finish(grpc_code::internal, "the request ends within a message");
}

void grpc_stream::on_silence() {
  if (!input_.empty() && !is_blocked_)
    finish(grpc_code::unavailable, "the request did not arrive in time");
}

// -- to the client ------------------------------------------------------------

void grpc_stream::answer(const http_answer& whole) {
  finish(grpc_code::internal, whole.body());
}

void grpc_stream::begin_stream(std::string_view) {
  // nop: the headers are sent with the first message.
}

void grpc_stream::send(std::string_view first, std::string_view rest) {
  if (auto prefix = begin_message(first.size() + rest.size()))
    write(*prefix, first, rest);
}

void grpc_stream::send_in_pieces(size_t size, const piece_writer& next) {
  if (auto prefix = begin_message(size))
    write_last(*prefix, size, next);
}

/// @returns The bytes that precede the message; `nullopt` if it is not to be sent.
std::optional<std::string> grpc_stream::begin_message(size_t size) {
  // Nobody knows the size of an answer in advance, and a connection asks for many
  // at once. This code leaves open whether a write has taken place. A stream asks for
  // room before its later messages.
  if (!has_responded_ && size > guaranteed_bytes
      && session_.all_.unread_bytes > unread_to_refuse(session_.cfg_))
    finish(grpc_code::unavailable, "clients have too many unread answers");
  if (has_ended())
    return std::nullopt;
  session_.own_.grpc.sent_bytes += size;
  std::string prefix;
  append_grpc_prefix(prefix, size);
  if (!has_responded_)
    respond(std::array{field_of(":status", "200"),
                       field_of("content-type", "application/grpc")},
            true);
  return prefix;
}

void grpc_stream::finish(grpc_code code, std::string_view text) {
  if (has_ended())
    return;
  if (audit_)
    audit_->end(code, text);
  status_ = code;
  if (!text.empty())
    status_text_ = encode_grpc_message(text);
  count_end(code);
  if (!has_responded_)
    send_status(true);
  end_body();
}

bool grpc_stream::send_trailers() {
  send_status(false);
  return true;
}

/// Sends the trailers, which begin with the headers if there was no message.
void grpc_stream::send_status(bool is_whole_answer) {
  constexpr size_t num_headers = 3;
  auto code = std::to_string(static_cast<int>(status_));
  std::array fields{field_of(":status", "200"),
                    field_of("content-type", "application/grpc"),
                    field_of("grpc-accept-encoding", "identity"),
                    field_of("grpc-status", code),
                    field_of("grpc-message", status_text_)};
  std::span used{fields.data(), fields.size() - (status_text_.empty() ? 1 : 0)};
  if (is_whole_answer)
    return respond(used, false);
  used = used.subspan(num_headers);
  nghttp2_submit_trailer(h2(), id_, used.data(), used.size());
}

// -- the end ------------------------------------------------------------------

void grpc_stream::client_left() {
  // A client gives up at its deadline, which began a little before ours.
  auto has_timed_out = !is_waiting_for_events()
                       && session_.owner_.now() + 2 * timeout_grace
                            >= deadline_;
  count_end(has_timed_out ? grpc_code::deadline_exceeded : grpc_code::canceled);
}

} // namespace caf::raft::admin

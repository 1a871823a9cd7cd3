#include "caf/raft/http/grpc_stream.hpp"

#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/grpc_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <utility>

namespace caf::raft::admin {

namespace {

/// How much larger than a body a message may be: it also has the key, and a
/// request that is a little too large gets the better error of its method.
constexpr size_t message_margin = 1 << 20;

/// How much longer than the client the group tries. Programs expect the error of
/// their own deadline, which must not lose a race with ours.
constexpr auto timeout_grace = std::chrono::milliseconds(100);

/// How many full streams stop all others of their connection.
constexpr size_t max_full_streams = 16;

/// Makes a header field.
/// @param name A literal.
nghttp2_nv field_of(std::string_view name, std::string_view value) {
  auto bytes = [](std::string_view x) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(x.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(),
          NGHTTP2_NV_FLAG_NO_COPY_NAME};
}

} // namespace

grpc_stream::grpc_stream(grpc_session& session, int32_t id)
  : call_site(session.calls_),
    session_(session),
    id_(id) {
  // nop
}

void grpc_stream::open(const grpc_head& head, std::optional<timespan> timeout) {
  if (timeout)
    deadline_ = session_.owner_.now() + *timeout + timeout_grace;
  call_ = session_.cfg_.open_grpc(head, *this);
  if (!call_)
    finish(grpc_code::unimplemented,
           fmt::format("unknown method {}", head.path));
}

void grpc_stream::refuse(bool with_body) {
  constexpr unsigned status = 415;
  auto refusal = error_answer(
    status, "bad_request",
    "HTTP/2 is only for gRPC here; send other requests with HTTP/1.1");
  is_grpc_ = false;
  if (with_body)
    output_.text = refusal.body();
  session_.stream_output_ += output_.size();
  session_.own_.count_answer(http_method::other, status);
  moved_ = session_.owner_.now();
  respond(std::array{field_of(":status", std::to_string(status)),
                     field_of("content-type", "application/json")},
          with_body);
  end();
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
  auto used = deliver(input_.rest());
  input_.take(used);
  session_.stream_input_ -= used;
  free_if_empty(input_.text);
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
      has_got_message_ = true;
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
  session_.stream_input_ += arrived.size();
  session_.pending_.set(session_.pending_bytes());
  if (session_.stream_input_ > guaranteed_bytes
      && session_.all_.pending_bytes - input_.size() >= memory_limit())
    finish(grpc_code::resource_exhausted,
           "other requests that are arriving take too much memory");
}

size_t grpc_stream::memory_limit() const {
  // The other half stays for clients with a token.
  auto is_stranger = call_ && call_->is_from_stranger();
  return session_.cfg_.max_pending_bytes / (is_stranger ? 2 : 1);
}

void grpc_stream::after_input() {
  if (has_ended())
    return drop(input_, session_.stream_input_);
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

void grpc_stream::drop(byte_queue& buffer, size_t& sum) {
  sum -= buffer.size();
  buffer.take(buffer.size());
  free_if_empty(buffer.text);
}

// -- to the client ------------------------------------------------------------

void grpc_stream::answer(const http_answer& whole) {
  finish(grpc_code::internal, whole.body());
}

void grpc_stream::begin_stream(std::string_view) {
  // nop: the headers are sent with the first message.
}

bool grpc_stream::can_send() const {
  auto& cfg = session_.cfg_;
  auto unread = session_.unread_bytes();
  return output_.size() < cfg.max_unread_bytes
         && unread < max_full_streams * cfg.max_unread_bytes
         && (unread < guaranteed_bytes
             || session_.all_.unread_bytes <= cfg.max_held_bytes);
}

void grpc_stream::send(std::string_view first, std::string_view rest) {
  if (has_ended())
    return;
  auto size = grpc_prefix_size + first.size() + rest.size();
  // Nobody knows the size of an answer in advance, and a connection asks for many
  // at once. This code leaves open whether a write has taken place. A stream asks for
  // room before its later messages.
  if (!has_responded_ && size > guaranteed_bytes
      && session_.all_.unread_bytes > unread_to_refuse(session_.cfg_))
    return finish(grpc_code::unavailable,
                  "clients have too many unread answers");
  if (output_.empty()) {
    moved_ = session_.owner_.now();
    output_.text.reserve(size);
  }
  append_grpc_prefix(output_.text, size - grpc_prefix_size);
  output_.text.append(first).append(rest);
  session_.stream_output_ += size;
  // Many streams may be served before the turn ends.
  if (session_.unread_bytes() > session_.held_.get() + guaranteed_bytes)
    session_.held_.set(session_.unread_bytes());
  if (!has_responded_)
    respond(std::array{field_of(":status", "200"),
                       field_of("content-type", "application/grpc")},
            true);
  resume();
  session_.owner_.changed();
}

void grpc_stream::finish(grpc_code code, std::string_view text) {
  if (has_ended())
    return;
  if (audit_)
    audit_->end(code, text);
  status_ = code;
  if (!text.empty())
    status_text_ = encode_grpc_message(text);
  session_.own_.count_call(code);
  if (!has_responded_)
    send_status(true);
  resume();
  end();
}

void grpc_stream::respond(std::span<const nghttp2_nv> headers, bool has_body) {
  nghttp2_data_provider body{};
  body.source.ptr = this;
  body.read_callback = [](nghttp2_session*, int32_t, uint8_t* to, size_t size,
                          uint32_t* flags, nghttp2_data_source* from, void*) {
    return static_cast<grpc_stream*>(from->ptr)->read(to, size, *flags);
  };
  has_responded_ = true;
  nghttp2_submit_response(h2(), id_, headers.data(), headers.size(),
                          has_body ? &body : nullptr);
}

void grpc_stream::resume() {
  if (std::exchange(is_deferred_, false))
    nghttp2_session_resume_data(h2(), id_);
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

/// Gives nghttp2 as much as the client's windows allow.
ssize_t grpc_stream::read(uint8_t* to, size_t size, uint32_t& flags) {
  if (output_.empty() && !has_ended()) {
    is_deferred_ = true;
    return NGHTTP2_ERR_DEFERRED;
  }
  size = std::min(size, output_.size());
  std::memcpy(to, output_.rest().data(), size);
  output_.take(size);
  free_if_empty(output_.text);
  session_.stream_output_ -= size;
  moved_ = session_.owner_.now();
  if (output_.empty() && has_ended()) {
    flags |= NGHTTP2_DATA_FLAG_EOF;
    if (is_grpc_) {
      flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      send_status(false);
    }
  }
  return static_cast<ssize_t>(size);
}

// -- the end ------------------------------------------------------------------

void grpc_stream::closed() {
  if (!has_ended())
    session_.own_.count_call(grpc_code::canceled);
  drop(input_, session_.stream_input_);
  drop(output_, session_.stream_output_);
  release();
}

void grpc_stream::expire() {
  auto now = session_.owner_.now();
  if (!output_.empty() && moved_ + session_.cfg_.stall_timeout <= now
      && !session_.cfg_.waits_for_reader(session_.all_.unread_bytes,
                                         now - moved_))
    // Not CANCEL, after which etcd's client would repeat a write.
    nghttp2_submit_rst_stream(h2(), NGHTTP2_FLAG_NONE, id_,
                              NGHTTP2_INTERNAL_ERROR);
  else if (!input_.empty() && !is_blocked_
           && arrived_ + session_.cfg_.pause_timeout <= now)
    finish(grpc_code::unavailable, "the request did not arrive in time");
}

} // namespace caf::raft::admin

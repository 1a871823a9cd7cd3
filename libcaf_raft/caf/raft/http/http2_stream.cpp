#include "caf/raft/http/http2_stream.hpp"

#include "caf/raft/assert.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::admin {

namespace {

/// How many full streams leave no room for the others of their connection.
constexpr size_t max_full_streams = 16;

} // namespace

http2_stream::http2_stream(http2_session& session, int32_t id)
  : call_site(session.calls_),
    session_(session),
    id_(id) {
  nghttp2_session_set_stream_user_data(h2(), id, this);
}

// -- from the client ----------------------------------------------------------

size_t http2_stream::memory_limit() const {
  // The other half stays for clients with a token.
  return session_.cfg_.max_pending_bytes / (is_from_stranger() ? 2 : 1);
}

bool http2_stream::count_input(size_t bytes) {
  auto before = std::exchange(input_bytes_, bytes);
  session_.stream_input_ += bytes - before;
  if (bytes <= before)
    return true;
  session_.pending_.set(session_.pending_bytes());
  return session_.stream_input_ <= guaranteed_bytes
         || session_.all_.pending_bytes - bytes < memory_limit();
}

// -- to the client ------------------------------------------------------------

bool http2_stream::is_connection_full() const {
  return session_.unread_bytes() - session_.stream_excess_
         >= max_full_streams * session_.cfg_.max_unread_bytes;
}

bool http2_stream::can_send() const {
  return can_answer() && !(has_events() && is_connection_full());
}

/// One message may pass the full streams: a client may wait for it before it reads them.
bool http2_stream::can_answer() const {
  auto has_memory = session_.unread_bytes() < guaranteed_bytes
                    || session_.all_.unread_bytes
                         <= session_.cfg_.max_held_bytes;
  return has_memory && output_.size() < session_.cfg_.max_unread_bytes
         && (output_.empty() || !is_connection_full());
}

nghttp2_nv http2_stream::field_of(std::string_view name, std::string_view value,
                                  uint8_t flags) {
  auto bytes = [](std::string_view x) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(x.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), flags};
}

void http2_stream::respond(std::span<const nghttp2_nv> headers, bool has_body) {
  nghttp2_data_provider body{};
  body.source.ptr = this;
  body.read_callback = [](nghttp2_session*, int32_t, uint8_t*, size_t size,
                          uint32_t* flags, nghttp2_data_source* from, void*) {
    return static_cast<http2_stream*>(from->ptr)->offer(size, *flags);
  };
  has_responded_ = true;
  nghttp2_submit_response(h2(), id_, headers.data(), headers.size(),
                          has_body ? &body : nullptr);
}

void http2_stream::write(std::string_view a, std::string_view b,
                         std::string_view c) {
  auto size = a.size() + b.size() + c.size();
  if (output_.empty()) {
    moved_ = session_.owner_.now();
    output_.text.reserve(size);
  }
  output_.text.append(a).append(b).append(c);
  session_.stream_output_ += size;
  // Many streams may be served before the turn ends.
  if (session_.unread_bytes() > session_.held_.get() + guaranteed_bytes)
    session_.held_.set(session_.unread_bytes());
  resume();
  session_.owner_.changed();
}

void http2_stream::write_last(std::string_view first, size_t size,
                              const piece_writer& next) {
  auto excess = size - std::min(size, session_.cfg_.max_unread_bytes);
  rest_ = {next, size, size, excess};
  session_.stream_output_ += size;
  session_.stream_excess_ += excess;
  write(first);
}

void http2_stream::drop_rest() {
  session_.stream_output_ -= rest_.counted;
  session_.stream_excess_ -= rest_.excess;
  rest_ = {};
}

/// Fills `output_` beyond `wanted` bytes, or with all the rest.
void http2_stream::write_pieces(size_t wanted) {
  // Growing piece by piece would copy each frame once more.
  if (rest_.missing > 0 && output_.size() <= wanted)
    output_.text.reserve(output_.text.size()
                         + std::min(rest_.missing, 2 * wanted));
  while (rest_.missing > 0 && output_.size() <= wanted) {
    auto before = output_.size();
    rest_.next(output_.text);
    auto added = output_.size() - before;
    CAF_RAFT_ASSERT(added > 0 && added <= rest_.missing);
    session_.stream_output_ += added;
    rest_.missing -= added;
    if (rest_.missing == 0)
      drop_rest();
  }
}

void http2_stream::end_body() {
  resume();
  end();
}

void http2_stream::resume() {
  if (std::exchange(is_deferred_, false))
    nghttp2_session_resume_data(h2(), id_);
}

/// Offers nghttp2 as much as the client's windows allow. It calls `move_body` next.
ssize_t http2_stream::offer(size_t size, uint32_t& flags) {
  if (output_.empty() && !has_ended()) {
    is_deferred_ = true;
    return NGHTTP2_ERR_DEFERRED;
  }
  write_pieces(size);
  size = std::min(size, output_.size());
  if (size > 0)
    flags |= NGHTTP2_DATA_FLAG_NO_COPY;
  if (size == output_.size() && has_ended()) {
    flags |= NGHTTP2_DATA_FLAG_EOF;
    if (send_trailers())
      flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
  }
  return static_cast<ssize_t>(size);
}

void http2_stream::move_body(size_t size, std::string& to) {
  to += output_.rest().substr(0, size);
  output_.take(size);
  free_if_empty(output_.text);
  session_.stream_output_ -= size;
  moved_ = session_.owner_.now();
}

// -- the end ------------------------------------------------------------------

void http2_stream::reset() {
  // Not CANCEL, after which etcd's client would repeat a write.
  nghttp2_submit_rst_stream(h2(), NGHTTP2_FLAG_NONE, id_,
                            NGHTTP2_INTERNAL_ERROR);
}

void http2_stream::answered_early() {
  if (!may_linger_)
    return stop_input();
  linger_by_ = session_.owner_.now() + session_.cfg_.linger;
  ++session_.lingering_streams_;
}

/// The answer is complete, so the client can stop sending (RFC 9113, 8.1).
void http2_stream::stop_input() {
  nghttp2_submit_rst_stream(h2(), NGHTTP2_FLAG_NONE, id_, NGHTTP2_NO_ERROR);
}

void http2_stream::closed() {
  client_left();
  if (std::exchange(linger_by_, std::nullopt))
    --session_.lingering_streams_;
  count_input(0);
  session_.stream_output_ -= std::exchange(output_, {}).size();
  drop_rest();
  release();
}

void http2_stream::expire() {
  auto now = session_.owner_.now();
  if (linger_by_ && *linger_by_ <= now)
    stop_input();
  else if (!output_.empty() && moved_ + session_.cfg_.stall_timeout <= now
           && !session_.cfg_.waits_for_reader(session_.all_.unread_bytes,
                                              now - moved_))
    reset();
  else if (arrived_ + session_.cfg_.pause_timeout <= now)
    on_silence();
}

} // namespace caf::raft::admin

#include "caf/raft/http/http2_session.hpp"

#include "caf/raft/http/grpc_stream.hpp"
#include "caf/raft/http/route_stream.hpp"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <new>
#include <utility>

namespace caf::raft::admin {

namespace {

/// A client that was sent away may come back with the calls that it had not begun. Go's client
/// fails them if they meet a second GOAWAY.
constexpr auto time_for_repeated_calls = std::chrono::milliseconds(250);

/// How much a client may send without waiting for us, in bytes.
constexpr uint32_t stream_window = 1 << 20;
constexpr int32_t connection_window = 16 << 20;

/// How many bytes of frames are prepared for the socket. A new answer, or that to
/// a ping, waits behind them.
constexpr size_t max_prepared_bytes = 128 << 10;

/// While this many frames wait for a client that reads nothing, we do not either.
constexpr size_t max_waiting_frames = 512;

/// About the memory of an open stream with its call, in bytes.
constexpr size_t bytes_per_stream = 1 << 10;

/// How many streams a client may have however much the others have.
constexpr size_t guaranteed_streams = 16;

/// In effect no limit. Each call that times out is a reset, and
/// `max_call_requests` bounds the work that they leave behind.
constexpr uint64_t max_resets_per_second = 1'000'000'000;

constexpr auto pause_while_catching_up = std::chrono::milliseconds(20);

/// Without a leader, there is nothing to wait for.
bool is_catching_up(const http_settings& cfg) {
  return !cfg.has_caught_up() && cfg.has_leader();
}

std::string_view chars_of(const uint8_t* data, size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

void check_allocation(int result) {
  if (result != 0)
    throw std::bad_alloc{};
}

} // namespace

/// The functions that nghttp2 calls.
struct http2_session::callbacks {
  static http2_session& self(void* x) {
    return *static_cast<http2_session*>(x);
  }

  static http2_stream* find(nghttp2_session* h2, int32_t id) {
    return static_cast<http2_stream*>(
      nghttp2_session_get_stream_user_data(h2, id));
  }

  static bool ends_stream(const nghttp2_frame& x) {
    return (x.hd.type == NGHTTP2_HEADERS || x.hd.type == NGHTTP2_DATA)
           && (x.hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
  }

  static int on_begin(nghttp2_session*, const nghttp2_frame*, void* x) {
    self(x).head_.clear();
    return 0;
  }

  static int on_header(nghttp2_session*, const nghttp2_frame*,
                       const uint8_t* name, size_t name_size,
                       const uint8_t* value, size_t value_size, uint8_t,
                       void* x) {
    self(x).head_.add(chars_of(name, name_size), chars_of(value, value_size),
                      self(x).cfg_.limits.max_header);
    return 0;
  }

  static int on_frame(nghttp2_session* h2, const nghttp2_frame* frame,
                      void* x) {
    if (frame->hd.type == NGHTTP2_HEADERS
        && frame->headers.cat == NGHTTP2_HCAT_REQUEST)
      self(x).open(frame->hd.stream_id, !ends_stream(*frame));
    if (ends_stream(*frame))
      if (auto* stream = find(h2, frame->hd.stream_id))
        stream->end_input();
    return 0;
  }

  static int on_data(nghttp2_session* h2, uint8_t, int32_t id,
                     const uint8_t* data, size_t size, void*) {
    // At once, so that a blocked stream does not stop the others.
    nghttp2_session_consume_connection(h2, size);
    if (auto* stream = find(h2, id))
      stream->receive(chars_of(data, size));
    return 0;
  }

  /// Writes a frame of a body, which nghttp2 would first copy to a buffer of its own.
  static int send_body(nghttp2_session*, nghttp2_frame*, const uint8_t* head,
                       size_t size, nghttp2_data_source* from, void* x) {
    constexpr size_t head_size = 9;
    auto& to = self(x).output_;
    to.text += chars_of(head, head_size);
    static_cast<http2_stream*>(from->ptr)->move_body(size, to.text);
    return to.size() < max_prepared_bytes ? 0 : NGHTTP2_ERR_PAUSE;
  }

  static int on_sent(nghttp2_session* h2, const nghttp2_frame* frame, void*) {
    auto id = frame->hd.stream_id;
    if (ends_stream(*frame)
        && nghttp2_session_get_stream_remote_close(h2, id) == 0)
      if (auto* stream = find(h2, id))
        stream->answered_early();
    return 0;
  }

  static int on_close(nghttp2_session* h2, int32_t id, uint32_t, void*) {
    if (auto* stream = find(h2, id))
      stream->closed();
    return 0;
  }

  static nghttp2_session* new_session(http2_session& owner) {
    nghttp2_session_callbacks* all = nullptr;
    check_allocation(nghttp2_session_callbacks_new(&all));
    nghttp2_session_callbacks_set_on_begin_headers_callback(all, on_begin);
    nghttp2_session_callbacks_set_on_header_callback(all, on_header);
    nghttp2_session_callbacks_set_on_frame_recv_callback(all, on_frame);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(all, on_data);
    nghttp2_session_callbacks_set_send_data_callback(all, send_body);
    nghttp2_session_callbacks_set_on_frame_send_callback(all, on_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(all, on_close);
    nghttp2_option* options = nullptr;
    check_allocation(nghttp2_option_new(&options));
    nghttp2_option_set_no_auto_window_update(options, 1);
    nghttp2_option_set_no_closed_streams(options, 1);
    // etcd's Go client sends the whole URL of an endpoint as `:authority`, which
    // nghttp2 would refuse. `http2_head` and `route_stream` check the requests for routes.
    nghttp2_option_set_no_http_messaging(options, 1);
    nghttp2_option_set_stream_reset_rate_limit(options, max_resets_per_second,
                                               max_resets_per_second);
    nghttp2_session* result = nullptr;
    auto code = nghttp2_session_server_new2(&result, all, &owner, options);
    nghttp2_option_del(options);
    nghttp2_session_callbacks_del(all);
    check_allocation(code);
    return result;
  }
};

http2_session::http2_session(const http_settings& cfg, http_statistics& all,
                             http_tally& own, call_host& owner)
  : cfg_(cfg),
    all_(all),
    own_(own),
    owner_(owner),
    h2_(callbacks::new_session(*this), nghttp2_session_del),
    held_(all.unread_bytes),
    pending_(all.pending_bytes),
    counted_(all.http2_connections),
    calls_(cfg, owner) {
  counted_.set(1);
  const nghttp2_settings_entry settings[] = {
    {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, cfg.max_streams},
    {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, stream_window},
  };
  nghttp2_submit_settings(h2_.get(), NGHTTP2_FLAG_NONE, settings,
                          std::size(settings));
  nghttp2_session_set_local_window_size(h2_.get(), NGHTTP2_FLAG_NONE, 0,
                                        connection_window);
  is_silent_ = is_catching_up(cfg);
  if (all.is_stopping)
    welcome_until_ = owner.now() + time_for_repeated_calls;
}

// -- from the client ----------------------------------------------------------

void http2_session::receive(std::string_view arrived) {
  if (phase_ > phase_t::closing)
    return;
  // nghttp2 answers most errors by itself, with GOAWAY or a reset.
  auto* data = reinterpret_cast<const uint8_t*>(arrived.data());
  if (nghttp2_session_mem_recv(h2_.get(), data, arrived.size()) < 0)
    phase_ = phase_t::over;
}

void http2_session::end_input() {
  phase_ = phase_t::over;
  for (auto& x : calls_.sites())
    static_cast<http2_stream&>(*x).client_left();
}

bool http2_session::wants_input() const {
  return phase_ != phase_t::over
         && ((output_.empty() && !is_silent_)
             || (nghttp2_session_get_outbound_queue_size(h2_.get())
                   < max_waiting_frames
                 && all_.unread_bytes <= cfg_.max_held_bytes));
}

void http2_session::open(int32_t id, bool has_body) {
  is_silent_ = false;
  if (phase_ != phase_t::open) {
    nghttp2_submit_rst_stream(h2_.get(), NGHTTP2_FLAG_NONE, id,
                              NGHTTP2_REFUSED_STREAM);
    return;
  }
  auto is_extra = calls_.sites().size() >= guaranteed_streams;
  if (is_extra)
    pending_.set(pending_bytes());
  // A refused call takes memory, too, until the client has read its answer.
  if (is_extra && all_.pending_bytes >= 2 * cfg_.max_pending_bytes) {
    phase_ = phase_t::over;
    return;
  }
  ++own_.requests;
  idle_by_ = time_point::max();
  // Only with a call: a client that connects again at once is still served.
  if ((all_.is_stopping && owner_.now() >= welcome_until_)
      || (head_.is_grpc() && is_catching_up(cfg_)))
    send_away();
  if (!head_.is_grpc())
    return calls_.add<route_stream>(*this, id).open(head_, has_body, is_extra);
  auto& stream = calls_.add<grpc_stream>(*this, id);
  grpc_head known{.path = head_.path,
                  .needs_leader = head_.needs_leader,
                  .certified_name = owner_.facts_of_connection().certified_name,
                  .user_agent = head_.user_agent};
  if (head_.has_token)
    known.token = head_.token;
  stream.open(known, head_.timeout);
  if (is_extra && all_.pending_bytes >= stream.memory_limit())
    stream.finish(grpc_code::resource_exhausted,
                  "other calls take too much memory; nothing was done");
}

// -- to the client ------------------------------------------------------------

bool http2_session::go_on() {
  is_silent_ = is_silent_ && is_catching_up(cfg_);
  if (is_silent_)
    return false;
  calls_.go_on();
  if (phase_ > phase_t::closing)
    return false;
  while (output_.size() < max_prepared_bytes) {
    const uint8_t* data = nullptr;
    auto size = nghttp2_session_mem_send(h2_.get(), &data);
    if (size < 0)
      phase_ = phase_t::over;
    if (size <= 0)
      break;
    output_.text += chars_of(data, static_cast<size_t>(size));
  }
  if (output_.empty() && nghttp2_session_want_read(h2_.get()) == 0
      && nghttp2_session_want_write(h2_.get()) == 0)
    phase_ = std::max(phase_, phase_t::lingering);
  return !output_.empty();
}

void http2_session::sent(size_t n) {
  if (n > 0)
    stall_by_ = time_point::max();
  output_.take(n);
}

size_t http2_session::unread_bytes() const {
  return output_.size() + stream_output_;
}

size_t http2_session::pending_bytes() const {
  return stream_input_ + calls_.sites().size() * bytes_per_stream;
}

// -- time ---------------------------------------------------------------------

time_point http2_session::end_turn() {
  held_.set(unread_bytes());
  auto next = calls_.end_turn();
  pending_.set(pending_bytes());
  free_if_empty(output_.text);
  auto now = owner_.now();
  if (is_silent_)
    return now + pause_while_catching_up;
  set_deadline(idle_by_, phase_ == phase_t::open && calls_.sites().empty(),
               now + (is_sent_away_ ? cfg_.linger : cfg_.idle_timeout));
  if (stall_by_ == time_point::max())
    stalled_since_ = now;
  set_deadline(stall_by_, !output_.empty(), now + cfg_.stall_timeout);
  set_deadline(check_by_, stream_input_ + stream_output_ > 0,
               now + std::min(cfg_.stall_timeout, cfg_.pause_timeout) / 4);
  set_deadline(reset_by_, lingering_streams_ > 0, now + cfg_.linger / 2);
  set_deadline(linger_by_, phase_ == phase_t::lingering, now + cfg_.linger);
  return std::min(
    {next, idle_by_, stall_by_, check_by_, reset_by_, linger_by_});
}

void http2_session::expire() {
  auto now = owner_.now();
  calls_.expire();
  if (std::min(check_by_, reset_by_) <= now) {
    check_by_ = reset_by_ = time_point::max();
    for (auto& x : calls_.sites())
      static_cast<http2_stream&>(*x).expire();
  }
  if (idle_by_ <= now) {
    idle_by_ = time_point::max();
    is_sent_away_ ? close() : send_away();
  }
  if (stall_by_ <= now && !calls_.sites().empty()
      && cfg_.waits_for_reader(all_.unread_bytes, now - stalled_since_))
    stall_by_ = now + cfg_.stall_timeout / 4;
  if (std::min(stall_by_, linger_by_) <= now)
    phase_ = phase_t::over;
}

// -- the end ------------------------------------------------------------------

/// Sends a GOAWAY that refuses no call: those on their way are still served.
void http2_session::send_away() {
  if (!std::exchange(is_sent_away_, true))
    nghttp2_submit_shutdown_notice(h2_.get());
}

void http2_session::close() {
  phase_ = phase_t::closing;
  nghttp2_submit_goaway(h2_.get(), NGHTTP2_FLAG_NONE,
                        nghttp2_session_get_last_proc_stream_id(h2_.get()),
                        NGHTTP2_NO_ERROR, nullptr, 0);
}

void http2_session::finish() {
  if (is_silent_)
    phase_ = phase_t::over;
  if (phase_ != phase_t::open)
    return;
  close();
  calls_.stop();
  for (auto& x : calls_.sites())
    if (!static_cast<http2_stream&>(*x).has_begun())
      x->finish(grpc_code::unavailable,
                "this member is shutting down; nothing was done");
}

void http2_session::answer_all() {
  calls_.answer_all();
}

} // namespace caf::raft::admin

#include "caf/raft/http/http_connection.hpp"

#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/http_worker.hpp"

#include <sys/epoll.h>

#include <algorithm>
#include <string>
#include <utility>

namespace caf::raft::admin {

http_connection::http_connection(http_worker& worker, uint64_t number,
                                 std::unique_ptr<http_stream> stream)
  : worker_(worker),
    number_(number),
    stream_(std::move(stream)),
    http_(worker.settings(), worker.statistics(), worker.tally(), *this),
    watched_(EPOLLIN) {
  if (!worker_.loop().watch(stream_->fd(), watched_, *this))
    close();
}

http_connection::~http_connection() {
  worker_.loop().forget(*this);
  // The last words of its calls must not ask for another turn.
  is_changed = true;
}

void http_connection::serve_only_probe() {
  only_http_1().serve_only_probe();
}

/// Rules HTTP/2 out.
http_session& http_connection::only_http_1() {
  preface_size_.reset();
  if (!is_closed())
    stream_->prefer_http_1();
  return http_;
}

// -- events -------------------------------------------------------------------

void http_connection::on_event(uint32_t events) {
  worker_.look_at_clock();
  writing_ = state::done;
  if ((events & EPOLLIN) != 0 || reading_ == state::awaits_output)
    receive();
  else if ((events & (EPOLLERR | EPOLLHUP)) != 0)
    // The client is gone: it would not even read its answers.
    close();
  worker_.changed(*this);
}

void http_connection::on_alarm() {
  worker_.look_at_clock();
  if (!is_closed() && handshake_deadline() <= now())
    close();
  session_->expire();
  worker_.changed(*this);
}

/// @returns How many bytes have arrived.
size_t http_connection::receive() {
  auto to = worker_.buffer();
  auto result = stream_->read(to);
  if (result.bytes > 0 && preface_size_)
    choose_protocol({to.data(), result.bytes});
  else if (result.bytes > 0)
    session_->receive({to.data(), result.bytes});
  if (result.bytes > to.size() / 2)
    worker_.expect_more();
  reading_ = result.state;
  if (reading_ == state::ended)
    session_->end_input();
  else if (reading_ == state::not_encrypted)
    only_http_1().refuse(bad_request("this port accepts only https"));
  else if (reading_ == state::broken)
    give_up();
  return result.bytes;
}

void http_connection::give_up() {
  if (auto why = is_closed() ? "" : stream_->refusal(); !why.empty())
    audit_refusal("TLS handshake", {}, why)
      ->begin(worker_.settings().audit, client_address());
  close();
}

/// With TLS, too: ALPN only tells the client which protocol to speak.
void http_connection::choose_protocol(std::string_view arrived) {
  auto before = http2_preface.substr(0, *preface_size_);
  auto missing = http2_preface.substr(before.size());
  if (arrived.starts_with(missing)) {
    auto all = std::string{before}.append(arrived);
    worker_.hand_over(number_, stream_, all);
    return begin_http2(all);
  }
  if (missing.starts_with(arrived)) {
    *preface_size_ += arrived.size();
    return;
  }
  preface_size_.reset();
  if (!before.empty())
    http_.receive(before);
  http_.receive(arrived);
}

void http_connection::begin_http2(std::string_view arrived) {
  if (is_closed())
    return;
  preface_size_.reset();
  if (worker_.statistics().http2_connections
      >= worker_.settings().max_http2_connections)
    return close();
  http2_ = std::make_unique<http2_session>(worker_.settings(),
                                           worker_.statistics(),
                                           worker_.tally(),
                                           static_cast<call_host&>(*this));
  session_ = http2_.get();
  session_->receive(arrived);
}

// -- the end of a turn --------------------------------------------------------

void http_connection::end_turn() {
  // A client that reads as fast as we write must not keep the thread to itself.
  constexpr size_t max_sent_in_turn = 1 << 20;
  send(max_sent_in_turn);
  if (is_closed())
    return;
  // Also if the client has finished first: with TLS, it could otherwise not know
  // whether somebody has cut off the last answer.
  auto is_last = session_->is_lingering()
                 || (session_->is_over() && session_->unsent().empty());
  if (is_last && !std::exchange(has_finished_, true))
    stream_->finish();
  if (session_->is_over())
    return close();
  uint32_t wanted = 0;
  // While reading has to wait for output, it would be reported again and again
  // that there is something to read.
  if (reading_ != state::awaits_output
      && (session_->wants_input() || writing_ == state::awaits_input))
    wanted |= EPOLLIN;
  if (writing_ == state::awaits_output || reading_ == state::awaits_output)
    wanted |= EPOLLOUT;
  if (wanted != std::exchange(watched_, wanted))
    worker_.loop().change(stream_->fd(), wanted, *this);
  auto next = std::min(session_->end_turn(), handshake_deadline());
  worker_.loop().set_alarm(*this, next);
}

/// Starts the time for a handshake when it is first seen.
/// @returns `max()` if there is no handshake.
time_point http_connection::handshake_deadline() {
  if (!stream_->is_in_handshake())
    return time_point::max();
  handshake_by_ = std::min(handshake_by_,
                           now() + worker_.settings().handshake_timeout);
  return handshake_by_;
}

/// Sends what the socket takes. After `most` bytes, the rest waits for the next turn.
void http_connection::send(size_t most) {
  while (!is_closed() && session_->go_on() && writing_ == state::done) {
    if (most == 0) {
      writing_ = state::awaits_output;
      return;
    }
    auto result = stream_->write(session_->unsent());
    session_->sent(result.bytes);
    most -= std::min(most, result.bytes);
    writing_ = result.state;
    if (writing_ == state::broken)
      close();
  }
}

void http_connection::close() {
  if (stream_)
    worker_.loop().unwatch(stream_->fd());
  stream_ = nullptr;
}

// -- shutdown -----------------------------------------------------------------

void http_connection::finish() {
  auto left = worker_.settings().max_waiting_bytes
              + worker_.settings().limits.max_body;
  while (!is_closed() && session_->wants_input() && left > 0) {
    auto arrived = receive();
    if (arrived == 0)
      break;
    left -= std::min(left, arrived);
  }
  session_->finish();
  worker_.changed(*this);
}

void http_connection::finish_now() {
  session_->answer_all();
  writing_ = state::done;
  send(SIZE_MAX);
  end_turn();
  close();
  worker_.changed(*this);
}

// -- http_session::host -------------------------------------------------------

time_point http_connection::now() const {
  return worker_.now();
}

time_point http_connection::look_at_clock() {
  worker_.look_at_clock();
  return worker_.now();
}

void http_connection::ask(request_id id, group_id group, group_request& request,
                          timespan time_left) {
  worker_.ask(*this, id, group, request, time_left);
}

void http_connection::changed() {
  worker_.changed(*this);
}

server_view http_connection::server() {
  return worker_.server();
}

std::string http_connection::client_address() const {
  return is_closed() ? "" : peer_address(stream_->fd());
}

connection_facts http_connection::facts_of_connection() const {
  if (is_closed())
    return {.only_monitors = true};
  return {stream_->certified_name, stream_->only_monitors,
          stream_->only_routes};
}

} // namespace caf::raft::admin

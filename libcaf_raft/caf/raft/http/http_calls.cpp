// The calls of HTTP/1.1.

#include "caf/raft/http/http_session.hpp"

#include "caf/raft/http/audit.hpp"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <iterator>
#include <memory>
#include <string>
#include <utility>

namespace caf::raft::admin {

/// The channel of one request.
class http_session::exchange final : public call_site {
public:
  exchange(http_session& session, request_id id, http_method method)
    : call_site(session.calls()),
      session_(session),
      id_(id),
      method_(method) {
    // nop
  }

  void begin(plan& todo, std::string_view body) {
    audit_ = std::move(todo.audit);
    if (todo.is_timed)
      start_timing({session_.arrived_, session_.owner_.look_at_clock()});
    start(todo, body);
    if (call_)
      session_.has_long_calls_ = true;
  }

  /// All earlier requests are answered.
  bool is_next() const {
    return session_.queue_.is_first(id_);
  }

  void answer(const http_answer& whole) override {
    if (has_ended())
      return;
    audit_answer(whole);
    if (is_stream_)
      session_.queue_.end(id_, is_chunked_ ? "0\r\n\r\n" : "", output());
    else if (auto timed = with_timing(whole))
      session_.settle(id_, method_, *timed);
    else
      session_.settle(id_, method_, whole);
    release();
  }

  void begin_stream(std::string_view content_type) override {
    if (has_ended() || std::exchange(is_stream_, true))
      return;
    session_.own_.count_answer(method_, 200);
    auto form = session_.queue_.form_of(id_);
    is_chunked_ = !form.http_1_0 && !form.head;
    // Without chunks, only the end of the connection can end the body.
    if (form.http_1_0 && !form.head) {
      form.last = true;
      session_.phase_ = std::max(session_.phase_, phase_t::closing);
    }
    std::string head;
    append_stream_head(head, content_type, form);
    write({head});
    if (form.head)
      finish(grpc_code::ok, {});
  }

  void send(std::string_view first, std::string_view rest) override {
    begin_stream("application/octet-stream");
    auto size = first.size() + rest.size();
    // An empty chunk would end the stream.
    if (has_ended() || size == 0)
      return;
    if (!is_chunked_)
      return write({first, rest});
    char digits[16];
    auto* end = std::to_chars(digits, std::end(digits), size, 16).ptr;
    write({{digits, end}, "\r\n", first, rest, "\r\n"});
  }

  void finish(grpc_code code, std::string_view text) override {
    if (audit_ && !has_ended())
      audit_->end(code, text);
    if (code == grpc_code::ok)
      begin_stream("application/octet-stream");
    answer(is_stream_ ? http_answer{} : error_answer(503, "unavailable", text));
  }

  void break_off() override {
    if (has_ended())
      return;
    if (audit_)
      audit_->end(grpc_code::unavailable, "the stream was cut off");
    session_.phase_ = phase_t::over;
    release();
  }

private:
  bool can_send() const override {
    return session_.has_room_for_answers()
           && session_.queue_.held_bytes(id_) < session_.cfg_.max_unread_bytes;
  }

  /// A read must not wait for the memory of answers that are queued behind its own.
  bool may_wait() const override {
    return session_.queue_.held_bytes() < large_answer_bytes;
  }

  std::string& output() {
    return session_.output_.text;
  }

  void write(std::initializer_list<std::string_view> parts) {
    // The last part must not double the memory of a large one.
    size_t size = 0;
    for (auto x : parts)
      size += x.size();
    if (is_next() && size > output().capacity())
      output().reserve(output().size() + size);
    for (auto x : parts)
      session_.queue_.add(id_, x, output());
    // Many streams may be served before the turn ends.
    if (auto all = session_.unread_bytes();
        all > session_.held_.get() + guaranteed_bytes)
      session_.held_.set(all);
    session_.owner_.changed();
  }

  http_session& session_;
  request_id id_;
  http_method method_;
  bool is_stream_ = false;
  bool is_chunked_ = false;
};

call_table& http_session::calls() {
  if (!calls_)
    calls_ = std::make_unique<call_table>(cfg_, owner_);
  return *calls_;
}

void http_session::start_call(request_id id, const http_request& request,
                              plan& todo) {
  calls().add<exchange>(*this, id, request.method).begin(todo, request.body);
}

/// A client that has closed its connection cannot be told from one that only
/// sends no more. It gets the answers that are under way, but a call that could
/// wait for ever must not outlive it.
bool http_session::waits_in_vain() const {
  if (!all_arrived_ || !unsent().empty())
    return false;
  return std::ranges::any_of(calls_->sites(), [](auto& x) {
    return x->is_waiting_for_events() && static_cast<exchange&>(*x).is_next();
  });
}

} // namespace caf::raft::admin

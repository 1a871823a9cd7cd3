#include "caf/raft/http/route_stream.hpp"

#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/failures.hpp"

#include <fmt/format.h>

#include <utility>
#include <vector>

namespace caf::raft::admin {

namespace {

http_answer wrong_length() {
  return bad_request("the body does not have the size of Content-Length");
}

/// The token may follow a scheme, or stand alone.
bool shows_no_token(const http2_head& head, connection_facts from,
                    const route_options& options) {
  auto text = head.has_token ? std::string_view{head.token} : "";
  return check_client(text.substr(text.rfind(' ') + 1), from.certified_name,
                      token_role::read, options.tokens.get(),
                      options.users.get())
    .refusal.has_value();
}

} // namespace

// -- from the client ----------------------------------------------------------

void route_stream::open(const http2_head& head, bool has_body, bool is_extra) {
  auto& cfg = session_.cfg_;
  arrived_ = session_.owner_.now();
  receive_by_ = arrived_ + cfg.receive_timeout;
  cors_ = header_for_others(cfg.routes.origins);
  if (head.method == "HEAD")
    method_ = http_method::head;
  is_stranger_ = shows_no_token(head, session_.owner_.facts_of_connection(),
                                cfg.routes);
  if (is_extra && session_.all_.pending_bytes >= memory_limit()) {
    // A body would keep its stream until the client has read it.
    http_answer empty;
    empty.status = refusal_for_memory().status;
    return answer(empty);
  }
  // curl drops an answer that a reset follows at once, and reports an error of HTTP/2.
  may_linger_ = true;
  is_chunked_ = has_body && !head.has_length;
  auto text = head.as_http_1(is_chunked_);
  if (!text)
    return answer(bad_request("a header is not valid in HTTP/2"));
  parser_.emplace(cfg.limits);
  parse(*text);
  if (has_ended() || !parser_->awaits_continue())
    return;
  auto status = field_of(":status", "100");
  nghttp2_submit_headers(h2(), NGHTTP2_FLAG_NONE, id_, nullptr, &status, 1,
                         nullptr);
}

void route_stream::receive(std::string_view arrived) {
  // Also after the answer: some clients read only when they have sent everything.
  nghttp2_session_consume_stream(h2(), id_, arrived.size());
  if (has_ended() || arrived.empty())
    return;
  arrived_ = session_.owner_.now();
  if (arrived_ > receive_by_)
    return answer(refusal_for_delay());
  if (is_chunked_)
    parse(fmt::format("{:x}\r\n{}\r\n", arrived.size(), arrived));
  else
    parse(arrived);
}

void route_stream::end_input() {
  has_input_ended_ = true;
  if (is_chunked_ && !has_ended())
    parse("0\r\n\r\n");
  if (has_ended())
    return;
  if (!is_parsed_)
    return answer(wrong_length());
  can_go_on() ? go_on() : wait();
}

void route_stream::on_silence() {
  if (!has_input_ended_)
    answer(refusal_for_delay());
}

void route_stream::closed() {
  forget_request(0);
  http2_stream::closed();
}

void route_stream::parse(std::string_view text) {
  if (is_parsed_)
    return answer(wrong_length());
  auto [state, consumed] = parser_->feed(unparsed_.append(text));
  unparsed_.erase(0, consumed);
  unparsed_.shrink_to_fit();
  if (state == http_parser::state_t::broken)
    return answer(parser_->refusal());
  is_parsed_ = state == http_parser::state_t::complete;
  if (is_parsed_ && !unparsed_.empty())
    return answer(wrong_length());
  auto body = is_parsed_ ? parser_->request().body.size()
                         : parser_->body_bytes();
  if (body > guaranteed_bytes && !std::exchange(has_checked_sender_, true))
    check_sender();
  if (!has_ended() && !count_input(parser_->header_bytes() + body))
    answer(refusal_for_memory());
}

/// Refuses a large body before it has arrived, unless its sender may make the request.
void route_stream::check_sender() {
  auto request = parser_->request();
  request.connection = session_.owner_.facts_of_connection();
  request.body = {};
  auto& routes = session_.cfg_.routes;
  auto todo = route(request, routes);
  if (is_stranger_ && !is_forbidden(todo))
    todo.answer = refuse_large_request(request, routes.tokens.get(),
                                       routes.users.get());
  if (is_forbidden(todo))
    begin(todo, {});
}

void route_stream::go_on() {
  if (has_begun_)
    return;
  auto request = parser_->request();
  request.connection = session_.owner_.facts_of_connection();
  auto todo = route(request, session_.cfg_.routes);
  if (todo.may_be_large
      && session_.all_.unread_bytes > unread_to_refuse(session_.cfg_))
    todo.answer = refusal_for_unread();
  begin(todo, request.body);
}

void route_stream::begin(plan& todo, std::string_view body) {
  has_begun_ = true;
  method_ = parser_->request().method;
  if (!todo.cors.empty())
    cors_ = todo.cors;
  if (todo.audit)
    audit(todo.audit);
  if (todo.is_timed)
    start_timing({arrived_, session_.owner_.now()});
  todo.answer ? answer(*todo.answer) : start(todo, body);
  forget_request(has_ended() ? 0 : todo.kept_bytes);
}

void route_stream::forget_request(size_t kept_bytes) {
  parser_.reset();
  unparsed_.clear();
  unparsed_.shrink_to_fit();
  count_input(kept_bytes);
}

// -- to the client ------------------------------------------------------------

/// @param text As HTTP/1.1 has it.
void route_stream::send_head(std::string_view text, bool has_body) {
  std::vector fields{field_of(":status", text.substr(text.find(' ') + 1, 3))};
  for (;;) {
    text.remove_prefix(text.find('\n') + 1);
    auto line = text.substr(0, text.find('\r'));
    if (line.empty())
      return respond(fields, has_body);
    auto name = line.substr(0, line.find(':'));
    // nghttp2 turns its copy of a name to lower case.
    if (name != "Transfer-Encoding")
      fields.push_back(field_of(name, trimmed(line.substr(name.size() + 1)),
                                NGHTTP2_NV_FLAG_NONE));
  }
}

void route_stream::answer(const http_answer& whole) {
  if (has_ended())
    return;
  audit_answer(whole);
  if (!has_responded_) {
    session_.own_.count_answer(method_, whole.status);
    auto timed = with_timing(whole);
    std::string head;
    append(head, timed ? *timed : whole, {.head = true, .header = cors_});
    auto body = method_ == http_method::head ? "" : whole.body();
    send_head(head, !body.empty());
    write(body);
  }
  end_body();
  // Within `begin`, the call may still look at the body.
  if (!has_begun_ || !parser_)
    forget_request(0);
}

void route_stream::begin_stream(std::string_view content_type) {
  if (has_ended() || has_responded_)
    return;
  session_.own_.count_answer(method_, 200);
  std::string head;
  append_stream_head(head, content_type, {.header = cors_});
  send_head(head, method_ != http_method::head);
  session_.owner_.changed();
  if (method_ == http_method::head)
    finish(grpc_code::ok, {});
}

void route_stream::send(std::string_view first, std::string_view rest) {
  begin_stream("application/octet-stream");
  if (!has_ended())
    write(first, rest);
}

void route_stream::finish(grpc_code code, std::string_view text) {
  if (audit_ && !has_ended())
    audit_->end(code, text);
  if (code == grpc_code::ok)
    begin_stream("application/octet-stream");
  answer(has_responded_ ? http_answer{}
                        : error_answer(503, "unavailable", text));
}

void route_stream::break_off() {
  if (has_ended())
    return;
  if (audit_)
    audit_->end(grpc_code::unavailable, "the stream was cut off");
  reset();
  end();
}

} // namespace caf::raft::admin

#include "caf/raft/http/http_session.hpp"

#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/failures.hpp"
#include "caf/raft/http/text.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::admin {

namespace {

/// Incomplete headers that take more memory than this, in bytes, get only half
/// of the limit for waiting input. The rest stays for ordinary clients.
constexpr size_t large_header_bytes = 16 << 10;

/// Whether it asks for the metrics or the liveness, also in etcd's ways. The health does
/// not count: a load balancer should send new clients elsewhere.
bool is_probe(const http_request& x) {
  if (x.method != http_method::get && x.method != http_method::head)
    return false;
  auto target = below_api(x.target).value_or(x.target);
  auto path = target.substr(0, target.find('?'));
  if (path != "/health" || path == target)
    return path == "/metrics" || path == "/livez"
           || path.starts_with("/livez/");
  auto query = query_string::parse(target.substr(path.size() + 1));
  return query
         && (is_on(*query, "live") || query->find("serializable") == "true");
}

} // namespace

http_session::http_session(const http_settings& cfg, http_statistics& all,
                           http_tally& own, host& owner)
  : cfg_(cfg),
    all_(all),
    own_(own),
    owner_(owner),
    parser_(cfg.limits),
    held_(all.unread_bytes),
    pending_(all.pending_bytes),
    waiting_share_(all.waiting_bytes) {
  // nop
}

// -- from the client ----------------------------------------------------------

void http_session::receive(std::string_view arrived) {
  if (phase_ != phase_t::open)
    return;
  arrived_ = owner_.now();
  resume_by_ = time_point::max();
  is_beginning_ = false;
  if (waiting_.empty()) {
    waiting_ = arrived.substr(take_requests(arrived));
  } else {
    waiting_ += arrived;
    take_waiting();
  }
  limit_waiting();
  // Between requests a client can move to another member without losing one.
  if (all_.is_stopping && wants_more() && !is_receiving()
      && queue_.end_with_last())
    phase_ = phase_t::closing;
}

void http_session::end_input() {
  auto owes = !queue_.empty() || !wants_more() || !unsent().empty();
  all_arrived_ = true;
  if (phase_ == phase_t::lingering || !owes)
    phase_ = phase_t::over;
}

bool http_session::wants_input() const {
  if (all_arrived_)
    return false;
  if (phase_ != phase_t::open || wants_more())
    return true;
  return waiting_.size() <= cfg_.max_waiting_bytes
         && all_.waiting_bytes <= cfg_.max_all_waiting_bytes / 2;
}

/// Whether it is time for the complete requests in `waiting_`.
bool http_session::wants_waiting() const {
  // Wait until several have been answered: parsing has a cost per call.
  return !wants_more() && queue_.size() <= cfg_.max_open_requests / 2;
}

void http_session::take_waiting() {
  take_held();
  if (wants_waiting())
    waiting_.erase(0, take_requests(waiting_));
}

/// Parses requests and begins to handle them.
/// @returns How many bytes were consumed.
size_t http_session::take_requests(std::string_view from) {
  auto rest = from;
  while (!rest.empty() && may_take_more()) {
    auto [state, consumed] = parser_.feed(rest);
    rest.remove_prefix(consumed);
    if (is_beyond_limit() && !may_be_probe(state)) {
      refuse(refusal_for_connections());
      break;
    }
    if (state == http_parser::state_t::incomplete) {
      is_beginning_ = true;
      check_header();
      break;
    }
    receive_by_ = time_point::max();
    idle_by_ = time_point::max();
    invited_ = false;
    has_checked_header_ = false;
    if (state == http_parser::state_t::broken) {
      refuse(parser_.refusal());
    } else {
      auto request = parser_.request();
      request.connection = owner_.facts_of_connection();
      auto todo = route(request, cfg_.routes);
      if (must_wait(todo)) {
        holds_request_ = true;
        break;
      }
      // `receive` cannot mark an answer that is written at once.
      if (is_beyond_limit()
          || (all_.is_stopping && rest.empty() && todo.answer))
        request.keep_alive = false;
      begin(request, todo);
      parser_.next();
    }
  }
  if (phase_ != phase_t::open)
    return from.size();
  return from.size() - rest.size();
}

bool http_session::is_beyond_limit() const {
  return probe_by_ != time_point::max();
}

bool http_session::may_be_probe(http_parser::state_t state) const {
  if (state == http_parser::state_t::incomplete)
    return !parser_.has_header();
  return state != http_parser::state_t::broken && is_probe(parser_.request());
}

/// Whether a request has to wait for the answers to all earlier ones. Only reads run
/// side by side (RFC 9112, 9.3.2): a write that a former leader refuses is sent again,
/// and would end up behind later ones.
bool http_session::must_wait(const plan& todo) const {
  return !queue_.empty() && !todo.answer && (todo.may_write || has_changed_);
}

/// Begins the request that had to wait, if it need not any more.
void http_session::take_held() {
  if (!holds_request_ || phase_ != phase_t::open || !queue_.empty())
    return;
  // The client may have lost its rights meanwhile.
  auto request = parser_.request();
  request.connection = owner_.facts_of_connection();
  auto todo = route(request, cfg_.routes);
  begin(request, todo);
  holds_request_ = false;
  parser_.next();
}

bool http_session::may_take_more() const {
  // `taken_` also counts requests that are answered at once: thousands in one
  // turn would delay all other clients.
  return phase_ == phase_t::open && !holds_request_
         && taken_ < cfg_.max_open_requests
         && queue_.size() < cfg_.max_open_requests && has_room_for_answers();
}

bool http_session::has_room_for_answers() const {
  return unsent().size() < cfg_.max_unread_bytes
         && (unread_bytes() < guaranteed_bytes
             || all_.unread_bytes <= cfg_.max_held_bytes);
}

size_t http_session::unread_bytes() const {
  return unsent().size() + queue_.held_bytes();
}

/// Whether no complete request is waiting.
bool http_session::wants_more() const {
  return !holds_request_ && (waiting_.empty() || is_beginning_);
}

/// Whether a part of a request has arrived.
bool http_session::is_receiving() const {
  return wants_more() && (parser_.in_request() || !waiting_.empty());
}

/// Answers a request before its body has arrived if its page or its token may
/// not send it, or if other bodies take too much memory.
void http_session::check_header() {
  // Chunks may need more memory each time.
  if (!parser_.has_header() || (has_checked_header_ && reserve_body()))
    return;
  auto is_first = !std::exchange(has_checked_header_, true);
  auto request = parser_.request();
  request.connection = owner_.facts_of_connection();
  request.body = {};
  // Routed once: if the tokens changed in between, a write would be accepted
  // without its body.
  auto todo = route(request, cfg_.routes);
  // Health checks, for example, use no body. Without a token, a few of them
  // could take the memory for the bodies of all others.
  auto is_stranger = cfg_.routes.needs_token() && !todo.has_token;
  if (!is_stranger && !is_forbidden(todo)) {
    if (is_first && reserve_body())
      return;
    todo.answer = refusal_for_memory();
  } else if (todo.needs_body && !is_forbidden(todo)) {
    // It may have the password.
    has_checked_header_ = false;
    if (parser_.body_bytes() <= guaranteed_bytes)
      return;
    todo.answer = refuse_large_request(request, cfg_.routes.tokens.get(),
                                       cfg_.routes.users.get());
  }
  // The body is not received, so no other request can follow.
  request.keep_alive = false;
  begin(request, todo);
}

/// Counts the memory of the body that is arriving.
/// @returns False if it takes more than before and others take too much.
bool http_session::reserve_body() {
  auto kept = queue_.kept_bytes();
  auto wanted = parser_.body_bytes() + kept;
  if (wanted <= pending_.get())
    return true;
  pending_.set(wanted);
  return pending_.others() + kept < cfg_.max_pending_bytes;
}

/// Returns this client's part of `http_statistics::waiting_bytes`.
size_t http_session::waiting_bytes() const {
  auto all = (waiting_.empty() ? 0 : waiting_.capacity())
             + parser_.header_bytes();
  return all - std::min(all, guaranteed_bytes);
}

/// Refuses the next request if this client's waiting input has grown, and that
/// of all clients takes too much memory.
void http_session::limit_waiting() {
  auto wanted = waiting_bytes();
  if (wanted <= waiting_share_.get())
    return;
  waiting_share_.set(wanted);
  auto is_large = is_receiving()
                  && parser_.header_bytes() + waiting_.size()
                       > large_header_bytes;
  if (all_.waiting_bytes > cfg_.max_all_waiting_bytes / (is_large ? 2 : 1))
    refuse(refusal_for_memory());
}

void http_session::begin(const http_request& request, plan& todo) {
  ++taken_;
  ++own_.requests;
  if (todo.may_be_large && all_.unread_bytes > unread_to_refuse(cfg_))
    todo.answer = refusal_for_unread();
  // Values that arrive in one piece were not checked before.
  if (todo.kept_bytes > 0 && pending_.others() >= cfg_.max_pending_bytes)
    todo.answer = refusal_for_memory();
  answer_form form{request.method == http_method::head, !request.keep_alive,
                   request.http_1_0, todo.cors};
  if (form.header.empty())
    form.header = header_for_others(cfg_.routes.origins);
  if (form.last)
    phase_ = phase_t::closing;
  if (todo.audit)
    todo.audit->begin(cfg_.audit, owner_.client_address());
  auto id = queue_.open(form, todo.kept_bytes);
  if (!todo.answer) {
    has_changed_ = todo.may_write;
    return start_call(id, request, todo);
  }
  if (todo.audit)
    todo.audit->end(*todo.answer);
  settle(id, request.method, *todo.answer);
}

void http_session::settle(request_id id, http_method method,
                          const http_answer& answer) {
  own_.count_answer(method, answer.status);
  queue_.settle(id, answer, output_.text);
  // Many requests may be answered before the turn ends.
  if (answer.body().size() >= large_answer_bytes)
    held_.set(unread_bytes());
}

void http_session::refuse(const http_answer& answer) {
  if (phase_ != phase_t::open)
    return;
  phase_ = phase_t::closing;
  answer_form form{.last = true,
                   .header = header_for_others(cfg_.routes.origins)};
  settle(queue_.open(form), http_method::other, answer);
}

/// Sends "100 Continue" if the client waits for it. Clients read in order, so
/// all earlier requests must be answered first.
void http_session::invite_body() {
  if (phase_ != phase_t::open || invited_ || !queue_.empty()
      || !parser_.awaits_continue())
    return;
  invited_ = true;
  output_.text += "HTTP/1.1 100 Continue\r\n\r\n";
}

// -- to the client ------------------------------------------------------------

bool http_session::go_on() {
  take_waiting();
  limit_waiting();
  if (calls_) {
    calls_->go_on();
    if (waits_in_vain())
      phase_ = phase_t::over;
  }
  if (phase_ == phase_t::open && all_arrived_ && wants_more())
    phase_ = phase_t::closing;
  invite_body();
  auto owes = !queue_.empty() || !unsent().empty();
  if (phase_ == phase_t::closing && !owes)
    phase_ = all_arrived_ ? phase_t::over : phase_t::lingering;
  return !unsent().empty();
}

void http_session::sent(size_t n) {
  if (n == 0)
    return;
  stall_by_ = time_point::max();
  push_by_ = time_point::max();
  output_.take(n);
}

// -- time ---------------------------------------------------------------------

time_point http_session::end_turn() {
  taken_ = 0;
  held_.set(unread_bytes());
  auto for_calls = calls_ ? calls_->end_turn() : time_point::max();
  if (phase_ != phase_t::open) {
    // These requests are not handled any more, so free their memory.
    holds_request_ = false;
    waiting_.clear();
    parser_.next();
    probe_by_ = time_point::max();
  }
  waiting_share_.set(waiting_bytes());
  auto held = holds_request_ ? parser_.request().body.size() : 0;
  pending_.set(parser_.body_bytes() + held + queue_.kept_bytes());
  free_if_empty(output_.text);
  free_if_empty(waiting_);
  auto is_open = phase_ == phase_t::open;
  auto is_stuck = !unsent().empty();
  auto is_idle = !is_receiving() && queue_.empty() && !is_stuck;
  auto is_pushed = is_stuck && !all_arrived_ && !wants_input();
  auto now = owner_.now();
  set_deadline(receive_by_, is_open && is_receiving(),
               now + cfg_.receive_timeout);
  set_deadline(resume_by_, is_open && is_receiving(), now + cfg_.pause_timeout);
  set_deadline(idle_by_, is_open && is_idle, now + cfg_.idle_timeout);
  if (stall_by_ == time_point::max())
    stalled_since_ = now;
  set_deadline(stall_by_, is_stuck, now + cfg_.stall_timeout);
  set_deadline(push_by_, is_pushed, now + cfg_.push_timeout);
  set_deadline(linger_by_, phase_ == phase_t::lingering, now + cfg_.linger);
  if (wants_waiting() && may_take_more())
    // They go on in the next turn.
    return now;
  return std::min({for_calls, receive_by_, resume_by_, idle_by_, stall_by_,
                   push_by_, probe_by_, linger_by_});
}

void http_session::expire() {
  auto now = owner_.now();
  if (calls_)
    calls_->expire();
  if (probe_by_ <= now)
    refuse(refusal_for_connections());
  if (std::min(receive_by_, resume_by_) <= now)
    refuse(refusal_for_delay());
  if (idle_by_ <= now)
    phase_ = phase_t::closing;
  if (stall_by_ <= now && has_long_calls_
      && cfg_.waits_for_reader(all_.unread_bytes, now - stalled_since_))
    stall_by_ = now + cfg_.stall_timeout / 4;
  if (std::min({stall_by_, push_by_, linger_by_}) <= now)
    phase_ = phase_t::over;
}

// -- the end ------------------------------------------------------------------

void http_session::serve_only_probe() {
  probe_by_ = owner_.now() + cfg_.linger;
}

bool http_session::is_receiving_for_gateway() {
  if (!parser_.has_header() || !cfg_.routes.gateway)
    return false;
  auto request = parser_.request();
  request.connection = owner_.facts_of_connection();
  request.body = {};
  return cfg_.routes.gateway(request).has_value();
}

void http_session::finish() {
  // Clients of the gateway give up after an error that they do not know, but turn to
  // another member if the connection ends.
  if (phase_ == phase_t::open && is_receiving()
      && !is_receiving_for_gateway()) {
    refuse(error_answer(503, "stopping",
                        "this member is shutting down; nothing was done"));
  } else if (phase_ == phase_t::open) {
    queue_.end_with_last();
    phase_ = phase_t::closing;
  }
  if (calls_)
    calls_->stop();
}

void http_session::answer_all() {
  if (calls_)
    calls_->answer_all();
}

} // namespace caf::raft::admin

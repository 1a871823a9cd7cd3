#include "caf/raft/core/requests/open_requests.hpp"

#include <algorithm>

// The queries and barriers among the open requests (§6.4).

namespace caf::raft::core {

/// Such a read would take any state, even the empty one of a new member. So the
/// applier checks it like a local one. It sees no barriers: these ask the leader.
static bool is_from_zero(const read_as::mode& x) {
  return x.kind == read_as::kind::at_least && !x.index;
}

// -- without the leader -------------------------------------------------------

/// Confirms a read that needs no answer of the leader. Others keep waiting.
void open_requests::begin_read(iterator i) {
  auto has_lease = lease_.holds(now_);
  if (has_lease && lease_.commit <= applied_)
    current_at_ = now_;
  auto& kind = i->mode.kind;
  if (kind == read_as::kind::at_most && !is_proven(i->mode, current_at_))
    kind = has_lease ? read_as::kind::lease : read_as::kind::linearizable;
  if (i->kind == open_kind::barrier && is_from_zero(i->mode))
    kind = read_as::kind::linearizable;
  if (kind == read_as::kind::lease && has_lease) {
    i->has_timed_proof = true;
    i->at.sent = now_;
    await_index(i, lease_.commit);
  } else if (kind == read_as::kind::at_least) {
    i->id = last_id_ + 1;
    wants_commit_ = wants_commit_ || i->mode.index > applied_;
    await_index(i, i->mode.index);
  } else if (kind == read_as::kind::at_most || kind == read_as::kind::local) {
    i->has_timed_proof = kind == read_as::kind::at_most;
    run(i);
  }
  run_reads();
}

std::optional<timespan> open_requests::age_of(time_point current_at) const {
  if (current_at == time_point{})
    return std::nullopt;
  return most_with_drift(now_ - current_at);
}

/// @pre The kind is `lease` or `at_most`.
bool open_requests::is_proven(const read_as::mode& mode,
                              time_point current_at) const {
  if (mode.kind == read_as::kind::lease)
    return lease_.holds(now_);
  auto age = age_of(current_at);
  return age && *age <= mode.age;
}

// -- with the leader ----------------------------------------------------------

/// Attempts must not queue up on a slow link. So if many are open, they are spread
/// over the time that an answer takes.
time_point open_requests::next_attempt_at() const {
  constexpr int attempts_per_answer = 16;
  if (std::ssize(open_attempts_) < attempts_per_answer)
    return retry_reads_at_;
  auto newest = open_attempts_.back().second;
  auto pause = (newest - open_attempts_.front().second) / attempts_per_answer;
  return std::max(retry_reads_at_,
                  newest + std::min(pause, cfg_.heartbeat_interval));
}

request_id open_requests::request_read_index() {
  if (!has_waiting_queries() || now_ < next_attempt_at())
    return {};
  newest_attempt_ = ++last_id_;
  if (leader_.leader != me_)
    open_attempts_.emplace_back(newest_attempt_, now_);
  must_ask_again_ = false;
  wants_commit_ = false;
  while (!waiting_queries_.empty()) {
    auto i = waiting_queries_.begin();
    i->id = newest_attempt_;
    i->at.sent = now_;
    if (i->mode.kind != read_as::kind::lease)
      newest_strict_ = newest_attempt_;
    move(i, request_stage::asked, asked_queries_);
  }
  if (!ask_again_at_)
    ask_again_at_ = now_ + cfg_.election_timeout / 2;
  return newest_attempt_;
}

void open_requests::read_confirmed(request_id attempt, errc code, index_t index,
                                   bool by_lease) {
  while (!open_attempts_.empty() && open_attempts_.front().first <= attempt
         && attempt <= newest_attempt_)
    open_attempts_.pop_front();
  if (code == errc::none) {
    confirm(attempt, index, by_lease);
  } else if (attempt == newest_attempt_ && !must_ask_again_) {
    if (code == errc::no_leader && retry_reads_at_ <= now_)
      retry_reads_at_ = now_ + cfg_.heartbeat_interval / 2;
    ask_again();
  }
  if (asked_queries_.empty())
    ask_again_at_.reset();
}

/// The leader has confirmed this read index for all queries that arrived before
/// an attempt.
void open_requests::confirm(request_id attempt, index_t index, bool by_lease) {
  if (attempt > newest_attempt_)
    return;
  while (!asked_queries_.empty() && asked_queries_.front().id <= attempt) {
    auto i = asked_queries_.begin();
    if (i->kind == open_kind::still_leads) {
      finish(i, errc::none).entry.term = leader_.term;
      continue;
    }
    i->mode.kind = by_lease ? read_as::kind::lease
                            : read_as::kind::linearizable;
    await_index(i, index);
  }
  // End the reads from before that attempt that name a later entry. They cannot have
  // its index from an answer, and it may never come.
  auto& xs = confirmed_queries_;
  for (auto i = xs.end(); i != xs.begin() && (--i)->awaited > index;)
    if (i->mode.kind == read_as::kind::at_least && i->id <= attempt)
      finish(i++, errc::invalid_argument).text
        = "the entry is after the last committed one, " + to_string(index);
  run_reads();
}

void open_requests::ask_again() {
  must_ask_again_ = true;
  ask_again_at_.reset();
}

// -- with the state machine ---------------------------------------------------

void open_requests::run_reads() {
  while (!confirmed_queries_.empty()
         && confirmed_queries_.front().awaited <= applied_)
    run(confirmed_queries_.begin());
}

/// Ends a barrier, or gives a query to the state machine.
void open_requests::run(iterator i) {
  // Its read index was obtained after it was sent, and is applied.
  current_at_ = std::max(current_at_, i->at.sent);
  i->current_at = current_at_;
  if (i->kind == open_kind::barrier)
    return end_read(i, applied_, {});
  i->id = ++last_id_;
  // Keep the payload if the query may have to run again.
  auto payload = i->has_timed_proof ? i->payload : take_payload(*i);
  auto is_local = i->mode.kind == read_as::kind::local || is_from_zero(i->mode);
  ready_.push_back({i->id, std::move(payload), is_local});
  move(i, request_stage::running, running_queries_);
  busy_since_ = busy_since_.value_or(now_);
}

void open_requests::answered(request_id id, errc code, bytes answer,
                             std::string text, index_t index) {
  if (auto i = find(running_queries_, id); i && code == errc::none)
    end_read(*i, index, std::move(answer));
  else if (i)
    finish(*i, code).text = std::move(text);
  busy_since_ = running_queries_.empty() ? std::nullopt : std::optional{now_};
}

/// Looks at the clock again: the process may have been suspended since the read
/// began, or the state machine was busy.
void open_requests::end_read(iterator i, index_t index, bytes answer) {
  if (std::exchange(i->has_timed_proof, false)
      && !is_proven(i->mode, i->current_at)) {
    i->mode = read_as::linearizable{};
    return move(i, request_stage::waiting, waiting_queries_);
  }
  read_as::stamp stamp{index, age_of(i->current_at), i->mode.kind};
  auto& end = finish(i, errc::none);
  end.answer = std::move(answer);
  end.entry.index = index;
  end.stamp = stamp;
}

} // namespace caf::raft::core

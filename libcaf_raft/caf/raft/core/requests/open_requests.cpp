#include "caf/raft/core/requests/open_requests.hpp"

#include "caf/raft/assert.hpp"

#include <algorithm>
#include <iterator>

namespace caf::raft::core {

namespace {

constexpr term_t any_term{UINT64_MAX};

} // namespace

open_requests::open_requests(server_id me, const settings& cfg, uint64_t first)
  : me_(me),
    cfg_(cfg),
    last_id_(first),
    window_(cfg.request_timeout) {
  // nop
}

// -- new requests -------------------------------------------------------------

void open_requests::add(new_request&& x) {
  // The state machine gets the payload of a local query at once.
  auto kept = x.kind == open_kind::local_query ? 0 : x.payload.size();
  if (kept > cfg_.max_command_bytes)
    return refuse(x, errc::too_large);
  auto max_bytes = std::max(cfg_.max_open_bytes, cfg_.max_command_bytes);
  auto is_full = size() >= cfg_.max_open_requests || bytes_ + kept > max_bytes;
  if (is_full && !is_control_request(x.kind))
    return refuse(x, errc::overloaded);
  auto& queue = queue_for(x);
  auto i = queue.insert(queue.end(), request{std::move(x)});
  i->list = &queue;
  i->deadline_place = deadlines_.emplace_hint(deadlines_.end(), i->deadline, i);
  i->at.arrived = now_;
  bytes_ += i->payload.size();
  if (i->kind == open_kind::local_query)
    i->mode.kind = read_as::kind::local;
  if (is_control_request(i->kind)) {
    ++control_requests_;
    settle(i);
  } else if (i->kind != open_kind::command
             && i->mode.kind != read_as::kind::linearizable) {
    begin_read(i);
  }
}

/// Returns the list at whose end a new request waits.
open_requests::request_list& open_requests::queue_for(const new_request& x) {
  if (x.kind == open_kind::who_leads)
    return pending_control_requests_;
  if (x.kind != open_kind::command)
    return x.details ? waiting_control_requests_ : waiting_queries_;
  auto is_before = [&](const request& y) { return y.source == x.source; };
  auto must_queue = is_large_command(x.payload.size())
                    || std::any_of(large_.begin(), large_.end(), is_before);
  return must_queue ? large_ : small_;
}

// -- to the leader ------------------------------------------------------------

std::vector<proposal> open_requests::take_commands(leader_of_term to,
                                                   size_t max_count,
                                                   size_t max_bytes) {
  std::vector<proposal> result;
  if (now_ < retry_commands_at_ || !has_waiting_commands())
    return result;
  // Commands at earlier leaders do not delay anything at this one.
  if (std::exchange(window_to_, to) != to) {
    window_ = command_window{cfg_.request_timeout};
    window_since_ = now_;
    std::erase_if(sent_, [](auto& x) { return x.second.empty(); });
  }
  window_.forget_lost(now_);
  if (!returned_.empty())
    place_returned();
  auto& sent = sent_[to];
  size_t size = 0;
  while (result.size() < max_count && has_waiting_commands()) {
    auto i = (small_.empty() ? large_ : small_).begin();
    // A leader may appear before the timer of the deadline.
    if (i->deadline <= now_) {
      give_up(i);
      continue;
    }
    command_window::command next{i->payload.size(), i->source, !result.empty()};
    size += next.size;
    lacks_room_ = !window_.has_room(next.size, now_);
    if (lacks_room_ || window_.delays_small_ones(next, now_)
        || (next.has_company && size > max_bytes))
      break;
    send(i, sent);
    window_.sent(i->id, next, i->deadline - now_, now_);
    // Keep the payload, since the leader may refuse the command.
    result.push_back({i->id, i->deadline - now_, i->payload, i->is_operation});
  }
  return result;
}

std::vector<std::pair<request_id, const new_request*>>
open_requests::take_control_requests(leader_of_term to) {
  std::vector<std::pair<request_id, const new_request*>> result;
  while (now_ >= retry_control_requests_at_
         && !waiting_control_requests_.empty()) {
    auto i = waiting_control_requests_.begin();
    send(i, sent_[to]);
    result.emplace_back(i->id, &*i);
  }
  return result;
}

/// Places all commands again: one that comes back is before the others from its
/// source.
void open_requests::place_returned() {
  for (auto* queue : {&small_, &large_})
    while (!queue->empty())
      move(queue->begin(), request_stage::waiting, returned_);
  std::set<uint64_t> has_large;
  while (!returned_.empty()) {
    auto i = returned_.begin();
    if (is_large_command(i->payload.size()))
      has_large.insert(i->source);
    move(i, request_stage::waiting,
         has_large.contains(i->source) ? large_ : small_);
  }
}

void open_requests::refuse_writes(errc code, bool has_reserve) {
  auto needs_space = [&](const request& x) {
    if (is_control_request(x.kind))
      return x.kind == open_kind::change && !x.details->what.dry_run;
    return !has_reserve || x.is_operation || !cfg_.frees_space(x.payload);
  };
  for (auto* queue : {&returned_, &small_, &large_, &waiting_control_requests_})
    for (auto next = queue->begin(); next != queue->end();)
      if (auto i = next++; needs_space(*i))
        finish(i, code);
}

/// Each attempt has a new number, so that answers to earlier ones match nothing.
void open_requests::send(iterator i, request_list& sent) {
  i->id = ++last_id_;
  i->at.sent = now_;
  move(i, request_stage::sent, sent);
}

// -- answers of the leader ----------------------------------------------------

void open_requests::appended(request_id id, errc code, entry_id entry) {
  window_.answered(id, code == errc::none ? entry.index : index_t{});
  window_.done(applied_, now_);
  auto i = take_answer(open_kind::command, id, code);
  if (i && code != errc::none) {
    finish(*i, code);
  } else if (i && entry.index <= applied_) {
    // The entry was applied here before we knew that it is ours, so the state
    // machine's answer is lost.
    finish(*i, errc::outcome_unknown).entry = entry;
  } else if (i && entry.term < applied_term_) {
    finish(*i, errc::no_leader).entry = entry;
  } else if (i) {
    (*i)->entry = entry;
    take_payload(**i);
    await_index(*i, entry.index);
  }
}

/// Returns the request that the leader has answered; empty if it is not open
/// under this number, or if it waits again because the code is `no_leader`.
std::optional<open_requests::iterator>
open_requests::take_answer(open_kind kind, request_id id, errc code) {
  for (auto& [leader, xs] : sent_) {
    auto i = find(xs, id);
    if (!i || (*i)->kind != kind)
      continue;
    if (code != errc::no_leader)
      return i;
    auto& retry_at = is_control_request(kind) ? retry_control_requests_at_
                                              : retry_commands_at_;
    if (retry_at <= now_)
      retry_at = now_ + cfg_.heartbeat_interval / 2;
    take_back(*i);
  }
  return std::nullopt;
}

/// The request had no effect, and waits again.
void open_requests::take_back(iterator i) {
  // It was meant for that leader. The next one might hand back to it.
  if (i->kind == open_kind::transfer && !i->details->successor)
    finish(i, errc::no_leader);
  else
    move(i, request_stage::waiting,
         is_control_request(i->kind) ? waiting_control_requests_ : returned_);
}

// -- changes of leadership ----------------------------------------------------

void open_requests::leader_is(leader_of_term x) {
  leader_ = x;
  lacks_room_ = false;
  retry_commands_at_ = retry_control_requests_at_ = retry_reads_at_ = {};
  open_attempts_.clear();
  for (auto i : all_control_requests())
    settle(i);
}

void open_requests::role_ended() {
  leader_is({});
  refused_up_to({me_, any_term});
  for (auto i : all_control_requests())
    if (i->kind == open_kind::still_leads)
      give_up(i);
}

void open_requests::refused_up_to(leader_of_term last) {
  abandon(last, errc::no_leader);
}

void open_requests::connection_lost(server_id member) {
  abandon({member, any_term}, errc::outcome_unknown);
}

/// Expects no more answers from a member for the terms up to this one.
/// @param fate `no_leader` if the requests that it has not answered had no effect.
void open_requests::abandon(leader_of_term last, errc fate) {
  for (auto& [to, xs] : sent_)
    while (to.leader == last.leader && to.term <= last.term && !xs.empty())
      if (fate == errc::no_leader)
        take_back(xs.begin());
      else
        give_up(xs.begin());
  if (window_to_.leader == last.leader && window_to_.term <= last.term) {
    window_to_ = {};
    lacks_room_ = false;
  }
  if (last.leader == leader_.leader)
    open_attempts_.clear();
  ask_again();
}

// -- applied entries ----------------------------------------------------------

void open_requests::applied(index_t last, std::vector<applied_answer> answers) {
  CAF_RAFT_ASSERT(last >= applied_);
  if (answers.size() < last - applied_)
    skipped_ = last - answers.size();
  applied_ = last;
  window_.done(last, now_);
  finish_applied(answers);
  if (!answers.empty() && answers.back().entry.term > applied_term_)
    finish_overtaken(answers.back().entry.term);
  releases_.forget_up_to(last);
  run_reads();
  settle_control_requests();
}

/// Ends the commands whose index was applied.
void open_requests::finish_applied(std::vector<applied_answer>& answers) {
  auto there = answers.begin();
  while (!appended_.empty() && appended_.front().awaited <= applied_) {
    auto i = appended_.begin();
    auto entry = i->entry;
    while (there != answers.end() && there->entry.index < entry.index)
      ++there;
    if (there == answers.end() || there->entry.index != entry.index) {
      finish(i, errc::outcome_unknown);
    } else if (there->entry.term != entry.term) {
      finish(i, errc::no_leader);
    } else {
      auto& end = finish(i, there->code);
      end.answer = std::move(there->answer);
      end.entry = there->original.index ? there->original : entry;
    }
  }
}

/// Terms never fall within a log, so no entry of an earlier term can follow one that is
/// committed. An idle group would never reach the indexes of such commands.
void open_requests::finish_overtaken(term_t applied) {
  applied_term_ = applied;
  for (auto next = appended_.begin(); next != appended_.end();)
    if (auto i = next++; i->entry.term < applied)
      finish(i, errc::no_leader);
}

// -- deadlines ----------------------------------------------------------------

time_point open_requests::next_deadline() const {
  auto result = std::min(refuse_at(small_), refuse_at(large_));
  if (!deadlines_.empty())
    result = std::min(result, deadlines_.begin()->first);
  auto retry_large_at = large_.empty() ? now_ : window_.pause_end();
  for (auto x : {retry_large_at, retry_commands_at_, retry_control_requests_at_,
                 has_waiting_queries() ? next_attempt_at() : retry_reads_at_})
    if (x > now_)
      result = std::min(result, x);
  return std::min(result, ask_again_at_.value_or(result));
}

/// Returns when to refuse the first command of a queue if there is still no room.
/// The time without a leader does not count: a new window starts small.
time_point open_requests::refuse_at(const request_list& queue) const {
  if (!lacks_room_ || queue.empty())
    return time_point::max();
  auto& first = queue.front();
  return half_time(std::max(first.at.arrived, window_since_), first.deadline);
}

void open_requests::expire(bool gets_entries) {
  auto is_busy = busy_for(now_) >= cfg_.election_timeout;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now_) {
    auto i = deadlines_.begin()->second;
    auto is_late = i->stage == request_stage::running
                   || (i->list == &confirmed_queries_ && gets_entries);
    auto& end = is_late ? finish(i, errc::overloaded) : give_up(i);
    end.is_late_read = is_late;
    end.found_machine_busy = is_busy && !is_control_request(end.kind)
                             && (is_late || end.code == errc::outcome_unknown);
  }
  for (auto* queue : {&small_, &large_})
    while (refuse_at(*queue) <= now_)
      finish(queue->begin(), errc::overloaded);
  if (ask_again_at_ && *ask_again_at_ <= now_)
    ask_again();
}

void open_requests::close() {
  while (!deadlines_.empty())
    give_up(deadlines_.begin()->second).is_ended_by_stop = true;
  ask_again_at_.reset();
}

// -- all requests -------------------------------------------------------------

std::optional<time_point> open_requests::oldest() const {
  std::optional<time_point> result;
  for (auto& [deadline, i] : deadlines_)
    if (!is_control_request(i->kind) && (!result || i->at.arrived < *result))
      result = i->at.arrived;
  return result;
}

/// Answers come in order, so this is nearly always the first request.
/// @pre `xs` is in order of the numbers.
std::optional<open_requests::iterator> open_requests::find(request_list& xs,
                                                           request_id id) {
  if (xs.empty() || xs.back().id < id)
    return std::nullopt;
  auto i = std::find_if(xs.begin(), xs.end(),
                        [id](const request& x) { return x.id >= id; });
  return i->id == id ? std::optional{i} : std::nullopt;
}

/// Moves a request to the end of a list.
void open_requests::move(iterator i, request_stage stage, request_list& to) {
  to.splice(to.end(), *i->list, i);
  i->list = &to;
  i->stage = stage;
}

/// The leader has accepted a command or confirmed a read, which goes on as soon as
/// this index is applied. Its place is nearly always the last.
void open_requests::await_index(iterator i, index_t index) {
  auto is_command = i->kind == open_kind::command;
  auto& to = is_command ? appended_ : confirmed_queries_;
  auto place = to.end();
  while (place != to.begin() && std::prev(place)->awaited > index)
    --place;
  i->awaited = index;
  i->at.accepted = now_;
  move(i, is_command ? request_stage::accepted : request_stage::confirmed, to);
  to.splice(place, to, i);
}

bytes open_requests::take_payload(request& x) {
  bytes_ -= x.payload.size();
  return std::exchange(x.payload, {});
}

/// @returns The result, until the next request ends.
ended_request& open_requests::finish(iterator i, errc code) {
  auto& result = ended_.emplace_back();
  result.kind = i->kind;
  result.code = code;
  result.client = i->client;
  result.entry = i->entry;
  if (is_control_request(i->kind))
    --control_requests_;
  else if (code == errc::none && i->kind == open_kind::command)
    result.times = command_stages(i->at, releases_.find(i->entry.index), now_);
  else if (code == errc::none)
    result.times = query_stages(i->at, now_);
  bytes_ -= i->payload.size();
  deadlines_.erase(i->deadline_place);
  i->list->erase(i);
  return result;
}

/// Ends an unfinished request: as `no_leader` if it certainly changed nothing,
/// else as `outcome_unknown`.
ended_request& open_requests::give_up(iterator i) {
  // Learners are promoted without the client.
  if (i->kind == open_kind::change && i->stage == request_stage::confirmed)
    return finish(i, is_complete(*i) ? errc::none : errc::outcome_unknown);
  auto may_be_done = i->stage == request_stage::sent
                     || i->stage == request_stage::accepted;
  return finish(i, may_be_done ? errc::outcome_unknown : errc::no_leader);
}

} // namespace caf::raft::core

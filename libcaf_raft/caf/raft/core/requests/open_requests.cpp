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
  if (auto code = admit(x); code != errc::none)
    return refuse(x, code);
  auto& queue = queue_for(x);
  auto i = queue.insert(queue.end(), request{std::move(x)});
  i->list = &queue;
  i->deadline_place = deadlines_.emplace_hint(deadlines_.end(), i->deadline, i);
  i->at.arrived = now_;
  bytes_ += i->payload.size();
  if (i->kind == open_kind::local_query)
    i->mode.kind = read_as::kind::local;
  if (is_wish(i->kind)) {
    ++wishes_;
    settle(i);
  } else if (i->kind != open_kind::command
             && i->mode.kind != read_as::kind::linearizable) {
    begin_read(i);
  }
}

errc open_requests::admit(const new_request& x) const {
  if (is_wish(x.kind))
    return errc::none;
  // The state machine gets the payload of a local query at once.
  auto kept = x.kind == open_kind::local_query ? 0 : x.payload.size();
  if (kept > cfg_.max_command_bytes)
    return errc::too_large;
  auto full = size() >= cfg_.max_open_requests
              || bytes_ + kept
                   > std::max(cfg_.max_open_bytes, cfg_.max_command_bytes);
  return full ? errc::overloaded : errc::none;
}

/// Returns the list at whose end a new request waits.
open_requests::request_list& open_requests::queue_for(const new_request& x) {
  if (x.kind == open_kind::who_leads)
    return pending_wishes_;
  if (x.kind != open_kind::command)
    return x.details ? waiting_wishes_ : waiting_queries_;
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
  if (retry_commands_at_ || !has_waiting_commands())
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
open_requests::take_wishes(leader_of_term to) {
  std::vector<std::pair<request_id, const new_request*>> result;
  while (!retry_wishes_at_ && !waiting_wishes_.empty()) {
    auto i = waiting_wishes_.begin();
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
  for (auto* queue : {&returned_, &small_, &large_})
    for (auto next = queue->begin(); next != queue->end();)
      if (auto i = next++;
          !has_reserve || i->is_operation || !cfg_.frees_space(i->payload))
        finish(i, code);
  for (auto next = waiting_wishes_.begin(); next != waiting_wishes_.end();)
    if (auto i = next++;
        i->kind == open_kind::change && !i->details->what.dry_run)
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
  auto found = take_answer(open_kind::command, id, code);
  if (!found)
    return;
  auto i = *found;
  if (code == errc::none)
    i->entry = entry;
  // If the entry was applied here before we knew that it is ours, the state
  // machine's answer is lost.
  if (code != errc::none || entry.index <= applied_) {
    finish(i, code != errc::none ? code : errc::outcome_unknown);
    return;
  }
  i->at.accepted = now_;
  take_payload(*i);
  auto& others = appended_[entry.term];
  auto place = others.end();
  while (place != others.begin() && std::prev(place)->entry > entry)
    --place;
  move(i, request_stage::accepted, others);
  others.splice(place, others, i);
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
    auto& retry_at = is_wish(kind) ? retry_wishes_at_ : retry_commands_at_;
    retry_at = retry_at.value_or(now_ + cfg_.heartbeat_interval / 2);
    take_back(*i);
  }
  return std::nullopt;
}

/// The request had no effect, and waits again.
void open_requests::take_back(iterator i) {
  // It was meant for that leader. The next one might hand back to it.
  if (i->kind == open_kind::transfer && !i->details->successor) {
    finish(i, errc::no_leader);
    return;
  }
  move(i, request_stage::waiting,
       is_wish(i->kind) ? waiting_wishes_ : returned_);
}

// -- changes of leadership ----------------------------------------------------

void open_requests::leader_is(leader_of_term x) {
  leader_ = x;
  lacks_room_ = false;
  retry_commands_at_.reset();
  retry_wishes_at_.reset();
  retry_reads_at_.reset();
  for (auto i : all_wishes())
    settle(i);
}

void open_requests::role_ended() {
  leader_is({});
  refused_up_to({me_, any_term});
  for (auto i : all_wishes())
    if (i->kind == open_kind::still_leads)
      give_up(i);
}

void open_requests::refused_up_to(leader_of_term last) {
  for (auto i : abandon(last))
    take_back(i);
}

void open_requests::connection_lost(server_id member) {
  for (auto i : abandon({member, any_term}))
    give_up(i);
}

/// Expects no more answers from a member for the terms up to this one.
/// @returns The commands and wishes that it has not answered.
std::vector<open_requests::iterator>
open_requests::abandon(leader_of_term last) {
  std::vector<iterator> result;
  for (auto& [to, xs] : sent_)
    if (to.leader == last.leader && to.term <= last.term)
      for (auto i = xs.begin(); i != xs.end(); ++i)
        result.push_back(i);
  if (window_to_.leader == last.leader && window_to_.term <= last.term) {
    window_to_ = {};
    lacks_room_ = false;
  }
  ask_again();
  return result;
}

// -- applied entries ----------------------------------------------------------

void open_requests::applied(index_t last, std::vector<applied_answer> answers) {
  CAF_RAFT_ASSERT(last >= applied_);
  if (answers.size() < last - applied_)
    skipped_ = last - answers.size();
  applied_ = last;
  window_.done(last, now_);
  for (auto i = appended_.begin(); i != appended_.end();) {
    finish_applied(i->second, answers);
    i = i->second.empty() ? appended_.erase(i) : std::next(i);
  }
  releases_.forget_up_to(last);
  run_reads();
  if (!pending_wishes_.empty())
    settle_wishes();
}

/// Ends the commands whose index was applied.
/// @param xs Commands that were appended in one term, in order.
void open_requests::finish_applied(request_list& xs,
                                   std::vector<applied_answer>& answers) {
  auto there = answers.begin();
  while (!xs.empty() && xs.front().entry.index <= applied_) {
    auto entry = xs.front().entry;
    while (there != answers.end() && there->entry.index < entry.index)
      ++there;
    if (there == answers.end() || there->entry.index != entry.index)
      finish(xs.begin(), errc::outcome_unknown);
    else if (there->entry.term != entry.term)
      finish(xs.begin(), errc::no_leader);
    else
      finish_with(xs.begin(), *there);
  }
}

void open_requests::finish_with(iterator i, applied_answer& x) {
  auto& end = finish(i, x.code);
  end.answer = std::move(x.answer);
  if (x.original.index)
    end.entry = x.original;
}

// -- deadlines ----------------------------------------------------------------

time_point open_requests::next_deadline() const {
  auto result = std::min(refuse_at(small_), refuse_at(large_));
  if (!deadlines_.empty())
    result = std::min(result, deadlines_.begin()->first);
  if (!large_.empty() && window_.pause_end() > now_)
    result = std::min(result, window_.pause_end());
  for (auto& x :
       {retry_commands_at_, retry_wishes_at_, retry_reads_at_, ask_again_at_})
    result = std::min(result, x.value_or(result));
  return result;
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
    end.found_machine_busy = is_busy;
  }
  for (auto* queue : {&small_, &large_})
    while (refuse_at(*queue) <= now_)
      finish(queue->begin(), errc::overloaded);
  for (auto* hold : {&retry_commands_at_, &retry_wishes_at_, &retry_reads_at_})
    if (*hold && **hold <= now_)
      hold->reset();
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
  auto look_at = [&](const request_list& xs) {
    auto i = std::ranges::find_if_not(xs, is_wish, &request::kind);
    if (i != xs.end() && (!result || i->at.arrived < *result))
      result = i->at.arrived;
  };
  for (auto* xs : {&returned_, &small_, &large_, &waiting_queries_,
                   &asked_queries_, &confirmed_queries_, &running_queries_})
    look_at(*xs);
  for (auto& [leader, xs] : sent_)
    look_at(xs);
  for (auto& [term, xs] : appended_)
    look_at(xs);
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
  if (is_wish(i->kind))
    --wishes_;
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
  // A committed change is made: learners are promoted without the client.
  if (i->kind == open_kind::change && i->stage == request_stage::confirmed)
    return finish(i, errc::none);
  auto may_be_done = i->stage == request_stage::sent
                     || i->stage == request_stage::accepted;
  return finish(i, may_be_done ? errc::outcome_unknown : errc::no_leader);
}

} // namespace caf::raft::core

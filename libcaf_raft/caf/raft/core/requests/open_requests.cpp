#include "caf/raft/core/requests/open_requests.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/data/large_command.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

namespace caf::raft::core {

open_requests::open_requests(server_id me, const settings& cfg, uint64_t first)
  : me_(me),
    cfg_(cfg),
    last_id_(first) {
  // nop
}

// -- new requests -------------------------------------------------------------

errc open_requests::add_command(size_t client, bytes payload,
                                time_point deadline, uint64_t source) {
  if (auto code = admit(payload.size()); code != errc::none)
    return code;
  auto& queue = queue_for(payload.size(), source);
  add(queue, client, std::move(payload), deadline).source = source;
  return errc::none;
}

errc open_requests::add_query(size_t client, bytes payload,
                              time_point deadline) {
  if (auto code = admit(payload.size()); code != errc::none)
    return code;
  add(waiting_queries_, client, std::move(payload), deadline);
  return errc::none;
}

errc open_requests::add_barrier(size_t client, time_point deadline) {
  auto code = add_query(client, {}, deadline);
  if (code == errc::none)
    waiting_queries_.back().is_barrier = true;
  return code;
}

request_id open_requests::add_local_query(size_t client, time_point deadline) {
  if (admit(0) != errc::none)
    return {};
  auto& query = add(running_queries_, client, {}, deadline);
  query.stage = request_stage::running;
  busy_since_ = busy_since_.value_or(now_);
  return query.id;
}

errc open_requests::admit(size_t size) const {
  if (size > cfg_.max_command_bytes)
    return errc::too_large;
  auto full = by_id_.size() >= cfg_.max_open_requests
              || bytes_ + size
                   > std::max(cfg_.max_open_bytes, cfg_.max_command_bytes);
  return full ? errc::overloaded : errc::none;
}

open_requests::request& open_requests::add(request_list& to, size_t client,
                                           bytes payload, time_point deadline) {
  auto& x = to.emplace_back();
  x.id = ++last_id_;
  x.client = client;
  x.size = payload.size();
  x.payload = std::move(payload);
  x.deadline = deadline;
  x.deadline_place = deadlines_.add(deadline, x.id);
  x.list = &to;
  x.at.arrived = now_;
  bytes_ += x.size;
  by_id_.emplace(x.id, std::prev(to.end()));
  return x;
}

// -- commands to the leader ---------------------------------------------------

std::vector<proposal> open_requests::take_commands(leader_of_term to,
                                                   size_t max_count,
                                                   size_t max_bytes) {
  std::vector<proposal> result;
  if (retry_commands_at_ || !has_waiting_commands())
    return result;
  if (std::exchange(leader_, to) != to)
    pacing_.leader_changed();
  size_t size = 0;
  while (result.size() < max_count) {
    auto* queue = next_queue(result.empty());
    if (queue == nullptr)
      break;
    auto i = queue->begin();
    size += i->size;
    if (!result.empty() && size > max_bytes)
      break;
    // Keep the payload, since the leader may refuse the command.
    result.push_back({i->id, i->deadline - now_, i->payload});
    if (is_large_command(i->size))
      pacing_.sent(i->size);
    i->sent_to = to;
    i->at.sent = now_;
    move(i, request_stage::sent, sent_, sent_.end());
    if (is_forwarded(*i))
      window_to(to.leader).sent(i->size);
  }
  return result;
}

std::vector<ended_request> open_requests::refuse_commands(errc code) {
  std::vector<ended_request> result;
  for (auto* queue : {&small_, &large_})
    while (!queue->empty())
      result.push_back(finish(queue->begin(), code));
  return result;
}

/// Returns the list at whose end a new command waits.
open_requests::request_list& open_requests::queue_for(size_t size,
                                                      uint64_t source) {
  auto is_before = [&](const request& x) { return x.source == source; };
  auto must_queue = is_large_command(size)
                    || std::any_of(large_.begin(), large_.end(), is_before);
  return must_queue ? large_ : small_;
}

/// Returns the list whose first command may be sent now; null if there is none.
/// @param is_first Whether it is the first command of a message.
open_requests::request_list* open_requests::next_queue(bool is_first) {
  is_held_back_ = leader_.leader != me_
                  && !window_to(leader_.leader).has_space();
  if (is_held_back_)
    return nullptr;
  if (!small_.empty()) {
    pacing_.small_sent(small_.front().source, now_);
    return &small_;
  }
  if (large_.empty())
    return nullptr;
  auto& x = large_.front();
  auto may_send = !is_large_command(x.size)
                  || pacing_.may_send(x.size, x.source, is_first, now_);
  return may_send ? &large_ : nullptr;
}

/// Whether this is a large command that the present leader has not finished.
bool open_requests::delays_others(const request& x) const {
  auto is_there = x.stage == request_stage::sent
                  || x.stage == request_stage::appended;
  return is_there && is_large_command(x.size) && x.sent_to == leader_;
}

/// Whether this command is on its way to another member.
bool open_requests::is_forwarded(const request& x) const {
  return x.stage == request_stage::sent && x.sent_to.leader != me_;
}

forwarding_window& open_requests::window_to(server_id member) {
  return windows_.try_emplace(member, cfg_.election_timeout).first->second;
}

// -- commands at the leader ---------------------------------------------------

std::optional<ended_request> open_requests::appended(request_id id, errc code,
                                                     entry_id entry) {
  if (code == errc::no_leader && !retry_commands_at_)
    retry_commands_at_ = now_ + cfg_.heartbeat_interval / 2;
  auto found = by_id_.find(id);
  if (found == by_id_.end() || found->second->stage != request_stage::sent)
    return std::nullopt;
  auto i = found->second;
  // One that is too large may not have left this member.
  if (is_forwarded(*i) && code != errc::too_large)
    window_to(i->sent_to.leader).answered(i->size, i->at.sent, now_);
  if (code == errc::no_leader) {
    take_back(i);
    auto& queue = queue_for(i->size, i->source);
    move(i, request_stage::waiting, queue, queue.end());
    return std::nullopt;
  }
  if (code != errc::none)
    return finish(i, code);
  i->entry = entry;
  i->at.accepted = now_;
  // The entry was applied here before we knew that it is ours, so the state
  // machine's answer is lost.
  if (entry.index <= applied_)
    return finish(i, errc::outcome_unknown);
  if (is_forwarded(*i))
    window_to(i->sent_to.leader).ended(i->size);
  take_payload(*i);
  auto& others = appended_[entry.term];
  auto place = others.end();
  while (place != others.begin() && std::prev(place)->entry > entry)
    --place;
  move(i, request_stage::appended, others, place);
  return std::nullopt;
}

/// The leader did not append this command. It gets a new number, so that
/// answers to the earlier attempt match nothing.
void open_requests::take_back(iterator i) {
  if (delays_others(*i))
    pacing_.refused(i->size);
  if (is_forwarded(*i))
    window_to(i->sent_to.leader).ended(i->size);
  by_id_.erase(i->id);
  deadlines_.cancel(i->deadline_place);
  i->id = ++last_id_;
  i->deadline_place = deadlines_.add(i->deadline, i->id);
  by_id_.emplace(i->id, i);
}

void open_requests::refused_up_to(leader_of_term last) {
  request_list all;
  for (auto next = sent_.begin(); next != sent_.end();) {
    auto i = next++;
    if (i->sent_to.leader == last.leader && i->sent_to.term <= last.term) {
      take_back(i);
      move(i, request_stage::waiting, all, all.end());
    }
  }
  // Place all commands again: one that comes back may be before or after others
  // from its source.
  for (auto* queue : {&small_, &large_})
    while (!queue->empty())
      move(queue->begin(), request_stage::waiting, all, all.end());
  std::set<uint64_t> has_large;
  while (!all.empty()) {
    auto i = all.begin();
    if (is_large_command(i->size))
      has_large.insert(i->source);
    auto& queue = has_large.count(i->source) > 0 ? large_ : small_;
    move(i, request_stage::waiting, queue, queue.end());
  }
  ask_again();
}

void open_requests::role_ended() {
  leader_known();
  refused_up_to({me_, leader_.term});
}

void open_requests::leader_known() {
  is_held_back_ = false;
  retry_commands_at_.reset();
  retry_reads_at_.reset();
}

std::vector<ended_request> open_requests::connection_lost(server_id member) {
  std::vector<ended_request> result;
  for (auto next = sent_.begin(); next != sent_.end();) {
    auto i = next++;
    if (i->sent_to.leader == member)
      result.push_back(give_up(i));
  }
  // The next connection may take another way.
  windows_.erase(member);
  ask_again();
  return result;
}

// -- applied commands ---------------------------------------------------------

std::vector<ended_request>
open_requests::applied(index_t last, std::vector<applied_answer> answers) {
  CAF_RAFT_ASSERT(last >= applied_);
  applied_ = last;
  std::vector<ended_request> result;
  for (auto i = appended_.begin(); i != appended_.end();) {
    finish_applied(i->second, answers, result);
    i = i->second.empty() ? appended_.erase(i) : std::next(i);
  }
  releases_.forget_up_to(last);
  return result;
}

/// Ends the commands whose index was applied.
/// @param xs Commands that were appended in one term, in order.
void open_requests::finish_applied(request_list& xs,
                                   std::vector<applied_answer>& answers,
                                   std::vector<ended_request>& result) {
  auto there = answers.begin();
  while (!xs.empty() && xs.front().entry.index <= applied_) {
    auto entry = xs.front().entry;
    while (there != answers.end() && there->entry.index < entry.index)
      ++there;
    if (there == answers.end() || there->entry.index != entry.index) {
      result.push_back(finish(xs.begin(), errc::outcome_unknown));
    } else if (there->entry.term != entry.term) {
      result.push_back(finish(xs.begin(), errc::no_leader));
    } else {
      result.push_back(finish(xs.begin(), errc::none));
      result.back().answer = std::move(there->answer);
    }
  }
}

// -- read indexes (§6.4) ------------------------------------------------------

request_id open_requests::request_read_index() {
  if (retry_reads_at_)
    return {};
  // Queries leave their list when their time is up.
  if (asked_queries_.empty())
    attempt_state_ = attempt_state::none;
  if (!has_waiting_queries())
    return {};
  newest_attempt_ = ++last_id_;
  attempt_state_ = attempt_state::sent;
  while (!waiting_queries_.empty()) {
    auto i = waiting_queries_.begin();
    i->attempt = newest_attempt_;
    i->at.sent = now_;
    move(i, request_stage::asked, asked_queries_, asked_queries_.end());
  }
  if (!ask_again_at_)
    ask_again_at_ = now_ + cfg_.election_timeout / 2;
  return newest_attempt_;
}

void open_requests::read_confirmed(request_id attempt, errc code,
                                   index_t index) {
  if (code == errc::none) {
    confirm(attempt, index);
  } else if (has_unconfirmed_reads() && attempt == newest_attempt_) {
    if (code == errc::no_leader && !retry_reads_at_)
      retry_reads_at_ = now_ + cfg_.heartbeat_interval / 2;
    ask_again();
  }
  if (!has_unconfirmed_reads())
    ask_again_at_.reset();
}

/// The leader has confirmed this read index for all queries that arrived before
/// an attempt.
void open_requests::confirm(request_id attempt, index_t index) {
  if (attempt > last_id_)
    return;
  auto& to = confirmed_queries_;
  auto place = to.end();
  while (place != to.begin() && std::prev(place)->read_index > index)
    --place;
  while (!asked_queries_.empty() && asked_queries_.front().attempt <= attempt) {
    auto i = asked_queries_.begin();
    i->read_index = index;
    i->at.accepted = now_;
    move(i, request_stage::confirmed, to, place);
  }
  if (asked_queries_.empty())
    attempt_state_ = attempt_state::none;
}

/// The answers to all attempts may be lost.
void open_requests::ask_again() {
  attempt_state_ = asked_queries_.empty() ? attempt_state::none
                                          : attempt_state::lost;
  ask_again_at_.reset();
}

// -- queries that can be answered ---------------------------------------------

std::vector<ended_request> open_requests::take_reached_barriers() {
  std::vector<ended_request> result;
  for (auto i = confirmed_queries_.begin();
       i != confirmed_queries_.end() && i->read_index <= applied_;) {
    auto x = i++;
    if (x->is_barrier)
      result.push_back(finish(x, errc::none));
  }
  return result;
}

std::vector<query_request> open_requests::take_ready_queries() {
  std::vector<query_request> result;
  while (!confirmed_queries_.empty()
         && confirmed_queries_.front().read_index <= applied_) {
    auto i = confirmed_queries_.begin();
    result.push_back({i->id, take_payload(*i)});
    move(i, request_stage::running, running_queries_, running_queries_.end());
    busy_since_ = busy_since_.value_or(now_);
  }
  return result;
}

std::optional<ended_request> open_requests::answered(request_id id) {
  std::optional<ended_request> result;
  auto i = by_id_.find(id);
  if (i != by_id_.end() && i->second->stage == request_stage::running)
    result = finish(i->second, errc::none);
  busy_since_ = running_queries_.empty() ? std::nullopt : std::optional{now_};
  return result;
}

// -- deadlines ----------------------------------------------------------------

std::optional<time_point> open_requests::next_deadline() const {
  auto result = deadlines_.nearest();
  auto pause_end = large_.empty() ? std::nullopt : pacing_.pause_end(now_);
  for (auto& x : {pause_end, retry_commands_at_, retry_reads_at_, ask_again_at_,
                  refuse_at(small_), refuse_at(large_)})
    if (x && (!result || *x < *result))
      result = x;
  return result;
}

/// Returns when to refuse the first command of a queue if it must still wait
/// for other commands on their way to the leader.
std::optional<time_point>
open_requests::refuse_at(const request_list& queue) const {
  if (!is_held_back_ || queue.empty())
    return std::nullopt;
  auto& first = queue.front();
  // The leader needs the other half of the time to append and commit it.
  return first.at.arrived + (first.deadline - first.at.arrived) / 2;
}

std::vector<ended_request> open_requests::expire(time_point now,
                                                 bool gets_entries) {
  now_ = now;
  std::vector<ended_request> result;
  while (auto id = deadlines_.due(now)) {
    auto i = by_id_.at(*id);
    auto is_late = i->stage == request_stage::running
                   || (i->stage == request_stage::confirmed && gets_entries);
    result.push_back(is_late ? finish(i, errc::overloaded) : give_up(i));
    result.back().is_late_read = is_late;
  }
  for (auto* queue : {&small_, &large_})
    for (auto when = refuse_at(*queue); when && *when <= now;
         when = refuse_at(*queue))
      result.push_back(finish(queue->begin(), errc::overloaded));
  for (auto* hold : {&retry_commands_at_, &retry_reads_at_})
    if (*hold && **hold <= now)
      hold->reset();
  if (ask_again_at_ && *ask_again_at_ <= now)
    ask_again();
  return result;
}

std::vector<ended_request> open_requests::close() {
  std::vector<ended_request> result;
  auto give_up_all = [&](request_list& xs) {
    while (!xs.empty())
      result.push_back(give_up(xs.begin()));
  };
  for (auto* xs : {&small_, &large_, &sent_})
    give_up_all(*xs);
  for (auto& [term, xs] : appended_)
    give_up_all(xs);
  for (auto* xs : {&waiting_queries_, &asked_queries_, &confirmed_queries_,
                   &running_queries_})
    give_up_all(*xs);
  attempt_state_ = attempt_state::none;
  ask_again_at_.reset();
  return result;
}

// -- all requests -------------------------------------------------------------

/// Looks only at the first request of each list: they are nearly in order of
/// arrival, and there may be thousands.
std::optional<time_point> open_requests::oldest() const {
  std::optional<time_point> result;
  auto look_at = [&](const request_list& xs) {
    if (!xs.empty() && (!result || xs.front().at.arrived < *result))
      result = xs.front().at.arrived;
  };
  for (auto* xs : {&small_, &large_, &sent_, &waiting_queries_, &asked_queries_,
                   &confirmed_queries_, &running_queries_})
    look_at(*xs);
  for (auto& [term, xs] : appended_)
    look_at(xs);
  return result;
}

void open_requests::move(iterator i, request_stage stage, request_list& to,
                         iterator before) {
  to.splice(before, *i->list, i);
  i->list = &to;
  i->stage = stage;
}

bytes open_requests::take_payload(request& x) {
  bytes_ -= x.payload.size();
  return std::exchange(x.payload, {});
}

ended_request open_requests::finish(iterator i, errc code) {
  ended_request result{i->client, code, i->entry, {}, {}};
  if (code == errc::none)
    result.times = i->entry.index
                     ? command_stages(i->at, releases_.find(i->entry.index),
                                      now_)
                     : query_stages(i->at, now_);
  if (delays_others(*i))
    pacing_.ended(i->size, i->at.sent, now_);
  if (is_forwarded(*i))
    window_to(i->sent_to.leader).ended(i->size);
  bytes_ -= i->payload.size();
  deadlines_.cancel(i->deadline_place);
  by_id_.erase(i->id);
  i->list->erase(i);
  return result;
}

/// Ends an unfinished request: as `no_leader` if it certainly changed nothing,
/// else as `outcome_unknown`.
ended_request open_requests::give_up(iterator i) {
  auto may_be_done = i->stage == request_stage::sent
                     || i->stage == request_stage::appended;
  return finish(i, may_be_done ? errc::outcome_unknown : errc::no_leader);
}

} // namespace caf::raft::core

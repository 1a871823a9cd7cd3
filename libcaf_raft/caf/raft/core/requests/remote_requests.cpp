#include "caf/raft/core/requests/remote_requests.hpp"

#include <algorithm>

namespace caf::raft::core {

namespace {

/// How long a request waits after a member has refused it.
constexpr timespan pause_after_refusal = std::chrono::milliseconds(100);

/// Whether the request was not done and never will be, and another attempt may
/// succeed.
bool is_repeated(errc code) {
  return code == errc::no_leader || code == errc::overloaded
         || code == errc::removed;
}

bool is_write(remote_kind kind) {
  return kind == remote_kind::command || kind == remote_kind::operation;
}

} // namespace

// -- members ------------------------------------------------------------------

void remote_requests::seen(const std::string& member, const remote_answer& view,
                           time_point now) {
  members_[member] = {term_t{view.term}, view.leads, view.leader != 0, now,
                      view.takes_operations};
}

std::vector<remote_requests::ended>
remote_requests::lost(const std::string& member) {
  members_.erase(member);
  std::vector<ended> result;
  // `give_up` erases the request.
  for (auto i = open_.begin(); i != open_.end();) {
    auto& [id, x] = *i++;
    if (x.sent_to == member && is_write(x.kind))
      result.push_back(give_up(id));
    else if (x.sent_to == member)
      wait_again(id, time_point{});
  }
  return result;
}

/// Returns the leader of the newest term that is known, or else a member that
/// follows it. Null if no member has a leader.
const std::string* remote_requests::best_member(time_point now,
                                                remote_kind kind) const {
  const std::string* result = nullptr;
  std::pair<term_t, bool> best;
  for (auto& [address, x] : members_) {
    // Feeds came with operations: members with 0.1.0 answer neither.
    if (!x.has_leader || is_silent(address, now)
        || (kind == remote_kind::feed && !x.takes_operations))
      continue;
    std::pair rank{x.term, x.leads};
    if (result == nullptr || rank > best) {
      result = &address;
      best = rank;
    }
  }
  return result;
}

bool remote_requests::is_silent(const std::string& member,
                                time_point now) const {
  auto i = members_.find(member);
  return i == members_.end() || now - i->second.heard >= max_silence;
}

// -- requests -----------------------------------------------------------------

request_id remote_requests::add(remote_kind kind, bytes payload,
                                time_point deadline,
                                const read_as::mode& mode) {
  auto size = payload.size();
  auto is_full = open_.size() >= max_open
                 || (!open_.empty() && bytes_ + size > max_open_bytes);
  if (is_full)
    return {};
  auto id = ++last_;
  open_[id] = {kind, std::move(payload), deadline};
  if (mode.kind != read_as::kind::linearizable)
    open_[id].mode = mode;
  deadlines_.emplace(deadline, id);
  bytes_ += size;
  waiting_.insert(id);
  return id;
}

std::vector<remote_requests::ended>
remote_requests::refuse_operations(time_point now) {
  std::vector<ended> result;
  auto* member = waiting_.empty() ? nullptr : best_member(now);
  if (member == nullptr || members_.at(*member).takes_operations)
    return result;
  for (auto id : waiting_)
    if (open_.at(id).kind == remote_kind::operation)
      result.push_back({id, errc::update_pending});
  for (auto& x : result)
    erase(x.request);
  return result;
}

std::vector<remote_requests::order> remote_requests::take(time_point now) {
  std::vector<order> result;
  auto* best = best_member(now);
  if (best == nullptr)
    return result;
  for (auto i = waiting_.begin(); i != waiting_.end();) {
    auto& x = open_.at(*i);
    auto* member = x.kind == remote_kind::feed ? best_member(now, x.kind)
                                               : best;
    if (member == nullptr || x.not_before > now || x.deadline <= now) {
      ++i;
      continue;
    }
    x.sent_to = *member;
    x.sent_at = now;
    x.attempts.push_back(++last_attempt_);
    attempts_[last_attempt_] = *i;
    // The member should answer first, since it knows more.
    auto time_left = (x.deadline - now) * 7 / 8;
    result.push_back({*member,
                      {last_attempt_.value, x.kind, x.payload,
                       std::max(time_left, timespan{1}).count()}});
    result.back().content.mode = x.mode;
    i = waiting_.erase(i);
  }
  return result;
}

request_id remote_requests::answered(attempt_id attempt, errc code,
                                     time_point now) {
  auto i = attempts_.find(attempt);
  if (i == attempts_.end())
    return {};
  auto id = i->second;
  auto& x = open_.at(id);
  // Another attempt would have less time than this one, and keep the state
  // machine busy once more.
  auto is_too_slow = !is_write(x.kind) && code == errc::overloaded
                     && now - x.sent_at > x.deadline - now;
  if (!is_repeated(code) || is_too_slow) {
    erase(id);
    return id;
  }
  if (x.sent_to.empty() || x.attempts.back() != attempt)
    return {};
  // Ask another member, or wait until this one is looked at again.
  if (auto member = members_.find(x.sent_to);
      member != members_.end() && code != errc::overloaded)
    member->second.has_leader = false;
  forget_attempts(x);
  wait_again(id, now + pause_after_refusal);
  return {};
}

void remote_requests::wait_again(request_id id, time_point not_before) {
  auto& x = open_.at(id);
  x.sent_to.clear();
  x.not_before = not_before;
  waiting_.insert(id);
}

void remote_requests::forget_attempts(request& x) {
  for (auto attempt : x.attempts)
    attempts_.erase(attempt);
  x.attempts.clear();
}

// -- the end of requests ------------------------------------------------------

std::vector<remote_requests::ended> remote_requests::expire(time_point now) {
  std::vector<ended> result;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now)
    result.push_back(give_up(deadlines_.begin()->second));
  for (auto& [id, x] : open_)
    if (!x.sent_to.empty() && !is_write(x.kind) && is_silent(x.sent_to, now))
      wait_again(id, time_point{});
  return result;
}

std::vector<remote_requests::ended> remote_requests::close() {
  std::vector<ended> result;
  while (!open_.empty())
    result.push_back(give_up(open_.begin()->first));
  return result;
}

remote_requests::ended remote_requests::give_up(request_id id) {
  auto& x = open_.at(id);
  auto may_be_done = is_write(x.kind) && !x.sent_to.empty();
  erase(id);
  return {id, may_be_done ? errc::outcome_unknown : errc::no_leader};
}

void remote_requests::erase(request_id id) {
  auto i = open_.find(id);
  auto& x = i->second;
  forget_attempts(x);
  waiting_.erase(id);
  deadlines_.erase({x.deadline, id});
  bytes_ -= x.payload.size();
  open_.erase(i);
}

std::optional<time_point> remote_requests::next_deadline(time_point now) const {
  if (deadlines_.empty())
    return std::nullopt;
  auto result = deadlines_.begin()->first;
  for (auto id : waiting_)
    if (auto& x = open_.at(id); x.not_before > now)
      result = std::min(result, x.not_before);
  return result;
}

} // namespace caf::raft::core

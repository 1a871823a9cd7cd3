#include "caf/raft/core/requests/remote_requests.hpp"

#include "caf/raft/settings.hpp"

#include <algorithm>
#include <tuple>

namespace caf::raft::core {

namespace {

/// How long a request waits after a member has refused it.
constexpr timespan pause_after_refusal = std::chrono::milliseconds(100);

/// How long a request waits for a better member than one that applies nothing.
constexpr timespan time_for_other_members = std::chrono::milliseconds(600);

/// Whether the request was not done and never will be, and another attempt may
/// succeed.
bool is_repeated(errc code) {
  return code == errc::no_leader || code == errc::overloaded
         || code == errc::removed;
}

bool is_write(const remote_request& x) {
  return raft::is_write(x.kind);
}

} // namespace

// -- members ------------------------------------------------------------------

void remote_requests::seen(const std::string& member, const remote_answer& view,
                           time_point now) {
  members_[member] = {view, now, view.applies_nothing()};
}

void remote_requests::lost(const std::string& member) {
  members_.erase(member);
  // `give_up` erases the request.
  for (auto i = open_.begin(); i != open_.end();) {
    auto& [id, x] = *i++;
    if (x.sent_to == member && is_write(x.content))
      give_up(id);
    else if (x.sent_to == member)
      wait_again(id);
  }
}

/// Returns the leader of the newest term that is known, or else a member that
/// follows it; any that applies commands before all others. Null if no member has a leader.
const std::string* remote_requests::best_member(time_point now) const {
  const std::string* result = nullptr;
  std::tuple<bool, uint64_t, bool> best;
  for (auto& [address, x] : members_) {
    if (x.told.leader == 0 || is_silent(address, now))
      continue;
    std::tuple rank{!x.applies_nothing, x.told.term, x.told.leads};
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

void remote_requests::add(size_t client, remote_request content,
                          time_point deadline) {
  auto id = ++last_;
  auto size = content.payload.size();
  bytes_ += size;
  open_[id] = {client, std::move(content), deadline};
  waiting_.insert(id);
  next_deadline_ = std::min(next_deadline_, deadline);
  if (size > largest_command)
    finish(id, errc::too_large,
           "the request is larger than any member accepts");
  else if (open_.size() > max_open
           || (open_.size() > 1 && bytes_ > max_open_bytes))
    finish(id, errc::overloaded,
           "too many requests are waiting in this process");
}

remote_requests::orders remote_requests::take(time_point now) {
  auto* best = waiting_.empty() ? nullptr : best_member(now);
  if (best == nullptr)
    return {};
  orders result{*best, {}};
  result.all.reserve(waiting_.size());
  auto applies_nothing = members_.at(*best).applies_nothing;
  for (auto i = waiting_.begin(); i != waiting_.end();) {
    auto id = *i++;
    auto& x = open_.at(id);
    if (applies_nothing && awaits_other_members(x, now))
      continue;
    if (x.not_before <= now && now < x.deadline) {
      waiting_.erase(id);
      x.sent_to = *best;
      x.sent_at = now;
      x.attempts.push_back(++last_attempt_);
      attempts_[last_attempt_] = id;
      x.content.id = last_attempt_.value;
      // The member should answer first, since it knows more.
      auto time_left = (x.deadline - now) * 7 / 8;
      x.content.time_left = std::max(time_left, timespan{1}).count();
      result.all.push_back(x.content);
    }
  }
  return result;
}

void remote_requests::answered(remote_answer answer, time_point now) {
  attempt_id attempt{answer.id};
  auto i = attempts_.find(attempt);
  if (i == attempts_.end())
    return;
  auto id = i->second;
  auto& x = open_.at(id);
  // Another attempt would have less time than this one, and keep the state
  // machine busy once more.
  auto is_too_slow = !is_write(x.content) && answer.code == errc::overloaded
                     && now - x.sent_at > x.deadline - now;
  // The member has halted since it was probed, and the others may not have.
  auto is_halted = answer.code == errc::machine_failed
                   && awaits_other_members(x, x.sent_at);
  if ((!is_repeated(answer.code) && !is_halted) || is_too_slow) {
    auto& end = finish(id, answer.code, std::move(answer.text));
    end.entry = {term_t{answer.term}, index_t{answer.index}};
    end.answer = std::move(answer.content);
    if (answer.kind == remote_kind::local_query)
      end.stamp.kind = read_as::kind::local;
    end.stamp = answer.stamp.value_or(end.stamp);
  } else if (!x.sent_to.empty() && x.attempts.back() == attempt) {
    // Ask another member, or wait until this one is probed again.
    auto member = members_.find(x.sent_to);
    if (member != members_.end() && is_halted)
      member->second.applies_nothing = true;
    else if (member != members_.end() && answer.code != errc::overloaded)
      member->second.told.leader = 0;
    if (answer.code == errc::overloaded)
      x.overload = std::move(answer.text);
    forget_attempts(x);
    x.not_before = now + pause_after_refusal;
    next_deadline_ = std::min(next_deadline_, x.not_before);
    wait_again(id);
  }
}

/// The first call begins the wait.
bool remote_requests::awaits_other_members(request& x, time_point now) {
  if (!x.takes_any_at) {
    x.takes_any_at = now
                     + std::min(time_for_other_members, (x.deadline - now) / 2);
    next_deadline_ = std::min(next_deadline_, *x.takes_any_at);
  }
  return now < *x.takes_any_at;
}

void remote_requests::wait_again(request_id id) {
  open_.at(id).sent_to.clear();
  waiting_.insert(id);
}

void remote_requests::forget_attempts(request& x) {
  for (auto attempt : x.attempts)
    attempts_.erase(attempt);
  x.attempts.clear();
}

// -- the end of requests ------------------------------------------------------

void remote_requests::expire(time_point now) {
  next_deadline_ = time_point::max();
  // `give_up` erases the request.
  for (auto i = open_.begin(); i != open_.end();) {
    auto& [id, x] = *i++;
    if (x.deadline <= now) {
      give_up(id);
      continue;
    }
    if (!x.sent_to.empty() && !is_write(x.content) && is_silent(x.sent_to, now))
      wait_again(id);
    auto pause_end = x.not_before > now ? x.not_before : x.deadline;
    next_deadline_ = std::min({next_deadline_, x.deadline, pause_end});
    if (x.takes_any_at > now)
      next_deadline_ = std::min(next_deadline_, *x.takes_any_at);
  }
}

void remote_requests::refuse_all(errc code, const std::string& text) {
  while (!waiting_.empty())
    finish(*waiting_.begin(), code, text);
}

std::vector<std::pair<size_t, remote_request>> remote_requests::take_back(
  const std::function<bool(size_t, remote_kind)>& is_wanted) {
  std::vector<std::pair<size_t, remote_request>> result;
  for (auto i = open_.begin(); i != open_.end();) {
    auto& [id, x] = *i++;
    auto may_be_done = is_write(x.content) && !x.sent_to.empty();
    if (!may_be_done && is_wanted(x.client, x.content.kind)) {
      result.emplace_back(x.client, x.content);
      finish(id, errc::none, {});
      ended_.pop_back();
    }
  }
  return result;
}

/// Ends a request for which there is no answer.
void remote_requests::give_up(request_id id) {
  if (auto& x = open_.at(id); is_write(x.content) && !x.sent_to.empty())
    finish(id, errc::outcome_unknown,
           "the member that had the request did not answer; it may or may not "
           "have been executed");
  else if (x.overload)
    finish(id, errc::overloaded, *x.overload);
  else
    finish(id, errc::no_leader, {});
}

/// @returns The result, until the next request ends.
ended_request& remote_requests::finish(request_id id, errc code,
                                       std::string text) {
  auto x = std::move(open_.extract(id).mapped());
  forget_attempts(x);
  waiting_.erase(id);
  bytes_ -= x.content.payload.size();
  return ended_.emplace_back(
    ended_request{.code = code, .client = x.client, .text = std::move(text)});
}

} // namespace caf::raft::core

#include "caf/raft/server/snapshot_scheduler.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace caf::raft {

namespace {

/// How soon a failed snapshot is tried again. Retries continue while nothing
/// can be written, since a snapshot frees space in the log.
constexpr auto snapshot_retry_interval = std::chrono::seconds(10);

} // namespace

// -- the newest snapshot on this member's disk --------------------------------

bool snapshot_scheduler::stored(const snapshot_head_ptr& head, time_point now) {
  if (newest_ && head->last.index < newest_->last.index)
    return false;
  newest_ = head;
  stored_at_ = now;
  return true;
}

snapshot_status snapshot_scheduler::describe(time_point now) const {
  auto result = history_;
  if (newest_)
    result.size = newest_->size;
  if (newest_ && stored_at_)
    result.age = now - *stored_at_;
  return result;
}

// -- taking snapshots ---------------------------------------------------------

void snapshot_scheduler::add(const request_snapshot& msg, time_point deadline) {
  waiters_.push_back({msg.id, msg.reply_to, deadline});
}

bool snapshot_scheduler::is_due(time_point now) const {
  if (under_way_)
    return false;
  if (!waiters_.empty())
    return true;
  if (retry_at_)
    return now >= *retry_at_;
  return retention_.is_due(cfg_);
}

void snapshot_scheduler::begun(time_point now) {
  under_way_ = true;
  begun_at_ = now;
  retry_at_.reset();
  retention_.begun();
}

void snapshot_scheduler::ended(const result_of<snapshot_head>& result,
                               time_point now) {
  under_way_ = false;
  if (result) {
    ++history_.taken;
    history_.last_duration = now - begun_at_;
    have(*result);
    answer_all(errc::none, result->last, {});
    return;
  }
  auto& reason = result.error();
  if (reason.code != errc::rejected) {
    retry_at_ = now + snapshot_retry_interval;
    problem_ = reason.text;
    ++history_.failed;
  }
  answer_all(reason.code, {}, reason.text);
}

void snapshot_scheduler::have(const snapshot_head& head) {
  problem_.clear();
  retention_.taken(head.size);
  if (!head.is_of_first_release)
    answer_all(errc::none, head.last, {});
}

std::optional<time_point> snapshot_scheduler::next_deadline() const {
  auto result = under_way_ ? std::nullopt : retry_at_;
  for (auto& x : waiters_)
    if (!result || x.deadline < *result)
      result = x.deadline;
  return result;
}

void snapshot_scheduler::expire(time_point now) {
  std::erase_if(waiters_, [&](const waiter& x) {
    if (x.deadline > now)
      return false;
    post(self_, x.reply_to,
         outcome{x.id,
                 errc::outcome_unknown,
                 {},
                 {},
                 "the snapshot was not durable in time; it may still complete",
                 {}});
    return true;
  });
}

void snapshot_scheduler::close() {
  answer_all(errc::rejected, {}, "this member is stopping");
}

void snapshot_scheduler::answer_all(errc code, entry_id entry,
                                    const std::string& text) {
  for (auto& x : std::exchange(waiters_, {}))
    post(self_, x.reply_to, outcome{x.id, code, {}, entry, text, {}});
}

} // namespace caf::raft

#include "caf/raft/server/snapshot_scheduler.hpp"

#include <chrono>
#include <memory>
#include <utility>

namespace caf::raft {

namespace {

/// How soon a failed snapshot is tried again. Retries continue while nothing
/// can be written, since a snapshot frees space in the log.
constexpr auto snapshot_retry_interval = std::chrono::seconds(10);

} // namespace

// -- the newest snapshot on this member's disk --------------------------------

void snapshot_scheduler::recovered(const std::optional<snapshot_head>& newest,
                                   std::optional<timespan> age) {
  is_recovered_ = true;
  if (newest)
    newest_ = std::make_shared<const snapshot_head>(*newest);
  if (age)
    stored_at_ = now(self_) - *age;
}

bool snapshot_scheduler::stored(const snapshot_head& head) {
  if (newest_ && head.last.index < newest_->last.index)
    return false;
  newest_ = std::make_shared<const snapshot_head>(head);
  stored_at_ = now(self_);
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
  wake_at(self_, deadline, snapshot_wake{});
}

bool snapshot_scheduler::begin_if_due(bool is_log_long) {
  auto is_due = retry_at_ ? now(self_) >= *retry_at_ : is_log_long;
  if (is_under_way() || (waiters_.empty() && !is_due))
    return false;
  begun_at_ = now(self_);
  retry_at_.reset();
  return true;
}

void snapshot_scheduler::ended(const result_of<snapshot_head>& result) {
  auto begun_at = std::exchange(begun_at_, std::nullopt);
  if (result) {
    ++history_.taken;
    history_.last_duration = now(self_) - begun_at.value_or(now(self_));
    return have(*result);
  }
  auto& reason = result.error();
  if (reason.code != errc::rejected) {
    retry_at_ = now(self_) + snapshot_retry_interval;
    wake_at(self_, *retry_at_, snapshot_wake{});
    problem_ = reason.text;
    ++history_.failed;
  }
  answer({.id = {}, .code = reason.code, .text = reason.text});
}

void snapshot_scheduler::have(const snapshot_head& head) {
  problem_.clear();
  if (!head.is_of_first_release)
    answer({.id = {}, .entry = head.last});
}

void snapshot_scheduler::expire() {
  auto* text = "the snapshot was not durable in time; it may still complete";
  answer({.id = {}, .code = errc::outcome_unknown, .text = text}, now(self_));
}

void snapshot_scheduler::close() {
  answer({.id = {}, .code = errc::rejected, .text = "this member is stopping"});
}

void snapshot_scheduler::answer(outcome result, time_point up_to) {
  std::erase_if(waiters_, [&](const waiter& x) {
    if (x.deadline > up_to)
      return false;
    result.id = x.id;
    post(self_, x.reply_to, result);
    return true;
  });
}

} // namespace caf::raft

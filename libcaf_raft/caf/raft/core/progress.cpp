#include "caf/raft/core/progress.hpp"

#include "caf/raft/assert.hpp"

#include <algorithm>

namespace caf::raft::core {

progress::progress(index_t next, time_point now)
  : next_(next),
    last_heard_(now) {
  CAF_RAFT_ASSERT(next > index_t{});
}

void progress::heard(time_point now) {
  last_heard_ = std::max(last_heard_, now);
}

void progress::asked(round_t round) {
  if (!inflight_.empty() && !inflight_.front().is_read && !wait_.heartbeat)
    wait_.heartbeat = round;
}

void progress::answered(round_t round, time_point now) {
  if (wait_.heartbeat && round >= wait_.heartbeat && !wait_.arrived)
    wait_.arrived = now;
}

bool progress::has_window(const settings& cfg) const {
  if (inflight_.empty())
    return state_ != state_t::snapshot;
  return state_ == state_t::replicate && !stores_nothing_
         && inflight_.size() < cfg.max_inflight_messages
         && inflight_bytes_ < cfg.max_inflight_bytes;
}

bool progress::may_send(size_t bytes, const settings& cfg) const {
  return has_window(cfg)
         && (inflight_.empty()
             || inflight_bytes_ + bytes <= cfg.max_inflight_bytes);
}

std::optional<time_point> progress::newest_sent() const {
  if (inflight_.empty())
    return std::nullopt;
  return inflight_.back().at;
}

std::optional<time_point> progress::sent_at(index_t index) const {
  std::optional<time_point> result;
  for (auto& x : inflight_) {
    if (x.last > index + 1)
      break;
    result = x.at;
  }
  return result;
}

void progress::sent(index_t last, size_t bytes, time_point now) {
  CAF_RAFT_ASSERT(state_ != state_t::snapshot);
  CAF_RAFT_ASSERT(last >= next_);
  CAF_RAFT_ASSERT(inflight_.empty() || state_ == state_t::replicate);
  inflight_.push_back({next_, last, bytes, now});
  await_answer(now);
  inflight_bytes_ += bytes;
  asks_ = false;
  // `next_index` stays at a probe until it is answered: it may be refused.
  if (state_ == state_t::replicate)
    next_ = last;
}

void progress::await_answer(time_point now) {
  if (inflight_.size() == 1)
    wait_ = {.since = now};
  if (!silent_since_)
    silent_since_ = now;
}

void progress::delay_send() {
  if (!inflight_.empty())
    inflight_.back().is_read = true;
}

bool progress::sent_after_delay(index_t first, index_t last, time_point now) {
  if (inflight_.empty() || inflight_.back().first != first
      || inflight_.back().last != last)
    return false;
  inflight_.back().is_read = false;
  await_answer(now);
  return true;
}

void progress::sent_less(index_t first, index_t sent_last, index_t last) {
  CAF_RAFT_ASSERT(last >= first);
  if (inflight_.empty() || inflight_.back().first != first
      || inflight_.back().last != sent_last || last >= sent_last)
    return;
  inflight_.back().last = last;
  if (last == first || last <= match_ + 1) {
    inflight_bytes_ -= inflight_.back().bytes;
    inflight_.pop_back();
  }
  if (state_ == state_t::replicate)
    next_ = std::max(last, match_ + 1);
}

bool progress::acknowledged(index_t index, time_point now) {
  heard(now);
  while (!inflight_.empty() && inflight_.front().last <= index + 1) {
    inflight_bytes_ -= inflight_.front().bytes;
    inflight_.pop_front();
  }
  auto moved = index > match_;
  // The answer to a question says nothing about the speed of the disk.
  if (silent_since_ && (moved || !stores_nothing_))
    longest_silence_ = std::max(now - *silent_since_, longest_silence_ * 7 / 8);
  silent_since_ = inflight_.empty() ? std::nullopt : std::optional{now};
  wait_ = {.since = now};
  match_ = std::max(match_, index);
  stores_nothing_ = stores_nothing_ && !moved;
  // The logs match up to the start of the probe, so it will be accepted, or
  // was. Its entries need not be sent again.
  if (match_ + 1 >= next_) {
    state_ = state_t::replicate;
    asks_ = false;
    if (!inflight_.empty())
      next_ = inflight_.back().last;
  }
  next_ = std::max(next_, match_ + 1);
  return moved;
}

void progress::refused(index_t rejected, index_t next) {
  auto is_answer = [&](const sent_message& x) {
    return x.first == rejected + 1;
  };
  if (rejected <= match_
      || (rejected + 1 != asked_about_
          && std::none_of(inflight_.begin(), inflight_.end(), is_answer)))
    return;
  forget_inflight();
  silent_since_.reset();
  state_ = state_t::probe;
  next_ = std::max(std::min(next, rejected), match_ + 1);
}

void progress::reset() {
  silent_since_.reset();
  stores_nothing_ = false;
  send_again(meets() ? match_ : next_ - 1);
}

void progress::send_again(index_t index) {
  forget_inflight();
  if (state_ == state_t::snapshot)
    return;
  next_ = std::max(index, match_) + 1;
  state_ = state_t::probe;
}

bool progress::stalled(time_point now, timespan limit) const {
  auto patience = std::clamp(2 * longest_silence_, limit, 8 * limit);
  return !inflight_.empty() && now - wait_.since > patience && wait_.arrived
         && now - *wait_.arrived > limit / 4;
}

void progress::ask() {
  if (inflight_.empty())
    return;
  next_ = std::max(next_, inflight_.back().last);
  auto oldest = asked_about_ > match_ + 1 ? asked_about_
                                          : inflight_.front().first;
  forget_inflight();
  asked_about_ = oldest;
  state_ = state_t::probe;
  asks_ = true;
  stores_nothing_ = true;
}

void progress::needs_snapshot() {
  forget_inflight();
  state_ = state_t::snapshot;
}

void progress::forget_inflight() {
  inflight_.clear();
  inflight_bytes_ = 0;
  asks_ = false;
  asked_about_ = {};
}

void catch_up::progressed(index_t match, index_t last, time_point now,
                          timespan limit) {
  if (match < target_)
    return;
  ready_ = match == last || now - begun_ < limit;
  if (ready_)
    too_slow_ = false;
  else if (round_ == max_rounds)
    too_slow_ = true;
  round_ = ready_ || round_ == max_rounds ? 1 : round_ + 1;
  target_ = last;
  begun_ = now;
}

} // namespace caf::raft::core

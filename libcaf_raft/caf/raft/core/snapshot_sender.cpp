#include "caf/raft/core/snapshot_sender.hpp"

#include "caf/raft/assert.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::core {

snapshot_sender::snapshot_sender(snapshot_head_ptr snapshot, time_point now)
  : head_(std::move(snapshot)),
    last_sign_(now),
    last_progress_(now),
    allowed_(now) {
  CAF_RAFT_ASSERT(head_ != nullptr);
}

std::optional<uint64_t> snapshot_sender::next_question(time_point now,
                                                       const settings& cfg) {
  // After an election timeout without an answer, messages may be lost, or the
  // follower is installing the snapshot.
  auto is_silent = now - last_sign_ >= cfg.election_timeout;
  if ((known_ && !is_silent)
      || (asked_ && now - *asked_ < cfg.election_timeout))
    return std::nullopt;
  asked_ = now;
  questions_.try_emplace(next_to_send_, ++last_question_);
  return last_question_;
}

std::optional<uint64_t> snapshot_sender::next_chunk(time_point now,
                                                    const settings& cfg) {
  if (!due(cfg) || now < allowed_)
    return std::nullopt;
  allowed_ = now;
  if (auto rate = static_cast<double>(cfg.snapshot_bytes_per_second);
      rate > 0) {
    auto size = static_cast<double>(head_->size_of_chunk(next_));
    allowed_ += timespan{static_cast<timespan::rep>(size * 1e9 / rate)};
  }
  return next_++;
}

std::optional<time_point> snapshot_sender::due(const settings& cfg) const {
  if (!known_ || next_ >= head_->chunks()
      || next_ >= stored_ + cfg.snapshot_window)
    return std::nullopt;
  return allowed_;
}

bool snapshot_sender::is_next_to_send(uint64_t number) {
  if (!known_ || number != next_to_send_)
    return false;
  ++next_to_send_;
  return true;
}

bool snapshot_sender::on_result(uint64_t next, uint64_t question,
                                time_point now) {
  if (next > head_->chunks())
    return false;
  last_sign_ = now;
  if (next > stored_) {
    last_progress_ = now;
    is_refused_ = false;
  }
  // The answer may show that we were wrong about the chunks on their way, or did
  // not know.
  auto shows_loss = [&](auto& x) {
    auto [sent, first_question] = x;
    return first_question <= question && (!known_ || next < sent);
  };
  if (std::ranges::any_of(questions_, shows_loss))
    continue_at(next);
  // The answer to something that was sent before a disk was full, or on an
  // earlier connection.
  if (!known_)
    return true;
  asked_.reset();
  // A smaller number than before is from an answer that was overtaken.
  stored_ = std::max(stored_, next);
  next_ = std::max(next_, stored_);
  next_to_send_ = std::max(next_to_send_, stored_);
  questions_.erase(questions_.begin(), questions_.upper_bound(stored_));
  return true;
}

/// The follower has the chunks before `next`, and no other one is on its way.
void snapshot_sender::continue_at(uint64_t next) {
  known_ = true;
  stored_ = next;
  next_ = next;
  next_to_send_ = next;
  questions_.clear();
}

void snapshot_sender::on_disk_full(time_point now) {
  is_refused_ = true;
  last_sign_ = now;
  on_reset();
  // Ask again after the usual time.
  asked_ = now;
}

void snapshot_sender::on_reset() {
  continue_at(stored_);
  known_ = false;
  asked_.reset();
}

} // namespace caf::raft::core

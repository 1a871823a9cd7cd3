#include "caf/raft/core/disk_writes.hpp"

#include "caf/raft/assert.hpp"

#include <algorithm>

namespace caf::raft::core {

namespace {

/// Room for more than ten thousand small commands.
constexpr size_t kept_for_freeing = 3 << 19;

/// Even slow disks are this fast.
timespan time_to_write(size_t bytes) {
  constexpr size_t bytes_per_ms = (8 << 20) / 1000;
  return std::chrono::milliseconds(bytes / bytes_per_ms);
}

} // namespace

void disk_writes::busy_with(size_t bytes, time_point now) {
  // Earlier ones are done by now.
  busy_until_ = std::max(busy_until_, now + time_to_write(bytes));
}

void disk_writes::sent(write_id number, size_t bytes, time_point now) {
  CAF_RAFT_ASSERT(number > newest_);
  newest_ = number;
  underway_.push_back({number, bytes, now});
  underway_bytes_ += bytes;
}

void disk_writes::stored(const durable<write_id>& up_to, time_point now) {
  while (!underway_.empty() && underway_.front().number <= *up_to) {
    underway_bytes_ -= underway_.front().bytes;
    underway_.pop_front();
    progressed_ = now;
  }
}

size_t disk_writes::room() const {
  return free_ - std::min(free_, underway_bytes_);
}

bool disk_writes::admits(bytes_view command, size_t bytes, bool is_full,
                         const settings& cfg) const {
  if (bytes > room())
    return false;
  auto is_last = is_full || room() - bytes < kept_for_freeing;
  return !is_last || !cfg.frees_space
         || (!command.empty() && cfg.frees_space(command));
}

std::optional<timespan> disk_writes::waits(time_point now) const {
  if (underway_.empty())
    return std::nullopt;
  return now - std::max(progressed_, underway_.front().sent);
}

bool disk_writes::is_stuck(time_point now, const settings& cfg) const {
  auto first = std::find_if(underway_.begin(), underway_.end(),
                            [](auto& x) { return x.bytes > 0; });
  if (first == underway_.end())
    return false;
  auto since = std::max(progressed_, first->sent);
  // Entries that arrive while the disk hangs do not extend the time.
  size_t bytes = 0;
  for (auto& x : underway_)
    if (x.sent <= since + cfg.heartbeat_interval)
      bytes += x.bytes;
  auto due = std::max(busy_until_, since + time_to_write(bytes));
  return now >= due + cfg.election_timeout;
}

} // namespace caf::raft::core

#include "kvnode/store/history_rule.hpp"

#include <algorithm>

namespace kvnode {

namespace {

constexpr int notes_per_delay = 30;

/// A compaction by size leaves this part of the limit free, so that it is not
/// repeated after each write.
constexpr uint64_t spare_part = 64;

/// One compaction by size frees no more, since the store does nothing else meanwhile.
constexpr size_t most_freed_changes = 500'000;

/// About the size of a change beside the value that it has replaced.
constexpr uint64_t change_overhead = 48;

/// Returns the revision from which on the history fits into a limit, but none after
/// `last`. Zero if it fits now.
version_t revision_to_fit(const change_source& changes, uint64_t bytes,
                          uint64_t limit, version_t last) {
  auto at = changes.present().compacted;
  if (bytes <= limit || at >= last)
    return {};
  auto excess = bytes - limit + limit / spare_part;
  uint64_t freed = 0;
  size_t count = 0;
  auto each = [&](const stored_key_change& x) {
    at = x.now.modified;
    freed += change_overhead + x.before.value.size
             + (x.is_delete() ? x.now.key.size() : 0);
    ++count;
  };
  auto go_on = [&] {
    return freed < excess && count < most_freed_changes && at < last;
  };
  auto done = changes.read(at, each, go_on);
  return done.compacted ? version_t{} : std::min(done.next, last);
}

} // namespace

void delayed_revision::note(raft::time_point now, version_t newest) {
  if (!periods_.empty() && now <= periods_.back().end)
    periods_.back().newest = newest;
  else
    periods_.push_back({now + delay_ / notes_per_delay, newest});
  while (!periods_.empty() && periods_.front().end + delay_ <= now) {
    ripe_ = periods_.front().newest;
    periods_.pop_front();
  }
}

history_rule::history_rule(history_limits limits)
  : bytes_(limits.bytes),
    old_(limits.age) {
  // nop
}

void history_rule::note(raft::time_point now, version_t newest) {
  old_.note(now, newest);
  settled_.note(now, newest);
}

version_t history_rule::wanted(const change_source& changes, uint64_t bytes,
                               const cluster_limits& limits) const {
  if (bytes == 0)
    return {};
  auto present = changes.present();
  auto limit = std::min(bytes_, limits.history);
  // A part of the history takes about the same part of its memory.
  if (present.history_memory > limits.history_memory) {
    auto part = static_cast<double>(limits.history_memory)
                / static_cast<double>(present.history_memory);
    limit = std::min(limit,
                     static_cast<uint64_t>(part * static_cast<double>(bytes)));
  }
  auto result = std::max({
    old_.get(),
    revision_to_fit(changes, bytes, limit, settled_.get()),
    revision_to_fit(changes, bytes, 2 * limit, present.newest),
  });
  return result > present.compacted ? result : version_t{};
}

} // namespace kvnode

#include "caf/raft/core/snapshots.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/core/retention.hpp"

#include <algorithm>

namespace caf::raft::core {

namespace {

/// Slow followers that are alive hold up compaction by the entries of this many
/// snapshots at most.
constexpr uint64_t held_snapshots = 4;

/// Or by the bytes of this many, which leaves room in a log that may take four times
/// `snapshot_bytes`; but by `least_held_bytes` in any case.
constexpr uint64_t held_snapshots_of_bytes = 2;
constexpr uint64_t least_held_bytes = 4 << 20;

/// Returns how many entries up to the snapshot have at most this many bytes.
uint64_t covered_within(const raft_state& self, uint64_t bytes) {
  return self.log.sizes().entries_within(bytes, self.snapshot->last.index);
}

/// Returns whether the log has all entries that the snapshot covers, as the
/// leaders had them.
bool covers(const raft_state& self, const entry_id& last) {
  return last.index <= self.commit_index || self.log.has(last);
}

log_write replace_log(raft_state& self, const snapshot_head_ptr& head) {
  auto result = self.next_write();
  result.base = log_base{head->last, head->members, head->members_index};
  // A store cannot see the conflict if its entry in that place is damaged.
  if (self.log.last_index() > head->last.index)
    result.truncate_from = head->last.index + 1;
  self.log.reset(*result.base, result.number);
  advance_commit(self, head->last.index);
  self.snapshot = head;
  self.whole_snapshot = head->is_checkpoint ? nullptr : head;
  self.snapshot_distance = 0;
  self.installing = result.number;
  return result;
}

} // namespace

// -- compaction (§5.1) --------------------------------------------------------

void snapshot_available(raft_state& self, const snapshot_head_ptr& head) {
  CAF_RAFT_ASSERT(head != nullptr);
  auto& before = self.snapshot;
  if (before && head->last.index < before->last.index)
    return;
  // Otherwise it was taken again.
  if (before && head->last.index > before->last.index)
    self.snapshot_distance = head->last.index - before->last.index;
  self.snapshot = head;
  if (!head->is_checkpoint)
    self.whole_snapshot = head;
}

snapshot_head_ptr snapshot_to_send(const raft_state& self) {
  auto& x = self.whole_snapshot;
  return x && x->last.index >= self.log.base().index ? x : nullptr;
}

uint64_t most_entries_held(const raft_state& self, const settings& cfg) {
  auto usual = std::max(cfg.snapshot_entries, compaction_slice);
  auto result = held_snapshots * usual;
  if (auto bytes = std::min(cfg.snapshot_bytes, UINT64_MAX / 2); bytes > 0) {
    bytes = std::max(held_snapshots_of_bytes * bytes, least_held_bytes);
    result = std::min(result, covered_within(self, bytes));
  }
  result = std::max(result, self.snapshot_distance);
  // Otherwise, over a slow link, a snapshot would be replaced by a newer one
  // before it has arrived, again and again.
  if (self.whole_snapshot)
    result = std::max(result, covered_within(self, self.whole_snapshot->size));
  return result;
}

bool keeps_entries_for_absent(const raft_state& self, index_t match,
                              const settings& cfg) {
  if (!self.snapshot || !self.snapshot->is_checkpoint
      || match < self.log.base().index || match >= self.log.last_index())
    return false;
  auto missed = self.log.last_index() - match;
  // Without a ratio, the number of entries alone would make a snapshot due.
  if (snapshot_ratio(cfg) == 0 && cfg.snapshot_entries > 0
      && missed > cfg.snapshot_entries)
    return false;
  return self.log.sizes().bytes_between(match, self.log.last_index())
         <= cfg.snapshot_bytes;
}

std::optional<log_write> next_compaction(raft_state& self, index_t needed,
                                         const settings& cfg) {
  if (!self.snapshot)
    return std::nullopt;
  auto covered = self.snapshot->last.index;
  auto usual = cfg.snapshot_entries / 10;
  if (cfg.snapshot_bytes > 0)
    // Rounded up, so that a reader of the log still finds the newest large entry.
    usual
      = std::min({usual, covered_within(self, (cfg.snapshot_bytes - 1) / 4) + 1,
                  covered_within(self, cfg.snapshot_bytes / 2)});
  auto kept = std::min(cfg.snapshot_keep_entries.value_or(usual),
                       covered.value);
  return compact_up_to(self, std::min(covered - kept, needed));
}

std::optional<log_write> compact_up_to(raft_state& self, index_t last) {
  auto& log = self.log;
  if (self.compacting > log.stored_write() || self.installing)
    return std::nullopt;
  auto base = log.base().index;
  last = std::min({last, log.durable_index(), base + compaction_slice});
  if (last <= base)
    return std::nullopt;
  auto result = self.next_write();
  result.base = log.compact(last);
  self.compacting = result.number;
  return result;
}

// -- installing a snapshot (§5.2) ---------------------------------------------

snapshot_outcome on_snapshot(follower& self, const install_snapshot& msg,
                             time_point now) {
  CAF_RAFT_ASSERT(msg.term == self.state.term);
  on_leader_message(self, msg.from, msg.tenure, now);
  auto last = msg.head.last;
  if (!covers(self.state, last))
    return {true, std::nullopt};
  return {false, accept_up_to(self, last.index)};
}

std::optional<log_write> install(follower& self,
                                 const snapshot_head_ptr& head) {
  if (covers(self.state, head->last))
    return std::nullopt;
  self.accepted = std::max(self.accepted, head->last.index);
  self.untaken.reset();
  return replace_log(self.state, head);
}

std::optional<log_write> install_found(raft_state& self,
                                       const snapshot_head_ptr& head) {
  if (!covers(self, head->last))
    return replace_log(self, head);
  advance_commit(self, head->last.index);
  return std::nullopt;
}

snapshot_head_ptr installed(raft_state& self) {
  if (!self.installing || self.log.stored_write() < self.installing)
    return nullptr;
  self.installing = write_id{};
  return self.snapshot;
}

} // namespace caf::raft::core

#pragma once

#include "caf/raft/core/leader.hpp"
#include "caf/raft/core/membership.hpp"

#include "core/fixture.hpp"

// Shared by the tests of leaders.

namespace caf::raft::core::test {

/// Member `id` becomes the leader of a term with this log.
inline leader lead(uint64_t term, log_tail log, uint64_t id = 1) {
  return become_leader(state_of(id, term, std::move(log)), t0);
}

/// The leader's disk has stored everything appended so far.
inline void store_all(leader& self) {
  take_write(self);
  self.state.log.stored(stored(self.state.log.newest_write()));
}

inline void propose_many(leader& self, size_t n, size_t size = 8) {
  std::string command(size, 'x');
  for (size_t i = 0; i < n; ++i)
    propose(self, as_bytes(command));
}

inline append_result success_of(const leader& self, member_identity from,
                                uint64_t index) {
  return {from, self.state.term, self.state.tenure, true, index_t{index}, {}};
}

inline append_result refusal_of(const leader& self, member_identity from,
                                uint64_t rejected, entry_id hint) {
  return {from,  self.state.term,   self.state.tenure,
          false, index_t{rejected}, hint};
}

/// Member `id` acknowledges everything up to `index`.
/// @returns Whether this may have changed the commit index.
inline bool acknowledge_at(leader& self, uint64_t id, uint64_t index,
                           time_point now = t0) {
  return on_append_result(self, success_of(self, member_sender(id), index),
                          now);
}

inline heartbeat_result beat_of(const leader& self, member_identity from,
                                round_t round) {
  return {from, self.state.term, self.state.tenure, round};
}

/// Member `id` answers the newest heartbeat round.
inline read_queue::confirmed_reads answer_round(leader& self, uint64_t id,
                                                time_point now = t0) {
  return on_heartbeat_result(self, beat_of(self, member_sender(id), self.round),
                             now);
}

/// Calls `update_commit` and returns the commit index.
inline uint64_t committed(leader& self) {
  update_commit(self);
  return self.state.commit_index.value;
}

/// Commits the leader's no-op: this member and `id` have stored it.
inline void commit_first(leader& self, uint64_t id) {
  store_all(self);
  acknowledge_at(self, id, self.first_own.value);
  REQUIRE(update_commit(self));
}

inline peer_record& record_of(leader& self, uint64_t id) {
  return self.peers.at(server_id{id});
}

inline progress& peer(leader& self, uint64_t id) {
  return record_of(self, id).progress;
}

inline std::optional<append_range> next_for(leader& self, uint64_t id,
                                            time_point now = t0,
                                            const settings& cfg = {}) {
  auto* to = find_peer(self, server_id{id});
  return to != nullptr ? next_append(self, *to, now, cfg) : std::nullopt;
}

/// The message that the leader actor sends for a range.
inline append_entries message_of(const leader& self,
                                 const append_range& range) {
  append_entries result{self.state.me,           self.state.term,
                        self.state.tenure,       range.prev,
                        self.state.commit_index, {}};
  if (range.first != range.last) {
    auto xs = self.state.log.recent(range.first, range.last, SIZE_MAX,
                                    SIZE_MAX);
    REQUIRE(xs.has_value());
    result.entries = std::move(*xs);
  }
  return result;
}

/// A range as text: `PREV [FIRST,LAST)`, or `nothing`.
inline std::string text_of(const std::optional<append_range>& x) {
  if (!x)
    return "nothing";
  return to_string(x->prev) + " [" + to_string(x->first) + ","
         + to_string(x->last) + ")";
}

} // namespace caf::raft::core::test

#pragma once

#include "kvnode/store/answer_budget.hpp"

#include <caf/raft/requests.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kvnode {

/// Lets reads wait when the budget has no room for their answers. The store cannot wait,
/// so it says `busy`. Such a read is sent again when there is room, and its client gets
/// the refusal only when its time is over. For one thread; it has no clock.
class waiting_reads {
public:
  /// @param budget Null: no read waits.
  /// @param may_wait Is asked regularly for each waiting read; false refuses it.
  waiting_reads(std::shared_ptr<answer_budget> budget,
                std::function<bool(caf::raft::request_id)> may_wait)
    : budget_(std::move(budget)),
      may_wait_(std::move(may_wait)) {
    // nop
  }

  /// Call it for each request of a client to the store. Its id must be new.
  void sent(const caf::raft::batched_request& x, caf::raft::time_point now);

  /// Call it for each outcome.
  /// @returns True if the read waits; its client must not get this outcome.
  bool hold(const caf::raft::outcome& x);

  /// Appends the reads to send again to `again`, the most urgent ones first.
  /// @returns The refusals of those that cannot wait longer.
  std::vector<caf::raft::outcome>
  turn(caf::raft::time_point now,
       std::vector<caf::raft::batched_request>& again);

  /// Other threads make room without notice, so waiting reads need regular turns.
  caf::raft::time_point next_turn(caf::raft::time_point now) const;

private:
  struct read {
    caf::raft::batched_request request;
    caf::raft::time_point deadline;
    /// Those of the budget when it was sent. Without a new one, it was not refused.
    uint64_t refusals = 0;
    bool is_repeated = false;
  };

  using read_map = std::unordered_map<caf::raft::request_id, read>;

  void forget(read_map::iterator at);

  std::shared_ptr<answer_budget> budget_;
  std::function<bool(caf::raft::request_id)> may_wait_;
  caf::raft::time_point next_sweep_{};
  /// Those that are under way, and those that wait.
  read_map reads_;
  size_t bytes_ = 0;
  /// The refusals of those that wait, by their deadlines.
  std::map<std::pair<caf::raft::time_point, caf::raft::request_id>,
           caf::raft::outcome>
    waiting_;
  size_t repeated_ = 0;
};

} // namespace kvnode

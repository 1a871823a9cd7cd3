#pragma once

#include "kvnode/store/change_source.hpp"

#include <caf/raft/time.hpp>

#include <functional>
#include <memory>

namespace kvnode {

/// The watches of one thread. Knows no socket, clock or thread.
class watch_hub {
public:
  /// @param wake Is called on any thread when `turn` has something to do.
  watch_hub(std::shared_ptr<change_source> changes, std::function<void()> wake);

  ~watch_hub();

  /// Gives new changes to the watches. Call this in each turn of the thread, before
  /// connections send. It costs next to nothing without watches.
  /// @param is_busy The thread has had requests in this turn.
  /// @returns When to call it again at the latest.
  raft::time_point turn(raft::time_point now, bool is_busy);

  /// Tells how long the last `turn` and the sending after it have taken.
  void took(raft::timespan time);

private:
  std::shared_ptr<change_source> changes_;
  std::function<void()> wake_;
};

} // namespace kvnode

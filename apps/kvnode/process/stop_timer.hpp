#pragma once

#include <chrono>
#include <csignal>
#include <memory>

namespace kvnode {

/// Time for a clean shutdown. The process has to exit within ten seconds.
constexpr auto stop_limit = std::chrono::milliseconds(9500);

/// Ends the process if a stop takes too long, whatever it waits for. Acknowledged writes are
/// on disk. Its thread starts at once, since there may be none to spare later, and
/// outlives this object.
class stop_timer {
public:
  /// Until `end_of_start`, a signal that nobody takes begins the `stop_limit`.
  /// @param signals The result of `block_signals`.
  explicit stop_timer(const sigset_t& signals);

  /// From now on, the caller waits for the signals.
  void end_of_start();

  /// Replaces an earlier limit.
  void exit_after(std::chrono::nanoseconds limit);

private:
  struct state;

  std::shared_ptr<state> state_;
};

} // namespace kvnode

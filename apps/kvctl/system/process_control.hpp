#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kvctl {

/// As in shells, the exit status after a signal is this plus its number.
constexpr int signal_status = 128;

/// The signals that would end kvctl, and the one command that it runs.
class process_control {
public:
  struct event {
    /// Zero: none. The command has got it, too.
    int signal = 0;
    /// Set if the command has ended. After a signal to kvctl or to the command, that
    /// includes all processes that it has started: a shell ends before its program.
    std::optional<int> status{};
  };

  virtual ~process_control() = default;

  /// Starts the command. It is killed if kvctl ends before it.
  /// @param variables `NAME=VALUE`, in addition to those of kvctl.
  /// @returns The `errno` if that fails; otherwise zero.
  virtual int
  start(std::vector<std::string> command, std::vector<std::string> variables)
    = 0;

  /// Waits for an event, at most for this time. May return earlier without one.
  virtual event wait(std::chrono::milliseconds limit) = 0;

  /// Sends a signal to the command and to the processes that it has started.
  virtual void send(int signal) = 0;
};

/// Makes signals wait for `process_control::wait`. Call it before any thread is
/// started.
std::unique_ptr<process_control> take_signals();

} // namespace kvctl

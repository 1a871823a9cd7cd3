#pragma once

#include <chrono>
#include <csignal>
#include <optional>

namespace kvnode {

/// Blocks the signals that stop the process, and ignores others that would end
/// it without a transfer of leadership. Threads inherit the mask, so call it
/// before any is started.
sigset_t block_signals();

bool has_terminal();

/// Waits for a signal that stops the process, at most for `limit`. SIGHUP
/// counts only if the process has a terminal: there it means that the terminal
/// was closed; elsewhere it asks for new log files, which does not concern us.
/// @returns The signal; zero if there was none.
int await_end(const sigset_t& signals, bool on_terminal,
              std::optional<std::chrono::milliseconds> limit = {});

/// Returns whether `await_end` would find a signal, without taking it.
bool is_end_pending(const sigset_t& signals, bool on_terminal);

} // namespace kvnode

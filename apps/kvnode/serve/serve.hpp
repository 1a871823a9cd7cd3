#pragma once

#include "kvnode/options/cli.hpp"
#include "kvnode/process/stop_timer.hpp"

#include <csignal>

namespace kvnode {

/// Runs a member until one of the signals comes, and returns the exit status.
/// @param signals The result of `block_signals`.
int serve_member(options opts, const environment& variables,
                 const sigset_t& signals, stop_timer& timer);

} // namespace kvnode

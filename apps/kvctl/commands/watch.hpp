#pragma once

#include "kvctl/commands.hpp"
#include "kvctl/views.hpp"

#include <cstdint>
#include <functional>

namespace kvctl {

/// Takes what a watch brings. Each function returns false to end it.
struct watcher {
  /// Takes the data of an event `change`: all changes of one revision.
  std::function<bool(const json&)> on_change;
  /// Is called several times a second while there is a stream.
  std::function<bool()> on_time = [] { return true; };
};

/// Gives the changes of `opts.subject` from the revision `opts.from` on, each
/// once and in order. After a break it goes on at the next endpoint, and fails
/// if none serves for `opts.timeout`.
command_result follow(options opts, const environment& env, const watcher& to);

/// Runs `kvctl watch`.
command_result watch(options opts, const environment& env);

} // namespace kvctl

#pragma once

#include "kvctl/client/calls.hpp"
#include "kvctl/text/output.hpp"

#include <cstdint>
#include <functional>
#include <string>

namespace kvctl {

/// Which changes a watch asks for.
struct watch_query {
  std::string key;
  bool is_prefix = false;
  /// The first revision.
  uint64_t from = 0;
  bool with_previous = false;
  bool keys_only = false;
};

/// Takes what a watch brings. Each function returns false to end it.
struct watcher {
  /// Takes the data of an event `change`: all changes of one revision.
  std::function<bool(const json&)> on_change;
  /// Is called several times a second while there is a stream.
  std::function<bool()> on_time = [] { return true; };
  /// Takes the first revision that the watch has not passed, whenever that grows.
  std::function<void(uint64_t)> on_progress = [](uint64_t) {};
};

/// Gives each change once and in order. After a break it goes on at the next
/// endpoint, and fails if none serves for `opts.timeout`.
command_result follow(const watch_query& query, options opts,
                      const environment& env, const watcher& to);

} // namespace kvctl

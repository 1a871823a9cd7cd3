#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/interfaces/actors.hpp"

#include <functional>
#include <string>
#include <vector>

namespace caf::raft {

/// Returns the numeric addresses of `HOST:PORT`, at least one. May block for
/// many seconds. Called from several threads at once.
using lookup_function
  = std::function<result_of<std::vector<std::string>>(const std::string&)>;

/// Spawns an actor that resolves host names, until it gets `stop`. Each request
/// gets the newest result: that of a new lookup if it ends in time, otherwise
/// the previous one.
///
/// Each lookup runs on a thread of its own, since a lookup of the system cannot
/// be cancelled. Nothing waits for a slow one, not even the end of the process.
resolver_actor spawn_resolver(actor_system& sys, lookup_function look_up);

} // namespace caf::raft

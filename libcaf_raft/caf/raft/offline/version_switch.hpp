#pragma once

#include "caf/raft/entry.hpp"
#include "caf/raft/error.hpp"

#include <cstdint>
#include <optional>

namespace caf::raft::offline {

/// From its entry on, all members run this version of the state machine.
struct version_switch {
  uint64_t version = 0;
  /// The version whose state is upgraded; zero if no command precedes the entry.
  uint64_t from = 0;
};

/// For a program that replays a log, and whose machine uses neither sessions nor timers.
/// A leader may repeat a switch.
/// @param x An entry of the kind `operation`.
/// @returns `nullopt` if it does not concern the state machine, and `rejected` if it has a
///          command, or this release does not know it.
result_of<std::optional<version_switch>> version_switch_in(const entry& x);

} // namespace caf::raft::offline

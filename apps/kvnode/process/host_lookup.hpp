#pragma once

#include <caf/raft/error.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kvnode {

using addresses_of_host = caf::raft::result_of<std::vector<std::string>>;

/// Resolves a host to numeric addresses with the port. May block for many
/// seconds if it is a name.
/// @param host A numeric address or a name; IPv6 with or without brackets.
/// @returns `invalid_argument` if this is not a valid host; `rejected` if it has
///          no address yet.
addresses_of_host find_host(const std::string& host, uint16_t port);

/// How `await_host` looks up a host, waits and reports.
struct host_lookup {
  /// Resolves the host. May block for many seconds; called on its own thread.
  std::function<addresses_of_host()> find;
  /// Waits for the given time.
  /// @returns Whether the process has to stop.
  std::function<bool(std::chrono::milliseconds)> wait;
  /// Called at most once, with the reason why the host has no address yet.
  std::function<void(const std::string&)> say;
};

/// Waits until a host has an address: at boot the network may come up later.
/// @returns The addresses; `invalid_argument` if the host can never have any;
///          `nullopt` if the process has to stop.
std::optional<addresses_of_host> await_host(const host_lookup& lookup);

} // namespace kvnode

#pragma once

// Sends the requests of commands: to which endpoints, and how often.

#include "kvctl/client/options.hpp"
#include "kvctl/system/environment.hpp"

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

namespace kvctl {

/// How long a node may take to load a state, unless --timeout is given.
inline constexpr std::chrono::milliseconds usual_limit_for_load
  = std::chrono::minutes(10);

/// How long to wait for a connection, and for /status, which a member answers
/// within 400 ms.
constexpr std::chrono::milliseconds status_limit{2000};

/// How long to wait for other reports: a busy member takes up to its request timeout,
/// 5 s by default.
constexpr std::chrono::milliseconds busy_limit{6000};

constexpr auto name_members
  = "Use --endpoints or KVCTL_ENDPOINTS to name running members";

struct call_result {
  command_result end;
  /// The last answer.
  reply answer;
  /// The position of the endpoint that gave it.
  size_t endpoint = 0;
};

/// Sends a request to the endpoints in turn until it is done, or cannot be
/// repeated. It probes them once, and again after each failure.
/// @param has_served Whether the first endpoint has just served, which saves
///                   the first probe.
call_result call(const request& asked, const options& opts,
                 const environment& env, bool has_served = false);

/// Sends a request to all endpoints at once, but does not wait for those that
/// are silent while others answer a probe.
std::vector<reply> send_to_running(const request& asked,
                                   std::chrono::milliseconds limit,
                                   const options& opts, const environment& env);

/// Makes the endpoint at this position the first one.
void move_to_front(std::vector<endpoint>& xs, size_t position);

/// Makes it the last one.
void move_to_back(std::vector<endpoint>& xs, size_t position);

/// Runs an empty transaction. If that succeeds, all members know watches and
/// leases; older ones would ignore the parameters for them.
call_result ask_revision(const options& opts, const environment& env);

/// Prints the result of a read, which has failed if it cannot be printed.
command_result print_read(const environment& env, const std::string& text);

} // namespace kvctl

#pragma once

#include "kvctl/attempts.hpp"
#include "kvctl/channel.hpp"
#include "kvctl/options.hpp"
#include "kvctl/outcome.hpp"
#include "kvctl/request.hpp"

#include <string>
#include <vector>

namespace kvctl {

/// How kvctl gets in.
struct credentials {
  /// Empty: none.
  std::string token{};
  /// For members with TLS; null if there are none.
  tls_context tls{};
};

/// Sends a request once, over a new connection, and waits for the answer. A
/// reply is `not_sent` as long as the kernel has not taken the whole request:
/// the member then cannot carry it out.
reply send_request(const endpoint& to, const request& req,
                   const time_limits& limits, const credentials& me);

/// Sends a request to several endpoints at once. Threads that still wait at the
/// end of `limits.grace` are left behind: end the process with `std::_Exit`.
/// @returns Their replies, in the same order.
std::vector<reply> send_to_all(const std::vector<endpoint>& to,
                               const request& req, const time_limits& limits,
                               const credentials& me);

} // namespace kvctl

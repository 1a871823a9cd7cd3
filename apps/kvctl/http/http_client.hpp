#pragma once

#include "kvctl/http/attempts.hpp"
#include "kvctl/http/channel.hpp"
#include "kvctl/http/endpoint.hpp"
#include "kvctl/http/outcome.hpp"
#include "kvctl/http/request.hpp"

#include <functional>
#include <memory>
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

/// Sends requests. Its copies share the connections that probes leave open.
class http_client {
public:
  explicit http_client(credentials me);

  /// Sends a request once and waits for the answer. A reply is `not_sent` as
  /// long as the kernel has not taken the whole request: the member then cannot
  /// carry it out.
  reply send(const endpoint& to, const request& req,
             const time_limits& limits) const;

  /// Sends a request to several endpoints at once. Threads that still wait when
  /// this returns are left behind: end the process with `std::_Exit`.
  /// @returns Their replies, in the same order.
  std::vector<reply> send_to_all(const std::vector<endpoint>& to,
                                 const request& req,
                                 const time_limits& limits) const;

private:
  class pool;

  /// @param on_progress Called after each step of a new connection.
  reply send(const endpoint& to, const request& req, const time_limits& limits,
             const std::function<void()>& on_progress) const;

  credentials me_;
  std::shared_ptr<pool> idle_;
};

} // namespace kvctl

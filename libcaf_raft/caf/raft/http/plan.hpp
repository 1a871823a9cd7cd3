#pragma once

#include "caf/raft/http/call.hpp"
#include "caf/raft/http/http_message.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace caf::raft::admin {

/// What the audit log says of a request if its call refuses the token.
struct token_use {
  std::string token{};
  http_method method{};
  /// The path of the route. Points into the `route_options`.
  std::string_view route{};
};

/// How to serve a request for a route: with an answer, or by a call. Making a plan has
/// no effect, since the request may have to wait, or may still be refused.
struct plan {
  plan() = default;

  plan(http_answer known) : answer(std::move(known)) {
    // nop
  }

  /// Set if it is known at once.
  std::optional<http_answer> answer{};
  /// Otherwise, this begins the call. It is called once, and owns what it needs of the
  /// request, except for the body. It returns null if the replies to its requests are
  /// the only events that it needs.
  std::function<std::unique_ptr<call>(call_channel&)> open{};
  /// No pipelined request of HTTP/1.1 is served beside it.
  bool may_write = false;
  /// It is refused while unread answers take too much memory.
  bool may_be_large = false;
  /// The size of a value that the call keeps while it waits for the group.
  size_t kept_bytes = 0;
  /// It is planned again with its body, even if its client has shown no token.
  bool needs_body = false;
  /// None: the server's main group.
  group_id group{};
  /// Null unless the request belongs in the audit log.
  std::shared_ptr<audit_entry> audit{};

  // Set by `route`.

  /// Whether the client has shown a valid token. Some requests need none.
  bool has_token = false;
  /// Whether the answer has a Server-Timing header.
  bool is_timed = false;
  /// Header lines for the page of another origin that has asked. Points into the
  /// `route_options`.
  std::string_view cors{};
  /// Empty if the client has shown no valid token, or the server has no users.
  token_use use{};
};

/// Plans a request that only reads.
/// @param serve Takes the channel, and answers in the handlers of its requests.
template <class Serve>
plan plan_read(Serve serve) {
  plan result;
  result.open = [serve = std::move(serve)](call_channel& to) mutable {
    serve(to);
    return std::unique_ptr<call>{};
  };
  return result;
}

/// The same for a request that may change something.
template <class Serve>
plan plan_change(Serve serve) {
  auto result = plan_read(std::move(serve));
  result.may_write = true;
  return result;
}

/// Goes on with a call as another plan says.
/// @param next An answer, or a result of `plan_read` or `plan_change`.
inline void carry_on(call_channel& to, const plan& next) {
  if (next.answer)
    to.answer(*next.answer);
  else
    next.open(to);
}

} // namespace caf::raft::admin

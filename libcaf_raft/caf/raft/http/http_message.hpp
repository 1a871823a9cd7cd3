#pragma once

// HTTP requests and answers as values, without sockets or parsing.

#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/read_mode.hpp"
#include "caf/raft/types.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::admin {

/// All routes have a path below this one.
constexpr std::string_view api_prefix = "/_api";

/// Returns `/status` for `/_api/status`, and `nullopt` for a path outside of the prefix.
constexpr std::optional<std::string_view> below_api(std::string_view path) {
  if (!path.starts_with(api_prefix)
      || !path.substr(api_prefix.size()).starts_with('/'))
    return std::nullopt;
  return path.substr(api_prefix.size());
}

enum class http_method : uint8_t { get, head, put, post, del, options, other };

constexpr std::string_view name_of(http_method x) {
  constexpr std::string_view names[] = {"GET",    "HEAD",    "PUT",  "POST",
                                        "DELETE", "OPTIONS", "other"};
  return names[static_cast<size_t>(x)];
}

/// The entity tags of If-Match or If-None-Match that can be ours.
struct entity_tags {
  /// `*`
  bool any = false;
  std::vector<uint64_t> versions{};

  /// Whether one of the tags matches the current version.
  bool fit(index_t current) const;
};

/// The same for all requests of a connection.
struct connection_facts {
  /// The common name in the client's verified certificate; empty without one.
  std::string_view certified_name{};
  /// It may use only `route_options::monitoring_rows`.
  bool only_monitors = false;
  /// It may use routes, but no method of gRPC.
  bool only_routes = false;

  CAF_RAFT_ALL_MEMBERS(certified_name, only_monitors, only_routes)
};

/// A complete request. Points into the parser's memory.
struct http_request {
  http_method method = http_method::get;
  /// The target from the request line, as received.
  std::string_view target;
  std::optional<std::string_view> if_match;
  std::optional<std::string_view> if_none_match;
  /// The media types that the client accepts.
  std::optional<std::string_view> accept{};
  std::string_view body;
  /// Whether the header announces a body, which may still be empty.
  bool announces_body = false;
  /// Whether the body is only a part of the value (Content-Range).
  bool is_partial = false;
  bool keep_alive = true;
  /// Whether this is HTTP/1.0: the answer must confirm a connection that is
  /// kept alive.
  bool http_1_0 = false;
  std::optional<std::string_view> authorization{};
  std::optional<std::string_view> host{};
  /// Where the page comes from that sends the request; only from browsers.
  std::optional<std::string_view> origin{};
  /// Whether a browser says that the page of another origin has caused the
  /// request, even one of the same site: another port of the same host.
  bool is_cross_origin = false;
  std::string_view user_agent{};
  /// The last server-sent event that the client has got.
  std::optional<std::string_view> last_event_id{};
  /// As in `grpc_head`, for the JSON gateway.
  bool needs_leader = false;
  connection_facts connection{};
  std::optional<std::string_view> idempotency_key{};

  CAF_RAFT_ALL_MEMBERS(method, target, if_match, if_none_match, accept, body,
                       announces_body, is_partial, keep_alive, http_1_0,
                       authorization, host, origin, is_cross_origin, user_agent,
                       last_event_id, needs_leader, connection, idempotency_key)
};

struct http_answer {
  enum class content_t : uint8_t { none, json, octets, text, metrics };

  unsigned status = 200;
  content_t content = content_t::none;
  /// The body, if this answer owns it.
  std::string text;
  /// The body, if it is owned elsewhere.
  std::string_view view;
  /// The version in the ETag header.
  std::optional<index_t> version;
  /// The Allow header, which may be empty; points to a literal.
  std::optional<std::string_view> allow;
  /// The Server-Timing header; left out if empty.
  std::string timing{};
  /// Whether the content depends on `http_request::accept`, which caches must
  /// know.
  bool depends_on_accept = false;
  /// Further header lines, each with its line end; points to static text.
  std::string_view header{};
  /// The headers Raft-Read, Raft-Index and Raft-Age.
  std::optional<read_as::stamp> stamp{};
  /// Leaves out Retry-After, on which libraries repeat even a write by themselves.
  bool is_outcome_unknown = false;

  CAF_RAFT_ALL_MEMBERS(status, content, text, view, version, allow, timing,
                       depends_on_accept, header, stamp, is_outcome_unknown)

  std::string_view body() const {
    return text.empty() ? view : std::string_view{text};
  }
};

/// How to write an answer; depends on its request.
struct answer_form {
  /// The request was HEAD: leave out the body.
  bool head = false;
  /// The last answer on its connection.
  bool last = false;
  bool http_1_0 = false;
  /// Further header lines, each with its line end. What they point to must
  /// outlive the request.
  std::string_view header{};
};

/// Appends an answer in wire format.
void append(std::string& to, const http_answer& answer,
            const answer_form& form);

/// Appends the head of an answer with status 200 whose body follows in chunks; for
/// HTTP/1.0, as it is.
void append_stream_head(std::string& to, std::string_view content_type,
                        const answer_form& form);

/// Makes an answer with a JSON body: 200.
http_answer json_answer(std::string text);

/// Makes an answer with plain text: 200.
http_answer text_answer(std::string text);

/// Makes an answer with metrics in the text format of Prometheus: 200.
http_answer metrics_answer(std::string text);

/// Makes an error answer with the body `{"error":"CODE","message":"TEXT"}`.
http_answer error_answer(unsigned status, std::string_view code,
                         std::string_view message);

/// Makes the answer for an invalid request: 400.
http_answer bad_request(std::string_view message);

} // namespace caf::raft::admin

CAF_RAFT_BOUND_MEMBERS(caf::raft::admin::connection_facts, 2)
CAF_RAFT_BOUND_MEMBERS(caf::raft::admin::http_request, 18)
CAF_RAFT_BOUND_MEMBERS(caf::raft::admin::http_answer, 10)

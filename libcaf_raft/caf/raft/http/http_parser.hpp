#pragma once

#include "caf/raft/http/http_message.hpp"

#include <memory>

namespace caf::raft::admin {

/// Parses the requests of one connection with Boost.Beast. Does no I/O.
class http_parser {
public:
  struct limits {
    /// Limit of the request line and the header together, in bytes: enough for
    /// two keys, percent-encoded. Also that of all chunk extensions and the
    /// trailer together.
    size_t max_header = 32 << 10;
    size_t max_body = 1 << 20;
    /// Limit of the lines after the request line. Short ones take much more
    /// memory than traffic.
    size_t max_header_lines = 256;
  };

  enum class state_t : uint8_t {
    /// More bytes are needed.
    incomplete,
    /// `request()` returns the request.
    complete,
    /// Invalid or too large: `refusal()` returns the answer. Nothing more can
    /// be parsed.
    broken,
  };

  struct progress {
    state_t state;
    /// How many bytes of the input were consumed; the next call must begin
    /// after them.
    size_t consumed;
  };

  explicit http_parser(limits bounds);

  ~http_parser();

  /// Parses received bytes. Each call must pass all bytes that were not
  /// consumed before, and at least one more.
  progress feed(std::string_view arrived);

  /// Returns the request, which is valid until `next`. After `incomplete` it may
  /// have only a part of its body.
  /// @pre `feed` returned `complete`, or `has_header()`.
  http_request request() const;

  /// Prepares for the next request.
  void next();

  /// Returns the error answer for the client.
  /// @pre `feed` returned `broken`.
  http_answer refusal() const;

  /// Whether a request has begun but is not complete.
  bool in_request() const;

  /// Whether the client waits for "100 Continue" before it sends the body.
  bool awaits_continue() const;

  /// Whether the header of a request has arrived, but not all of its body.
  bool has_header() const;

  /// Returns about how much memory the header of the present request takes, as
  /// far as it was consumed.
  size_t header_bytes() const;

  /// Returns the memory that the body of an incomplete request needs: the
  /// announced size, or for chunks what has arrived. Zero without a header.
  size_t body_bytes() const;

private:
  struct impl;

  std::unique_ptr<impl> impl_;
};

} // namespace caf::raft::admin

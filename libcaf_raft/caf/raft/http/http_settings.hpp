#pragma once

#include "caf/raft/http/http_parser.hpp"
#include "caf/raft/http/http_stream.hpp"
#include "caf/raft/http/routes.hpp"
#include "caf/raft/http/worker_part.hpp"
#include "caf/raft/time.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

namespace caf::raft::admin {

class audit_log;

/// Smaller answers need no budget: the number of open requests bounds them.
constexpr size_t large_answer_bytes = 8 << 10;

/// The limits of the HTTP server, and how it runs.
struct http_settings {
  /// With 1, the node's I/O thread serves all clients, unless the next setting is zero.
  /// Otherwise this many other threads do.
  size_t threads = 1;

  /// How many connections the I/O thread serves although there are others. For
  /// a few clients a change of threads takes longer than the rest of a read.
  /// Among many clients, these hardly count.
  size_t max_on_io_thread = 4;

  /// If set, makes the application's part of each thread.
  std::function<std::unique_ptr<worker_part>(worker_part::host&)> make_part;

  /// Opens the calls of gRPC; null: there are no methods.
  grpc_opener open_grpc;
  /// Whether the member has caught up since its start; for any thread.
  std::function<bool()> has_caught_up = [] { return true; };
  /// Whether it knows a leader; for any thread. The group may know more.
  std::function<bool()> has_leader = [] { return true; };
  /// How bytes are sent and received: as they are, or encrypted.
  stream_opener open_stream = &open_plain_stream;

  http_parser::limits limits;
  route_options routes;
  /// Null: nothing is audited.
  std::shared_ptr<audit_log> audit;

  /// Limit from the last byte of a request to its answer.
  timespan request_timeout = std::chrono::seconds(5);

  /// The same for the status, the members and the health: a member that takes
  /// longer is too busy to serve, which a load balancer has to know soon.
  timespan status_timeout = std::chrono::milliseconds(350);

  /// How long a client may take for the handshake of TLS.
  timespan handshake_timeout = std::chrono::seconds(10);

  /// Limit from the first byte of a request to its last.
  timespan receive_timeout = std::chrono::seconds(30);

  /// How long a client may pause within a request. One that is gone must not
  /// keep the memory for its body until the limit above, which can be long.
  timespan pause_timeout = std::chrono::seconds(30);

  /// How long a connection may be idle between requests.
  timespan idle_timeout = std::chrono::seconds(120);

  /// How long a client may leave its answers unread. Those of calls may wait for
  /// `patience`, as long as all unread answers take at most half of `max_held_bytes`.
  timespan stall_timeout = std::chrono::seconds(30);

  /// A reader that never comes back must not keep its place among the backups.
  timespan patience = std::chrono::minutes(15);

  /// The same for a client that goes on sending requests.
  timespan push_timeout = std::chrono::seconds(5);

  /// How long a client may take to close the connection after us.
  timespan linger = std::chrono::seconds(2);

  size_t max_connections = 100'000;

  /// How many of them may speak HTTP/2, which takes more memory. Others are closed.
  size_t max_http2_connections = 100'000;

  /// How many requests of one connection may be in progress, and how many are
  /// taken in one turn; others wait.
  size_t max_open_requests = 64;

  /// How many streams of HTTP/2 one connection may have open. Clients hold back others.
  uint32_t max_streams = 10'000;

  /// While the calls of a connection wait for this many replies of the group,
  /// their messages wait.
  size_t max_call_requests = 1024;

  /// While a client has more unread bytes than this, its requests wait. With
  /// HTTP/2, this applies to each stream.
  size_t max_unread_bytes = 1 << 20;

  /// While the unread bytes of all clients exceed this limit, requests that may
  /// have a large answer are refused, and those of clients with unread answers
  /// wait.
  size_t max_held_bytes = 256 << 20;

  /// While the other request bodies that the group has not got yet take this much
  /// memory, a body is refused. So one is accepted whatever its size.
  size_t max_pending_bytes = 256 << 20;

  /// While the waiting requests of a connection exceed this limit, nothing is
  /// read from it.
  size_t max_waiting_bytes = 256 << 10;

  /// Limit of `http_statistics::waiting_bytes`. Above half of it, nothing is
  /// read from connections with waiting requests, and large incomplete headers
  /// are refused. Above all of it, all connections that add to it are.
  size_t max_all_waiting_bytes = 64 << 20;

  /// Whether the application lets reads wait above `max_held_bytes`.
  bool large_reads_wait = false;

  /// Whether a call goes on although its client has stalled.
  bool waits_for_reader(size_t unread_bytes, timespan stalled_for) const {
    return unread_bytes <= max_held_bytes / 2 && stalled_for < patience;
  }
};

/// Above this size of all unread answers, reads are refused at once. If large ones
/// wait from `max_held_bytes` on, the last page that got room may be as large again.
inline size_t unread_to_refuse(const http_settings& cfg) {
  return cfg.large_reads_wait ? 2 * cfg.max_held_bytes : cfg.max_held_bytes;
}

} // namespace caf::raft::admin

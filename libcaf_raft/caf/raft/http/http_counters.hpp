#pragma once

#include "caf/raft/http/grpc_tally.hpp"
#include "caf/raft/http/http_message.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace caf::raft::admin {

/// Open connections, and requests since the start.
struct http_counters {
  uint64_t connections = 0;
  uint64_t requests = 0;
  // As in `grpc_tally`.
  uint64_t grpc_received_bytes = 0;
  uint64_t grpc_sent_bytes = 0;
};

/// How many requests of each method were answered with each status.
using answer_counts = std::map<std::pair<http_method, unsigned>, uint64_t>;

/// The part of the HTTP server's counters that one worker increases. Any thread
/// may read it.
class http_tally {
public:
  std::atomic<uint64_t> connections = 0;
  std::atomic<uint64_t> requests = 0;
  grpc_tally grpc;

  /// @param status From 100 to 599.
  void count_answer(http_method method, unsigned status) {
    ++answers_[index_of(method, status)];
  }

  void add_answers_to(answer_counts& sum) const;

private:
  static constexpr size_t num_methods
    = size_t{1} + static_cast<size_t>(http_method::other);
  static constexpr size_t first_status = 100;
  static constexpr size_t num_statuses = 500;

  static size_t index_of(http_method method, unsigned status) {
    return static_cast<size_t>(method) * num_statuses + status - first_status;
  }

  std::array<std::atomic<uint64_t>, num_methods * num_statuses> answers_{};
};

/// The counters of the whole HTTP server.
class http_statistics {
public:
  explicit http_statistics(size_t workers) : tallies_(workers) {
    // nop
  }

  http_tally& of(size_t worker) {
    return tallies_[worker];
  }

  http_counters totals() const;

  answer_counts answers() const;

  call_counts calls() const;

  /// @param method As given to `call_channel::count_as`.
  method_counts calls_of(size_t method) const;

  /// The size of all answers that clients have not read.
  std::atomic<size_t> unread_bytes = 0;

  /// The memory of all request bodies that the group has not got yet: they are
  /// still arriving, or wait for the first step of their request.
  std::atomic<size_t> pending_bytes = 0;

  /// The memory of all other input that waits: pipelined requests, and the
  /// headers of incomplete ones. A few kilobytes of each client do not count.
  std::atomic<size_t> waiting_bytes = 0;

  std::atomic<size_t> http2_connections = 0;

  /// Set by `http_server::announce_shutdown`.
  std::atomic<bool> is_stopping = false;

private:
  std::vector<http_tally> tallies_;
};

} // namespace caf::raft::admin

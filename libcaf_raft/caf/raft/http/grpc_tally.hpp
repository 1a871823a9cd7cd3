#pragma once

#include "caf/raft/http/call.hpp"
#include "caf/raft/status.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>

namespace caf::raft::admin {

/// How many calls of gRPC have ended with each code.
using call_counts = std::map<grpc_code, uint64_t>;

/// The calls of one method.
struct method_counts {
  uint64_t started = 0;
  call_counts ended{};
  /// How many of these took less than each `latency_bound`, and last how many there are.
  std::array<uint64_t, latency_bounds + 1> below{};
  std::chrono::duration<double> time{};
};

/// A number that only one thread increases, which saves the lock of an atomic addition.
class own_counter {
public:
  void operator+=(uint64_t x) {
    value_.store(get() + x, std::memory_order_relaxed);
  }

  uint64_t get() const {
    return value_.load(std::memory_order_relaxed);
  }

private:
  std::atomic<uint64_t> value_ = 0;
};

/// Counts the calls of gRPC that one thread serves. Any thread may read it.
class grpc_tally {
public:
  /// The highest number of a method, for calls without `call_channel::count_as`.
  static constexpr size_t unknown_method = 63;

  // The sizes of the messages.
  own_counter received_bytes;
  own_counter sent_bytes;

  void count_start(size_t method) {
    methods_.at(method).started += 1;
  }

  void count_end(size_t method, grpc_code code, timespan time);

  void add_to(method_counts& sum, size_t method) const;

private:
  static constexpr size_t num_codes
    = size_t{1} + static_cast<size_t>(grpc_code::unauthenticated);

  struct of_method {
    own_counter started;
    own_counter microseconds;
    std::array<own_counter, num_codes> by_code;
    std::array<own_counter, latency_bounds + 1> by_time;
  };

  std::array<of_method, unknown_method + 1> methods_;
};

} // namespace caf::raft::admin

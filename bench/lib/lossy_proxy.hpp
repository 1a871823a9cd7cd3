#pragma once

#include "process/support/socket.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <thread>

namespace bench {

/// A TCP proxy on loopback, in front of a port of this machine.
class lossy_proxy {
public:
  explicit lossy_proxy(uint16_t target);

  ~lossy_proxy();

  uint16_t port() const {
    return harness::local_port(listener_.get());
  }

  /// Each open connection still delivers requests, but loses its next answers and
  /// breaks a moment later.
  void drop_next_answers() {
    ++orders_;
  }

  /// How many connections have lost answers.
  size_t drops() const {
    return drops_;
  }

private:
  struct link {
    harness::file_descriptor client;
    harness::file_descriptor server;
    /// The value of `orders_` when it was made.
    size_t orders = 0;
    harness::steady::time_point breaks_at = harness::steady::time_point::max();
  };

  void run();
  bool move_bytes(link& x, bool is_answer);

  uint16_t target_;
  harness::file_descriptor listener_ = harness::listen_on(0);
  std::list<link> links_;
  std::atomic<size_t> orders_ = 0;
  std::atomic<size_t> drops_ = 0;
  std::atomic<bool> is_stopped_ = false;
  std::thread thread_;
};

} // namespace bench

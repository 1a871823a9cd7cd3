#pragma once

#include "kvctl/http/endpoint.hpp"

#include <netdb.h>

#include <chrono>
#include <string>
#include <utility>

namespace kvctl {

/// A socket, or the reason why there is none.
class connection {
public:
  explicit connection(std::string problem) : problem_(std::move(problem)) {
    // nop
  }

  explicit connection(const addrinfo& to);

  connection(connection&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)),
      problem_(std::move(other.problem_)) {
    // nop
  }

  connection& operator=(connection&& other) noexcept {
    std::swap(fd_, other.fd_);
    std::swap(problem_, other.problem_);
    return *this;
  }

  ~connection();

  void open(const addrinfo& to, std::chrono::steady_clock::time_point until);

  int fd() const {
    return fd_;
  }

  /// Empty if it is connected.
  const std::string& problem() const {
    return problem_;
  }

private:
  int fd_ = -1;
  std::string problem_;
};

/// Connects to the first address of an endpoint that accepts.
connection connect_to(const endpoint& to, std::chrono::milliseconds limit);

/// Waits until a socket is ready.
/// @returns The events that `poll` reports; zero after a timeout.
int wait_for(int fd, int events, std::chrono::steady_clock::time_point until);

} // namespace kvctl

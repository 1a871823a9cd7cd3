#pragma once

#include <unistd.h>
#include <utility>

namespace caf::raft::detail {

/// Owns a file descriptor, and closes it unless it was released.
class owned_descriptor {
public:
  explicit owned_descriptor(int fd = -1) : fd_(fd) {
    // nop
  }

  owned_descriptor(owned_descriptor&& other) noexcept : fd_(other.release()) {
    // nop
  }

  owned_descriptor& operator=(owned_descriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }

  ~owned_descriptor() {
    if (fd_ >= 0)
      close(fd_);
  }

  int fd() const {
    return fd_;
  }

  int release() {
    return std::exchange(fd_, -1);
  }

private:
  int fd_;
};

} // namespace caf::raft::detail

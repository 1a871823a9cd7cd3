#pragma once

#include "process/support/socket.hpp"

#include <doctest/doctest.h>

#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <string>
#include <string_view>

namespace harness {

/// Stands in for systemd: gets the notifications of one process.
class service_socket {
public:
  explicit service_socket(const std::string& directory)
    : path_(directory + "/notify"),
      fd_(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)) {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    std::copy(path_.begin(), path_.end(), at.sun_path);
    REQUIRE(bind(fd_.get(), reinterpret_cast<sockaddr*>(&at), sizeof(at)) == 0);
  }

  /// Whether a message that begins like this has arrived since the last call.
  bool has(std::string_view beginning) {
    auto result = false;
    char text[1024];
    for (auto n = recv(fd_.get(), text, sizeof(text), 0); n >= 0;
         n = recv(fd_.get(), text, sizeof(text), 0))
      result |= std::string_view{text, static_cast<size_t>(n)}.starts_with(
        beginning);
    return result;
  }

  const std::string& path() const {
    return path_;
  }

private:
  std::string path_;
  file_descriptor fd_;
};

} // namespace harness

#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>

/// Reserves a loopback port with a socket that never listens. The system gives the
/// port to no other program, but a node can bind it, too.
class free_address {
public:
  free_address() {
    int on = 1;
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* any = reinterpret_cast<sockaddr*>(&at);
    socklen_t size = sizeof(at);
    if (setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0
        || bind(fd_, any, size) != 0 || getsockname(fd_, any, &size) != 0) {
      std::perror("cannot reserve a port");
      std::_Exit(EXIT_FAILURE);
    }
    text_ = "127.0.0.1:" + std::to_string(ntohs(at.sin_port));
  }

  ~free_address() {
    close(fd_);
  }

  free_address(const free_address&) = delete;
  free_address& operator=(const free_address&) = delete;

  const std::string& text() const {
    return text_;
  }

private:
  int fd_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::string text_;
};

#include "caf/raft/http/http_stream.hpp"

#include <fmt/format.h>

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

namespace caf::raft::admin {

namespace {

class plain_stream final : public http_stream {
public:
  explicit plain_stream(tcp_socket socket) : socket_(std::move(socket)) {
    // nop
  }

  int fd() const override {
    return socket_.fd();
  }

  transfer read(std::span<char> to) override {
    auto n = ::recv(socket_.fd(), to.data(), to.size(), MSG_DONTWAIT);
    if (n == 0)
      return {transfer::state_t::ended, 0};
    return result_of_call(n, to.size(), transfer::state_t::awaits_input);
  }

  transfer write(std::string_view bytes) override {
    auto n = ::send(socket_.fd(), bytes.data(), bytes.size(),
                    MSG_DONTWAIT | MSG_NOSIGNAL);
    return result_of_call(n, bytes.size(), transfer::state_t::awaits_output);
  }

  void finish() override {
    ::shutdown(socket_.fd(), SHUT_WR);
  }

private:
  /// If the system takes or returns less than it could, another call would find
  /// nothing to do.
  static transfer result_of_call(ssize_t n, size_t wanted,
                                 transfer::state_t blocked) {
    using state = transfer::state_t;
    if (n < 0)
      return {errno == EAGAIN || errno == EINTR ? blocked : state::broken, 0};
    auto bytes = static_cast<size_t>(n);
    return {bytes < wanted ? blocked : state::done, bytes};
  }

  tcp_socket socket_;
};

} // namespace

std::unique_ptr<http_stream> open_plain_stream(tcp_socket socket) {
  return std::make_unique<plain_stream>(std::move(socket));
}

namespace {

std::string text_of_address(const sockaddr_storage& x, socklen_t size) {
  char host[NI_MAXHOST];
  char port[NI_MAXSERV];
  if (getnameinfo(reinterpret_cast<const sockaddr*>(&x), size, host,
                  sizeof(host), port, sizeof(port),
                  NI_NUMERICHOST | NI_NUMERICSERV)
      != 0)
    return {};
  return x.ss_family == AF_INET6 ? fmt::format("[{}]:{}", host, port)
                                 : fmt::format("{}:{}", host, port);
}

} // namespace

std::string peer_address(int fd) {
  // Unlike `getpeername`, this works after a reset. It fails for a size that is
  // larger than the address.
  for (socklen_t size :
       {socklen_t{sizeof(sockaddr_in6)}, socklen_t{sizeof(sockaddr_in)}})
    if (sockaddr_storage peer{};
        getsockopt(fd, SOL_SOCKET, SO_PEERNAME, &peer, &size) == 0)
      return text_of_address(peer, size);
  return {};
}

std::string local_address(int fd) {
  sockaddr_storage own{};
  socklen_t size = sizeof(own);
  return getsockname(fd, reinterpret_cast<sockaddr*>(&own), &size) == 0
           ? text_of_address(own, size)
           : "";
}

} // namespace caf::raft::admin

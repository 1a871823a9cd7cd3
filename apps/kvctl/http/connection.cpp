#include "kvctl/http/connection.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <future>
#include <memory>
#include <optional>
#include <system_error>
#include <thread>

namespace kvctl {

namespace {

using std::chrono::milliseconds;
using steady = std::chrono::steady_clock;

std::string text_of(int error) {
  return std::generic_category().message(error);
}

struct free_addresses {
  void operator()(addrinfo* x) const {
    freeaddrinfo(x);
  }
};

struct addresses {
  /// The result of `getaddrinfo`.
  int error = 0;
  std::unique_ptr<addrinfo, free_addresses> first;
};

addresses look_up(const std::string& host, const std::string& port, int flags) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV | flags;
  addrinfo* first = nullptr;
  addresses result;
  result.error = getaddrinfo(host.c_str(), port.c_str(), &hints, &first);
  if (result.error == 0)
    result.first.reset(first);
  return result;
}

/// Looks up a name on a thread of its own, since the system cannot cancel that.
/// @returns `nullopt` if it takes too long.
std::optional<addresses> look_up(const endpoint& x, steady::time_point until) {
  if (auto numeric = look_up(x.host, std::to_string(x.port), AI_NUMERICHOST);
      numeric.error == 0)
    return numeric;
  std::packaged_task<addresses()> task{
    [host = x.host, port = std::to_string(x.port)] {
      return look_up(host, port, 0);
    }};
  auto result = task.get_future();
  std::thread{std::move(task)}.detach();
  if (result.wait_until(until) != std::future_status::ready)
    return std::nullopt;
  return result.get();
}

} // namespace

connection::connection(const addrinfo& to)
  : fd_(::socket(to.ai_family, to.ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC,
                 to.ai_protocol)) {
  // Otherwise a request would wait a round trip after the handshake of TLS.
  int on = 1;
  if (fd_ < 0)
    problem_ = text_of(errno);
  else
    ::setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
}

connection::~connection() {
  if (fd_ >= 0)
    ::close(fd_);
}

void connection::open(const addrinfo& to, steady::time_point until) {
  if (fd_ < 0 || ::connect(fd_, to.ai_addr, to.ai_addrlen) == 0)
    return;
  auto error = errno;
  if (error == EINPROGRESS && wait_for(fd_, POLLOUT, until) == 0) {
    error = ETIMEDOUT;
  } else if (error == EINPROGRESS) {
    socklen_t size = sizeof(error);
    ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &size);
  }
  if (error != 0)
    problem_ = text_of(error);
}

connection connect_to(const endpoint& to, milliseconds limit) {
  auto until = steady::now() + limit;
  auto found = look_up(to, until);
  if (!found)
    return connection{"no answer from the name server"};
  if (found->error != 0)
    return connection{std::string{gai_strerror(found->error)}};
  int64_t left = 0;
  for (auto* x = found->first.get(); x != nullptr; x = x->ai_next)
    ++left;
  connection result{std::string{"the name has no address"}};
  for (auto* x = found->first.get(); x != nullptr; x = x->ai_next) {
    // Leave time for the other addresses.
    auto now = steady::now();
    result = connection{*x};
    result.open(*x, now + (until - now) / left--);
    if (result.problem().empty())
      break;
  }
  return result;
}

int wait_for(int fd, int events, steady::time_point until) {
  while (true) {
    auto left = std::chrono::ceil<milliseconds>(until - steady::now());
    if (left <= milliseconds{0})
      return 0;
    pollfd entry{fd, static_cast<short>(events), 0};
    auto n = ::poll(&entry, 1, static_cast<int>(left.count()));
    if (n > 0)
      return entry.revents;
    if (n < 0 && errno != EINTR)
      return 0;
  }
}

} // namespace kvctl

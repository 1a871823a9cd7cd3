#include "caf/raft/http/http_acceptor.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

namespace caf::raft::admin {

namespace {

/// How many connections are accepted before others are served.
constexpr int max_accepted = 64;

/// How many connections beyond the limit get 503 or the answer to a probe;
/// others are dropped.
constexpr size_t max_refusals = 64;

/// When no more files can be opened: how long clients wait until the next
/// attempt.
constexpr auto pause_without_files = std::chrono::milliseconds(100);

/// A silent client is probed at this interval. The kernel would wait two hours.
constexpr int seconds_to_probe = 30;

/// Sets what accepted sockets inherit, and that accepting does not block.
void prepare(int listener) {
  int on = 1;
  ::setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  ::setsockopt(listener, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
  for (auto option : {TCP_KEEPIDLE, TCP_KEEPINTVL})
    ::setsockopt(listener, IPPROTO_TCP, option, &seconds_to_probe, sizeof(int));
  ::fcntl(listener, F_SETFL, ::fcntl(listener, F_GETFL) | O_NONBLOCK);
}

size_t load_of(const std::unique_ptr<http_worker>& x) {
  return x->tally().connections;
}

} // namespace

http_worker& least_busy(const http_workers& workers) {
  return **std::min_element(workers.begin() + 1, workers.end(),
                            [](auto& x, auto& y) {
                              return load_of(x) < load_of(y);
                            });
}

http_acceptor::http_acceptor(http_workers& workers,
                             const std::vector<int>& listeners)
  : workers_(workers),
    home_(*workers.back()) {
  for (auto fd : listeners) {
    prepare(fd);
    listeners_.emplace_back(fd);
  }
}

void http_acceptor::begin() {
  for (auto& x : listeners_)
    home_.loop().watch(x.fd(), EPOLLIN, *this);
}

void http_acceptor::finish() {
  for (auto& x : listeners_) {
    accept_from(x, SOMAXCONN);
    home_.loop().unwatch(x.fd());
  }
  listeners_.clear();
  home_.loop().forget(*this);
}

void http_acceptor::on_event(uint32_t) {
  for (auto& x : listeners_)
    if (!accept_from(x, max_accepted)) {
      // The kernel would report these connections again and again.
      listen(false);
      home_.loop().set_alarm(*this, event_loop::now() + pause_without_files);
      return;
    }
}

void http_acceptor::on_alarm() {
  listen(true);
}

void http_acceptor::listen(bool on) {
  for (auto& x : listeners_)
    home_.loop().change(x.fd(), on ? uint32_t{EPOLLIN} : 0, *this);
}

bool http_acceptor::accept_from(const tcp_socket& listener, int max) {
  for (int i = 0; i < max; ++i) {
    auto fd = ::accept4(listener.fd(), nullptr, nullptr,
                        SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd >= 0)
      serve(tcp_socket{fd});
    else if (errno == EAGAIN)
      return true;
    else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS
             || errno == ENOMEM)
      return false;
    // Otherwise this client has left already.
  }
  return true;
}

void http_acceptor::serve(tcp_socket socket) {
  size_t open = 0;
  for (auto& x : workers_)
    open += load_of(x);
  auto limit = home_.settings().max_connections;
  if (open >= limit + max_refusals)
    return;
  auto is_beyond_limit = open >= limit;
  auto& to = choose();
  ++to.tally().connections;
  auto number = ++last_number_;
  if (&to == &home_)
    return to.add(number, std::move(socket), is_beyond_limit);
  // A task must be copyable.
  auto shared = std::make_shared<tcp_socket>(std::move(socket));
  to.post([&to, number, shared, is_beyond_limit] {
    to.add(number, std::move(*shared), is_beyond_limit);
  });
}

/// Returns the first worker if it may have more connections, otherwise the one
/// with the fewest.
http_worker& http_acceptor::choose() {
  auto& first = workers_.front();
  if (workers_.size() == 1
      || load_of(first) < home_.settings().max_on_io_thread)
    return *first;
  return least_busy(workers_);
}

} // namespace caf::raft::admin

#include "lossy_proxy.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <string>
#include <utility>
#include <vector>

namespace bench {

lossy_proxy::lossy_proxy(uint16_t target)
  : target_(target),
    thread_([this] { run(); }) {
  // nop
}

lossy_proxy::~lossy_proxy() {
  is_stopped_ = true;
  thread_.join();
}

void lossy_proxy::run() {
  while (!is_stopped_) {
    std::vector<pollfd> fds{{listener_.get(), POLLIN, 0}};
    for (auto& x : links_)
      fds.insert(fds.end(),
                 {{x.client.get(), POLLIN, 0}, {x.server.get(), POLLIN, 0}});
    poll(fds.data(), fds.size(), 10);
    size_t place = 1;
    links_.remove_if([&](link& x) {
      auto has_request = fds[place++].revents != 0;
      auto has_answer = fds[place++].revents != 0;
      return (has_request && !move_bytes(x, false))
             || (has_answer && !move_bytes(x, true))
             || harness::steady::now() >= x.breaks_at;
    });
    if (fds[0].revents == 0)
      continue;
    link next{harness::file_descriptor{
                accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC)},
              harness::connect_to(target_,
                                  harness::deadline{harness::seconds(1)}),
              orders_};
    int on = 1;
    for (auto fd : {next.client.get(), next.server.get()})
      setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    if (next.client && next.server)
      links_.push_back(std::move(next));
  }
}

/// @returns Whether the connection is still open.
bool lossy_proxy::move_bytes(link& x, bool is_answer) {
  harness::deadline limit{harness::seconds(5)};
  std::string content;
  auto& from = is_answer ? x.server : x.client;
  auto& to = is_answer ? x.client : x.server;
  if (harness::receive_some(from.get(), content, limit)
      != harness::received::bytes)
    return false;
  if (!is_answer || x.orders == orders_)
    return harness::send_all(to.get(), content, limit);
  if (x.breaks_at == harness::steady::time_point::max()) {
    x.breaks_at = harness::steady::now() + harness::milliseconds(20);
    ++drops_;
  }
  return true;
}

} // namespace bench

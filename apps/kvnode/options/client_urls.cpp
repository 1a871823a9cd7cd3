#include "kvnode/options/client_urls.hpp"

#include <caf/raft/data/loopback.hpp>
#include <caf/raft/node_address.hpp>
#include <caf/raft/support/tcp_socket.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>

#include <algorithm>
#include <array>

namespace kvnode {

namespace {

std::string with_brackets(const std::string& host) {
  auto needs_them = host.find(':') != host.npos && !host.starts_with('[');
  return needs_them ? "[" + host + "]" : host;
}

} // namespace

std::string machine_name() {
  std::array<char, 256> name{};
  return gethostname(name.data(), name.size() - 1) == 0 ? name.data()
                                                        : "localhost";
}

std::string client_urls_of(const options& opts, const std::string& bound,
                           const std::string& machine) {
  if (!opts.client_urls.empty())
    return fmt::format("{}", fmt::join(opts.client_urls, ","));
  auto url = [&](const std::string& named, const std::string& address,
                 raft::tls_mode tls) {
    auto host = with_brackets(named);
    if (raft::is_wildcard(address)) {
      auto& entry = opts.node.members.at(opts.node.id.value - 1);
      host = raft::is_wildcard(entry) ? machine
                                      : entry.substr(0, entry.rfind(':'));
    }
    return fmt::format("{}://{}{}",
                       tls == raft::tls_mode::off ? "http" : "https", host,
                       address.substr(address.rfind(':')));
  };
  // At a loopback address, a client on another machine would reach another member.
  // A name may stand for one, too, so numbers come first.
  auto others = opts.ports;
  if (!others.empty())
    others.erase(others.begin());
  std::stable_partition(others.begin(), others.end(), [](const client_port& x) {
    return !raft::numeric_address(with_brackets(x.host) + ":1").empty();
  });
  if (raft::is_loopback(bound))
    for (const auto& x : others)
      if (auto address = fmt::format("{}:{}", with_brackets(x.host), x.port);
          !x.only_monitors && !x.only_routes && x.port != 0
          && x.host != "localhost" && !raft::is_loopback(address))
        return url(x.host, address, x.tls);
  return url(opts.http_host, bound, opts.client_tls);
}

} // namespace kvnode

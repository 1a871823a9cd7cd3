#include "kvnode/options/client_urls.hpp"

#include <caf/raft/data/loopback.hpp>
#include <caf/raft/node_address.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>

#include <array>
#include <span>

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
  if (raft::is_loopback(bound) && !opts.ports.empty())
    for (const auto& x : std::span{opts.ports}.subspan(1))
      if (auto address = fmt::format("{}:{}", with_brackets(x.host), x.port);
          !x.only_monitors && !x.only_routes && x.port != 0
          && x.host != "localhost" && !raft::is_loopback(address))
        return url(x.host, address, x.tls);
  return url(opts.http_host, bound, opts.client_tls);
}

} // namespace kvnode

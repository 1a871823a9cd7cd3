#include "kvnode/serve/client_ports.hpp"

#include <fmt/format.h>

#include <sys/socket.h>

namespace kvnode {

namespace {

raft::failure cannot_serve(const std::vector<std::string>& addresses,
                           const raft::failure& why) {
  return {why.code, fmt::format("cannot serve HTTP on {}: {}",
                                fmt::join(addresses, " and "), why.text)};
}

/// Returns the rules for an accepted connection.
client_port
rules_for(const std::vector<std::pair<std::string, client_port>>& bound,
          int fd) {
  if (bound.size() == 1)
    return bound.front().second;
  auto own = local_address(fd);
  auto wildcard = (own.starts_with('[') ? "[::]:" : "0.0.0.0:")
                  + own.substr(own.rfind(':') + 1);
  for (const auto& wanted : {own, wildcard})
    for (const auto& [address, rules] : bound)
      if (address == wanted)
        return rules;
  auto strictest
    = std::ranges::max(bound, {}, [](auto& x) { return x.second.tls; }).second;
  strictest.only_monitors = true;
  return strictest;
}

} // namespace

raft::result_of<std::vector<std::string>>
client_ports::bind(const client_port& rules,
                   const std::vector<std::string>& addresses) {
  // Two names may have one address.
  auto missing = rules.has_both_families ? raft::with_both_families(addresses)
                                         : addresses;
  for (const auto& [address, known] : bound_)
    if (known.tls == rules.tls && known.only_monitors == rules.only_monitors
        && known.only_routes == rules.only_routes)
      std::erase(missing, address);
  if (missing.empty())
    return addresses;
  auto listener = raft::tcp_listener::bind(missing);
  if (!listener)
    return cannot_serve(missing, listener.error());
  for (const auto& x : listener->addresses())
    bound_.emplace_back(x, rules);
  return listeners_.emplace_back(std::move(*listener)).addresses();
}

stream_opener client_ports::make_opener(const options& opts,
                                        const client_files& files) const {
  auto open = make_stream_opener(
    [bound = bound_](int fd) { return rules_for(bound, fd).tls; },
    files.certificate, {opts.oldest_tls, opts.ciphers, opts.newest_tls});
  return [open, bound = bound_](raft::tcp_socket socket) {
    auto result = open(std::move(socket));
    auto rules = rules_for(bound, result->fd());
    result->only_monitors = rules.only_monitors;
    result->only_routes = rules.only_routes;
    return result;
  };
}

raft::result_of<std::vector<int>> client_ports::listen() {
  std::vector<int> result;
  for (auto& x : listeners_)
    if (auto ok = x.listen(SOMAXCONN); !ok)
      return cannot_serve(x.addresses(), ok.error());
  for (auto& x : listeners_)
    std::ranges::copy(x.release(), std::back_inserter(result));
  return result;
}

void add_monitoring_routes(route_options& to, const options& opts) {
  for (auto& x : to.other_rows) {
    auto name = x.path.substr(0, x.path.find('/', 1));
    if (name == "/metrics" && opts.has_open_metrics)
      x.roles = routing::for_all;
    if (name == "/metrics" || name == "/health" || name == "/livez"
        || name == "/readyz")
      to.monitoring_rows.emplace_back(x).roles = routing::for_all;
  }
}

} // namespace kvnode

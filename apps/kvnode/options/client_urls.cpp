#include "kvnode/options/client_urls.hpp"

#include <caf/raft/node_address.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>

#include <array>

namespace kvnode {

std::string machine_name() {
  std::array<char, 256> name{};
  return gethostname(name.data(), name.size() - 1) == 0 ? name.data()
                                                        : "localhost";
}

std::string client_urls_of(const options& opts, const std::string& bound,
                           const std::string& machine) {
  if (!opts.client_urls.empty())
    return fmt::format("{}", fmt::join(opts.client_urls, ","));
  auto host = opts.http_host;
  if (raft::is_wildcard(bound)) {
    auto& entry = opts.node.members.at(opts.node.id.value - 1);
    host = raft::is_wildcard(entry) ? machine
                                    : entry.substr(0, entry.rfind(':'));
  } else if (host.find(':') != host.npos && !host.starts_with('[')) {
    host = "[" + host + "]";
  }
  return fmt::format("{}://{}{}",
                     opts.client_tls == raft::tls_mode::off ? "http" : "https",
                     host, bound.substr(bound.rfind(':')));
}

} // namespace kvnode

#pragma once

#include "kvnode/options/cli.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/http/credentials.hpp>
#include <caf/raft/http/routes.hpp>

namespace kvnode {

/// The sockets at which clients are served, each with its own rules.
class client_ports {
public:
  /// @param addresses Numeric.
  /// @returns Those that are bound.
  raft::result_of<std::vector<std::string>>
  bind(const client_port& rules, const std::vector<std::string>& addresses);

  /// The first one that was bound.
  const std::string& main_address() const {
    return bound_.front().first;
  }

  stream_opener make_opener(const options& opts,
                            const client_files& files) const;

  /// Starts to queue connections, and gives the sockets to the caller.
  raft::result_of<std::vector<int>> listen();

private:
  std::vector<raft::tcp_listener> listeners_;
  std::vector<std::pair<std::string, client_port>> bound_;
};

/// Sets the routes of `--listen-metrics`, from those that are there.
void add_monitoring_routes(route_options& to, const options& opts);

} // namespace kvnode

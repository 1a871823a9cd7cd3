#pragma once

#include "process/support/cluster.hpp"

#include "caf/raft/admin.hpp"

#include <fmt/format.h>

#include <fstream>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace harness {

/// Nodes in this process, at first without groups and servers.
class application_nodes {
public:
  explicit application_nodes(size_t count = 1) {
    caf::raft::node_settings me{.members = {}};
    for (size_t i = 0; i < count; ++i)
      me.members.push_back(fmt::format("127.0.0.1:{}", free_port()));
    me.reserve_bytes = 16 << 20;
    me.journal_bytes = 1 << 20;
    me.log = [this](caf::raft::log_level, std::string_view text) {
      std::lock_guard guard{mutex_};
      log_.append(text) += '\n';
    };
    for (uint64_t id = 1; id <= count; ++id) {
      me.id = caf::raft::server_id{id};
      me.data_dir = fmt::format("{}/{}", home.path(), id);
      nodes.push_back(std::move(*caf::raft::node::start(sys_, me)));
    }
    timing.request_timeout = seconds(30);
  }

  /// @param index That of the node.
  http_client serve(const caf::raft::admin::server_settings& cfg = {},
                    size_t index = 0, const client_access& access = {}) {
    servers.push_back(
      std::move(*caf::raft::admin::serve(*nodes.at(index), cfg)));
    auto& address = servers.back()->address();
    return http_client{
      static_cast<uint16_t>(std::stoi(address.substr(address.rfind(':') + 1))),
      seconds(30), access};
  }

  bool has_logged(std::string_view text) {
    std::lock_guard guard{mutex_};
    return log_.find(text) != log_.npos;
  }

  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream{home.path() + "/" + name} << text;
    return home.path() + "/" + name;
  }

  temporary_directory home;
  caf::raft::settings timing;

private:
  struct config : caf::actor_system_config {
    config() {
      caf::raft::configure(*this);
    }
  };

  std::mutex mutex_;
  std::string log_;
  config cfg_;
  caf::actor_system sys_{cfg_};

public:
  std::vector<std::unique_ptr<caf::raft::node>> nodes;
  std::vector<std::unique_ptr<caf::raft::admin::server>> servers;
};

} // namespace harness

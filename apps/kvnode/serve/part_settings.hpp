#pragma once

// From the options to the settings of the store and the HTTP server.

#include "kvnode/api/etcd/api.hpp"
#include "kvnode/options/cli.hpp"
#include "kvnode/options/client_files.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/store/kv_store.hpp"

#include <caf/raft/http/http_settings.hpp>
#include <caf/raft/node.hpp>
#include <caf/raft/support/repeated_task.hpp>

#include <memory>
#include <string>

namespace kvnode {

/// @param bound Where clients are served.
std::shared_ptr<server_facts>
make_facts(const options& opts, const client_files& files,
           const std::shared_ptr<kv_content>& content,
           const std::string& bound);

http_settings make_http_settings(const options& opts,
                                 const std::shared_ptr<server_facts>& facts);

/// @param http With its final limits.
service_settings
make_service_settings(const std::shared_ptr<kv_content>& content,
                      const http_settings& http);

/// Connects the HTTP server with the log. Refusals are counted and logged until
/// the result is destroyed.
raft::repeated_task connect_log(http_settings& cfg, server_facts& facts,
                                const options& opts, log_output& lines);

} // namespace kvnode

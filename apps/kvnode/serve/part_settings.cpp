#include "kvnode/serve/part_settings.hpp"

#include "kvnode/options/client_urls.hpp"

#include <caf/raft/http/tls_stream.hpp>

#include <sys/resource.h>

#include <algorithm>
#include <utility>

namespace kvnode {

namespace {

/// Raises the soft limit of open files to the hard limit.
/// @returns The new limit.
size_t raise_file_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
    return 1024;
  auto soft = std::exchange(limit.rlim_cur, limit.rlim_max);
  return setrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_max : soft;
}

} // namespace

std::shared_ptr<server_facts>
make_facts(const options& opts, const client_files& files,
           const std::shared_ptr<kv_content>& content,
           const std::string& bound) {
  auto result = std::make_shared<server_facts>();
  result->member = opts.node.id;
  result->tokens = files.tokens;
  result->progress_interval = opts.watch_progress;
  result->changes = content;
  result->content = content;
  result->comparisons = {content, &content->comparisons()};
  result->max_value = opts.max_value;
  result->name = opts.name;
  result->max_parts = opts.max_parts;
  result->peers_use_tls = opts.node.tls.peers == raft::tls_mode::required;
  result->has_bare_keys = opts.has_bare_keys;
  result->logins = opts.logins;
  result->client_urls = client_urls_of(opts, bound, machine_name());
  return result;
}

http_settings make_http_settings(const options& opts,
                                 const std::shared_ptr<server_facts>& facts) {
  http_settings result;
  result.open_grpc = etcd::grpc_methods(facts);
  result.routes.gateway = etcd::gateway_routes(facts, opts.has_gateway);
  result.has_caught_up = [facts] { return facts->has_caught_up.load(); };
  result.has_leader = [facts] { return facts->has_leader.load(); };
  result.threads = opts.http_threads;
  result.max_streams = opts.max_streams;
  result.limits.max_body = opts.max_value;
  result.max_pending_bytes = std::max(result.max_pending_bytes,
                                      8 * opts.max_value);
  result.routes.origins.hosts = known_hosts(opts.http_host, opts.node.members);
  result.routes.origins.is_encrypted
    = std::ranges::all_of(opts.ports, [](auto& x) {
        return x.only_monitors || x.tls == raft::tls_mode::required;
      });
  for (auto& x : opts.origins)
    result.routes.origins.allowed.push_back(allow_origin(x));
  result.request_timeout = opts.group.request_timeout;
  // Allow clients that send 64 KiB/s.
  result.receive_timeout += std::chrono::seconds(opts.max_value >> 16);
  result.max_connections = std::min(result.max_connections,
                                    raise_file_limit() / 2);
  return result;
}

service_settings
make_service_settings(const std::shared_ptr<kv_content>& content,
                      const http_settings& http) {
  service_settings result{.changes = content,
                          .answers = std::make_shared<answer_budget>(
                            http.max_held_bytes, http.request_timeout)};
  result.look_up = [content](std::string_view key, raft::bytes& value) {
    return content->find(key, value);
  };
  return result;
}

raft::repeated_task connect_log(http_settings& cfg, server_facts& facts,
                                const options& opts, log_output& lines) {
  facts.support = [&lines, given = opts.given] {
    return lines.recent().report(given);
  };
  cfg.audit = std::make_shared<audit_log>(
    [&lines](const audit_line& x) { lines.audit(x); });
  return {audit_log::interval, [audit = cfg.audit] { audit->write_counts(); }};
}

} // namespace kvnode

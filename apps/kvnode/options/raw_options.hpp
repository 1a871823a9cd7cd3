#pragma once

#include "kvnode/options/cli.hpp"

#include <CLI/CLI.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kvnode {

constexpr uint64_t usual_election_timeout = 1000;

constexpr uint64_t usual_request_timeout = 5000;

/// The values as given, before they are converted and checked against each
/// other.
struct raw_options {
  uint64_t id = 1;
  std::vector<std::string> cluster;
  std::string listen;
  std::string cluster_id;
  uint16_t port = 9121;
  std::string host = "127.0.0.1";
  /// Zero: not given.
  uint64_t http_threads = 0;
  std::string data_dir;
  std::string archive_dir;
  /// Zero: not given.
  uint64_t archive_age = 0;
  /// Zero: not given.
  uint64_t archive_bytes = 0;
  std::string journal = "on";
  std::string repair = "on";
  uint64_t scrub_every = options{}.scrub_every / std::chrono::milliseconds(1);
  bool join = false;
  uint64_t bootstrap_wait = raft::node_settings{}.bootstrap_wait
                            / std::chrono::milliseconds(1);
  /// Zero: not given.
  uint64_t election_timeout = 0;
  uint64_t heartbeat = 100;
  uint64_t priority = 0;
  uint64_t transfer_hold = raft::settings{}.transfer_hold
                           / std::chrono::milliseconds(1);
  std::optional<uint64_t> lease;
  /// Zero: not given.
  uint64_t snapshot_entries = 0;
  std::string skip_entries;
  /// Zero: not given.
  uint64_t request_timeout = 0;
  uint64_t max_value = 1 << 20;
  /// Zero: not given.
  uint64_t max_data = 0;
  uint64_t shutdown_delay = options{}.shutdown_delay
                            / std::chrono::milliseconds(1);
  std::string dialect = "none";
  std::string log_level = "info";
  std::string log_format = "text";
  std::string tls_cert;
  std::string tls_key;
  std::string tls_ca;
  std::string tls_client_ca;
  /// Empty: not given.
  std::string tls_peers;
  /// Empty: not given.
  std::string tls_clients;
  std::string tokens;
  std::string backup_dir;
  /// Zero: not given.
  uint64_t backup_every = 0;
  /// Zero: not given.
  uint64_t backup_keep = 0;
  std::vector<std::string> origins;
  /// Empty: not given.
  std::string name;
  std::vector<std::string> client_urls;
  uint64_t history_age = history_limits{}.age / std::chrono::milliseconds(1);
  uint64_t history_bytes = history_limits{}.bytes;
  uint64_t watch_progress = options{}.watch_progress
                            / std::chrono::milliseconds(1);
  uint64_t compare_every = options{}.compare_every
                           / std::chrono::milliseconds(1);
};

/// Defines all options, with their help and the values that they accept.
void describe(CLI::App& app, raw_options& xs);

} // namespace kvnode

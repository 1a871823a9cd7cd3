#include "kvnode/api/etcd/flag_table.hpp"

#include "kvnode/text.hpp"

#include <caf/raft/node_address.hpp>

#include <fmt/format.h>

#include <algorithm>

// The meaning of each flag.

namespace kvnode::etcd {

namespace {

// -- values -------------------------------------------------------------------
// Each function returns the value of our option; empty to leave it out.

namespace convert {

std::string same(const flag_set&, const std::string& x) {
  return x;
}

std::string nothing(const flag_set&, const std::string&) {
  return {};
}

std::string any_directory(const flag_set& flags, const std::string&) {
  return data_dir_of(flags);
}

std::string peer_listener(const flag_set& flags, const std::string&) {
  return peer_listener_of(flags).address;
}

/// Containers often announce a wildcard.
std::string reachable_urls(const flag_set&, const std::string& x) {
  auto all = items_of(x);
  std::erase_if(all, [](auto& y) {
    auto url = parse_url(y);
    return url && raft::is_wildcard(url->address);
  });
  return fmt::format("{}", fmt::join(all, ","));
}

std::string unless_zero(const flag_set&, const std::string& x) {
  return x == "0" || x == "0s" || x.starts_with('-') ? "" : x;
}

std::string stream_limit(const flag_set& flags, const std::string& x) {
  return parse_number(x).value_or(0) > 1'000'000 ? "1000000"
                                                 : unless_zero(flags, x);
}

std::string retention(const flag_set& flags, const std::string& x) {
  if (unless_zero(flags, x).empty()
      || flags.get("auto-compaction-mode") == "revision")
    return "365d";
  return parse_number(x) ? x + "h" : x;
}

std::string session_time(const flag_set& flags, const std::string& x) {
  for (const auto& part : items_of(flags.get("auth-token")))
    if (part.starts_with("ttl="))
      return part.substr(4);
  return x == "0" ? "" : x + "s";
}

std::string if_jwt(const flag_set&, const std::string& x) {
  return x.starts_with("jwt") ? "true" : "";
}

std::string log_level(const flag_set&, const std::string& x) {
  return x == "panic" || x == "fatal" ? "error" : x;
}

std::string log_format(const flag_set&, const std::string& x) {
  return x == "console" ? "text" : x;
}

std::string for_https_clients(const flag_set& flags, const std::string& x) {
  return serves_https(flags) ? x : "";
}

std::string for_https_peers(const flag_set& flags, const std::string& x) {
  return peer_listener_of(flags).uses_tls ? x : "";
}

} // namespace convert

// -- the tables ---------------------------------------------------------------

struct used_flag {
  std::string_view name;
  /// Empty if it acts through others.
  std::string_view option{};
  /// The default of etcd, if ours may differ.
  std::string_view usual{};
  std::string (*value_of)(const flag_set&, const std::string&) = convert::same;
};

constexpr used_flag used_flags[] = {
  {"name", "name", "default"},
  {"data-dir", "data-dir", "", convert::any_directory},
  {"listen-client-urls", "listen-clients", "http://localhost:2379"},
  {"listen-client-http-urls", "listen-clients"},
  {"listen-metrics-urls", "listen-metrics"},
  {"advertise-client-urls", "advertise-client-urls", "",
   convert::reachable_urls},
  {"listen-peer-urls", "listen", "", convert::peer_listener},
  {"initial-cluster", "cluster", "", convert::nothing},
  {"initial-advertise-peer-urls"},
  {"initial-cluster-state"},

  {"heartbeat-interval", "heartbeat", "100"},
  {"election-timeout", "election-timeout", "1000"},
  {"quota-backend-bytes", "max-data", "", convert::unless_zero},
  {"max-request-bytes", "max-value", "1572864"},
  {"max-txn-ops", "max-txn-ops"},
  {"max-concurrent-streams", "max-streams", "", convert::stream_limit},
  {"auto-compaction-retention", "history-age", "0", convert::retention},
  {"auto-compaction-mode"},
  {"watch-progress-notify-interval", "watch-progress", "",
   convert::unless_zero},
  {"corrupt-check-time", "compare-every", "", convert::unless_zero},
  {"cert-file", "tls-serving-cert", "", convert::for_https_clients},
  {"key-file", "tls-serving-key", "", convert::for_https_clients},
  {"trusted-ca-file", "tls-client-ca", "", convert::for_https_clients},
  {"client-cert-auth", "certificate-users", "", convert::for_https_clients},
  {"client-crl-file", "tls-client-crl", "", convert::for_https_clients},
  {"auto-tls"},
  {"peer-cert-file", "tls-cert", "", convert::for_https_peers},
  {"peer-key-file", "tls-key", "", convert::for_https_peers},
  {"peer-trusted-ca-file", "tls-ca", "", convert::for_https_peers},
  {"peer-client-cert-auth", "", "", convert::for_https_peers},
  {"peer-crl-file", "tls-crl", "", convert::for_https_peers},
  {"peer-auto-tls"},
  {"cipher-suites", "tls-ciphers"},
  {"tls-min-version", "tls-min-version"},
  {"cors", "allow-origin"},
  {"auth-token", "fixed-sessions", "", convert::if_jwt},
  {"auth-token-ttl", "session-time", "300", convert::session_time},
  {"bcrypt-cost", "password-cost"},
  {"log-level", "log-level", "", convert::log_level},
  {"log-format", "log-format", "", convert::log_format},
  {"config-file"},
};

struct refused_flags {
  std::string_view names;
  std::string_view reason;
};

constexpr refused_flags all_refused[] = {
  {"peer-cert-allowed-cn, peer-cert-allowed-hostname",
   "kvnode admits every member with a certificate of --peer-trusted-ca-file. "
   "Give the members an authority of their own"},
  {"client-cert-allowed-hostname",
   "kvnode admits every client with a certificate of --trusted-ca-file. Limit "
   "them by users and roles"},
  {"peer-client-cert-file, peer-client-key-file",
   "a member has one certificate for its peers, with serverAuth and "
   "clientAuth"},
  {"host-whitelist",
   "kvnode checks the origins of web pages instead: see --cors"},
  {"force-new-cluster", "use kvnode recover"},
  {"discovery, discovery-srv, discovery-token, discovery-endpoints",
   "list the members in --initial-cluster"},
  {"proxy", "kvnode is no proxy"},
};

constexpr std::string_view flags_without_effect
  = "backend-batch-interval, backend-batch-limit, backend-bbolt-freelist-type, "
    "bootstrap-defrag-threshold-megabytes, client-cert-file, client-key-file, "
    "compact-hash-check-enabled, compact-hash-check-time, "
    "compaction-batch-limit, compaction-sleep-interval, debug, "
    "discovery-cacert, discovery-cert, discovery-dial-timeout, "
    "discovery-fallback, discovery-insecure-skip-tls-verify, "
    "discovery-insecure-transport, discovery-keepalive-time, "
    "discovery-keepalive-timeout, discovery-key, discovery-password, "
    "discovery-proxy, discovery-request-timeout, discovery-srv-name, "
    "discovery-user, distributed-tracing-address, "
    "distributed-tracing-instance-id, distributed-tracing-sampling-rate, "
    "distributed-tracing-service-name, downgrade-check-time, "
    "enable-distributed-tracing, enable-grpc-gateway, enable-lease-checkpoint, "
    "enable-lease-checkpoint-persist, enable-log-rotation, enable-pprof, "
    "enable-v2, enable-v2v3, feature-gates, grpc-keepalive-interval, "
    "grpc-keepalive-min-time, grpc-keepalive-timeout, initial-cluster-token, "
    "initial-corrupt-check, initial-election-tick-advance, log-output, "
    "log-outputs, log-package-levels, log-rotation-config-json, logger, "
    "max-learners, max-snapshots, max-wals, memory-mlock, metrics, "
    "peer-skip-client-san-verification, pre-vote, proxy-dial-timeout, "
    "proxy-failure-wait, proxy-read-timeout, proxy-refresh-interval, "
    "proxy-write-timeout, raft-read-timeout, raft-write-timeout, "
    "self-signed-cert-validity, snapshot-catchup-entries, snapshot-count, "
    "socket-reuse-address, socket-reuse-port, stop-grpc-service-on-defrag, "
    "strict-reconfig-check, tls-max-version, "
    "txn-mode-write-with-shared-buffer, unsafe-no-fsync, v2-deprecation, "
    "wal-dir, warning-apply-duration, warning-unary-request-duration";

/// Besides those that begin with `enable-`.
constexpr std::string_view boolean_flags
  = "auto-tls, client-cert-auth, compact-hash-check-enabled, debug, "
    "discovery-insecure-skip-tls-verify, discovery-insecure-transport, "
    "force-new-cluster, help, initial-corrupt-check, "
    "initial-election-tick-advance, memory-mlock, peer-auto-tls, "
    "peer-client-cert-auth, peer-skip-client-san-verification, pre-vote, "
    "socket-reuse-address, socket-reuse-port, stop-grpc-service-on-defrag, "
    "strict-reconfig-check, txn-mode-write-with-shared-buffer, "
    "unsafe-no-fsync, version";

void check_flags(const flag_set& flags) {
  for (const auto& [names, reason] : all_refused)
    for (const auto& name : items_of(names))
      if (auto x = flags.get(name, "off");
          x != "off" && x != "false" && x != "*")
        throw std::runtime_error{
          fmt::format("--{} is not supported: {}", name, reason)};
  if (auto x = flags.get("initial-cluster-state", "new");
      x != "new" && x != "existing")
    throw std::runtime_error{
      "--initial-cluster-state: expected new or existing"};
  if (!flags.get("initial-advertise-peer-urls").empty()
      && peer_url_of(flags).uses_tls != peer_listener_of(flags).uses_tls)
    throw std::runtime_error{
      "--listen-peer-urls and --initial-advertise-peer-urls must have the same "
      "scheme"};
}

} // namespace

const std::vector<std::string>& flag_names() {
  static const auto all = [] {
    auto result = items_of(flags_without_effect);
    for (const auto& x : used_flags)
      result.emplace_back(x.name);
    for (const auto& x : all_refused)
      std::ranges::move(items_of(x.names), std::back_inserter(result));
    return result;
  }();
  return all;
}

bool is_boolean_flag(std::string_view name) {
  return (name.starts_with("enable-") && name != "enable-v2v3")
         || std::ranges::count(items_of(boolean_flags), name) > 0;
}

std::vector<std::string> options_for(const flag_set& flags) {
  check_flags(flags);
  std::vector<std::string> result{"--bare-keys=off", "--open-metrics",
                                  "--shutdown-delay=0",
                                  "--bootstrap-by-majority"};
  if (peer_listener_of(flags).uses_tls)
    result.emplace_back("--tls-peers=required");
  for (const auto& x : used_flags)
    if (auto value = x.value_of(flags, flags.get(std::string{x.name},
                                                 std::string{x.usual}));
        !x.option.empty() && !value.empty())
      result.push_back(fmt::format("--{}={}", x.option, value));
  return result;
}

std::vector<std::string> ignored_flags(const flag_set& flags) {
  std::vector<std::string> result;
  for (const auto& [name, value] : flags.all()) {
    const auto* row = std::ranges::find(used_flags, name, &used_flag::name);
    if (row == std::end(used_flags)
        || ((row->option.starts_with("tls-") || name.ends_with("-auth"))
            && row->value_of(flags, value).empty()))
      result.push_back("--" + name);
  }
  if (flags.get("auto-compaction-mode") == "revision")
    result.emplace_back("--auto-compaction-mode=revision");
  if (flags.get("auth-token").starts_with("jwt"))
    result.emplace_back("the keys of --auth-token");
  for (const auto& x : flags.urls("listen-peer-urls", ""))
    if (x.address != peer_listener_of(flags).address)
      result.push_back(x.address + " in --listen-peer-urls");
  return result;
}

std::string with_etcd_names(std::string_view message) {
  std::string result;
  for (auto at = message.find("--"); at != message.npos;
       at = message.find("--")) {
    result += message.substr(0, at + 2);
    message.remove_prefix(at + 2);
    auto name = message.substr(
      0, message.find_first_not_of("abcdefghijklmnopqrstuvwxyz-"));
    const auto* row = std::ranges::find(used_flags, name, &used_flag::option);
    result += name.empty() || row == std::end(used_flags) ? name : row->name;
    message.remove_prefix(name.size());
  }
  return result.append(message);
}

std::string describe_flags() {
  std::string result = "Flags, and the options of kvnode that they set:\n";
  for (const auto& x : used_flags)
    result += x.option.empty()
                ? fmt::format("  --{}\n", x.name)
                : fmt::format("  --{:<32}--{}\n", x.name, x.option);
  result += "\nRefused:\n";
  for (const auto& [names, reason] : all_refused)
    result += fmt::format("  --{}\n{:30}{}\n",
                          fmt::join(items_of(names), ", --"), "", reason);
  return result
         + "\nThe other flags of etcd have no effect, which the log says at "
           "the start.\n";
}

} // namespace kvnode::etcd

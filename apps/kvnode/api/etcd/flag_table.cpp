#include "kvnode/api/etcd/flag_table.hpp"

#include "kvnode/api/etcd/go_values.hpp"
#include "kvnode/text.hpp"
#include "kvnode/units.hpp"

#include <caf/raft/node_address.hpp>
#include <caf/raft/support/tcp_socket.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

// The meaning of each flag.

namespace kvnode::etcd {

namespace {

// -- listeners for peers ------------------------------------------------------

/// Returns an empty text for a name other than `localhost`, which etcd refuses too.
std::string numeric_form(const server_url& x) {
  return x.host() == "localhost"
           ? "127.0.0.1" + x.address.substr(x.address.rfind(':'))
           : raft::numeric_address(x.address);
}

/// All listeners have one rule, which must not open one with `https` to everybody.
bool is_served_beside(const server_url& first, const server_url& x) {
  return x.uses_tls == first.uses_tls && !numeric_form(x).empty();
}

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

std::string peer_listeners(const flag_set& flags, const std::string&) {
  auto first = peer_listener_of(flags);
  auto result = first.address;
  for (const auto& x : flags.urls("listen-peer-urls", ""))
    if (x.address != first.address && is_served_beside(first, x))
      result += ',' + numeric_form(x);
  return result;
}

std::string with_gateway(const flag_set& flags, const std::string& x) {
  return flags.get("enable-grpc-gateway") != "false" ? x : "";
}

/// Without the gateway, a port without gRPC has no way to the keys.
std::string metrics_urls(const flag_set& flags, const std::string& x) {
  auto all = items_of(x);
  if (flags.get("enable-grpc-gateway") == "false")
    for (auto& url : items_of(flags.get("listen-client-http-urls")))
      if (std::ranges::count(items_of(flags.get("listen-client-urls")), url)
          == 0)
        all.push_back(url);
  return fmt::format("{}", fmt::join(all, ","));
}

std::string off_if_false(const flag_set&, const std::string& x) {
  return x == "false" ? "off" : "";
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

std::string retention(const flag_set& flags, const std::string& x) {
  auto hours = parse_go_number(x);
  auto time = hours ? hours : parse_go_time(x);
  if ((time && *time <= 0) || flags.get("auto-compaction-mode") == "revision")
    return "365d";
  return hours ? fmt::format("{:.0f}h", *hours) : x;
}

std::string session_time(const flag_set& flags, const std::string& x) {
  for (const auto& part : items_of(flags.get("auth-token")))
    if (part.starts_with("ttl="))
      return part.substr(4);
  auto seconds = parse_go_number(x);
  return seconds ? fmt::format("{:.0f}s", *seconds) : x;
}

/// etcd takes its default in place of a cost that bcrypt does not have.
std::string password_cost(const flag_set&, const std::string& x) {
  auto cost = parse_go_number(x);
  return cost && (*cost < 4 || *cost > 31) ? "10" : x;
}

std::string if_jwt(const flag_set&, const std::string& x) {
  return x.starts_with("jwt") ? "true" : "";
}

std::string log_level(const flag_set&, const std::string& x) {
  return x == "dpanic" || x == "panic" || x == "fatal" ? "error" : x;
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

std::string for_peers(const flag_set& flags, const std::string& x) {
  return peer_listener_of(flags).uses_tls || offers_peers_tls(flags) ? x : "";
}

} // namespace convert

// -- the tables ---------------------------------------------------------------

/// The range of one of our options. Zero and less stand for its default.
struct value_range {
  enum kind_t : uint8_t { none, number, time };

  kind_t kind = none;
  /// Times are in milliseconds.
  double least = 1;
  double most = 1;
};

constexpr double day = 86'400e3;

constexpr value_range up_to(double most) {
  return {value_range::number, 1, most};
}

constexpr value_range times(double least, double most) {
  return {value_range::time, least, most};
}

struct used_flag {
  std::string_view name;
  /// Empty if it acts through others.
  std::string_view option{};
  /// The default of etcd, if ours may differ.
  std::string_view usual{};
  std::string (*value_of)(const flag_set&, const std::string&) = convert::same;
  value_range range{};
};

constexpr used_flag used_flags[] = {
  {"name", "name", "default"},
  {"data-dir", "data-dir", "", convert::any_directory},
  {"listen-client-urls", "listen-clients", "http://localhost:2379"},
  {"listen-client-http-urls", "listen-http", "", convert::with_gateway},
  {"listen-metrics-urls", "listen-metrics", "", convert::metrics_urls},
  {"enable-grpc-gateway", "json-gateway", "", convert::off_if_false},
  {"advertise-client-urls", "advertise-client-urls", "",
   convert::reachable_urls},
  {"listen-peer-urls", "listen", "", convert::peer_listeners},
  {"initial-cluster", "cluster", "", convert::nothing},
  {"initial-advertise-peer-urls"},
  {"initial-cluster-state"},

  {"heartbeat-interval", "heartbeat", "100", convert::same, up_to(day)},
  {"election-timeout", "election-timeout", "1000", convert::same, up_to(day)},
  {"quota-backend-bytes", "max-data", "", convert::same, up_to(0x1p50)},
  {"max-request-bytes", "max-value", "1572864", convert::same, up_to(64 << 20)},
  {"max-txn-ops", "max-txn-ops", "", convert::same, up_to(65'536)},
  {"max-concurrent-streams", "max-streams", "", convert::same, up_to(1e6)},
  {"auto-compaction-retention", "history-age", "0", convert::retention,
   times(1, 365 * day)},
  {"auto-compaction-mode"},
  {"watch-progress-notify-interval", "watch-progress", "", convert::same,
   times(1, day)},
  {"corrupt-check-time", "compare-every", "", convert::same,
   times(1, 365 * day)},
  {"cert-file", "tls-serving-cert", "", convert::for_https_clients},
  {"key-file", "tls-serving-key", "", convert::for_https_clients},
  {"trusted-ca-file", "tls-client-ca", "", convert::for_https_clients},
  {"client-cert-auth", "certificate-users", "", convert::for_https_clients},
  {"client-crl-file", "tls-client-crl"},
  {"auto-tls"},
  {"peer-cert-file", "tls-cert", "", convert::for_peers},
  {"peer-key-file", "tls-key", "", convert::for_peers},
  {"peer-trusted-ca-file", "tls-ca", "", convert::for_peers},
  {"peer-client-cert-auth", "", "", convert::for_https_peers},
  {"peer-crl-file", "tls-crl"},
  {"peer-auto-tls"},
  {"cipher-suites", "tls-ciphers"},
  {"tls-min-version", "tls-min-version"},
  {"tls-max-version", "tls-max-version"},
  {"cors", "allow-origin"},
  {"auth-token", "fixed-sessions", "", convert::if_jwt},
  {"auth-token-ttl", "session-time", "300", convert::session_time,
   times(1000, 365 * day)},
  {"bcrypt-cost", "password-cost", "", convert::password_cost, up_to(15)},
  {"log-level", "log-level", "", convert::log_level},
  {"log-format", "log-format", "", convert::log_format},
  {"config-file"},
};

struct refused_flags {
  std::string_view names;
  std::string_view reason;
  /// A value that asks for nothing, be it among others.
  std::string_view harmless{};
};

constexpr refused_flags all_refused[] = {
  {"peer-cert-allowed-cn, peer-cert-allowed-hostname",
   "kvnode admits every member with a certificate of --peer-trusted-ca-file. "
   "Give the members an authority of their own"},
  {"client-cert-allowed-cn, client-cert-allowed-hostname",
   "kvnode admits every client with a certificate of --trusted-ca-file. Limit "
   "them by users and roles"},
  {"peer-client-cert-file, peer-client-key-file",
   "a member has one certificate for its peers, with serverAuth and "
   "clientAuth"},
  {"host-whitelist",
   "kvnode checks the origins of web pages instead: see --cors", "*"},
  {"force-new-cluster", "use kvnode recover", "false"},
  {"discovery, discovery-srv, discovery-token, discovery-endpoints",
   "list the members in --initial-cluster"},
  {"proxy", "kvnode is no proxy", "off"},
};

/// etcd takes these with or without a value, and ignores them too.
constexpr std::string_view obsolete_flags
  = "cluster-active-size, cluster-remove-delay, cluster-sync-interval, config, "
    "force, max-result-buffer, max-retry-attempts, peer-election-timeout, "
    "peer-heartbeat-interval, retry-interval, snapshot, test.coverprofile, "
    "test.outputdir, v, vv";

/// None of these keeps anybody out.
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
    "enable-distributed-tracing, enable-lease-checkpoint, "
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
    "strict-reconfig-check, next-cluster-version-compatible, "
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
    "next-cluster-version-compatible, unsafe-no-fsync, version";

/// The value of our option; empty to leave it out.
struct option_text {
  std::string value;
  /// The flag has asked for something beyond the range.
  bool is_limited = false;
};

option_text text_for(const used_flag& row, const flag_set& flags) {
  auto text = row.value_of(flags, flags.get(std::string{row.name},
                                            std::string{row.usual}));
  auto [kind, least, most] = row.range;
  auto asked = kind == value_range::none     ? std::nullopt
               : kind == value_range::number ? parse_go_number(text)
                                             : parse_go_time(text);
  // Our option knows further units, and names what is wrong.
  if (!asked)
    return {text};
  if (*asked <= 0)
    return {kind == value_range::number ? std::string{row.usual} : ""};
  auto taken = std::llround(std::clamp(*asked, least, most));
  return {kind == value_range::number
            ? std::to_string(taken)
            : time_with_unit(std::chrono::milliseconds(taken)),
          *asked < least || *asked > most};
}

void check_flags(const flag_set& flags) {
  for (const auto& [names, reason, harmless] : all_refused)
    for (const auto& name : items_of(names))
      if (auto values = items_of(flags.get(name));
          !values.empty() && std::ranges::count(values, harmless) == 0)
        throw std::runtime_error{
          fmt::format("--{} is not supported: {}", name, reason)};
  if (auto x = flags.get("auto-compaction-mode", "periodic");
      x != "periodic" && x != "revision")
    throw std::runtime_error{
      "--auto-compaction-mode: expected periodic or revision"};
  if (!flags.get("peer-crl-file").empty() && !peer_listener_of(flags).uses_tls)
    throw std::runtime_error{"--peer-crl-file keeps nobody out without https "
                             "in --listen-peer-urls"};
  if (!flags.get("client-crl-file").empty() && !serves_https(flags))
    throw std::runtime_error{"--client-crl-file keeps nobody out without https "
                             "in --listen-client-urls"};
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
    std::ranges::move(items_of(obsolete_flags), std::back_inserter(result));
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

bool is_obsolete_flag(std::string_view name) {
  return std::ranges::count(items_of(obsolete_flags), name) > 0;
}

std::string as_on_command_line(std::string_view name, std::string value) {
  auto is_time = name == "corrupt-check-time"
                 || name == "watch-progress-notify-interval";
  auto number = is_time ? parse_go_number(value) : std::nullopt;
  return number ? fmt::format("{:.0f}ns", *number) : std::move(value);
}

std::vector<std::string> options_for(const flag_set& flags) {
  check_flags(flags);
  std::vector<std::string> result;
  if (peer_listener_of(flags).uses_tls)
    result.emplace_back("--tls-peers=required");
  else if (offers_peers_tls(flags))
    result.emplace_back("--tls-peers=optional");
  for (const auto& x : used_flags)
    if (auto value = text_for(x, flags).value;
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
  if (auto x = flags.get("auth-token", "simple"); x.starts_with("jwt"))
    result.emplace_back("the keys of --auth-token");
  else if (!x.starts_with("simple"))
    result.emplace_back("--auth-token");
  for (const auto& x : flags.urls("listen-peer-urls", ""))
    if (auto first = peer_listener_of(flags);
        x.address != first.address && !is_served_beside(first, x))
      result.push_back(x.address + " in --listen-peer-urls");
  return result;
}

std::vector<std::string> warnings_about(const flag_set& flags) {
  std::vector<std::string> result;
  auto list = [&](const char* head, const std::vector<std::string>& names) {
    if (!names.empty())
      result.push_back(fmt::format("{}: {}", head, fmt::join(names, ", ")));
  };
  list("unknown to etcd and to kvnode, and perhaps misspelled",
       flags.unknown());
  list("without effect beside --config-file, as in etcd", flags.overridden());
  list("without effect in kvnode", ignored_flags(flags));
  for (const auto& x : used_flags)
    if (auto [value, is_limited] = text_for(x, flags); is_limited)
      result.push_back(fmt::format(
        "--{} is beyond the limits of kvnode, which takes {}", x.name, value));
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
  for (const auto& x : all_refused)
    result += fmt::format("  --{}\n{:30}{}\n",
                          fmt::join(items_of(x.names), ", --"), "", x.reason);
  return result
         + "\nThe other flags of etcd have no effect, which the log says at "
           "the start.\n";
}

} // namespace kvnode::etcd

// The options of a member, a row for each.

#include "kvnode/options/cli.hpp"

#include "kvnode/options/member_values.hpp"
#include "kvnode/options/option_rules.hpp"

#include <algorithm>
#include <filesystem>
#include <iterator>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

constexpr auto one_day = 24h;

constexpr uint64_t most_bytes = uint64_t{1} << 50;

option_value tls_mode_for(raft::tls_mode& to) {
  using enum raft::tls_mode;
  return one_of(
    to, {{off, {"off"}}, {optional, {"optional"}}, {required, {"required"}}},
    "MODE");
}

option_value tls_version_for(raft::admin::tls_version& to) {
  using enum raft::admin::tls_version;
  return one_of(to, {{v1_2, {"1.2", "tls1.2"}}, {v1_3, {"1.3", "tls1.3"}}},
                "N");
}

option_rows member_rows(options& to) {
  return {
    {"--id", number_between(to.node.id.value, 1, raft::max_member_id),
     "This member's id: its position in --cluster"},
    {"--cluster", member_addresses(to.node.members),
     "Raft addresses of the initial members in order of id: HOST:PORT or "
     "http://HOST:PORT [127.0.0.1:9021]"},
    {"--listen", addresses_to_listen_at(to.node.listen),
     "Accept peers at these addresses instead of this member's entry in "
     "--cluster"},
    {"--cluster-id", id_of_cluster(to.node.cluster),
     "Refuse a data directory or peers of another cluster: 16 hexadecimal "
     "digits, as shown by /status"},
    {"--data-dir", directory_name(to.node.data_dir),
     "Directory for durable state; members stored in it take precedence over "
     "--cluster [kvnode-N]"},
    {"--journal",
     one_of(to.node.journal_bytes,
            {{to.node.journal_bytes, {"on"}}, {0, {"off"}}}),
     "on: write to a journal first, one flush per commit; off: write to LMDB "
     "only, two flushes per commit"},
    {"--repair", one_of(to.node.repair, {{true, {"on"}}, {false, {"off"}}}),
     "on: set damaged files aside and get the data from the other members; "
     "off: refuse to start with them"},
    {"--scrub-every", time_between(to.scrub_every, 0ms, 365 * one_day),
     "Pause between two searches for damage on the disk; 0: none"},
    {"--join", flag_for(to.node.join),
     "Join a running cluster instead of bootstrapping one"},
    {"--bootstrap-by-majority", flag_for(to.node.bootstrap_by_majority),
     "The first start needs only a majority of the members"},
    {"--bootstrap-wait", time_between(to.node.bootstrap_wait, 0ms, one_day),
     "How long a member waits at its first start for members that already know "
     "it before it helps to found a cluster"},
  };
}

option_rows http_rows(options& to) {
  return {
    {"--port", number_between(to.http_port, 0, 65535, "P"),
     "Port of the HTTP server; 0: any free port"},
    {"--host",
     text_of(to.http_host, "ADDR",
             "an address of this machine, or 0.0.0.0 for all"),
     "Address of the HTTP server"},
    {"--listen-clients", urls_to_listen_at(to.listen_urls),
     "Serve clients at these URLs, in place of --host, --port and "
     "--tls-clients"},
    {"--listen-http", urls_to_listen_at(to.http_urls),
     "Also serve clients at these URLs, but without gRPC"},
    {"--listen-metrics", urls_to_listen_at(to.metrics_urls),
     "Serve only metrics and health checks at these URLs, without a token"},
    {"--http-threads", number_between(to.http_threads, 1, 64),
     "Threads that serve HTTP clients; 1: the thread of the member does that, "
     "too [one for each core, at most 16; 1 if there are two]"},
    {"--no-polling", flag_for(to.no_polling),
     "Let busy threads sleep as soon as they have no work; can save CPU time, "
     "but answers take longer"},
    {"--request-timeout", time_between(to.group.request_timeout, 1ms, one_day),
     "Answer every HTTP request within this time; the default is longer if "
     "--max-value is above 16 MiB"},
    {"--max-value", size_between(to.max_value, 1, uint64_t{64} << 20),
     "Maximum size of a value; use the same for all members"},
    {"--max-txn-ops", number_between(to.max_parts, 1, 65'536),
     "Maximum number of comparisons, or parts in a branch, of a transaction; "
     "more than 1000 only by etcd's API"},
    {"--max-streams", number_between(to.max_streams, 1, 1'000'000),
     "How many calls one connection of HTTP/2 may have open"},
    {"--shutdown-delay", time_between(to.shutdown_delay, 0ms, one_day),
     "After SIGTERM, serve for this time while /readyz says 503, so that load "
     "balancers can turn to other members"},
    {"--dialect", one_of(to.ckite, {{false, {"none"}}, {true, {"ckite"}}}),
     "ckite: also accept CKite's two GET requests that change state"},
    {"--bare-keys",
     one_of(to.has_bare_keys, {{true, {"on"}}, {false, {"off"}}}),
     "on: a path that is no route names a key, as in raftexample; off: it is "
     "not found"},
    {"--json-gateway",
     one_of(to.has_gateway, {{true, {"on"}}, {false, {"off"}}}),
     "on: serve etcd's API also as JSON, below /v3/; off: only by gRPC"},
    {"--name", member_name(to.name),
     "This member's name in etcd's list of members [kvnode-N]"},
    {"--advertise-client-urls", urls_for_clients(to.client_urls),
     "Where etcd's list of members sends clients to reach this one [from "
     "--host and --port]"},
  };
}

option_rows store_rows(options& to) {
  return {
    {"--max-data", size_between(to.max_data, 1, most_bytes),
     "Refuse writes that let keys and leases grow beyond this size; the "
     "smallest of all members holds [a sixth of the disk, at most 32GiB]"},
    {"--max-memory", size_between(to.max_memory, 32 << 20, most_bytes),
     "The memory that this member may plan with; it limits the number of keys "
     "and the buffers [all that the machine or container allows]"},
    {"--history-age", retention_up_to(to.history.age, 365 * one_day),
     "How long old values and changes can be read and watched"},
    {"--history-bytes",
     size_between(to.history.bytes, 1, history_limits{}.bytes),
     "Space for them; the last 30 seconds may take twice as much [at most an "
     "eighth of --max-data]"},
    {"--watch-progress", time_between(to.watch_progress, 1ms, one_day),
     "How often a quiet watch with progress_notify is told its revision"},
  };
}

option_rows backup_rows(options& to) {
  return {
    {"--backup-dir", directory_name(to.backups.directory),
     "Make backups in this directory, which members may share"},
    {"--backup-every", retention_up_to(to.backups.every, 365 * one_day),
     "Time between them"},
    {"--backup-keep", number_between(to.backups.keep, 1, 100'000),
     "How many of its own backups this member keeps there"},
    {"--archive-dir", directory_name(to.archive_dir),
     "Keep the committed log in this directory, to restore any moment; members "
     "may share it"},
    {"--archive-age", retention_up_to(to.archive_limits.age, 3650 * one_day),
     "How far back the archive reaches"},
    {"--archive-bytes",
     size_between(to.archive_limits.bytes, 1 << 20, most_bytes),
     "It reaches less far back if it needs more than this"},
  };
}

option_rows security_rows(options& to) {
  return {
    {"--tls-cert", file_name(to.node.tls.files.certificate),
     "Certificate of this member, then those between it and the authority"},
    {"--tls-key", file_name(to.node.tls.files.key), "Key of that certificate"},
    {"--tls-ca", file_name(to.node.tls.files.authority),
     "Authority that issues the certificates of all members"},
    {"--tls-crl", file_name(to.node.tls.files.revoked),
     "Revocation list of that authority"},
    {"--tls-peers", tls_mode_for(to.node.tls.peers),
     "TLS between members: off, optional (while switching) or required "
     "[required with --tls-ca, else off]"},
    {"--tls-clients", tls_mode_for(to.client_tls),
     "TLS for clients: off, optional or required [required with --tls-cert, "
     "else off]"},
    {"--tls-serving-cert", file_name(to.client_files.certificate),
     "Certificate that clients see [--tls-cert]"},
    {"--tls-serving-key", file_name(to.client_files.key),
     "Key of that certificate"},
    {"--tls-client-ca", file_name(to.client_files.authority),
     "Clients need a certificate of this authority"},
    {"--tls-client-crl", file_name(to.client_files.revoked),
     "Revocation list of that authority"},
    {"--tls-ciphers", cipher_names(to.ciphers),
     "Of the suites of TLS 1.2 with ECDHE and GCM or ChaCha20, use only these"},
    {"--tls-min-version", tls_version_for(to.oldest_tls),
     "The oldest version of TLS that clients may use: 1.2 or 1.3"},
    {"--tls-max-version", tls_version_for(to.newest_tls), "The newest one"},
  };
}

option_rows access_rows(options& to) {
  return {
    {"--tokens", file_name(to.tokens),
     "Clients need a token whose hash is in this file (kvnode token)"},
    {"--certificate-users", flag_for(to.logins.by_certificate),
     "A client without a token is the user with the common name of its "
     "certificate"},
    {"--session-time", time_between(to.logins.session_time, 1s, 365 * one_day),
     "How long the token that a user gets for its password lasts without use"},
    {"--fixed-sessions", flag_for(to.logins.has_fixed_sessions),
     "That token ends after that time even if it is used"},
    {"--password-cost", number_between(to.logins.password_cost, 4, 15),
     "The cost of bcrypt for new passwords"},
    {"--open-metrics", flag_for(to.has_open_metrics),
     "/metrics needs no token"},
    {"--allow-origin", web_origins(to.origins),
     "Web pages of these origins may read and write: https://app.example.com, "
     "or * for all"},
  };
}

option_rows raft_rows(options& to) {
  return {
    {"--election-timeout",
     time_between(to.group.election_timeout, 1ms, one_day),
     "Start an election after a random time of up to twice this without a "
     "leader; the default is longer if --max-value is above 16 MiB"},
    {"--heartbeat", time_between(to.group.heartbeat_interval, 1ms, one_day),
     "Interval between the heartbeats of an idle leader"},
    {"--priority", number_between(to.group.priority, 0, 255),
     "Priority of this member to lead; the voter with the highest one leads"},
    {"--transfer-hold", time_between(to.group.transfer_hold, 0ms, one_day),
     "How long a transfer of leadership holds against higher priorities"},
    {"--lease", time_between(to.group.lease_duration, 0ms, one_day),
     "For how long a heartbeat lets the leader answer reads with "
     "?consistency=lease alone; 0: never [--election-timeout, or 1 s]"},
    {"--snapshot-entries",
     number_between(to.group.snapshot_entries, 1, uint64_t{1} << 40),
     "Take a snapshot every N applied entries and remove the log before it, "
     "except for N/10 entries; by default less often if the keys or their "
     "history are large"},
    {"--compare-every", time_between(to.compare_every, 0ms, 365 * one_day),
     "How often the members compare their states; 0: only on request"},
    {"--skip-entries", any_text(to.group.skip_entries, "INDEX@TERM,..."),
     "Do not apply these entries, at which every start fails; the same on all "
     "members"},
  };
}

option_rows log_rows(options& to) {
  return {
    {"--log-level",
     one_of(to.level, {{raft::log_level::error, {"error", "err"}},
                       {raft::log_level::warning, {"warning", "warn"}},
                       {raft::log_level::info, {"info"}},
                       {raft::log_level::debug, {"debug"}}}),
     "error, warning, info or debug"},
    {"--log-format",
     one_of(to.format,
            {{log_format::text, {"text"}}, {log_format::json, {"json"}}}),
     "text: a line for each event; json: an object on each line"},
  };
}

constexpr auto about_values = R"(
A TIME is like 500ms, 30s, 1h30m or 7d, and a SIZE like 64MiB or 2GB. A number
alone means milliseconds or bytes.

KVNODE_DATA_DIR sets --data-dir, and likewise for all options. The command line
takes precedence over variables, and these over the file.)";

option_rows all_rows(options& xs) {
  option_rows result;
  for (auto rows : {member_rows, http_rows, store_rows, backup_rows,
                    security_rows, access_rows, raft_rows, log_rows})
    std::ranges::move(rows(xs), std::back_inserter(result));
  return result;
}

} // namespace

raft::result_of<options>
parse_command_line(const argument_list& args, const environment& variables,
                   const std::string& commands, options defaults) {
  auto result = std::move(defaults);
  result.node.repair = true;
  option_table table{
    .command = "kvnode",
    .purpose = "kvnode: a replicated key-value store with an HTTP interface",
    .rows = all_rows(result),
    .footer = commands + about_values,
    .is_main = true};
  try {
    read_arguments(table, args, variables, [&](const option_list& given) {
      result.given = given;
      complete_options(result);
    });
  } catch (const invalid_option& ex) {
    return raft::failure{raft::errc::invalid_argument, ex.what()};
  }
  return result;
}

std::vector<std::string>
unknown_variables(const std::vector<std::string>& names) {
  auto result = own_variables(names);
  std::erase(result, variable_for("--config"));
  options unused;
  for (const auto& x : all_rows(unused))
    std::erase(result, variable_for(x.name));
  return result;
}

std::string piped_config_of(const options& opts) {
  std::error_code ignored;
  for (auto& [name, value] : opts.given)
    if (name == "--config" && value != "/dev/null"
        && !std::filesystem::is_regular_file(value, ignored))
      return value;
  return {};
}

} // namespace kvnode

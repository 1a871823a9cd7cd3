#include "kvnode/options/raw_options.hpp"

#include "kvnode/options/option_values.hpp"
#include "kvnode/units.hpp"

#include <memory>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

constexpr auto one_day = 24h;

/// Returns a number of milliseconds for the help.
std::string shown_time(uint64_t x) {
  return time_with_unit(std::chrono::milliseconds(x));
}

constexpr uint64_t most_http_threads = 64;

constexpr auto an_address = "HOST:PORT or http://HOST:PORT, IPv6 in brackets";

void describe_member(CLI::App& app, raw_options& xs) {
  app.add_option("--id", xs.id, "This member's id: its position in --cluster")
    ->type_name("N")
    ->transform(number_between(1, raft::max_member_id))
    ->capture_default_str();
  app
    .add_option("--cluster", xs.cluster,
                "Raft addresses of the initial members in order of id: "
                "HOST:PORT or http://HOST:PORT [127.0.0.1:9021]")
    ->type_name("URL[,URL...]")
    ->transform(text_of(std::string{an_address} + ", separated by commas"))
    ->allow_extra_args(false);
  app
    .add_option("--listen", xs.listen,
                "Accept peers at this address instead of this member's entry "
                "in --cluster")
    ->type_name("ADDR")
    ->transform(text_of(an_address));
  app
    .add_option("--cluster-id", xs.cluster_id,
                "Refuse a data directory or peers of another cluster: 16 "
                "hexadecimal digits, as shown by /status")
    ->type_name("TEXT")
    ->transform(text_of("16 hexadecimal digits, as shown by /status"));
  app
    .add_option("--data-dir", xs.data_dir,
                "Directory for durable state; members stored in it take "
                "precedence over --cluster [kvnode-N]")
    ->type_name("DIR")
    ->transform(path_of("a directory"));
  app
    .add_option(
      "--journal", xs.journal,
      "on: write to a journal first, one flush per commit; off: write "
      "to LMDB only, two flushes per commit")
    ->type_name("NAME")
    ->transform(one_of({{"on"}, {"off"}}))
    ->capture_default_str();
  app
    .add_option("--repair", xs.repair,
                "on: set damaged files aside and get the data from the other "
                "members; off: refuse to start with them")
    ->type_name("NAME")
    ->transform(one_of({{"on"}, {"off"}}))
    ->capture_default_str();
  app
    .add_option("--scrub-every", xs.scrub_every,
                "Pause between two searches for damage on the disk; 0: none")
    ->type_name("TIME")
    ->transform(time_between(0ms, 365 * one_day))
    ->default_str(shown_time(xs.scrub_every));
  app.add_flag("--join", xs.join,
               "Join a running cluster instead of bootstrapping one");
  app
    .add_option("--bootstrap-wait", xs.bootstrap_wait,
                "How long member 1 waits at its first start for members that "
                "already know it before it bootstraps a cluster")
    ->type_name("TIME")
    ->transform(time_between(0ms, one_day))
    ->default_str(shown_time(xs.bootstrap_wait));
}

void describe_archive(CLI::App& app, raw_options& xs) {
  app
    .add_option("--archive-dir", xs.archive_dir,
                "Keep the committed log in this directory, to restore "
                "any moment; members may share it")
    ->type_name("DIR")
    ->transform(path_of("a directory"));
  app
    .add_option("--archive-age", xs.archive_age,
                "How far back the archive reaches [7d]")
    ->type_name("TIME")
    ->transform(retention_up_to(3650 * one_day));
  app
    .add_option("--archive-bytes", xs.archive_bytes,
                "It reaches less far back if it needs more than this")
    ->type_name("SIZE")
    ->transform(size_between(1 << 20, uint64_t{1} << 50))
    ->default_str(size_with_unit(archive::limits{}.bytes));
}

void describe_raft(CLI::App& app, raw_options& xs) {
  app
    .add_option(
      "--election-timeout", xs.election_timeout,
      "Start an election after a random time of up to twice this "
      "without a leader; the default is longer if --max-value is above 16 MiB")
    ->type_name("TIME")
    ->transform(time_between(1ms, one_day))
    ->default_str(shown_time(usual_election_timeout));
  app
    .add_option("--heartbeat", xs.heartbeat,
                "Interval between the heartbeats of an idle leader")
    ->type_name("TIME")
    ->transform(time_between(1ms, one_day))
    ->default_str(shown_time(xs.heartbeat));
  app
    .add_option(
      "--priority", xs.priority,
      "Priority of this member to lead; the voter with the highest one leads")
    ->type_name("N")
    ->transform(number_between(0, 255))
    ->capture_default_str();
  app
    .add_option(
      "--transfer-hold", xs.transfer_hold,
      "How long a transfer of leadership holds against higher priorities")
    ->type_name("TIME")
    ->transform(time_between(0ms, one_day))
    ->default_str(shown_time(xs.transfer_hold));
  app
    .add_option("--lease", xs.lease,
                "For how long a heartbeat lets the leader answer reads with "
                "?consistency=lease alone; 0: never [the election timeout]")
    ->type_name("TIME")
    ->transform(time_between(0ms, one_day));
  app
    .add_option("--snapshot-entries", xs.snapshot_entries,
                "Take a snapshot every N applied entries and remove the log "
                "before it, except for N/10 entries; by default less often if "
                "the state is large")
    ->type_name("N")
    ->transform(number_between(1, uint64_t{1} << 40))
    ->default_str(std::to_string(raft::settings{}.snapshot_entries));
  app
    .add_option(
      "--compare-every", xs.compare_every,
      "How often the members compare their states; 0: only on request")
    ->type_name("TIME")
    ->transform(time_between(0ms, 365 * one_day))
    ->default_str(shown_time(xs.compare_every));
  app
    .add_option("--skip-entries", xs.skip_entries,
                "Do not apply these entries, at which every start fails; the "
                "same on all members")
    ->type_name("INDEX@TERM,...");
}

void describe_http(CLI::App& app, raw_options& xs) {
  app
    .add_option("--port", xs.port, "Port of the HTTP server; 0: any free port")
    ->type_name("P")
    ->transform(number_between(0, 65535))
    ->capture_default_str();
  app.add_option("--host", xs.host, "Address of the HTTP server")
    ->type_name("ADDR")
    ->transform(text_of("an address of this machine, or 0.0.0.0 for all"))
    ->capture_default_str();
  app
    .add_option("--http-threads", xs.http_threads,
                "Threads that serve HTTP clients; 1: the thread of the member "
                "does that, too [one for each core, at most 16; 1 if there are "
                "two]")
    ->type_name("N")
    ->transform(number_between(1, most_http_threads));
  app
    .add_option("--request-timeout", xs.request_timeout,
                "Answer every HTTP request within this time; the default is "
                "longer if --max-value is above 16 MiB")
    ->type_name("TIME")
    ->transform(time_between(1ms, one_day))
    ->default_str(shown_time(usual_request_timeout));
  app
    .add_option("--max-value", xs.max_value,
                "Maximum size of a value; use the same for all members")
    ->type_name("SIZE")
    ->transform(size_between(1, uint64_t{64} << 20))
    ->default_str(size_with_unit(xs.max_value));
  app
    .add_option("--shutdown-delay", xs.shutdown_delay,
                "After SIGTERM, serve for this time while /readyz says 503, so "
                "that load balancers can turn to other members")
    ->type_name("TIME")
    ->transform(time_between(0ms, one_day))
    ->default_str(shown_time(xs.shutdown_delay));
  app
    .add_option("--dialect", xs.dialect,
                "ckite: also accept CKite's two GET requests that change state")
    ->type_name("NAME")
    ->transform(one_of({{"none"}, {"ckite"}}))
    ->capture_default_str();
}

void describe_history_and_card(CLI::App& app, raw_options& xs) {
  app
    .add_option("--name", xs.name,
                "This member's name in etcd's list of members [kvnode-N]")
    ->type_name("TEXT")
    ->transform(text_of("a name"));
  app
    .add_option("--advertise-client-urls", xs.client_urls,
                "Where etcd's list of members sends clients to reach this one "
                "[from --host and --port]")
    ->type_name("URL[,URL...]")
    ->transform(
      text_of("URLs such as http://10.0.0.1:9121, separated by commas"))
    ->allow_extra_args(false);
  app
    .add_option("--max-data", xs.max_data,
                "Refuse writes that let keys and leases grow beyond this size; "
                "the smallest of all members holds [about a quarter of the "
                "memory, at most a sixth of the disk]")
    ->type_name("SIZE")
    ->transform(size_between(1, uint64_t{1} << 50));
  app
    .add_option("--history-age", xs.history_age,
                "How long old values and changes can be read and watched")
    ->type_name("TIME")
    ->transform(retention_up_to(365 * one_day))
    ->default_str(shown_time(xs.history_age));
  app
    .add_option("--history-bytes", xs.history_bytes,
                "Memory for them; the last 30 seconds may take twice as much "
                "[at most an eighth of --max-data]")
    ->type_name("SIZE")
    ->transform(size_between(1, history_limits{}.bytes));
  app
    .add_option("--watch-progress", xs.watch_progress,
                "How often a quiet watch with progress_notify is told its "
                "revision")
    ->type_name("TIME")
    ->transform(time_between(1ms, one_day))
    ->default_str(shown_time(xs.watch_progress));
}

void describe_backups(CLI::App& app, raw_options& xs) {
  app
    .add_option("--backup-dir", xs.backup_dir,
                "Make backups in this directory, which members may share")
    ->type_name("DIR")
    ->transform(path_of("a directory"));
  app.add_option("--backup-every", xs.backup_every, "Time between them [1h]")
    ->type_name("TIME")
    ->transform(retention_up_to(365 * one_day));
  app
    .add_option("--backup-keep", xs.backup_keep,
                "How many of its own backups this member keeps there")
    ->type_name("N")
    ->transform(number_between(1, 100'000))
    ->default_str(std::to_string(backup_schedule{}.keep));
}

void describe_encryption(CLI::App& app, raw_options& xs) {
  auto modes = one_of({{"off"}, {"optional"}, {"required"}});
  auto file = path_of("the name of a PEM file");
  app
    .add_option("--tls-cert", xs.tls_cert,
                "Certificate of this member, then those between it and the "
                "authority")
    ->type_name("FILE")
    ->transform(file);
  app.add_option("--tls-key", xs.tls_key, "Key of that certificate")
    ->type_name("FILE")
    ->transform(file);
  app
    .add_option("--tls-ca", xs.tls_ca,
                "Authority that issues the certificates of all members")
    ->type_name("FILE")
    ->transform(file);
  app
    .add_option("--tls-peers", xs.tls_peers,
                "TLS between members: off, optional (while switching) or "
                "required [required with --tls-ca, else off]")
    ->type_name("MODE")
    ->transform(modes);
  app
    .add_option("--tls-clients", xs.tls_clients,
                "TLS for clients: off, optional or required [required with "
                "--tls-cert, else off]")
    ->type_name("MODE")
    ->transform(modes);
  app
    .add_option("--tls-client-ca", xs.tls_client_ca,
                "Clients need a certificate of this authority")
    ->type_name("FILE")
    ->transform(file);
}

void describe_access(CLI::App& app, raw_options& xs) {
  app
    .add_option(
      "--tokens", xs.tokens,
      "Clients need a token whose hash is in this file (kvnode token)")
    ->type_name("FILE")
    ->transform(path_of("the name of a file"));
  app
    .add_option("--allow-origin", xs.origins,
                "Web pages of these origins may read and write: "
                "https://app.example.com, or * for all")
    ->type_name("ORIGIN[,ORIGIN...]")
    ->transform(text_of("origins such as https://app.example.com, separated by "
                        "commas"))
    ->allow_extra_args(false);
}

} // namespace

void describe(CLI::App& app, raw_options& xs) {
  describe_member(app, xs);
  describe_http(app, xs);
  describe_history_and_card(app, xs);
  describe_backups(app, xs);
  describe_archive(app, xs);
  describe_encryption(app, xs);
  describe_access(app, xs);
  describe_raft(app, xs);
  app
    .set_config("--config", "",
                "Read options from a file, one per line without "
                "dashes: port = 9121")
    ->type_name("FILE")
    ->transform(path_of("the name of a file"));
  app.allow_config_extras(CLI::config_extras_mode::error);
  app.config_formatter(std::make_shared<config_reader>(app));
  app.add_option("--log-level", xs.log_level, "error, warning, info or debug")
    ->type_name("NAME")
    ->transform(
      one_of({{"error", "err"}, {"warning", "warn"}, {"info"}, {"debug"}}))
    ->capture_default_str();
  app
    .add_option("--log-format", xs.log_format,
                "text: a line for each event; json: an object on each line")
    ->type_name("NAME")
    ->transform(one_of({{"text"}, {"json"}}))
    ->capture_default_str();
  // As CLI11 lists subcommands: cmake/man_page.awk reads this.
  app.footer(
    "Commands:\n"
    "  restore                     Begin a cluster with a backup or archive\n"
    "  archive                     Check an archive and list its large "
    "deletes\n"
    "  export                      Print the keys of a stopped member or "
    "backup\n"
    "  certs                       Make certificates for a test cluster\n"
    "  log                         Print or verify the log of a stopped "
    "member\n"
    "  recover                     Make a new cluster when the majority is "
    "lost\n"
    "  token                       Make a token for a client\n\n"
    "A TIME is like 500ms, 30s, 1h30m or 7d, and a SIZE like 64MiB or 2GB. A "
    "number\n"
    "alone means milliseconds or bytes.\n\n"
    "KVNODE_DATA_DIR sets --data-dir, and likewise for all options. "
    "The command line\ntakes precedence over variables, and these over "
    "the file.");
  app.set_version_flag("--version", "kvnode " CAF_RAFT_VERSION,
                       "Print the version and exit");
  app.set_help_flag("-h,--help", "Print this help and exit");
}

} // namespace kvnode

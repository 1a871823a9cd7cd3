#pragma once

#include "kvnode/archive/archive_limits.hpp"
#include "kvnode/backup/backup_schedule.hpp"
#include "kvnode/options/arguments.hpp"
#include "kvnode/process/log_text.hpp"
#include "kvnode/process/recent_lines.hpp"
#include "kvnode/store/history_limits.hpp"
#include "kvnode/store/login_settings.hpp"

#include <caf/raft/error.hpp>
#include <caf/raft/http/tls_stream.hpp>
#include <caf/raft/log.hpp>
#include <caf/raft/node_settings.hpp>
#include <caf/raft/settings.hpp>
#include <caf/raft/tls.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace kvnode {

namespace raft = caf::raft;

/// An address at which clients are served.
struct client_port {
  std::string host;
  uint16_t port = 0;
  raft::tls_mode tls = raft::tls_mode::off;
  /// As in `connection_facts`.
  bool only_monitors = false;
  bool only_routes = false;
  /// If the host is `0.0.0.0`, this takes IPv6 as well.
  bool has_both_families = true;
};

/// The options from the command line, the environment and the configuration
/// file.
struct options {
  raft::node_settings node;
  raft::settings group;
  std::string http_host = "127.0.0.1";
  uint16_t http_port = 9121;
  /// As in `http_settings`.
  size_t http_threads = 1;
  /// Sets `raft.poll-time` to zero.
  bool no_polling = false;
  size_t max_value = 1 << 20;
  /// How long the member still serves after SIGTERM.
  std::chrono::milliseconds shutdown_delay{2500};
  /// The pause between two searches for damage on the disk; zero: none.
  std::chrono::milliseconds scrub_every = std::chrono::hours(1);
  /// Empty: the log is not archived.
  std::string archive_dir{};
  archive::limits archive_limits{};
  bool ckite = false;
  raft::log_level level = raft::log_level::info;
  log_format format = log_format::text;
  /// The encryption at the main port for clients.
  raft::tls_mode client_tls = raft::tls_mode::off;
  raft::tls_files client_files{};
  raft::admin::tls_version oldest_tls = raft::admin::tls_version::v1_2;
  /// The file with the tokens of clients; empty: they need none.
  std::string tokens{};
  /// Origins whose pages may use this member, as `allow_origin` takes them.
  std::vector<std::string> origins{};
  backup_schedule backups{};
  /// How the list of members shows this one to etcd's clients.
  std::string name{};
  /// Empty: see `client_urls_of`.
  std::vector<std::string> client_urls{};
  history_limits history{};
  /// How often a quiet watch is told its revision, if it has asked for that.
  std::chrono::milliseconds watch_progress{5000};
  /// The options that were set, for `kvctl support`. Secrets are in files, and
  /// options have only their names.
  option_list given{};
  /// Zero: see `usual_max_data`.
  uint64_t max_data = 0;
  /// Zero: all that the machine lets the process have.
  uint64_t max_memory = 0;
  /// How often the members compare their states; zero: only on request.
  std::chrono::milliseconds compare_every{600'000};
  /// If there are any, the first one replaces `http_host` and `http_port`.
  std::vector<std::string> listen_urls{};
  std::vector<std::string> metrics_urls{};
  /// Follows from the other options. The first one is the main one.
  std::vector<client_port> ports{};
  /// As in `tls_rules`.
  std::vector<std::string> ciphers{};
  login_settings logins{};
  uint32_t max_streams = 10'000;
  uint32_t max_parts = 128;
  bool has_bare_keys = true;
  bool has_open_metrics = false;
  /// If not empty, it is logged when the member has caught up.
  std::string ready_line{};
  std::vector<std::string> http_urls{};
  raft::admin::tls_version newest_tls = raft::admin::tls_version::v1_3;
  bool has_gateway = true;

  bool serves_tls() const {
    return client_tls != raft::tls_mode::off
           || std::ranges::any_of(ports, [](auto& x) {
                return x.tls != raft::tls_mode::off;
              });
  }

  bool has_serving_certificate() const {
    return client_files.certificate != node.tls.files.certificate;
  }
};

/// Reads the options of a member with `read_arguments`.
/// @param commands The list of kvnode's commands, for the help.
/// @param defaults The values of the options that are set nowhere.
/// @returns `invalid_argument` with one line for the operator.
/// @throws text_wanted
raft::result_of<options>
parse_command_line(const argument_list& args, const environment& variables = {},
                   const std::string& commands = {}, options defaults = {});

/// Returns the names that look like those of kvnode's variables, but set no option.
std::vector<std::string>
unknown_variables(const std::vector<std::string>& names);

/// Returns the file of `--config` if it can be read only once; otherwise nothing.
std::string piped_config_of(const options& opts);

} // namespace kvnode

#include "kvnode/commands/as_etcd.hpp"

#include "kvnode/api/etcd/etcd_flags.hpp"
#include "kvnode/api/etcd/etcd_version.hpp"
#include "kvnode/api/etcd/flag_table.hpp"
#include "kvnode/commands/etcd_place.hpp"
#include "kvnode/process/etcd_directory.hpp"
#include "kvnode/process/origin_note.hpp"
#include "kvnode/process/rebuild.hpp"

#include <caf/raft/support/automatic_certificate.hpp>

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iterator>

namespace kvnode {

namespace {

using etcd::flag_set;

constexpr auto about_etcd
  = R"(Runs a member with the flags, the ETCD_* variables or the YAML file of etcd
Usage: kvnode etcd [FLAGS]

kvnode does the same if it is started under the name etcd. Its further options
can be set by the KVNODE_* variables.

)";

void make_data_dir(const flag_set& flags) {
  namespace fs = std::filesystem;
  // The start of the member explains a failure.
  std::error_code ignored;
  if (fs::create_directories(data_dir_of(flags), ignored))
    fs::permissions(data_dir_of(flags), fs::perms::owner_all);
}

void check_directory(const std::string& path) {
  auto has = [&](const char* x) { return std::filesystem::exists(path + x); };
  if (has("/member") && has("/LOCK"))
    throw std::runtime_error{
      path
      + " has the data of kvnode, and etcd has begun another store in its "
        "folder member. To go on with kvnode's, move that folder away"};
  refuse_directory_of_etcd(path);
  if (has("/unfinished-cluster") && !has("/log"))
    throw std::runtime_error{
      path
      + " is from a restore or recovery that was interrupted. Repeat that"};
}

// -- automatic certificates ---------------------------------------------------

void write_automatic(const std::string& path, raft::tls_purpose purpose,
                     const std::vector<server_url>& urls) {
  std::vector<std::string> hosts;
  std::ranges::transform(urls, std::back_inserter(hosts), &server_url::host);
  // They prove nothing, so they need not depend on a clock, which may be wrong at a start.
  using namespace std::chrono_literals;
  std::chrono::sys_days end{2200y / 1 / 1};
  auto made = raft::automatic_certificate(purpose, hosts,
                                          {raft::wall_time{}, end})
                .value();
  write_for_member(path + ".key", made.key);
  write_for_member(path + "-ca.crt", made.authority);
  write_for_member(path + ".crt", made.certificate);
}

/// The others may know a member by its entry in the list, rather than by its advertised URL.
std::vector<server_url> own_peer_urls(const flag_set& flags) {
  std::vector result{peer_url_of(flags)};
  try {
    auto listed = listed_members(flags);
    if (auto own = listed.find(flags.get("name", "default"));
        own != listed.end() && own->second.host() != result[0].host())
      result.push_back(own->second);
  } catch (const std::runtime_error&) {
    // A member that has a cluster needs no valid list.
    return result;
  }
  return result;
}

/// As in etcd, these encrypt, but prove nothing.
/// @returns Warnings for the log.
std::vector<std::string> add_automatic_certificates(flag_set& flags) {
  std::vector<std::string> warnings;
  if (flags.is_on("auto-tls") && serves_https(flags)
      && flags.get("cert-file").empty()) {
    make_data_dir(flags);
    auto path = data_dir_of(flags) + "/auto-client";
    if (!std::filesystem::exists(path + ".crt"))
      write_automatic(path, raft::tls_purpose::clients,
                      flags.urls("advertise-client-urls",
                                 "https://localhost:2379"));
    flags.set("cert-file", path + ".crt");
    flags.set("key-file", path + ".key");
  }
  auto checks_peers = flags.is_on("peer-client-cert-auth")
                      || !flags.get("peer-trusted-ca-file").empty()
                      || !flags.get("peer-crl-file").empty();
  // Also with http: see `offers_peers_tls`.
  if (flags.is_on("peer-auto-tls") && flags.get("peer-cert-file").empty()
      && (peer_listener_of(flags).uses_tls || !checks_peers)) {
    if (checks_peers)
      throw invalid_option{"--peer-auto-tls admits every peer. To check them, "
                           "set --peer-cert-file and --peer-key-file instead"};
    make_data_dir(flags);
    auto path = data_dir_of(flags) + "/auto-peer";
    warnings.emplace_back(
      "with --peer-auto-tls, everyone can pose as a member");
    if (!std::filesystem::exists(path + ".crt")
        || !flags.get("initial-advertise-peer-urls").empty())
      write_automatic(path, raft::tls_purpose::members, own_peer_urls(flags));
    flags.set("peer-cert-file", path + ".crt");
    flags.set("peer-key-file", path + ".key");
    flags.set("peer-trusted-ca-file", path + "-ca.crt");
  }
  return warnings;
}

void warn_of_overridden_variables(const argument_list& translated,
                                  const environment& variables) {
  for (const auto& x : translated)
    if (auto option = x.substr(0, x.find('='));
        variable_value(variables, option) != nullptr)
      tell(STDERR_FILENO, raft::log_level::warning,
           variable_for(option)
             + " is ignored: the flags of etcd decide this option");
}

options parse_translated(const argument_list& args,
                         const environment& variables) {
  // The behaviour of etcd, unless a variable or our own file says otherwise.
  options defaults;
  defaults.has_bare_keys = false;
  defaults.has_open_metrics = true;
  defaults.shutdown_delay = {};
  defaults.node.bootstrap_by_majority = true;
  auto result = parse_command_line(args, variables, {}, std::move(defaults));
  if (!result)
    throw invalid_option{etcd::with_etcd_names(result.error().text)};
  return std::move(*result);
}

} // namespace

options options_as_etcd(const argument_list& args,
                        const environment& variables) {
  flag_set flags{args, variables, variable_names()};
  if (flags.is_on("help"))
    throw text_wanted{about_etcd + etcd::describe_flags()};
  if (flags.is_on("version"))
    throw text_wanted{
      fmt::format("etcd Version: {}\nkvnode Version: " CAF_RAFT_VERSION "\n",
                  etcd::etcd_version)};
  check_directory(data_dir_of(flags));
  auto warnings = add_automatic_certificates(flags);
  auto translated = options_for(flags);
  auto early = parse_translated(translated, variables);
  if (auto pipe = piped_config_of(early); !pipe.empty())
    throw invalid_option{"KVNODE_CONFIG: with the flags of etcd, this must be "
                         "a regular file, which "
                         + pipe + " is not"};
  set_log_style({early.format, {}});
  std::ranges::move(warnings_about(flags), std::back_inserter(warnings));
  for (const auto& x : warnings)
    tell(STDERR_FILENO, raft::log_level::warning, x);
  auto place = place_of_member(flags, variables);
  make_data_dir(flags);
  translated.push_back(fmt::format("--id={}", place.id));
  translated.push_back(
    fmt::format("--cluster={}", fmt::join(place.members, ",")));
  if (place.joins)
    translated.emplace_back("--join=true");
  warn_of_overridden_variables(translated, variables);
  auto result = parse_translated(translated, variables);
  if (place.is_guess)
    result.node.on_other_id = &start_again_as;
  result.node.other_members = place.others;
  result.node.option_names
    = {{"--cluster", "--initial-cluster"},
       {"--cluster-id", "the variable KVNODE_CLUSTER_ID"},
       {"--id", "--name"},
       {"--join", "--initial-cluster-state existing"},
       {"--listen", "--listen-peer-urls"}};
  // Scripts wait for it.
  result.ready_line = "ready to serve client requests";
  return result;
}

} // namespace kvnode

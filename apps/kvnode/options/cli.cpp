#include "kvnode/options/cli.hpp"

#include "kvnode/options/option_variables.hpp"
#include "kvnode/options/raw_options.hpp"
#include "kvnode/requests/access.hpp"
#include "kvnode/requests/member_routes.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/node_address.hpp>

#include <CLI/CLI.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <filesystem>
#include <future>
#include <optional>
#include <thread>

namespace kvnode {

namespace {

using raft::errc;
using raft::failure;

failure bad(std::string text) {
  // CLI11's messages may have several lines.
  for (auto& c : text)
    if (c == '\n')
      c = ' ';
  while (!text.empty() && text.back() == ' ')
    text.pop_back();
  return {errc::invalid_argument, std::move(text)};
}

/// For clusters of several members: after each start they have no leader for at
/// least this long. A lone member leads at once, whatever the timeout.
constexpr auto longest_election_timeout = std::chrono::hours(1);

/// More threads than this find nothing to do: then the member's own thread is
/// busy all the time.
constexpr unsigned most_usual_http_threads = 16;

/// One thread for each core. On two cores the member's thread needs less CPU
/// for both jobs than two threads that wake each other.
size_t usual_http_threads() {
  auto cores = std::thread::hardware_concurrency();
  return cores > 2 ? std::min(cores, most_usual_http_threads) : 1;
}

constexpr size_t longest_card_text = 300;

constexpr size_t most_client_urls = 12;

/// Space in a command for the key and the condition, in bytes.
constexpr size_t command_overhead = 16 << 10;

raft::log_level level_of(const std::string& name) {
  if (name == "error")
    return raft::log_level::error;
  if (name == "warning")
    return raft::log_level::warning;
  return name == "debug" ? raft::log_level::debug : raft::log_level::info;
}

/// Splits comma-separated lists. Keeps empty entries, since the position of an
/// entry is its id.
std::vector<std::string> split(const std::vector<std::string>& lists) {
  std::vector<std::string> result;
  for (auto& list : lists) {
    size_t begin = 0;
    for (auto end = list.find(','); end != list.npos;
         end = list.find(',', begin)) {
      result.push_back(list.substr(begin, end - begin));
      begin = end + 1;
    }
    result.push_back(list.substr(begin));
  }
  return result;
}

/// Parses the addresses of the initial members.
/// @param may_repeat Whether an address may occur twice: a joining member may
///                   reuse the address of a removed one.
raft::result_of<std::vector<std::string>>
parse_cluster(const std::vector<std::string>& lists, bool may_repeat) {
  std::vector<std::string> result;
  auto all = split(lists);
  for (auto& x : all) {
    auto address = raft::parse_address(trimmed(x));
    if (!address)
      return bad("--cluster: " + address.error().text);
    if (has_port_0(*address))
      return bad(fmt::format("--cluster: the port of {} is 0. Expected the "
                             "port at which peers connect",
                             *address));
    if (!may_repeat
        && std::find(result.begin(), result.end(), *address) != result.end())
      return bad(fmt::format("--cluster: {} is listed twice", *address));
    result.push_back(std::move(*address));
  }
  return result;
}

raft::result_of<raft::cluster_id> parse_cluster_id(const std::string& text) {
  uint64_t value = 0;
  auto last = text.data() + text.size();
  auto [end, error] = std::from_chars(text.data(), last, value, 16);
  if (text.size() != 16 || error != std::errc{} || end != last || value == 0)
    return bad(fmt::format("--cluster-id: '{}' is not valid. Expected 16 "
                           "hexadecimal digits, as shown by /status",
                           text));
  return raft::cluster_id{value};
}

raft::result_of<raft::node_settings> make_node(const raw_options& xs) {
  raft::node_settings result;
  result.join = xs.join;
  result.bootstrap_wait = std::chrono::milliseconds(xs.bootstrap_wait);
  result.id = raft::server_id{xs.id};
  if (!xs.cluster.empty()) {
    auto members = parse_cluster(xs.cluster, xs.join);
    if (!members)
      return members.error();
    result.members = *members;
  }
  if (xs.id > result.members.size())
    return bad(
      fmt::format("--id {} has no entry in --cluster, whose last entry is {}",
                  xs.id, result.members.size()));
  if (!xs.listen.empty()) {
    auto address = raft::parse_address(xs.listen);
    if (!address)
      return bad("--listen: " + address.error().text);
    result.listen = *address;
  }
  if (!xs.cluster_id.empty()) {
    auto cluster = parse_cluster_id(xs.cluster_id);
    if (!cluster)
      return cluster.error();
    result.cluster = *cluster;
  }
  result.data_dir = xs.data_dir.empty() ? fmt::format("kvnode-{}", xs.id)
                                        : xs.data_dir;
  result.repair = xs.repair == "on";
  if (xs.journal == "off")
    result.journal_bytes = 0;
  return result;
}

raft::tls_mode mode_of(const std::string& name) {
  if (name == "off")
    return raft::tls_mode::off;
  return name == "optional" ? raft::tls_mode::optional
                            : raft::tls_mode::required;
}

/// Sets the encryption of both ports.
raft::result_of<raft::done> set_encryption(const raw_options& xs, options& to) {
  auto has_certificate = !xs.tls_cert.empty();
  if (has_certificate != !xs.tls_key.empty())
    return bad("--tls-cert and --tls-key must be used together");
  auto peers = xs.tls_peers.empty() ? (xs.tls_ca.empty() ? "off" : "required")
                                    : xs.tls_peers;
  if (peers != "off" && (!has_certificate || xs.tls_ca.empty()))
    return bad("TLS between members needs --tls-cert, --tls-key and --tls-ca");
  auto clients = xs.tls_clients.empty() ? (has_certificate ? "required" : "off")
                                        : xs.tls_clients;
  if (clients != "off" && !has_certificate)
    return bad(
      fmt::format("--tls-clients {} needs --tls-cert and --tls-key", clients));
  if (clients == "off" && !xs.tls_client_ca.empty())
    return bad("--tls-client-ca needs --tls-clients required");
  to.node.tls.peers = mode_of(peers);
  to.node.tls.files = {xs.tls_cert, xs.tls_key, xs.tls_ca};
  to.client_tls = mode_of(clients);
  to.client_files = {xs.tls_cert, xs.tls_key, xs.tls_client_ca};
  return raft::done{};
}

/// Parses origins as browsers send them: `https://app.example.com:8443`.
raft::result_of<std::vector<std::string>>
parse_origins(const std::vector<std::string>& lists) {
  std::vector<std::string> result;
  for (auto& x : split(lists)) {
    auto text = trimmed(x);
    auto origin = text == "*" ? std::string{text} : normalized_origin(text);
    if (!origin)
      return bad(fmt::format("--allow-origin: '{}' is not valid. Expected an "
                             "origin such as https://app.example.com, or *",
                             text));
    result.push_back(std::move(*origin));
  }
  return result;
}

/// Parses `http://HOST:PORT` or `https://HOST:PORT`, with or without a slash at the end.
std::optional<std::string> parse_client_url(std::string_view text) {
  if (text.ends_with('/'))
    text.remove_suffix(1);
  // etcd's clients know no default port.
  auto port = parse_number(text.substr(text.rfind(':') + 1));
  auto result = normalized_origin(text);
  if (!result || port.value_or(0) == 0)
    return std::nullopt;
  if (auto end = fmt::format(":{}", *port); !result->ends_with(end))
    *result += end;
  return result;
}

/// Sets what the member tells etcd's clients about itself.
raft::result_of<raft::done> set_card(const raw_options& xs, options& to) {
  to.name = xs.name.empty() ? fmt::format("kvnode-{}", xs.id) : xs.name;
  if (to.name.size() > longest_card_text || on_one_line(to.name) != to.name)
    return bad(
      fmt::format("--name: expected printable text of at most {} bytes",
                  longest_card_text));
  for (auto& x : split(xs.client_urls)) {
    auto url = parse_client_url(trimmed(x));
    if (!url || url->size() > longest_card_text
        || raft::is_wildcard(url->substr(url->find("//") + 2)))
      return bad(fmt::format("--advertise-client-urls: '{}' is not valid. "
                             "Expected a URL with a port that clients can "
                             "reach, such as http://10.0.0.1:9121",
                             trimmed(x)));
    to.client_urls.push_back(std::move(*url));
  }
  if (to.client_urls.size() > most_client_urls)
    return bad(fmt::format("--advertise-client-urls: expected at most {} URLs",
                           most_client_urls));
  return raft::done{};
}

/// Whether a path, which need not exist, is a directory or lies below it.
bool lies_within(const std::string& path, const std::string& directory) {
  namespace fs = std::filesystem;
  auto plain = [](const std::string& x, bool follows_links) {
    std::error_code error;
    auto absolute = fs::absolute(x, error);
    auto real = follows_links ? fs::weakly_canonical(absolute, error)
                              : absolute;
    return ((error ? absolute : real) / "").lexically_normal().string();
  };
  if (path.empty() || plain(path, false).starts_with(plain(directory, false)))
    return !path.empty();
  // The path may be on a mount that hangs, which must not keep the member from starting.
  constexpr auto patience = std::chrono::seconds(2);
  std::packaged_task<bool()> look{
    [=] { return plain(path, true).starts_with(plain(directory, true)); }};
  auto result = look.get_future();
  std::thread{std::move(look)}.detach();
  return result.wait_for(patience) == std::future_status::ready && result.get();
}

raft::result_of<raft::done> set_backups(const raw_options& xs, options& to) {
  if (xs.backup_dir.empty() && (xs.backup_every != 0 || xs.backup_keep != 0))
    return bad("--backup-every and --backup-keep need --backup-dir");
  if (lies_within(xs.backup_dir, to.node.data_dir))
    return bad("--backup-dir must be outside of --data-dir, or the backups are "
               "lost with it");
  to.backups.directory = xs.backup_dir;
  if (xs.backup_every != 0)
    to.backups.every = std::chrono::milliseconds(xs.backup_every);
  if (xs.backup_keep != 0)
    to.backups.keep = xs.backup_keep;
  return raft::done{};
}

/// How long a busy machine may take to copy the largest value: 16 KiB/ms.
std::chrono::milliseconds copying_time(uint64_t max_value) {
  constexpr uint64_t bytes_per_ms = 16 << 10;
  return std::chrono::milliseconds(max_value / bytes_per_ms);
}

/// Raises the election timeout for large values. A leader sends no heartbeats
/// while it copies a value of many megabytes, on a busy machine for more than a
/// second, and must not be deposed for that.
void allow_for_large_values(raft::settings& to, uint64_t max_value) {
  auto wanted = copying_time(max_value);
  if (wanted <= to.election_timeout)
    return;
  // The random part only prevents split votes, which do not take longer with
  // large values.
  to.election_jitter = to.election_timeout;
  to.election_timeout = wanted;
}

raft::result_of<raft::settings> make_group(const raw_options& xs) {
  using std::chrono::milliseconds;
  raft::settings result;
  result.election_timeout = milliseconds(
    xs.election_timeout != 0 ? xs.election_timeout : usual_election_timeout);
  if (xs.election_timeout == 0)
    allow_for_large_values(result, xs.max_value);
  result.priority = static_cast<unsigned>(xs.priority);
  result.transfer_hold = milliseconds(xs.transfer_hold);
  result.heartbeat_interval = milliseconds(xs.heartbeat);
  if (result.election_timeout < 2 * result.heartbeat_interval)
    return bad(fmt::format("--election-timeout {} must be at least twice "
                           "--heartbeat {}; ten times is usual",
                           result.election_timeout / milliseconds(1),
                           xs.heartbeat));
  result.lease_duration = xs.lease ? milliseconds(*xs.lease)
                                   : result.election_timeout;
  if (result.lease_duration > result.election_timeout)
    return bad(fmt::format("--lease {} must be at most --election-timeout {}",
                           result.lease_duration / milliseconds(1),
                           result.election_timeout / milliseconds(1)));
  // A value is copied several times: from the client, to peers and to the disk.
  result.request_timeout = xs.request_timeout != 0
                             ? milliseconds(xs.request_timeout)
                             : std::max(milliseconds(usual_request_timeout),
                                        5 * copying_time(xs.max_value));
  if (xs.snapshot_entries != 0) {
    result.snapshot_entries = xs.snapshot_entries;
    // An explicit number applies whatever the size of the state.
    result.snapshot_ratio = 0;
  }
  result.skip_entries = xs.skip_entries;
  // Not less than the default: entries accepted by other members, or in earlier
  // runs, must be replicated, too.
  result.max_command_bytes = std::max(result.max_command_bytes,
                                      xs.max_value + command_overhead);
  result.max_open_bytes = std::max(result.max_open_bytes,
                                   4 * result.max_command_bytes);
  if (auto ok = raft::validate(result); !ok)
    return bad(ok.error().text);
  return result;
}

raft::result_of<raft::done> set_archive(const raw_options& xs, options& to) {
  if (xs.archive_dir.empty() && (xs.archive_age != 0 || xs.archive_bytes != 0))
    return bad("--archive-age and --archive-bytes need --archive-dir");
  if (lies_within(xs.archive_dir, to.node.data_dir))
    return bad("--archive-dir must be outside of --data-dir, or the archive is "
               "lost with it");
  to.archive_dir = xs.archive_dir;
  if (xs.archive_age != 0)
    to.archive_limits.age = std::chrono::milliseconds(xs.archive_age);
  if (xs.archive_bytes != 0)
    to.archive_limits.bytes = xs.archive_bytes;
  // For `restore --until TIME`.
  if (!xs.archive_dir.empty())
    to.group.wall_clock = [] { return std::chrono::system_clock::now(); };
  return raft::done{};
}

raft::result_of<parsed_options> make_options(const raw_options& xs) {
  options result;
  auto node = make_node(xs);
  if (!node)
    return node.error();
  auto group = make_group(xs);
  if (!group)
    return group.error();
  if (node->members.size() > 1
      && group->election_timeout > longest_election_timeout)
    return bad(
      fmt::format("--election-timeout {} is too long: after each start "
                  "the members would have no leader for that time. "
                  "Expected at most 3600000",
                  xs.election_timeout));
  // In the worst case less than half of the reserve can be used, and up to four
  // of the largest commands may be uncommitted.
  node->reserve_bytes = std::max(node->reserve_bytes,
                                 9 * group->max_command_bytes);
  result.node = std::move(*node);
  if (auto ok = set_encryption(xs, result); !ok)
    return ok.error();
  if (auto ok = set_backups(xs, result); !ok)
    return ok.error();
  auto origins = parse_origins(xs.origins);
  if (!origins)
    return origins.error();
  result.origins = std::move(*origins);
  if (auto ok = set_card(xs, result); !ok)
    return ok.error();
  result.history = {.age = std::chrono::milliseconds(xs.history_age),
                    .bytes = xs.history_bytes};
  result.watch_progress = std::chrono::milliseconds(xs.watch_progress);
  result.compare_every = std::chrono::milliseconds(xs.compare_every);
  result.tokens = xs.tokens;
  result.group = *group;
  if (auto ok = set_archive(xs, result); !ok)
    return ok.error();
  result.http_host = xs.host;
  result.http_port = xs.port;
  result.http_threads = xs.http_threads != 0 ? xs.http_threads
                                             : usual_http_threads();
  result.max_value = xs.max_value;
  result.scrub_every = std::chrono::milliseconds(xs.scrub_every);
  result.max_data = xs.max_data;
  result.shutdown_delay = std::chrono::milliseconds(xs.shutdown_delay);
  result.ckite = xs.dialect == "ckite";
  result.level = level_of(xs.log_level);
  result.format = xs.log_format == "json" ? log_format::json : log_format::text;
  return parsed_options{std::move(result)};
}

raft::result_of<parsed_options> parse(CLI::App& app, const raw_options& raw,
                                      const std::vector<std::string>& args) {
  // CLI11 would take the next argument for the value.
  for (auto& x : args)
    if (x.starts_with("--") && x.find('=') == x.size() - 1)
      return bad(x + " has no value. Omit it to use the default");
  std::vector<std::string> reversed{args.rbegin(), args.rend()};
  try {
    app.parse(reversed);
  } catch (const CLI::CallForHelp&) {
    return parsed_options{text_wanted{app.help()}};
  } catch (const CLI::CallForVersion& ex) {
    return parsed_options{text_wanted{std::string{ex.what()} + "\n"}};
  } catch (const CLI::Error& ex) {
    return bad(std::string{ex.what()} + " (see --help)");
  }
  return make_options(raw);
}

} // namespace

raft::result_of<parsed_options>
parse_command_line(const std::vector<std::string>& args,
                   const environment& variables) {
  CLI::App app{"kvnode: a replicated key-value store with an HTTP interface",
               "kvnode"};
  raw_options raw;
  describe(app, raw);
  option_variables more{app, args, variables};
  auto all = more.as_arguments();
  all.insert(all.end(), args.begin(), args.end());
  auto result = parse(app, raw, all);
  if (!result)
    return bad(more.with_names(result.error().text));
  if (auto* opts = std::get_if<options>(&*result))
    for (const auto* x : app.get_options())
      if (x->count() > 0)
        opts->given.emplace_back(
          x->get_name(), fmt::format("{}", fmt::join(x->results(), ",")));
  return result;
}

} // namespace kvnode

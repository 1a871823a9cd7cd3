#include "kvnode/options/option_rules.hpp"

#include "kvnode/urls.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <thread>

namespace kvnode {

namespace {

using namespace std::chrono_literals;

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

constexpr size_t most_client_urls = 12;

/// Space in a command for the key and the condition, in bytes.
constexpr size_t command_overhead = 16 << 10;

bool was_given(const options& xs, std::string_view name) {
  return std::ranges::any_of(xs.given,
                             [=](auto& x) { return x.first == name; });
}

/// The service runs in its data directory. If its configuration loses `data-dir`, it must
/// not begin a second store there.
void check_default_directory(const std::string& name) {
  std::error_code ignored;
  if (std::filesystem::exists("log/data.mdb", ignored)
      && !std::filesystem::exists(name, ignored))
    throw invalid_option{"--data-dir is not set, and the working directory "
                         "belongs to a member. Set --data-dir, to . if this "
                         "is that member"};
}

void complete_member(options& xs) {
  check_own_place(xs.node);
  auto usual_name = fmt::format("kvnode-{}", xs.node.id.value);
  if (!was_given(xs, "--data-dir")) {
    check_default_directory(usual_name);
    xs.node.data_dir = usual_name;
  }
  if (!was_given(xs, "--name"))
    xs.name = usual_name;
  if (!was_given(xs, "--http-threads"))
    xs.http_threads = usual_http_threads();
  if (xs.client_urls.size() > most_client_urls)
    throw invalid_option{fmt::format(
      "--advertise-client-urls: expected at most {} URLs", most_client_urls)};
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

void complete_times(options& xs) {
  auto& group = xs.group;
  // It must not grow with --max-value: after a restart with a lower one, the
  // member would forget the rest of its pledge.
  if (!was_given(xs, "--lease"))
    group.lease_duration = group.election_timeout;
  if (!was_given(xs, "--election-timeout"))
    allow_for_large_values(group, xs.max_value);
  // A value is copied several times: from the client, to peers and to the disk.
  if (!was_given(xs, "--request-timeout"))
    group.request_timeout = std::max<raft::timespan>(
      group.request_timeout, 5 * copying_time(xs.max_value));
  if (group.election_timeout < 2 * group.heartbeat_interval)
    throw invalid_option{fmt::format(
      "--election-timeout {} must be at least twice "
      "--heartbeat {}; ten times is usual",
      group.election_timeout / 1ms, group.heartbeat_interval / 1ms)};
  if (group.lease_duration > group.election_timeout)
    throw invalid_option{
      fmt::format("--lease {} must be at most --election-timeout {}",
                  group.lease_duration / 1ms, group.election_timeout / 1ms)};
  if (xs.node.members.size() > 1
      && group.election_timeout > longest_election_timeout)
    throw invalid_option{
      fmt::format("--election-timeout {} is too long: after each start "
                  "the members would have no leader for that time. "
                  "Expected at most 3600000",
                  group.election_timeout / 1ms)};
}

void complete_sizes(options& xs) {
  auto& group = xs.group;
  // An explicit number applies whatever the size of the state.
  if (was_given(xs, "--snapshot-entries"))
    group.snapshot_ratio = 0;
  // Not less than the default: entries accepted by other members, or in earlier
  // runs, must be replicated, too.
  group.max_command_bytes = std::max(group.max_command_bytes,
                                     xs.max_value + command_overhead);
  group.max_open_bytes = std::max(group.max_open_bytes,
                                  4 * group.max_command_bytes);
  // In the worst case less than half of the reserve can be used, and up to four
  // of the largest commands may be uncommitted.
  xs.node.reserve_bytes = std::max(xs.node.reserve_bytes,
                                   9 * group.max_command_bytes);
}

void complete_encryption(options& xs) {
  using enum raft::tls_mode;
  auto& files = xs.node.tls.files;
  auto has_certificate = !files.certificate.empty();
  if (has_certificate != !files.key.empty())
    throw invalid_option{"--tls-cert and --tls-key must be used together"};
  if (!was_given(xs, "--tls-peers"))
    xs.node.tls.peers = files.authority.empty() ? off : required;
  if (xs.node.tls.peers != off && (!has_certificate || files.authority.empty()))
    throw invalid_option{
      "TLS between members needs --tls-cert, --tls-key and --tls-ca"};
  if (files.authority.empty() && !files.revoked.empty())
    throw invalid_option{"--tls-crl needs --tls-ca"};
  if (xs.node.tls.peers != required && !files.revoked.empty())
    throw invalid_option{
      "--tls-crl keeps nobody out without --tls-peers required"};
  if (xs.newest_tls < xs.oldest_tls)
    throw invalid_option{"--tls-max-version is below --tls-min-version"};
  if (xs.newest_tls == raft::admin::tls_version::v1_2 && !xs.ciphers.empty()
      && std::ranges::none_of(xs.ciphers, raft::admin::is_good_cipher))
    throw invalid_option{"--tls-max-version 1.2 needs a suite with ECDHE and "
                         "GCM or ChaCha20 in --tls-ciphers"};
  auto& served = xs.client_files;
  if (served.certificate.empty() != served.key.empty())
    throw invalid_option{
      "--tls-serving-cert and --tls-serving-key must be used together"};
  if (served.certificate.empty())
    served = {files.certificate, files.key, served.authority, served.revoked};
  if (!was_given(xs, "--tls-clients"))
    xs.client_tls = served.certificate.empty() ? off : required;
  if (xs.client_tls != off && served.certificate.empty())
    throw invalid_option{"--tls-clients needs --tls-cert and --tls-key"};
}

/// An address that is listed with both schemes takes both.
void add_ports(options& to, const std::vector<std::string>& urls,
               bool only_monitors, bool only_routes) {
  using enum raft::tls_mode;
  for (const auto& text : urls) {
    auto url = parse_url(text).value_or(server_url{});
    if (url.uses_tls && to.client_files.certificate.empty())
      throw invalid_option{text
                           + " needs --tls-serving-cert and --tls-serving-key"};
    client_port next{url.host(),
                     static_cast<uint16_t>(std::stoul(
                       url.address.substr(url.address.rfind(':') + 1))),
                     url.uses_tls ? required : off, only_monitors, only_routes};
    auto same = std::ranges::find_if(to.ports, [&](auto& x) {
      return x.host == next.host && x.port == next.port && x.port != 0;
    });
    if (same == to.ports.end())
      to.ports.push_back(next);
    else if (same->only_monitors != only_monitors)
      throw invalid_option{"--listen-metrics: clients are served at "
                           + url.address};
    else if (same->tls != next.tls && same->only_routes != only_routes)
      throw invalid_option{"--listen-http: clients are served at " + url.address
                           + " with another scheme"};
    else if (same->tls != next.tls)
      same->tls = optional;
  }
}

void complete_ports(options& xs) {
  add_ports(xs, xs.listen_urls, false, false);
  auto is_plain = [](auto& x) { return x.tls == raft::tls_mode::off; };
  if (was_given(xs, "--tls-clients")
      && xs.client_tls == raft::tls_mode::required && !xs.ports.empty()
      && std::ranges::all_of(xs.ports, is_plain))
    throw invalid_option{
      "--tls-clients required needs https in --listen-clients"};
  if (xs.ports.empty())
    xs.ports.push_back({xs.http_host, xs.http_port, xs.client_tls});
  xs.http_host = xs.ports.front().host;
  xs.http_port = xs.ports.front().port;
  xs.client_tls = xs.ports.front().tls;
  add_ports(xs, xs.http_urls, false, true);
  add_ports(xs, xs.metrics_urls, true, false);
  for (auto& x : xs.ports)
    x.has_both_families = std::ranges::none_of(xs.ports, [&](auto& y) {
      return y.port == x.port && y.host.find(':') != y.host.npos;
    });
  if (!xs.client_files.authority.empty() && !xs.serves_tls())
    throw invalid_option{"--tls-client-ca needs --tls-clients required"};
  if (xs.client_files.authority.empty()
      && (!xs.client_files.revoked.empty() || xs.logins.by_certificate))
    throw invalid_option{
      "--tls-client-crl and --certificate-users need --tls-client-ca"};
  if (!xs.client_files.revoked.empty()
      && std::ranges::count(xs.ports, raft::tls_mode::required,
                            &client_port::tls)
           == 0)
    throw invalid_option{
      "--tls-client-crl keeps nobody out unless a port requires TLS"};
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

void check_backups(const options& xs) {
  if (xs.backups.directory.empty()
      && (was_given(xs, "--backup-every") || was_given(xs, "--backup-keep")))
    throw invalid_option{"--backup-every and --backup-keep need --backup-dir"};
  if (lies_within(xs.backups.directory, xs.node.data_dir))
    throw invalid_option{"--backup-dir must be outside of --data-dir, or the "
                         "backups are lost with it"};
}

void complete_archive(options& xs) {
  if (xs.archive_dir.empty()
      && (was_given(xs, "--archive-age") || was_given(xs, "--archive-bytes")))
    throw invalid_option{
      "--archive-age and --archive-bytes need --archive-dir"};
  if (lies_within(xs.archive_dir, xs.node.data_dir))
    throw invalid_option{"--archive-dir must be outside of --data-dir, or the "
                         "archive is lost with it"};
  // For `restore --until TIME`.
  if (!xs.archive_dir.empty())
    xs.group.wall_clock = [] { return std::chrono::system_clock::now(); };
}

} // namespace

void check_own_place(const raft::node_settings& node) {
  // A joining member may reuse the address of a removed one.
  for (auto& x : node.members)
    if (!node.join && std::ranges::count(node.members, x) > 1)
      throw invalid_option{
        fmt::format("--cluster: {} is listed twice. If a removed member had "
                    "this address, give that member an unused one in the list",
                    x)};
  if (node.id.value > node.members.size())
    throw invalid_option{
      fmt::format("--id {} has no entry in --cluster, whose last entry is {}",
                  node.id.value, node.members.size())};
}

void complete_options(options& xs) {
  complete_member(xs);
  complete_times(xs);
  complete_sizes(xs);
  if (auto ok = raft::validate(xs.group); !ok)
    throw invalid_option{ok.error().text};
  complete_encryption(xs);
  complete_ports(xs);
  check_backups(xs);
  complete_archive(xs);
}

} // namespace kvnode

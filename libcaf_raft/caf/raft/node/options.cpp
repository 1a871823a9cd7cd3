// Prepares the configuration of an actor system: message types, scheduler and
// options. Checks the settings of a node.

#include "caf/raft/compat/config_options.hpp"
#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/compat/scheduler.hpp"
#include "caf/raft/data/deadline.hpp"
#include "caf/raft/node.hpp"
#include "caf/raft/restored_state.hpp"
#include "caf/raft/support/control_groups.hpp"
#include "caf/raft/support/tcp_socket.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>

namespace caf::raft {

namespace {

/// Reaches a member that CAF gives to derived configurations only.
struct option_access : actor_system_config {
  static config_option_set& of(actor_system_config& cfg) {
    return cfg.*(&option_access::custom_options_);
  }
};

failure bad_setting(std::string text) {
  return {errc::invalid_argument, std::move(text)};
}

/// Brings the list of members into its usual spelling, and checks it against the id.
result_of<done> tidy_members(node_settings& cfg) {
  for (auto& x : cfg.members) {
    auto address = parse_address(x);
    if (!address)
      return address.error();
    x = *address;
  }
  // Later members list all addresses that were ever used.
  auto is_initial = !cfg.join && cfg.id.value <= max_members;
  auto longest = is_initial ? max_members : max_member_id;
  if (cfg.members.size() > longest)
    return bad_setting(
      fmt::format("the list of members has {} entries. At most {} are "
                  "supported",
                  cfg.members.size(), longest));
  if (cfg.id.value == 0 || cfg.id.value > cfg.members.size())
    return bad_setting(
      fmt::format("id {} is not in the list of members. The id is the "
                  "position in that list: 1 to {}",
                  cfg.id.value, cfg.members.size()));
  // Members that have joined may have the addresses of removed ones.
  std::set<std::string> seen;
  for (auto& x : cfg.members)
    if (!cfg.join && !seen.insert(x).second)
      return bad_setting(
        fmt::format("the list of members contains {} twice", x));
  return done{};
}

} // namespace

void configure(actor_system_config& cfg) {
  init_global_meta_objects();
  configure_system(cfg);
  detail::use_patient_clock(cfg);
  detail::option_adder{option_access::of(cfg), "raft"}.add_for<timespan>(
    nullptr, "poll-time",
    "how long a busy thread looks for work before it sleeps");
  // Polling would use up the quota, and then all threads stand still.
  if (!get_if<timespan>(&content(cfg), "raft.poll-time") && has_cpu_quota())
    cfg.set("raft.poll-time", timespan{});
}

result_of<done> detail::tidy(node_settings& cfg) {
  constexpr size_t min_journal_bytes = 256 << 10;
  if (auto ok = tidy_members(cfg); !ok)
    return ok;
  if (!cfg.listen.empty()) {
    auto addresses = parse_listen_addresses(cfg.listen);
    if (!addresses)
      return addresses.error();
    cfg.listen = fmt::format("{}", fmt::join(*addresses, ","));
  }
  cfg.bootstrap_wait = std::clamp(cfg.bootstrap_wait, timespan{}, longest_wait);
  if (auto& x = cfg.restored;
      x && (!x->cluster || !x->first.term || !x->first.index || !x->load))
    return bad_setting(
      "a restored state needs a cluster id, a first entry and a "
      "function that loads it");
  if (cfg.data_dir.empty())
    return bad_setting("the data directory is not set");
  // The working directory may change before a file is opened.
  std::error_code code;
  cfg.data_dir = std::filesystem::absolute(cfg.data_dir, code).string();
  if (code)
    return bad_setting("cannot find the working directory: " + code.message());
  // So may a link. The store reports a path that cannot be resolved.
  if (auto real = std::filesystem::weakly_canonical(cfg.data_dir, code); !code)
    cfg.data_dir = real.string();
  if (cfg.journal_bytes != 0 && cfg.journal_bytes < min_journal_bytes)
    return bad_setting(
      fmt::format("a journal of {} bytes is too small. Expected at "
                  "least 256 KiB, or 0 for none",
                  cfg.journal_bytes));
  auto& files = cfg.tls.files;
  if (cfg.tls.peers != tls_mode::off
      && (files.certificate.empty() || files.key.empty()
          || files.authority.empty()))
    return bad_setting(
      "TLS between members needs a certificate, its key, and the "
      "authority that issues the certificates of all members");
  if (!files.revoked.empty() && cfg.tls.peers != tls_mode::required)
    return bad_setting(
      "a revocation list keeps nobody out unless TLS between members "
      "is required");
  return done{};
}

void add_options(actor_system_config& cfg, node_settings& to) {
  detail::option_adder{option_access::of(cfg), "raft"}
    .add(to.id.value, "id", "the id of this member: N for the N-th of members")
    .add(to.members, "members", "the addresses of the initial members")
    .add(to.listen, "listen", "where to accept the other members")
    .add(to.data_dir, "data-dir", "the directory for durable state")
    .add(to.join, "join", "join a running cluster")
    .add(to.bootstrap_wait, "bootstrap-wait",
         "how long the first member waits for a running cluster")
    .add(to.bootstrap_by_majority, "bootstrap-by-majority",
         "the first start needs only a majority")
    .add(to.reserve_bytes, "reserve-bytes", "disk space reserved ahead of need")
    .add(to.repair, "repair", "get damaged data from the other members")
    .add(to.journal_bytes, "journal-bytes", "the size of the journal")
    .add(to.balance_rate, "balance-rate", "leaderships given away in a second")
    .add(to.map_bytes, "map-bytes", "the largest size of the log")
    .add(to.group_threads, "group-threads", "threads for the groups")
    .add(to.machine_threads, "machine-threads", "threads for state machines")
    .add(to.max_groups, "max-groups", "how many groups the directory can hold");
}

void add_options(actor_system_config& cfg, settings& to) {
  detail::option_adder{option_access::of(cfg), "raft"}
    .add(to.election_timeout, "election-timeout",
         "the time without a leader before an election")
    .add(to.heartbeat_interval, "heartbeat-interval",
         "the time between two heartbeats of a leader")
    .add(to.pre_vote, "pre-vote", "ask whether an election could be won")
    .add(to.check_quorum, "check-quorum",
         "a leader without a majority steps down")
    .add(to.lease_duration, "lease-duration",
         "how long a heartbeat lets the leader answer reads alone")
    .add(to.priority, "priority", "this member's priority to lead: 0 to 255")
    .add(to.transfer_hold, "transfer-hold",
         "how long a transfer holds against higher priorities")
    .add(to.max_append_bytes, "max-append-bytes",
         "the most bytes in one append_entries")
    .add(to.max_append_entries, "max-append-entries",
         "the most entries in one append_entries")
    .add(to.min_pipelined_entries, "min-pipelined-entries",
         "entries for a further batch in flight")
    .add(to.min_pipelined_bytes, "min-pipelined-bytes",
         "bytes for a further batch in flight")
    .add(to.max_inflight_messages, "max-inflight-messages",
         "the most unacknowledged messages to a member")
    .add(to.max_inflight_bytes, "max-inflight-bytes",
         "the most unacknowledged bytes to a member")
    .add(to.recent_log_bytes, "recent-log-bytes",
         "how much of the log stays in memory")
    .add(to.max_command_bytes, "max-command-bytes", "the largest command")
    .add(to.max_open_requests, "max-open-requests",
         "the most waiting requests at one member")
    .add(to.max_open_bytes, "max-open-bytes",
         "the most bytes of waiting requests")
    .add(to.snapshot_entries, "snapshot-entries",
         "entries between two snapshots")
    .add(to.snapshot_bytes, "snapshot-bytes", "bytes between two snapshots")
    .add(to.snapshot_ratio, "snapshot-ratio",
         "log between two snapshots, in sizes of a snapshot")
    .add(to.snapshot_window, "snapshot-window",
         "the most unacknowledged chunks of a snapshot")
    .add(to.snapshot_bytes_per_second, "snapshot-bytes-per-second",
         "how fast a snapshot is sent")
    .add(to.request_timeout, "request-timeout",
         "how long a request waits if it sets no time")
    .add(to.check_types, "check-types",
         "refuse data, members and clients with other types")
    .add(to.skip_entries, "skip-entries",
         "entries at which the state machine throws, as INDEX@TERM,...");
}

} // namespace caf::raft

#include "kvnode/api/etcd/etcd_metrics.hpp"

#include "kvnode/api/etcd/api.hpp"
#include "kvnode/api/etcd/etcd_version.hpp"
#include "kvnode/api/etcd/rpc.hpp"
#include "kvnode/capacity/capacity_watch.hpp"

#include <caf/raft/http/http_counters.hpp>

#include <fmt/format.h>

#include <unistd.h>

#include <chrono>
#include <ctime>
#include <filesystem>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace kvnode::etcd {

namespace {

using metric_list = std::vector<raft::metric>;
using label_list = decltype(raft::metric_sample::labels);
using real_seconds = std::chrono::duration<double>;
using enum raft::metric_kind;

void add_number(metric_list& to, std::string_view name, std::string_view help,
                double value) {
  to.push_back(single_metric(name, help, value,
                             name.ends_with("_total") ? counter : gauge));
}

raft::metric_sample times_of(label_list labels, real_seconds sum,
                             uint64_t count, std::span<const uint64_t> below) {
  raft::metric_sample result{std::move(labels), sum.count(), count};
  for (size_t i = 0; i < raft::latency_bounds; ++i)
    result.buckets.emplace_back(real_seconds{raft::latency_bound(i)}.count(),
                                below[i]);
  return result;
}

raft::metric metric_named(std::string_view name, raft::metric_kind kind,
                          std::string_view help) {
  return {name, help, kind, {}};
}

// -- the member ---------------------------------------------------------------

void add_member_series(const raft::status& x, metric_list& to) {
  add_number(to, "etcd_server_has_leader", "1 if the member knows a leader.",
             x.leader && !x.symptoms.is_leader_unreachable ? 1 : 0);
  add_number(to, "etcd_server_is_leader", "1 if the member leads.",
             x.role == raft::role_name::leader ? 1 : 0);
  add_number(to, "etcd_server_is_learner", "1 if the member has no vote.",
             x.role == raft::role_name::learner ? 1 : 0);
  to.push_back(metric_named("etcd_server_id", gauge,
                            "1; the label has the id of the member."));
  to.back().samples = {{{{"server_id", fmt::format("{:x}", x.id.value)}}, 1}};
  to.push_back(
    metric_named("etcd_server_version", gauge,
                 "1; the label has the version that kvnode claims."));
  to.back().samples = {{{{"server_version", std::string{etcd_version}}}, 1}};
  add_number(to, "etcd_server_leader_changes_seen_total",
             "As raft_leader_changes_total.", x.leader_changes);
  add_number(to, "etcd_server_proposals_committed_total",
             "As raft_commit_index.", x.commit_index.value);
  add_number(to, "etcd_server_proposals_applied_total",
             "As raft_applied_index.", x.applied_index.value);
  add_number(to, "etcd_server_proposals_pending",
             "Entries in the log that are not applied yet.",
             x.last_index.value - x.applied_index.value);
  for (const auto& y : x.stages) {
    if (y.request != "log")
      continue;
    to.push_back(metric_named("etcd_disk_wal_fsync_duration_seconds", histogram,
                              "As raft_log_store_duration_seconds."));
    to.back().samples = {times_of({}, y.sum, y.count, y.below)};
  }
}

void add_size_series(const capacity_report& x, metric_list& to) {
  add_number(to, "etcd_mvcc_db_total_size_in_bytes",
             "As kvnode_store_data_bytes.", x.store.data_bytes);
  add_number(
    to, "etcd_mvcc_db_total_size_in_use_in_bytes",
    "As kvnode_store_data_bytes; the garbage in the files does not count.",
    x.store.data_bytes);
  add_number(to, "etcd_server_quota_backend_bytes",
             "As kvnode_store_limit_bytes.", x.limit());
  add_number(to, "etcd_mvcc_put_total", "Keys that this member has written.",
             x.store.puts);
  add_number(to, "etcd_mvcc_delete_total", "Keys that this member has deleted.",
             x.store.deletes);
  add_number(to, "etcd_debugging_mvcc_keys_total", "As kvnode_store_keys.",
             x.store.keys);
  to.back().kind = gauge;
}

void add_history_series(const server_facts& facts, metric_list& to) {
  auto known = facts.changes ? facts.changes->present()
                             : change_source::bounds{};
  add_number(to, "etcd_debugging_mvcc_current_revision",
             "As kvnode_store_revision.", known.newest.value);
  add_number(to, "etcd_debugging_mvcc_compact_revision",
             "As kvnode_store_compacted_revision.", known.compacted.value);
  add_number(to, "etcd_debugging_mvcc_watcher_total", "As kvnode_watches.",
             facts.watches->open.load());
  to.back().kind = gauge;
  add_number(to, "etcd_debugging_mvcc_slow_watcher_total",
             "As kvnode_watches_behind.", facts.watches->behind.load());
  to.back().kind = gauge;
}

const auto start_of_process = std::chrono::system_clock::now();

void add_process_series(metric_list& to) {
  add_number(to, "process_resident_memory_bytes",
             "Memory of the process, with the files that it has mapped.",
             measure_resident_memory());
  add_number(to, "process_cpu_seconds_total", "CPU time of the process.",
             static_cast<double>(std::clock()) / CLOCKS_PER_SEC);
  add_number(to, "process_start_time_seconds",
             "When the process started, since 1970.",
             real_seconds{start_of_process.time_since_epoch()}.count());
  std::error_code ignored;
  std::filesystem::directory_iterator files{"/proc/self/fd", ignored};
  add_number(to, "process_open_fds", "Open files and sockets.",
             std::distance(files, {}));
  add_number(to, "process_max_fds", "The limit of open files and sockets.",
             sysconf(_SC_OPEN_MAX));
}

// -- its peers ----------------------------------------------------------------

label_list peer_label(const char* name, raft::server_id id) {
  return {{name, fmt::format("{:x}", id.value)}};
}

void add_traffic_series(const raft::status& x, metric_list& to) {
  auto add = [&](raft::metric series, const char* label,
                 uint64_t raft::peer_traffic::*count) {
    for (const auto& y : x.symptoms.connections)
      series.samples.push_back(
        {peer_label(label, y.id), static_cast<double>(y.traffic.*count)});
    if (!series.samples.empty())
      to.push_back(std::move(series));
  };
  add(metric_named("etcd_network_peer_sent_bytes_total", counter,
                   "Size of the messages to another member."),
      "To", &raft::peer_traffic::sent_bytes);
  add(metric_named("etcd_network_peer_received_bytes_total", counter,
                   "Size of the messages from another member."),
      "From", &raft::peer_traffic::received_bytes);
  add(metric_named("etcd_network_peer_sent_failures_total", counter,
                   "Connections to another member that have failed or ended."),
      "To", &raft::peer_traffic::failures);
}

/// Collects the round trips that a leader knows whenever it is asked for its metrics.
class round_trips {
public:
  void add_series(const raft::status& x, metric_list& to) {
    auto series = metric_named("etcd_network_peer_round_trip_time_seconds",
                               histogram,
                               "Shortest recent round trip of the leader's "
                               "heartbeats, sampled at each scrape.");
    std::lock_guard guard{mutex_};
    for (const auto& peer : x.peers) {
      if (!peer.round_trip)
        continue;
      auto& seen = by_member_[peer.id];
      seen.sum += *peer.round_trip;
      ++seen.count;
      for (size_t i = 0; i < raft::latency_bounds; ++i)
        seen.below[i] += *peer.round_trip <= raft::latency_bound(i) ? 1 : 0;
      series.samples.push_back(
        times_of(peer_label("To", peer.id), seen.sum, seen.count, seen.below));
    }
    if (!series.samples.empty())
      to.push_back(std::move(series));
  }

private:
  std::mutex mutex_;
  std::map<raft::server_id, raft::stage_status> by_member_;
};

// -- gRPC ---------------------------------------------------------------------

void add_ends(raft::metric& to, const label_list& labels, method_counts calls) {
  // Dashboards subtract the ended streams from the started ones, and Prometheus sees no
  // increase in a series that begins with a burst.
  calls.ended.try_emplace(grpc_code::ok, 0);
  if (calls.started > 0)
    for (auto code : {grpc_code::resource_exhausted, grpc_code::unavailable})
      calls.ended.try_emplace(code, 0);
  for (auto [code, count] : calls.ended) {
    to.samples.push_back({labels, static_cast<double>(count)});
    to.samples.back().labels.emplace_back("grpc_code", name_of(code));
  }
}

void add_call_series(const http_statistics& server, metric_list& to) {
  auto started = metric_named("grpc_server_started_total", counter,
                              "Calls of gRPC by method.");
  auto ended = metric_named("grpc_server_handled_total", counter,
                            "Ended calls of gRPC by method and status.");
  auto times = metric_named("grpc_server_handling_seconds", histogram,
                            "Time of the calls of gRPC that have one answer.");
  uint64_t failed_writes = 0;
  std::map<std::string_view, uint64_t> by_method;
  size_t number = 0;
  for (const auto& x : method_names()) {
    auto calls = server.calls_of(number++);
    label_list labels{{"grpc_method", std::string{x.method}},
                      {"grpc_service", std::string{x.service}},
                      {"grpc_type", std::string{x.type}}};
    started.samples.push_back({labels, static_cast<double>(calls.started)});
    add_ends(ended, labels, calls);
    by_method[x.method] = calls.started;
    if (x.type != "unary" || calls.started == 0)
      continue;
    times.samples.push_back(
      times_of(labels, calls.time, calls.below.back(), calls.below));
    if (x.may_write)
      failed_writes += calls.ended[grpc_code::unavailable]
                       + calls.ended[grpc_code::deadline_exceeded];
  }
  for (auto* x : {&started, &ended, &times})
    if (!x->samples.empty())
      to.push_back(std::move(*x));
  add_number(
    to, "etcd_server_proposals_failed_total",
    "Writes by gRPC that have ended with Unavailable or DeadlineExceeded.",
    failed_writes);
  add_number(to, "etcd_mvcc_range_total",
             "Calls of Range and RangeStream by gRPC.",
             by_method["Range"] + by_method["RangeStream"]);
  add_number(to, "etcd_mvcc_txn_total", "Calls of Txn by gRPC.",
             by_method["Txn"]);
  auto totals = server.totals();
  add_number(to, "etcd_network_client_grpc_received_bytes_total",
             "Size of the messages from clients of gRPC.",
             totals.grpc_received_bytes);
  add_number(to, "etcd_network_client_grpc_sent_bytes_total",
             "Size of the messages to clients of gRPC.",
             totals.grpc_sent_bytes);
}

} // namespace

void add_etcd_metrics(operations& to,
                      const std::shared_ptr<const server_facts>& facts) {
  auto add = [facts, trips = std::make_shared<round_trips>()](
               const std::vector<raft::status>& members, metric_list& all) {
    add_member_series(members.front(), all);
    add_traffic_series(members.front(), all);
    trips->add_series(members.front(), all);
    if (facts->capacity)
      add_size_series(facts->capacity->report(), all);
    add_history_series(*facts, all);
    add_process_series(all);
  };
  to.reporters.push_back({.metrics = add});
  to.server_metrics = add_call_series;
}

} // namespace kvnode::etcd

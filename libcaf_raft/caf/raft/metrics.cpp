#include "caf/raft/metrics.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <span>

namespace caf::raft {

namespace {

using sample_list = std::vector<metric_sample>;
using label_list = decltype(metric_sample::labels);

double value_of(timespan x) {
  return std::chrono::duration<double>(x).count();
}

double value_of(uint64_t x) {
  return static_cast<double>(x);
}

template <class Tag>
double value_of(number<Tag> x) {
  return value_of(x.value);
}

template <class T>
void add(sample_list& to, T value, const label_list& labels = {}) {
  to.push_back({.labels = labels, .value = value_of(value)});
}

template <class T>
void add(sample_list& to, const std::optional<T>& value) {
  if (value)
    add(to, *value);
}

void add_histogram(sample_list& to, const stage_status& times,
                   label_list labels = {}) {
  to.push_back({std::move(labels), times.sum.count(), times.count});
  for (size_t i = 0; i < latency_bounds; ++i)
    to.back().buckets.emplace_back(value_of(latency_bound(i)), times.below[i]);
}

template <auto Field>
void add_field(const status& from, sample_list& to) {
  add(to, from.*Field);
}

void add_roles(const status& from, sample_list& to) {
  for (auto x : {role_name::follower, role_name::pre_candidate,
                 role_name::candidate, role_name::leader, role_name::learner})
    add(to, from.role == x, {{"role", std::string{to_string(x)}}});
}

void add_lags(const status& from, sample_list& to) {
  for (auto& x : from.peers) {
    auto known = std::min(x.match_index, from.last_index);
    add(to, from.last_index - known, {{"peer", to_string(x.id)}});
  }
}

void add_contacts(const status& from, sample_list& to) {
  for (auto& x : from.peers)
    add(to, x.last_ack, {{"peer", to_string(x.id)}});
}

void add_log_times(const status& from, sample_list& to) {
  for (auto& x : from.stages)
    if (x.request == "log")
      add_histogram(to, x);
}

void add_request_times(const status& from, sample_list& to) {
  for (auto& x : from.stages)
    if (x.request != "log" && x.stage == "total")
      add_histogram(to, x, {{"request", std::string{x.request}}});
}

/// Without the total: the sum over a metric should make sense.
void add_stage_times(const status& from, sample_list& to) {
  for (auto& x : from.stages)
    if (x.request != "log" && x.stage != "total")
      add_histogram(to, x,
                    {{"request", std::string{x.request}},
                     {"stage", std::string{x.stage}}});
}

/// Where the samples of a metric come from.
struct metric_source {
  std::string_view name;
  metric_kind kind;
  std::string_view help;
  /// May add none.
  void (*collect)(const status& from, sample_list& to);
};

using enum metric_kind;

constexpr metric_source sources[] = {
  // -- the role ---------------------------------------------------------------
  {"raft_member_id", gauge, "The id of this member.", add_field<&status::id>},
  {"raft_role", gauge, "1 for the present role of the member, 0 for others.",
   add_roles},
  {"raft_leader_id", gauge, "The id of the leader; 0 if none is known.",
   add_field<&status::leader>},
  {"raft_term", gauge, "The newest term on the disk of the member.",
   add_field<&status::term>},
  {"raft_leader_changes_total", counter,
   "Terms in which the member has known a leader.",
   add_field<&status::leader_changes>},
  {"raft_waiting", gauge,
   "1 if the member waits for something before it can take part.",
   [](auto& x, auto& to) { add(to, !x.waiting_for.empty()); }},
  // -- the log ----------------------------------------------------------------
  {"raft_log_first_index", gauge, "The first entry in the log.",
   add_field<&status::first_index>},
  {"raft_log_last_index", gauge, "The last entry in the log.",
   add_field<&status::last_index>},
  {"raft_commit_index", gauge, "The last entry that is known to be committed.",
   add_field<&status::commit_index>},
  {"raft_applied_index", gauge, "The last entry that was applied.",
   add_field<&status::applied_index>},
  {"raft_log_store_duration_seconds", histogram,
   "Time until writes to the log were durable.", add_log_times},
  // -- other members, at the leader -------------------------------------------
  {"raft_peer_lag_entries", gauge,
   "Entries of the leader that another member has not acknowledged.", add_lags},
  {"raft_peer_last_contact_seconds", gauge,
   "Time since the leader heard from another member.", add_contacts},
  // -- requests of clients ----------------------------------------------------
  {"raft_request_duration_seconds", histogram,
   "Time until successful requests were answered.", add_request_times},
  {"raft_request_stage_duration_seconds", histogram,
   "Time that successful requests spent in each stage.", add_stage_times},
  {"raft_open_requests", gauge, "Requests that are not answered yet.",
   add_field<&status::open_requests>},
  {"raft_open_request_bytes", gauge,
   "Memory of the requests that are not answered yet.",
   add_field<&status::open_bytes>},
  // -- snapshots --------------------------------------------------------------
  {"raft_snapshot_index", gauge, "The last entry in the newest snapshot.",
   add_field<&status::snapshot_index>},
  {"raft_snapshot_size_bytes", gauge, "The size of the newest snapshot.",
   [](auto& x, auto& to) { add(to, x.snapshot.size); }},
  {"raft_snapshot_age_seconds", gauge,
   "Time since the newest snapshot was stored.",
   [](auto& x, auto& to) { add(to, x.snapshot.age); }},
  {"raft_snapshot_duration_seconds", gauge,
   "Time that the last snapshot of the member took.",
   [](auto& x, auto& to) { add(to, x.snapshot.last_duration); }},
  {"raft_snapshots_total", counter, "Snapshots that the member has taken.",
   [](auto& x, auto& to) { add(to, x.snapshot.taken); }},
  {"raft_snapshot_failures_total", counter,
   "Snapshots that the member could not take.",
   [](auto& x, auto& to) { add(to, x.snapshot.failed); }},
  // -- the disk ---------------------------------------------------------------
  {"raft_log_free_bytes", gauge,
   "Size of the entries that certainly fit into the log.",
   add_field<&status::log_free_bytes>},
  {"raft_disk_trouble", gauge, "1 if the disk has a problem, such as no space.",
   [](auto& x, auto& to) { add(to, !x.trouble.empty()); }},
  // -- encryption -------------------------------------------------------------
  {"raft_certificate_expiry_timestamp_seconds", gauge,
   "When the certificate of the member expires, in seconds since 1970.",
   [](auto& x, auto& to) {
     if (x.certificate)
       add(to, x.certificate->expires.time_since_epoch());
   }},
};

std::vector<metric> collect(std::span<const status> members, bool with_group) {
  std::vector<metric> result;
  for (auto& source : sources) {
    metric found{source.name, source.help, source.kind, {}};
    for (auto& member : members) {
      auto first = found.samples.size();
      source.collect(member, found.samples);
      for (auto i = first; with_group && i < found.samples.size(); ++i)
        found.samples[i].labels.emplace_back("group", to_string(member.group));
    }
    if (!found.samples.empty())
      result.push_back(std::move(found));
  }
  return result;
}

} // namespace

std::vector<metric> metrics_of(const status& member) {
  return collect({&member, 1}, false);
}

std::vector<metric> metrics_of(const std::vector<status>& members) {
  return collect(members, true);
}

} // namespace caf::raft

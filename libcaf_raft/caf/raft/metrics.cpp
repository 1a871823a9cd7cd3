#include "caf/raft/metrics.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <span>

namespace caf::raft {

namespace {

using sample_list = std::vector<metric_sample>;
using label_list = decltype(metric_sample::labels);
using real_seconds = std::chrono::duration<double>;

void add(sample_list& to, double value, const label_list& labels = {}) {
  to.push_back({.labels = labels, .value = value});
}

void add(sample_list& to, real_seconds value, const label_list& labels = {}) {
  add(to, value.count(), labels);
}

template <class Tag>
void add(sample_list& to, number<Tag> x) {
  add(to, x.value);
}

template <class T>
void add(sample_list& to, const std::optional<T>& value) {
  if (value)
    add(to, *value);
}

template <auto Field>
void add_field(const status& from, sample_list& to) {
  add(to, from.*Field);
}

/// Adds the histograms that have this many labels: the log has none, the total of a
/// request has `request`, and each of its stages has `stage`, too. They are three
/// metrics, since the sum over a metric should make sense.
template <size_t Labels>
void add_times(const status& from, sample_list& to) {
  for (auto& x : from.stages) {
    label_list labels{{"request", std::string{x.request}},
                      {"stage", std::string{x.stage}}};
    labels.resize(x.request == "log" ? 0 : x.stage == "total" ? 1 : 2);
    if (labels.size() != Labels)
      continue;
    to.push_back({std::move(labels), x.sum.count(), x.count});
    for (size_t i = 0; i < latency_bounds; ++i)
      to.back().buckets.emplace_back(real_seconds{latency_bound(i)}.count(),
                                     x.below[i]);
  }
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
   [](auto& x, auto& to) {
     for (auto role :
          {role_name::follower, role_name::pre_candidate, role_name::candidate,
           role_name::leader, role_name::learner})
       add(to, x.role == role, {{"role", std::string{to_string(role)}}});
   }},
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
   "Time until writes to the log were durable.", add_times<0>},
  // -- other members, at the leader -------------------------------------------
  {"raft_peer_lag_entries", gauge,
   "Entries of the leader that another member has not acknowledged.",
   [](auto& x, auto& to) {
     for (auto& peer : x.peers)
       add(to, x.last_index - std::min(peer.match_index, x.last_index),
           {{"peer", to_string(peer.id)}});
   }},
  {"raft_peer_last_contact_seconds", gauge,
   "Time since the leader heard from another member.",
   [](auto& x, auto& to) {
     for (auto& peer : x.peers)
       add(to, peer.last_ack, {{"peer", to_string(peer.id)}});
   }},
  // -- requests of clients ----------------------------------------------------
  {"raft_request_duration_seconds", histogram,
   "Time until successful requests were answered.", add_times<1>},
  {"raft_request_stage_duration_seconds", histogram,
   "Time that successful requests spent in each stage.", add_times<2>},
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
  // -- messages to other groups -----------------------------------------------
  {"raft_outbox_messages", gauge,
   "Messages to other groups that are not acknowledged yet.",
   [](auto& x, auto& to) {
     if (x.symptoms.outbox.has_sent)
       add(to, x.symptoms.outbox.messages);
   }},
  {"raft_outbox_bytes", gauge,
   "The size of the messages that are not acknowledged yet.",
   [](auto& x, auto& to) {
     if (x.symptoms.outbox.has_sent)
       add(to, x.symptoms.outbox.size_in_bytes);
   }},
  {"raft_outbox_full_backlogs", gauge, "Receivers whose backlog is full.",
   [](auto& x, auto& to) {
     if (x.symptoms.outbox.has_sent)
       add(to, x.symptoms.outbox.full_backlogs);
   }},
  {"raft_outbox_stalled_receivers", gauge,
   "Receivers to which this leader cannot deliver messages.",
   [](auto& x, auto& to) {
     if (x.symptoms.outbox.has_sent)
       add(to, x.symptoms.stalled_receivers.size());
   }},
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

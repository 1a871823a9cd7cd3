// The public structs as 0.2.0 has them. Programs name their members in structured
// bindings and in initializers, so none may be removed, renamed or moved. A new one
// comes last, and needs CAF_RAFT_BOUND_MEMBERS (detail/bindings.hpp).

#include "caf/raft/all.hpp"
#include "caf/raft/recovery.hpp"
#include "caf/raft/remote_group.hpp"
#include "caf/raft/testing/election_trial.hpp"
#include "caf/raft/testing/history.hpp"
#include "caf/raft/testing/linearizability.hpp"
#include "caf/raft/testing/machine_trial.hpp"
#include "caf/raft/testing/run_events.hpp"
#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/swarm_shrink.hpp"
#include "caf/raft/testing/timeline_page.hpp"

#include <array>
#include <cstdio>
#include <memory>
#include <type_traits>

namespace {

template <class... Ts>
auto addresses_of(const Ts&... xs) {
  return std::array{static_cast<const void*>(std::addressof(xs))...};
}

int exit_status = 0;

void check(const char* type, bool is_as_released) {
  if (is_as_released)
    return;
  std::printf("the members of %s have moved\n", type);
  exit_status = 1;
}

/// Checks that a binding compiles, and gives each name to the member of that name.
#define RELEASED(type, ...)                                                    \
  do {                                                                         \
    static_assert(std::is_aggregate_v<caf::raft::type>);                       \
    struct by_name : caf::raft::type {                                         \
      auto addresses() const {                                                 \
        return addresses_of(__VA_ARGS__);                                      \
      }                                                                        \
    };                                                                         \
    caf::raft::detail::place_for<by_name> storage_;                            \
    auto& [__VA_ARGS__] = static_cast<caf::raft::type&>(storage_.value);       \
    check(#type, addresses_of(__VA_ARGS__) == storage_.value.addresses());     \
  } while (false)

} // namespace

int main() {
  RELEASED(in_catalog::options, groups, catalog, members, on_drop);
  RELEASED(in_catalog::group_info, name, id, nodes);
  RELEASED(in_catalog::create, name, nodes);
  RELEASED(in_catalog::open, name);
  RELEASED(in_catalog::list, prefix);
  RELEASED(in_catalog::remove, name);
  RELEASED(wanted_member, id, address, voter);
  RELEASED(change, kind, members, only_at, dry_run);
  RELEASED(outcome, id, code, answer, entry, text, times);
  RELEASED(submit, id, kind, payload, time_left, reply_to, mode);
  RELEASED(batched_request, id, kind, payload, time_left, source, mode);
  RELEASED(outcome_batch, outcomes);
  RELEASED(submit_batch, requests, reply_to);
  RELEASED(log_page, id, code, first_index, last_index, commit_index, content,
           text);
  RELEASED(get_log, id, from, limit, reply_to);
  RELEASED(status_report, id, value);
  RELEASED(get_status, id, reply_to, connections);
  RELEASED(transfer_leadership, id, to, time_left, reply_to);
  RELEASED(ask_is_leader, id, time_left, reply_to);
  RELEASED(confirm_leadership, id, reply_to);
  RELEASED(request_snapshot, id, time_left, reply_to);
  RELEASED(group_event, kind, term, role, leader, commit_index);
  RELEASED(subscribe, who);
  RELEASED(applied_command, entry);
  RELEASED(commands_compacted, last);
  RELEASED(subscribe_applied, who, from);
  RELEASED(as_client::applied_state, last);
  RELEASED(as_client::members_committed, index, members);
  RELEASED(as_client::feed_ended, reason);
  RELEASED(stop_group, time_left, reply_to);
  RELEASED(transfer_to, member);
  RELEASED(members_changed, id, code, text, index, members, losses_survived);
  RELEASED(change_members, id, what, wait_for_voters, time_left, reply_to);
  RELEASED(member, id, address, incarnation, promote, leave, returns);
  RELEASED(configuration, members, voters, outgoing, removed);
  RELEASED(placed_configuration, index, value);
  RELEASED(failure, code, text);
  RELEASED(finding, code, level, text, advice, members);
  RELEASED(log_line, level, group, text);
  RELEASED(in_machine::versions, oldest, newest, of_command, of_query);
  RELEASED(machine_version_status, running, since, problem, oldest, newest,
           held_up_by, left_behind);
  RELEASED(metric_sample, labels, value, count, buckets);
  RELEASED(metric, name, help, kind, samples);
  RELEASED(node_settings, id, members, listen, data_dir, join, bootstrap_wait,
           cluster, reserve_bytes, journal_bytes, map_bytes, max_groups, seed,
           log, log_lines, on_fatal, on_removed, tls, repair, max_log_bytes,
           snapshot_map_bytes, group_threads, machine_threads, balance_rate);
  RELEASED(as_client::once, id, within);
  RELEASED(as_client::open_session, time_to_live, owner);
  RELEASED(as_client::close_session, session);
  RELEASED(as_client::fate_of, id);
  RELEASED(as_client::fate, index, answer);
  RELEASED(read_as::mode, kind, index, age);
  RELEASED(read_as::stamp, index, age, kind);
  RELEASED(offline::examination, directories, survivors, found);
  RELEASED(offline::group_program, make, cfg);
  RELEASED(log_growth, entries, bytes, snapshot_bytes);
  RELEASED(settings, election_timeout, election_jitter, heartbeat_interval,
           pre_vote, check_quorum, max_append_bytes, max_append_entries,
           min_pipelined_entries, min_pipelined_bytes, max_inflight_messages,
           max_inflight_bytes, recent_log_bytes, max_command_bytes,
           max_open_requests, max_open_bytes, snapshot_entries, snapshot_bytes,
           snapshot_ratio, snapshot_policy, snapshot_keep_entries,
           snapshot_window, snapshot_bytes_per_second, request_timeout,
           wall_clock, check_types, lease_duration, priority, transfer_hold,
           skip_entries, frees_space);
  RELEASED(stage_times, queue, forward, append, quorum, apply);
  RELEASED(entry_info, index, term, time);
  RELEASED(peer_status, id, match_index, next_index, state, last_ack,
           round_trip, usual_ack, priority);
  RELEASED(stage_status, request, stage, count, p50, p99, largest, sum, below);
  RELEASED(snapshot_status, size, age, taken, failed, last_duration);
  RELEASED(certificate_status, expires, left, lifetime);
  RELEASED(status, group, id, incarnation, cluster, role, term, leader,
           commit_index, applied_index, first_index, last_index, snapshot_index,
           members, peers, leader_uptime, last_entry, waiting_for, trouble,
           stages, leader_changes, open_requests, open_bytes, log_free_bytes,
           snapshot, certificate, symptoms, types, version, priority,
           machine_version);
  RELEASED(offline::stored_group, group, term, snapshot, version, base, last,
           members, damage, written, configurations, ledger, time,
           lacks_snapshot);
  RELEASED(offline::group_findings, best, kept, lost, is_complete, can_live);
  RELEASED(offline::findings, cluster, groups, known, members, refusal);
  RELEASED(offline::first_member, data_dir, id, members, known, now,
           sets_aside);
  RELEASED(offline::first_state, group, machine, version, skipped, ledger,
           time);
  RELEASED(offline::founded_cluster, cluster, first, set_aside);
  RELEASED(vote_reply, from, granted, reason, age);
  RELEASED(connection_status, id, address, connected, problem, tls_problem,
           version);
  RELEASED(snapshot_transfer, to, stored, chunks);
  RELEASED(symptoms, is_remote, election_timeout, is_removed, is_loading,
           connections, votes, log_waits, oldest_request, query_runs,
           takes_snapshot, snapshot_problem, transfer_to, snapshots_sent,
           slow_learners, list_problem, is_leader_unreachable);
  RELEASED(in_machine::timer_table::timer, due, client, command);
  RELEASED(tls_files, certificate, key, authority);
  RELEASED(tls_settings, peers, files);
  RELEASED(entry_id, term, index);
  RELEASED(testing::election_trial, timeout, jitter, pre_vote, seed, limit);
  RELEASED(testing::broadcast_time, min_latency, max_latency, min_sync,
           max_sync);
  RELEASED(testing::operation, client, invoked, returned, kind, key, value,
           expected, result, version);
  RELEASED(testing::linearizability_report, result, key, explanation, steps);
  RELEASED(testing::machine_text, command, query, answer_to_command,
           answer_to_query);
  RELEASED(testing::member_started, id);
  RELEASED(testing::member_crashed, id, how);
  RELEASED(testing::member_failed, id, why);
  RELEASED(testing::member_paused, id);
  RELEASED(testing::member_resumed, id);
  RELEASED(testing::clock_jumped, id, by);
  RELEASED(testing::role_changed, id, group, role, term);
  RELEASED(testing::commit_advanced, id, group, index);
  RELEASED(testing::disk_changed, id, what, amount);
  RELEASED(testing::message_sent, number, from, to, group, body);
  RELEASED(testing::message_arrived, number);
  RELEASED(testing::message_lost, number);
  RELEASED(testing::link_changed, what, from, to, by);
  RELEASED(testing::request_made, number, at, group, text);
  RELEASED(testing::request_answered, number, at, group, code, text);
  RELEASED(testing::remark, text);
  RELEASED(testing::command_given, text);
  RELEASED(testing::block_ended, output);
  RELEASED(testing::run_failed, why);
  RELEASED(testing::run_event, when, what);
  RELEASED(testing::group_nodes, members, spare);
  RELEASED(testing::cluster_settings, members, seed, group, groups,
           make_machine, make_first_machine, text, formed, network, min_sync,
           max_sync, disk_bytes_per_second, write_through, real_files,
           max_drift_ppm, tls, in_order, application, log, events,
           make_machine_of, probe, max_clock_offset, change_settings, nodes_of,
           balance_rate);
  RELEASED(testing::network_conditions, min_latency, max_latency, slow_permille,
           slowest, loss_permille, resend_after, repeat_permille, split_percent,
           bytes_per_second);
  RELEASED(testing::waiting_message, number, from, to, content);
  RELEASED(testing::swarm_options, duration, events, log);
  RELEASED(testing::session_counts, answered_again, found_applied, cancelled,
           too_late);
  RELEASED(testing::swarm_report, trace_hash, messages, passed, lost, faults,
           faults_by_kind, bytes_sent, bytes_sent_again, operations, done,
           undecided, reads, priority_transfers, sessions, timers_by_time,
           timers_for_clients);
  RELEASED(testing::fault_plan, kinds, usual_gap, longest, abrupt_percent,
           distance, votes_change_in_last_group);
  RELEASED(testing::workload_plan, clients, keys, usual_pause, read_percent,
           local_percent, barrier_percent, conditional_percent, max_padding,
           long_percent, large_values, roam_percent, timeout, rush_gap,
           rush_operations);
  RELEASED(testing::application_plan, two_releases, updated_library,
           unknown_commands, subscribers, leader_works, remote_clients,
           monitoring, machines_on_disk);
  RELEASED(testing::service_plan, sessions, timers, feeds, reads, versions,
           priorities, drains);
  RELEASED(testing::swarm_plan, seed, cluster, began_alone, quiet_between,
           ends_with_readmission, ends_with_move, ends_with, faults, workload,
           services, applications);
  RELEASED(testing::plan_reduction, duration, without, members, groups,
           clients);
  RELEASED(testing::swarm_finding, why, when);
  RELEASED(testing::shrunk_swarm, reduction, failure, runs);
  RELEASED(testing::page_heading, title, text);
  RELEASED(testing::machine_trial<int>, faults, done, unknown, answer);
  RELEASED(testing::machine_probe, compares_states, queries, reorder);
  RELEASED(testing::timeline, axis, end, members, groups, bands, arrows, spans,
           marks, requests, blocks, failure);
  RELEASED(testing::timeline::band, member, group, begin, end, role, term);
  RELEASED(testing::timeline::arrow, from, to, group, begin, end, became, name,
           term, text);
  RELEASED(testing::timeline::span, member, begin, end, kind, text);
  RELEASED(testing::timeline::mark, member, group, at, kind, text);
  RELEASED(testing::timeline::request, member, group, begin, end, answered,
           code, text);
  RELEASED(testing::timeline::block, begin, end, commands, output);
  RELEASED(read_as::stamped_answer<int>, value, stamp);
  // This one has a constructor.
  auto [session, number] = caf::raft::as_client::operation_id{{}, 7};
  check("operation_id", !session && number == 7);
  return exit_status;
}

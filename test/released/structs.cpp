// The public structs of all releases. Programs name their members in structured
// bindings and in initializers, so none may be removed, renamed or moved. A new one
// comes last, and needs CAF_RAFT_BOUND_MEMBERS (detail/bindings.hpp).

#include "former_names.hpp"

#include "caf/raft/admin.hpp"
#include "caf/raft/admin/health.hpp"
#include "caf/raft/admin/operations.hpp"
#include "caf/raft/admin/reporter.hpp"
#include "caf/raft/all.hpp"
#include "caf/raft/backup.hpp"
#include "caf/raft/backup/format.hpp"
#include "caf/raft/backup/new_file.hpp"
#include "caf/raft/backup/restore_steps.hpp"
#include "caf/raft/catalog.hpp"
#include "caf/raft/catalog_overview.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/http/access.hpp"
#include "caf/raft/http/audit.hpp"
#include "caf/raft/http/call.hpp"
#include "caf/raft/http/credentials.hpp"
#include "caf/raft/http/group_request.hpp"
#include "caf/raft/http/grpc_tally.hpp"
#include "caf/raft/http/http_counters.hpp"
#include "caf/raft/http/http_message.hpp"
#include "caf/raft/http/http_parser.hpp"
#include "caf/raft/http/http_settings.hpp"
#include "caf/raft/http/http_stream.hpp"
#include "caf/raft/http/protocol_session.hpp"
#include "caf/raft/http/request_fields.hpp"
#include "caf/raft/http/routes.hpp"
#include "caf/raft/http/tls_stream.hpp"
#include "caf/raft/http/tokens.hpp"
#include "caf/raft/node.hpp"
#include "caf/raft/offline/invitation.hpp"
#include "caf/raft/offline/version_switch.hpp"
#include "caf/raft/recovery.hpp"
#include "caf/raft/remote_group.hpp"
#include "caf/raft/running_groups.hpp"
#include "caf/raft/support/certificate_authority.hpp"
#include "caf/raft/support/tcp_socket.hpp"
#include "caf/raft/support/tls_context.hpp"
#include "caf/raft/support/tls_identity.hpp"
#include "caf/raft/symptoms.hpp"
#include "caf/raft/testing/election_trial.hpp"
#include "caf/raft/testing/history.hpp"
#include "caf/raft/testing/linearizability.hpp"
#include "caf/raft/testing/machine_probe.hpp"
#include "caf/raft/testing/machine_trial.hpp"
#include "caf/raft/testing/run_events.hpp"
#include "caf/raft/testing/sim_catalog.hpp"
#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/sim_disk.hpp"
#include "caf/raft/testing/sim_member.hpp"
#include "caf/raft/testing/sim_messages.hpp"
#include "caf/raft/testing/sim_system.hpp"
#include "caf/raft/testing/swarm_shrink.hpp"
#include "caf/raft/testing/timeline_page.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>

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
      auto member_addresses() const {                                          \
        return addresses_of(__VA_ARGS__);                                      \
      }                                                                        \
    };                                                                         \
    caf::raft::detail::place_for<by_name> storage_;                            \
    auto& [__VA_ARGS__] = static_cast<caf::raft::type&>(storage_.value);       \
    check(#type,                                                               \
          addresses_of(__VA_ARGS__) == storage_.value.member_addresses());     \
  } while (false)

/// Whether the struct has more members than there are indices.
template <class T, size_t... Is>
constexpr bool has_more_members(std::index_sequence<Is...>) {
  using caf::raft::detail::any_value;
  return requires {
    T{(void(Is), any_value{})..., any_value{}};
  };
}

/// Whether these members of `x` follow each other, with no other one between them.
template <class T, class Addresses>
bool are_adjacent(T& x, const Addresses& members) {
  auto all = std::apply([](auto&... xs) { return addresses_of(xs...); },
                        x.tie_members());
  static_assert(!has_more_members<T>(std::make_index_sequence<all.size()>{}),
                "CAF_RAFT_ALL_MEMBERS lacks a member");
  return std::ranges::is_sorted(all)
         && std::search(all.begin(), all.end(), members.begin(), members.end())
              != all.end();
}

/// Checks the places of members that are hidden from bindings, beginning with the last
/// member that is not.
#define RELEASED_LATER(type, ...)                                              \
  do {                                                                         \
    struct by_name : caf::raft::type {                                         \
      auto member_addresses() const {                                          \
        return addresses_of(__VA_ARGS__);                                      \
      }                                                                        \
    };                                                                         \
    caf::raft::detail::place_for<by_name> storage_;                            \
    check(#type, are_adjacent<caf::raft::type>(                                \
                   storage_.value, storage_.value.member_addresses()));        \
  } while (false)

void check_0_2_0() {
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
}

void check_0_3_0() {
  RELEASED_LATER(failure, text, operation, cause);
  RELEASED_LATER(machine_version_status, left_behind, is_halted, failed_entry);
  RELEASED_LATER(connection_status, version, traffic);
  RELEASED_LATER(snapshot_status, last_duration, received);
  RELEASED_LATER(outcome, times, stamp, operation);
  RELEASED_LATER(in_catalog::options, on_drop, placement, zone,
                 halt_failed_groups);
  RELEASED_LATER(request_snapshot, reply_to, replaces_log);
  RELEASED_LATER(entry_info, time, client, version);
  RELEASED_LATER(tls_files, authority, revoked);
  RELEASED_LATER(node_settings, balance_rate, bootstrap_by_majority);
  RELEASED_LATER(offline::first_member, sets_aside, time_per_entry);
  RELEASED(admin::entity_tags, any, versions);
  RELEASED(admin::connection_facts, certified_name, only_monitors);
  RELEASED(admin::http_request, method, target, if_match, if_none_match, accept,
           body, announces_body, is_partial, keep_alive, http_1_0,
           authorization, host, origin, is_cross_origin, user_agent,
           last_event_id, needs_leader, connection);
  RELEASED(admin::http_answer, status, content, text, view, version, allow,
           timing, depends_on_accept, header, stamp);
  RELEASED(admin::answer_form, head, last, http_1_0, header);
  RELEASED(admin::token_entry, name, role, hash, prefix, user);
  RELEASED(admin::user_source::search_result, user, is_too_early);
  RELEASED(admin::permission, refusal, token, reason, owner, is_too_early);
  RELEASED(admin::allowed_origin, origin, header);
  RELEASED(admin::origin_rules, allowed, hosts, is_encrypted);
  RELEASED(peer_traffic, sent_bytes, received_bytes, failures);
  RELEASED(admin::ask_machine, kind, payload, mode, undo);
  RELEASED(admin::ask_status, connections, is_urgent);
  RELEASED(admin::ask_log, from, limit);
  RELEASED(admin::ask_leadership, to);
  RELEASED(admin::ask_change, change, wait_for_voters);
  RELEASED(admin::ask_work, run, may_block);
  RELEASED(admin::server_view, cfg, statistics, part);
  RELEASED(admin::grpc_head, path, token, needs_leader, certified_name);
  RELEASED(admin::routed_request, request, rest, query, options, token);
  RELEASED(admin::routing::methods, bits, names);
  RELEASED(admin::routing::needed_roles, get, put, post, del);
  RELEASED(admin::route_row, path, allowed, roles, handle, checks_prefix,
           always_changes, shares_path, refusal);
  RELEASED(admin::route_options, tokens, origins, rows, no_route, other_rows,
           gateway, fallback, monitoring_rows, users);
  RELEASED(in_catalog::node_info, id, address, zone, health, is_retiring,
           members, oldest_version, newest_version);
  RELEASED(in_catalog::group_move, name, from, to, reason);
  RELEASED(in_catalog::group_problem, name, kind, text, entry);
  RELEASED(in_catalog::overview, nodes, groups, moves, planned, is_paused,
           problems, oldest_version);
  RELEASED(admin::ailment, code, text);
  RELEASED(admin::reporter, status, findings, metrics, health);
  RELEASED(in_catalog::placement_rules, replace_after, rebalance, max_moves,
           move_bytes_per_second);
  RELEASED(in_catalog::move_group, name, nodes);
  RELEASED(in_catalog::retire_node, id, cancel);
  RELEASED(in_catalog::mend_group, name, skip);
  RELEASED(in_catalog::drop_versions, below);
  RELEASED(in_catalog::recover_here, name, dry_run);
  RELEASED(in_catalog::member_started, group);
  RELEASED(in_catalog::member_ended, name, id);
  RELEASED(in_catalog::watch_members, who);
  RELEASED(foreign_member, id, cluster, is_initial);
  RELEASED(admin::application_request, method, rest, query, body, token, group);
  RELEASED(admin::application_route, path, methods, roles, handle);
  RELEASED(admin::server_settings, name, host, port, tokens, tls,
           allowed_origins, routes, reporters, describe_command, console);
  RELEASED(admin::health_check, reporters, is_stopping, is_verbose);
  RELEASED(admin::operations, metric_prefix, reporters, viewer_of, groups,
           server_metrics);
  RELEASED(in_backup::saved_group, name, id, voters, state, problem);
  RELEASED(in_backup::part, group, number, chunk);
  RELEASED(in_backup::restore_options, only, replace);
  RELEASED(in_backup::restore_report, restored, kept, left_out);
  RELEASED(running_group, id, name, member);
  RELEASED(in_backup::salvage_report, groups, text);
  RELEASED(in_backup::file_settings, mode, replaces_link);
  RELEASED(admin::audit_line, action, token, client, outcome, reason, count);
  RELEASED(certificate_names, members, hosts, addresses, is_for_servers,
           is_for_clients);
  RELEASED(tls_texts, certificate, key, authority);
  RELEASED_LATER(tls_texts, authority, revoked);
  RELEASED(certificate_period, from, until);
  RELEASED(tls_context::loaded, context, period, names);
  RELEASED(admin::client_files, certificate, tokens);
  RELEASED(admin::method_counts, started, ended, below, time);
  RELEASED(admin::http_counters, connections, requests, grpc_received_bytes,
           grpc_sent_bytes);
  RELEASED(admin::http_parser::limits, max_header, max_body, max_header_lines);
  RELEASED(admin::http_parser::progress, state, consumed);
  RELEASED(host_and_port, host, port);
  RELEASED(admin::transfer, state, bytes);
  RELEASED(admin::http_settings, threads, max_on_io_thread, make_part,
           open_grpc, has_caught_up, has_leader, open_stream, limits, routes,
           audit, request_timeout, status_timeout, handshake_timeout,
           receive_timeout, pause_timeout, idle_timeout, stall_timeout,
           patience, push_timeout, linger, max_connections,
           max_http2_connections, max_open_requests, max_streams,
           max_call_requests, max_unread_bytes, max_held_bytes,
           max_pending_bytes, max_waiting_bytes, max_all_waiting_bytes,
           large_reads_wait);
  RELEASED(admin::byte_queue, text, taken);
  RELEASED(admin::read_conditions, only, known);
  RELEASED(admin::tls_rules, oldest, ciphers);
  RELEASED(offline::invitation, id, sender, address_of_sender);
  RELEASED(offline::version_switch, version, from);
  RELEASED(certificate_request, name, hosts, member, period);
  RELEASED(testing::observed_query, query, before, after);
  RELEASED(testing::machine_input, commands, queries);
  RELEASED(testing::machine_input::command, entry, content);
  RELEASED(testing::machine_flaw, kind, query);
  RELEASED(testing::drifting_clock, origin, own_origin, drift_ppm);
  RELEASED(testing::sim_disk::group_log, state, base, base_configuration,
           base_configuration_index, log);
  RELEASED(testing::stream_bytes, content);
  RELEASED(testing::stream_ended, reason);
  RELEASED(testing::process_settings, member, addresses, join, groups, cfg,
           make_machine, seed, now, log, application, tls, is_first_release,
           make_machine_of, date_lag, shows_states, release, balance_rate);
  RELEASED_LATER(testing::process_settings, balance_rate,
                 bootstrap_by_majority);
  RELEASED(testing::catalog_program, options, types, make);
}

} // namespace

int main() {
  check_0_2_0();
  check_0_3_0();
  return exit_status;
}

#pragma once

#include "actors/net_fakes.hpp"
#include "actors/stored_writes.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/messages.hpp"
#include "caf/raft/node/disk_actors.hpp"
#include "caf/raft/server/role_context.hpp"
#include "caf/raft/testing/sim_disk.hpp"
#include "caf/raft/wire/codec.hpp"

#include <doctest/doctest.h>

#include <deque>
#include <sstream>

// For tests of a single role actor.

namespace roles {

using namespace caf::raft;

inline constexpr term_t term{5};
inline constexpr tenure_id ours{77};
inline constexpr tenure_id theirs{99};
inline const member_identity self{server_id{1}, incarnation_t{11}};
inline const member_identity peer{server_id{2}, incarnation_t{22}};

inline configuration_ptr three_members() {
  std::vector<member> members;
  for (uint64_t id = 1; id <= 3; ++id)
    members.push_back({server_id{id}, "host:1", incarnation_t{11 * id}});
  return std::make_shared<configuration>(
    core::bootstrap_configuration(std::move(members)));
}

/// The log has entries 1@4 and 2@4; the first one is committed.
inline core::raft_state make_tenure(uint64_t first_in_memory) {
  core::raft_state result;
  result.group = group_id{1};
  result.me = self;
  result.term = term;
  result.tenure = ours;
  core::log_tail::contents log;
  log.base_configuration = three_members();
  log.term_starts = {{term_t{4}, index_t{1}}};
  log.last_index = index_t{2};
  for (uint64_t i = first_in_memory; i <= 2; ++i)
    log.recent.push_back(
      entry::make(index_t{i}, term_t{4}, entry_kind::command, {}));
  result.log = core::log_tail{std::move(log)};
  result.commit_index = index_t{1};
  return result;
}

using role_t = core::role_kind;

/// A role actor of member 1. The test stands in for the actors that it talks
/// to.
struct stage {
  net::virtual_process process;
  net::collector<role_ended, leader_known, role_answer, commands_appended,
                 role_report, received, log_stored>
    server{process.sys.system()};
  net::collector<apply_entries, load_snapshot> applier{process.sys.system()};
  net::collector<receive_chunk, read_chunk> snapshotter{process.sys.system()};
  net::collector<store> log{process.sys.system()};
  net::collector<read_log> reader{process.sys.system()};
  net::collector<send_frame> remote{process.sys.system()};
  role_actor role;
  /// The newest write that the role sent to the log.
  write_id newest_write;
  /// The messages to member 2 that `report` has described.
  std::deque<message> sent;

  explicit stage(role_t kind, uint64_t first_in_memory = 1,
                 const settings& cfg = {}, bool is_one_of_many = false) {
    auto env = std::make_shared<server_setup>();
    env->group = group_id{1};
    env->me = self;
    env->cfg = cfg;
    if (is_one_of_many)
      env->limit = {election_limit::few_groups + 1, time_point{}};
    env->disk = log.as<log_actor>();
    env->reader = reader.as<log_reader_actor>();
    env->snapshotter = snapshotter.as<snapshotter_actor>();
    role_setup setup;
    setup.env = env;
    setup.kind = kind;
    setup.server = server.as<server_actor>();
    setup.applier = applier.as<applier_actor>();
    setup.peers.emplace(server_id{2}, remote.as<peer_actor>());
    setup.handoff = std::make_shared<role_handoff>();
    *setup.handoff->state = make_tenure(first_in_memory);
    setup.handoff->writes.reported(1 << 20);
    setup.handoff->released = index_t{1};
    if (kind == role_t::candidate || kind == role_t::leader)
      setup.handoff->state->voted_for = self.id;
    if (kind == role_t::candidate)
      newest_write = setup.term_write = setup.handoff->state->log.next_write();
    role = spawn_role(process.sys.system(), setup);
    process.run();
    report();
  }

  /// @returns A description of all that the role sent since the last call.
  std::string report() {
    std::ostringstream out;
    for (auto& x : remote.take<send_frame>()) {
      auto view = x.frame->view();
      wire::frame_reader in{view.size()};
      in.feed(view);
      auto frame = in.next();
      auto msg = wire::decode_group(self, (**frame).body, (**frame).owner);
      out << "sends " << core::name_of(msg->body) << detail_of(msg->body)
          << ";";
      sent.push_back(std::move(msg->body));
    }
    for (auto& x : log.take<store>()) {
      newest_write = x.write.number;
      out << "stores" << (x.write.state ? " state" : "")
          << (x.write.append.empty() ? "" : " entries")
          << (x.write.base ? " base" : "") << ";";
    }
    for (auto& x : server.take<role_ended>())
      out << "ends, next " << static_cast<int>(x.next)
          << (x.unread ? " with the message" : "") << ";";
    for (auto& x : server.take<role_answer>())
      if (auto* read = std::get_if<read_index_result>(&x.body))
        out << "read " << to_string(read->code) << ";";
      else if (auto* transfer = std::get_if<transfer_result>(&x.body))
        out << "transfer " << to_string(transfer->code) << ";";
    for (auto& x : server.take<commands_appended>())
      for (auto& y : x.results)
        out << "command " << to_string(y.code) << ";";
    for (auto& x : server.take<role_report>())
      out << "reports " << to_string(x.value.role) << ";";
    for (auto& x : server.take<leader_known>())
      out << "follows " << to_string(x.leader) << ";";
    for (auto& x : server.take<received>())
      out << "returns " << core::name_of(x.body) << ";";
    for (size_t i = server.take<log_stored>().size(); i > 0; --i)
      out << "returns log_stored;";
    for (auto& x : applier.take<apply_entries>())
      out << "releases " << to_string(x.about.last) << ";";
    for (auto& x : applier.take<load_snapshot>())
      out << "installs " << to_string(x.head->last) << ";";
    for (auto& x : snapshotter.take<receive_chunk>())
      out << "takes chunk " << x.number << ";";
    for (auto& x : snapshotter.take<read_chunk>())
      out << "reads chunk " << x.number << ";";
    return out.str();
  }

  static std::string detail_of(const message& msg) {
    if (auto* x = std::get_if<vote_result>(&msg))
      return x->granted ? " yes" : " no";
    if (auto* x = std::get_if<append_result>(&msg))
      return x->success ? " yes" : " no";
    return {};
  }

  template <class T>
  std::string after(T msg) {
    process.tell(role, std::move(msg));
    return report();
  }

  /// Reports all writes so far as durable.
  std::string after_stored() {
    return after(net::stored_up_to(process, newest_write));
  }
};

} // namespace roles

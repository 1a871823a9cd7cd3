#pragma once

#include "kvnode/store/change_source.hpp"
#include "kvnode/store/history_limits.hpp"

#include <caf/raft/client.hpp>

#include <functional>
#include <memory>
#include <string>

namespace kvnode {

/// The group as one member sees it.
struct group_news {
  /// None until the member belongs to a cluster.
  raft::cluster_id cluster{};
  raft::term_t term{};
  bool has_leader = false;
  /// As in `raft::symptoms`, up to a second ago.
  bool is_leader_unreachable = false;
  /// At some time since its start, this member had all that was committed.
  bool has_caught_up = false;
  /// It has not seen when its leases were renewed, and waits for the leader to tell.
  bool awaits_lease_ages = true;
  /// It has a leader, but for seconds it has neither applied a change nor passed a barrier.
  /// Is found out only while it has clients.
  bool stands_still = false;
};

struct store_job_settings {
  /// The content of this member's `member_record`.
  raft::server_id id{};
  std::string name{};
  std::string client_urls{};
  history_limits history{};
  /// The history of this member's store.
  std::shared_ptr<const change_source> changes{};
  /// If set, is called on the I/O thread when the news may have changed.
  std::function<void(const group_news&)> tell{};
  /// If set, is called on the I/O thread for the present limits of this member.
  std::function<member_limits()> limits{};
  /// If set, is called on the I/O thread. Says if a client has asked or waited since the last call.
  std::function<bool()> has_clients{};
};

/// Starts the actor that sends a member's own commands, once the store runs version
/// 2: its record and the renewals of sessions, and as a leader the ends of leases, the
/// compactions of history and the removal of the records of former members. It ends with
/// the group.
///
/// It needs no proof of leadership, since its commands are harmless if they come late:
/// an `expire_lease` names its term, and a revision that was old stays old.
void start_store_jobs(const raft::group_actor& group,
                      store_job_settings settings);

/// A job's message to itself.
struct job_alarm {
  uint64_t generation = 0;
};

} // namespace kvnode

CAF_BEGIN_TYPE_ID_BLOCK(kvnode_jobs, caf::raft::first_application_type_id)
CAF_RAFT_ADD_MESSAGE(kvnode_jobs, kvnode::job_alarm)
CAF_END_TYPE_ID_BLOCK(kvnode_jobs)

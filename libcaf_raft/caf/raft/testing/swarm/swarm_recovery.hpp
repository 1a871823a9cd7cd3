#pragma once

#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/swarm/swarm_clients.hpp"

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace caf::raft::testing {

/// The checks after the faults of a swarm run. Everything works again, so the
/// cluster must recover.
class swarm_recovery {
public:
  /// @param damaged The members with damaged disks.
  swarm_recovery(sim_cluster& sim, std::set<server_id> damaged);

  /// Checks that every group soon has a leader that commits a write.
  /// @param cut_off A member that nobody can reach, so that another one must
  ///                lead; zero if there is none.
  /// @throws swarm_failure, invariant_violated
  void demand_leaders(server_id cut_off = {});

  /// Checks that every group
  ///
  /// - elects a leader;
  /// - has no open change of its members, and has told removed members that can
  ///   find it to end;
  /// - accepts a new write at every member and answers all requests;
  /// - ends with equal logs that contain everything acknowledged.
  ///
  /// @throws swarm_failure, invariant_violated
  void run(std::deque<swarm_clients>& clients);

  /// Checks that every member answers a write and a read almost as fast as
  /// messages and disks allow. If `distance` is not zero, checks the same again
  /// with this additional latency between members.
  /// @pre `run` has returned.
  /// @throws swarm_failure, invariant_violated
  void demand_quick_answers(timespan distance);

private:
  void demand_equal_logs(group_id group);

  /// @param details Continues the text. Called only if the condition fails.
  void demand(const std::function<bool()>& condition, const std::string& text,
              const std::function<std::string()>& details = nullptr);
  timespan time_to_recover() const;
  bool members_are_settled(group_id group);
  bool removed_have_ended(group_id group);
  bool can_find(server_id removed, group_id group) const;
  configuration members_of(group_id group) const;
  /// Returns `sound_` without the members that were removed since: if one with
  /// a damaged disk catches up after all, others leave.
  std::vector<server_id> sound_members(group_id group) const;
  void write_at(server_id id, group_id group);
  bool commits_despite_busy_links(group_id group, server_id cut_off);
  bool commits_a_write(group_id group, timespan limit, server_id cut_off);
  void answer_quickly(timespan way);
  void answer_within(timespan limit, server_id id, group_id group,
                     request_kind kind, const std::string& payload);
  bool logs_are_equal(group_id group) const;
  std::string state_of(group_id group) const;

  sim_cluster& sim_;
  std::set<server_id> damaged_;
  /// The members of each group after the faults, without those in `damaged_`.
  /// Groups may have different members.
  std::map<group_id, std::vector<server_id>> sound_;
};

} // namespace caf::raft::testing

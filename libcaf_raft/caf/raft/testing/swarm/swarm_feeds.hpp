#pragma once

#include "caf/raft/testing/sample_store.hpp"
#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/testing/sim_remote.hpp"

#include <caf/actor.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace caf::raft::testing {

/// A process that is no member follows group 1 and its members, while its own
/// connections fail, too. Now and then its subscriber ends, and another one goes on
/// later at the same place. With an odd seed it keeps a copy of one key.
///
/// The invariants check each command. Queries show what the copy should be.
///
/// Must outlive the cluster.
class swarm_feeds {
public:
  struct observations {
    /// The last entry that the subscriber knows of.
    index_t place;
    size_t commands = 0;
    /// How often it has got the state, or `commands_compacted`.
    size_t gaps = 0;
    /// How often the copy was compared with the answer of a state machine.
    size_t comparisons = 0;
    std::map<index_t, configuration> members;
  };

  explicit swarm_feeds(uint64_t seed);

  ~swarm_feeds();

  swarm_feeds(const swarm_feeds&) = delete;
  swarm_feeds& operator=(const swarm_feeds&) = delete;

  /// For `cluster_settings::application`.
  application_start publisher() {
    return remote_.publisher();
  }

  /// Call this before any member is started.
  void begin(sim_cluster& sim);

  /// Ends the faults and the feeds, after these have caught up.
  /// @param members Those that are up and belong to the group.
  /// @pre The cluster has recovered.
  /// @throws swarm_failure, invariant_violated
  void demand_all(const std::vector<server_id>& members);

  const observations& seen() const {
    return seen_;
  }

private:
  void subscribe();
  void watch_members();
  void disturb();
  void probe();
  void on_command(const applied_command& x);
  void on_gap(index_t last);
  void on_state(index_t last, const std::string& answer);
  void on_members(const as_client::members_committed& x);
  void note_copy();
  void compare();
  bool knows_members();

  random_source rng_;
  bool keeps_copy_;
  sim_cluster* sim_ = nullptr;
  std::vector<server_id> first_members_;
  bool is_calm_ = false;
  observations seen_;
  sample_store copy_;
  /// Checksums of the answers that the copy gives from each entry on; none for
  /// entries that the subscriber has missed.
  std::map<index_t, std::optional<uint32_t>> copies_;
  /// The same of state machines, for entries that the copy has not reached.
  std::map<index_t, uint32_t> probes_;
  sim_remote remote_;
  /// Counts the subscribers: only the newest one is heard.
  uint64_t generation_ = 0;
  actor subscriber_;
  actor watcher_;
};

} // namespace caf::raft::testing

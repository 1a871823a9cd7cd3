#pragma once

#include "caf/raft/cluster/election_limit.hpp"
#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/log.hpp"
#include "caf/raft/server/log_condition.hpp"
#include "caf/raft/server/message_directory.hpp"
#include "caf/raft/server/running_election.hpp"
#include "caf/raft/settings.hpp"
#include "caf/raft/state_machine.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <string>

namespace caf::raft {

using machine_factory = std::function<std::unique_ptr<state_machine>()>;

/// The further settings of a member whose group is in a catalog.
struct catalog_setup {
  /// Gets the news of the member. Its group holds the first election at once, since a
  /// client waits for it.
  catalog_listener catalog{};
  /// See `identity_in_group`.
  index_t joined{};
  /// The group begins with this version of the state machine, or a later one.
  uint64_t first_version = 1;
  /// A state machine that throws halts this member instead of the process.
  bool halts = false;
  /// See `core::pace_move`.
  size_t move_bytes_per_second = 0;
  /// The name of the group.
  std::string name{};
};

/// The settings of a group's member and the actors that it works with. Its server,
/// its roles and its applier share one, which never changes.
struct server_setup : catalog_setup {
  group_id group;
  settings cfg;
  /// The identity of this member.
  member_identity me;
  /// Replaces the initial configuration of the cluster; may be null.
  configuration_ptr initial;
  log_actor disk;
  log_reader_actor reader;
  snapshotter_actor snapshotter;
  node_actor node;
  machine_factory make_machine;
  /// What that machine has returned as its `applied_index`.
  index_t applied_by_machine;
  /// Its `checkpoints::first_version`; zero if it has no checkpoints.
  uint64_t checkpoints_from = 0;
  /// Its `checkpoints::test_of_doubt`; may be null.
  std::function<bool()> is_state_in_doubt;
  /// The description of its types; empty if they are not checked.
  std::string types;
  in_machine::versions versions{};
  /// `cfg.skip_entries`
  std::set<entry_id> skipped{};
  /// Released when the state machine was destroyed; may be null.
  std::shared_ptr<void> machine_use;
  /// Where the state machine runs, and where the server and its roles run.
  detail::site applier_place = placement::scheduled;
  detail::site role_place = placement::scheduled;
  uint64_t seed = 0;
  /// Tells the runs of a node apart that have the same seed. It goes into each id that
  /// answers repeat, since a run may get the answers for the one before.
  uint64_t run = 0;
  election_limit limit{};
  /// Shared by all groups of the node.
  std::shared_ptr<election_count> elections
    = std::make_shared<election_count>();
  /// Shared in the same way.
  std::shared_ptr<message_directory> directory
    = std::make_shared<message_directory>();
  /// Shared in the same way.
  std::shared_ptr<marked_groups> without_leader
    = std::make_shared<marked_groups>();
  /// That of `disk`.
  std::shared_ptr<log_condition> condition = std::make_shared<log_condition>();
  /// The address that this member announces to the leader; empty if it
  /// announces none.
  std::string address;
  logger say;
  fatal_handler fatal;
  /// Called when this member was removed from the group and has stopped.
  std::function<void(group_id)> removed;
  /// Returns `status::certificate`; may be null.
  std::function<std::optional<certificate_status>()> certificate;
  /// Returns `symptoms::list_problem` for these members; may be null.
  std::function<std::string(const configuration&)> list_problem;
  /// The node may store a restored state when its cluster forms. The directory has no data
  /// of the group until then.
  bool awaits_first_state = false;
  /// Keeps later processes from using the directory, for this reason; may be null.
  std::function<void(const std::string&)> bar_directory{};

  /// Sends a write to the log.
  void store(scheduled_actor* self, log_write write, time_point now) const {
    condition->write_waits(now);
    post(self, disk, raft::store{std::move(write), now});
  }

  /// Logs an error with which this member cannot go on, and reports it.
  void fail(const failure& reason) const {
    say.error(reason.text);
    fatal(reason);
  }
};

/// What a member's state machine has to do, and has done. Its server reads both without a
/// message, since a machine that is stuck sends none.
struct machine_progress {
  /// The last entry that it may apply.
  std::atomic<index_t> released{index_t{}};
  /// See `core::machine_watch::look`.
  std::atomic<uint64_t> steps{0};
  /// Set while it makes or reads the view for a snapshot.
  std::atomic<bool> is_in_view{false};
  /// Whether the snapshot that was requested last has begun, and what its view has given.
  std::atomic<bool> has_begun_view{false};
  std::atomic<uint64_t> viewed_bytes{0};
  /// See `in_machine::checkpoints::can_take_checkpoint`.
  std::atomic<bool> can_take_checkpoint{true};

  /// Only for the applier.
  void step() {
    steps.store(steps.load(std::memory_order_relaxed) + 1,
                std::memory_order_relaxed);
  }
};

using machine_progress_ptr = std::shared_ptr<machine_progress>;

using server_setup_ptr = std::shared_ptr<const server_setup>;

/// The time that a leader puts into the log.
inline wall_time wall_now(const settings& cfg) {
  return cfg.wall_clock ? cfg.wall_clock() : std::chrono::system_clock::now();
}

} // namespace caf::raft

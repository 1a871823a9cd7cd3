#pragma once

#include "caf/raft/testing/sim_cluster.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::testing {

/// The kinds of faults of a swarm run.
enum class fault_kind : uint8_t {
  /// A process crashes and is started again.
  crash,
  /// A machine loses power, and with it what was not durable, and starts again.
  power,
  power_of_all,
  /// A process stops for a while. Then everything that arrived meanwhile is
  /// handled at once.
  pause,
  /// The clock of a member jumps forward, by up to 3 s.
  clock,
  /// A leader is asked to transfer leadership.
  transfer,
  /// The member sends nothing, receives nothing, or both.
  isolate,
  one_way_cut,
  two_way_cut,
  /// Two parts of the cluster that cannot reach each other.
  split,
  /// The same, except that one member reaches both.
  bridge,
  slow_link,
  break_connection,
  /// One side gives up a connection, and what it sent arrives later than
  /// messages on the next connection.
  abandon,
  /// Bits in transit flip.
  garble,
  /// A client from another cluster or one that sends random bytes.
  stranger,
  stall_disk,
  slow_disk,
  /// Old entries cannot be read for a while.
  stall_reader,
  /// A write fails, which ends the process.
  fail_disk,
  full_disk,
  /// An old entry is damaged. The member stays down once it has noticed.
  rot,
  /// A directory is lost. The cluster has to readmit the member.
  wipe,
  /// A member stops in order, first its groups, then the process, and starts
  /// again later.
  stop,
  /// All members stop in order and start again, one after the other.
  rolling_restart,
  /// A member stops in order and starts again with other settings.
  other_settings,
  /// A member stops in order and starts again at another address.
  move,
  /// A member gets a new certificate while it runs, or stops in order and starts
  /// again with more or less use of TLS. Only in clusters with TLS.
  other_tls,
  /// A member stops one of several groups, and later restarts in order. Only in
  /// clusters with several groups.
  stop_group,
  /// Membership changes: a member is added, removed, demoted or promoted, or
  /// several are replaced at once. Not faults, but just as disruptive.
  add,
  remove,
  demote,
  promote,
  replace,
};

inline constexpr auto first_restart = fault_kind::stop;

inline constexpr auto first_change = fault_kind::add;

inline constexpr size_t fault_kinds = static_cast<size_t>(fault_kind::replace)
                                      + 1;

std::string_view to_string(fault_kind kind);

/// Finds the kind of fault with this name.
std::optional<fault_kind> find_fault_kind(std::string_view name);

struct fault_plan {
  /// The kinds of faults that happen. Runs with few kinds find bugs that runs
  /// with all of them hide. Plans that are drawn have at least one.
  std::vector<fault_kind> kinds;
  /// The average time between two faults.
  timespan usual_gap = std::chrono::seconds(1);
  /// The longest time until a fault is repaired.
  timespan longest = std::chrono::seconds(2);
  /// The percentage of faults that happen between two messages rather than when
  /// no message waits.
  unsigned abrupt_percent = 0;
  /// The additional latency between members while faults happen.
  timespan distance{};
  /// Whether members are demoted and promoted in the last group instead of the
  /// first one, from which they are removed.
  bool votes_change_in_last_group = false;
};

struct workload_plan {
  size_t clients = 1;
  size_t keys = 1;
  /// The average pause of a client between two operations.
  timespan usual_pause{};
  unsigned read_percent = 50;
  /// The percentage of reads that are local.
  unsigned local_percent = 0;
  /// The percentage of the other reads that wait for a barrier and then read
  /// this member's copy.
  unsigned barrier_percent = 0;
  /// The percentage of writes that are conditional.
  unsigned conditional_percent = 30;
  /// The largest number of bytes with which values are padded.
  size_t max_padding = 0;
  /// The percentage of values so long that smaller commands overtake them.
  unsigned long_percent = 0;
  /// The number of values of several megabytes.
  size_t large_values = 0;
  /// The percentage of operations that go to another member than the last one.
  unsigned roam_percent = 100;
  timespan timeout{};
  /// If not zero, all clients start at the same moment, once in each such
  /// interval, and run `rush_operations` without a pause. They rest between
  /// rushes.
  timespan rush_gap{};
  size_t rush_operations = 0;
};

/// What applications do with the first group, beside its state machine.
struct application_plan {
  /// Whether members run two releases of the application, of which the newer one
  /// stores one member more of each element of its state.
  bool two_releases = false;
  /// Whether members begin with the previous release of this library and are
  /// updated one after the other.
  bool updated_library = false;
  /// Each member has a client that sends commands of a later release, which no
  /// member can decode.
  bool unknown_commands = false;
  /// Whether each member has a subscriber (`subscribe_applied`).
  bool subscribers = false;
  /// Whether the leader works (`while_leading`). Not if clocks jump or processes
  /// are suspended: then the work of two leaders may overlap.
  bool leader_works = false;
  /// Whether every other client is in a process that is no member
  /// (`remote_group`).
  bool remote_clients = false;
  /// Whether somebody asks all members for their status again and again, and
  /// for what `metrics_of` and `explain` make of it.
  bool monitoring = false;
  /// Whether state machines have disks of their own (swarm_machines.hpp).
  bool machines_on_disk = false;
};

/// What an operator does to the cluster after it has recovered
/// (swarm_incidents.hpp).
enum class incident : uint8_t {
  none,
  /// A second process with the id of a member runs for a while.
  second_process,
  /// The leader is stopped while it transfers leadership.
  stop_in_transfer,
  /// A voter loses its directory during a replacement that is then given up.
  plan_given_up,
  /// The messages of a member do not reach the leader.
  unheard_member,
  /// A follower with a full disk is asked to write.
  full_follower,
};

/// Everything that a swarm run draws from its seed before it starts.
/// What applications ask of a replicated machine beside plain commands and queries,
/// all in the first group.
struct service_plan {
  /// Clients send commands in sessions, repeat them, and ask for their fate.
  bool sessions = false;
  /// The state machine sets timers, and asks to be told when clients are gone.
  bool timers = false;
  /// The process that is no member follows the commands.
  bool feeds = false;
  /// Reads use leases, indexes and ages.
  bool reads = false;
  /// Members are updated to another version of the state machine.
  bool versions = false;
  /// Members have different priorities to lead.
  bool priorities = false;
  /// Nodes begin and end drains.
  bool drains = false;
};

struct swarm_plan {
  uint64_t seed = 0;
  cluster_settings cluster;
  /// Whether member 1 is always started with its own address alone, as if the
  /// cluster had begun with one member and grown.
  bool began_alone = false;
  /// Whether everything is repaired for a while in the middle of the run. The
  /// cluster must work then. Sometimes one member stays away.
  bool quiet_between = false;
  /// Whether a member loses its directory at the end (swarm_readmission.hpp).
  bool ends_with_readmission = false;
  /// Whether a member is moved at the end (swarm_relocation.hpp).
  bool ends_with_move = false;
  incident ends_with = incident::none;
  fault_plan faults;
  workload_plan workload;
  service_plan services;
  application_plan applications;
};

/// Draws settings for a member of a group whose others have `usual`. A cluster
/// works with any mixture of these.
settings draw_other_settings(random_source& rng, const settings& usual);

/// Draws the plan of a seed. The same seed gives the same plan.
swarm_plan draw_plan(uint64_t seed);

/// Returns the plan with all of `service_plan` switched on.
swarm_plan with_services(swarm_plan plan);

/// Describes a plan in one line.
std::string describe(const swarm_plan& plan);

} // namespace caf::raft::testing

#pragma once

#include "caf/raft/log.hpp"
#include "caf/raft/testing/history.hpp"
#include "caf/raft/testing/swarm_plan.hpp"

#include <array>
#include <functional>
#include <map>
#include <stdexcept>
#include <string>

namespace caf::raft::testing {

/// A swarm run found an error.
class swarm_failure : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

/// Sets how long faults happen in a swarm run, in virtual time, and who
/// observes it. Everything else comes from the seed.
struct swarm_options {
  timespan duration = std::chrono::seconds(20);
  /// Receives the events of the run. If it fails, the last one is `run_failed`.
  event_handler events;
  log_sink log;
};

/// A number for each `read_as::kind`.
using read_counts
  = std::array<size_t, static_cast<size_t>(read_as::kind::local) + 1>;

/// How often clients with sessions were told each of these.
struct session_counts {
  size_t answered_again = 0;
  size_t found_applied = 0;
  size_t cancelled = 0;
  size_t too_late = 0;
};

struct swarm_report {
  /// A hash of everything that happened, in order. Runs of the same plan have
  /// the same hash.
  uint64_t trace_hash = 0;
  uint64_t messages = 0;
  /// The length of the run in virtual time.
  timespan passed{};
  /// Clusters that had lost too many disks to recover, so that only their
  /// safety was checked.
  size_t lost = 0;
  size_t faults = 0;
  std::array<size_t, fault_kinds> faults_by_kind{};
  /// The bytes of entries and snapshot chunks, and those sent more than once.
  uint64_t bytes_sent = 0;
  uint64_t bytes_sent_again = 0;
  size_t operations = 0;
  size_t done = 0;
  /// Groups whose history was too complex to check within the step limit.
  size_t undecided = 0;
  /// The answers whose stamps were checked.
  read_counts reads{};
  /// Transfers of leadership to a member with a higher priority.
  size_t priority_transfers = 0;
  session_counts sessions{};
  /// Timers that have fired: by their time, and because a client was gone.
  size_t timers_by_time = 0;
  size_t timers_for_clients = 0;
};

/// Runs a plan. Clients read, write, delete and compare-and-set while the
/// planned faults happen and members come and go. Then everything is repaired,
/// and the cluster must
///
/// - elect a leader and complete any open change of its members;
/// - accept new writes at every member and answer all requests;
/// - end with equal logs that contain every acknowledged write;
/// - have a linearizable history.
///
/// Invariants are checked after every message.
/// @throws swarm_failure, invariant_violated
swarm_report run_swarm(const swarm_plan& plan,
                       const swarm_options& options = {});

} // namespace caf::raft::testing

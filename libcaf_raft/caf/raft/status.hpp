#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/machine_version.hpp"
#include "caf/raft/symptoms.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft {

enum class role_name : uint8_t {
  follower,
  pre_candidate,
  candidate,
  leader,
  learner,
};

constexpr std::string_view to_string(role_name x) {
  constexpr std::string_view names[] = {"follower", "pre_candidate",
                                        "candidate", "leader", "learner"};
  return x <= role_name::learner ? names[static_cast<size_t>(x)] : "unknown";
}

/// A follower as the leader sees it.
struct peer_status {
  server_id id;
  index_t match_index;
  index_t next_index;
  /// How the leader sends entries to it: "probe", "replicate" or "snapshot".
  std::string state;
  /// The time since the leader last heard from it.
  timespan last_ack{};
  /// The shortest time that it took of late to answer a heartbeat; not set if
  /// it has answered none.
  std::optional<timespan> round_trip{};
  /// How long it usually takes to acknowledge entries; not set if it has
  /// acknowledged none.
  std::optional<timespan> usual_ack{};
  /// Its priority to lead; zero while it is not fit to.
  unsigned priority = 0;
};

/// How many durations `stage_status::below` compares with.
constexpr size_t latency_bounds = 21;

/// Returns one of these durations: 16 us for 0, and each twice as long as the
/// one before it, up to 16.8 s.
constexpr timespan latency_bound(size_t number) {
  return std::chrono::microseconds{int64_t{16} << number};
}

/// How long one stage (`stage_times`) took for all requests that this member
/// has received and answered since it started. Percentiles are at most an
/// eighth, or a microsecond, too high. For "log", how long the log of this
/// member took to store writes, whichever member had received the request.
struct stage_status {
  /// "write", "read" or "log".
  std::string_view request;
  /// "queue", "forward", "append", "quorum", "apply" or "total"; "store" for
  /// the log.
  std::string_view stage;
  uint64_t count = 0;
  timespan p50{};
  timespan p99{};
  timespan largest{};
  /// All of them together.
  std::chrono::duration<double> sum{};
  /// How many took less than each `latency_bound`.
  std::array<uint64_t, latency_bounds> below{};
};

/// The snapshots of a member. Counters begin with its process.
struct snapshot_status {
  /// The size of the newest one in bytes; zero if there is none.
  uint64_t size = 0;
  /// The time since it was stored; not set if there is none, or if that is not
  /// known.
  std::optional<timespan> age;
  /// How many this member has taken of its own state machine.
  uint64_t taken = 0;
  /// How many attempts have failed.
  uint64_t failed = 0;
  /// How long the last one took; not set if there is none.
  std::optional<timespan> last_duration;
  /// How many it has got from other members.
  uint64_t received = 0;

  CAF_RAFT_ALL_MEMBERS(size, age, taken, failed, last_duration, received)
};

/// The certificate of a node (`node_settings::tls`).
struct certificate_status {
  /// When it expires, or one that it depends on.
  wall_time expires{};
  /// The time until then; negative once it has expired.
  timespan left{};
  /// The time for which it is valid altogether; or that of the authority, if that ends first.
  timespan lifetime{};
  /// An authority ends first, so a new certificate from it does not help.
  bool ends_with_authority = false;
  /// A changed file for TLS cannot be used, so its former content is still in use.
  bool is_outdated = false;

  CAF_RAFT_ALL_MEMBERS(expires, left, lifetime, ends_with_authority,
                       is_outdated)
};

/// One member of one group at one moment. `snapshot_index <= applied_index <=
/// commit_index <= last_index`. `leader` is the leader of this `term`. `term`
/// never decreases, not even after a restart.
struct status {
  group_id group;
  server_id id;
  incarnation_t incarnation;
  /// None until the member belongs to a cluster.
  cluster_id cluster;
  role_name role = role_name::follower;
  term_t term;
  /// None if no leader is known.
  server_id leader;
  index_t commit_index;
  index_t applied_index;
  index_t first_index;
  index_t last_index;
  index_t snapshot_index;
  /// The newest configuration in the log and its index; null until the member
  /// belongs to a cluster.
  placed_configuration members;
  /// Only set on the leader.
  std::vector<peer_status> peers;
  std::optional<timespan> leader_uptime;
  /// The last entry of the log, if it is in memory.
  entry last_entry;
  /// What the member is waiting for, for example to join a cluster, or that it
  /// was removed, as a sentence. Empty if it takes part normally.
  std::string waiting_for;
  /// What is wrong with the disk, as a sentence; empty if nothing is.
  std::string trouble;
  /// The stages that were measured so far.
  std::vector<stage_status> stages;
  /// How many terms this member has known a leader of since it started.
  uint64_t leader_changes = 0;
  /// How many requests of this member's clients are not answered yet, and the
  /// bytes of their commands and queries that are in memory.
  uint64_t open_requests = 0;
  uint64_t open_bytes = 0;
  /// How many bytes of entries certainly fit into the log. The space for them
  /// is reserved on disk, and shrinks only when the disk is full. Shared by all
  /// groups of the node.
  uint64_t log_free_bytes = 0;
  snapshot_status snapshot;
  /// Not set if the node has none. Of several, the one that ends first.
  std::optional<certificate_status> certificate{};
  /// What `explain` needs besides.
  raft::symptoms symptoms;
  /// See `state_machine::describe_types`; empty if types are not checked.
  std::string types{};
  /// The version of this library that the member runs, for example "0.2.0".
  /// Those of the other members are in `symptoms::connections`.
  std::string version{};
  /// See `settings::priority`.
  unsigned priority = 0;
  machine_version_status machine_version{};
};

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::certificate_status, 3)
CAF_RAFT_BOUND_MEMBERS(caf::raft::snapshot_status, 5)

#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace caf::raft {

/// The upper limit of `settings::max_command_bytes`. Every member accepts
/// messages with commands of this size, whatever its own settings are.
inline constexpr size_t largest_command = 256 << 20;

/// How long a bootstrap member listens before it bootstraps a cluster: slightly
/// longer than the longest pause between two connection attempts.
inline constexpr timespan usual_bootstrap_wait
  = std::chrono::milliseconds(1100);

/// How much a log has grown since the last snapshot.
struct log_growth {
  /// The number of applied entries.
  uint64_t entries = 0;
  /// The size of their records.
  uint64_t bytes = 0;
  /// The size of the last snapshot; zero if there is none.
  uint64_t snapshot_bytes = 0;
};

/// The default of `settings::snapshot_ratio`, which explains it.
inline constexpr double automatic_snapshot_ratio = -1;

/// The settings of one group. The defaults suit a local network.
struct settings {
  /// A follower starts an election when it has heard no leader for a random
  /// time in [election_timeout, 2 * election_timeout) (§3.4). After it has
  /// heard a leader, a member refuses to vote for election_timeout (§4.2.3).
  timespan election_timeout = std::chrono::milliseconds(1000);

  /// The upper limit of the random part of the election timeout. If not set, it
  /// is election_timeout. Small values make split votes likely.
  std::optional<timespan> election_jitter{};

  /// The time between two heartbeats of an idle leader; must be well below
  /// election_timeout.
  timespan heartbeat_interval = std::chrono::milliseconds(100);

  /// Ask for pre-votes before entering a new term (§9.6).
  bool pre_vote = true;

  /// A leader that has not heard from a majority for election_timeout steps
  /// down (§6.2).
  bool check_quorum = true;

  /// The most bytes of records in one append_entries. A larger entry is sent
  /// alone.
  size_t max_append_bytes = 1 << 20;

  /// The most entries in one append_entries.
  size_t max_append_entries = 4096;

  /// While a batch is in flight to a follower, a further one is sent only if it
  /// has at least this many entries or bytes, or if the one in flight is
  /// unusually old.
  size_t min_pipelined_entries = 32;
  size_t min_pipelined_bytes = 16 << 10;

  /// The most messages and bytes that are sent to one peer and not yet
  /// acknowledged.
  size_t max_inflight_messages = 64;
  size_t max_inflight_bytes = 8 << 20;

  /// How many bytes of the newest entries stay in memory.
  size_t recent_log_bytes = 8 << 20;

  /// The largest command, at most `largest_command`. A command above
  /// `max_open_bytes` is accepted only if no other request is waiting.
  size_t max_command_bytes = 4 << 20;

  /// The most client requests, and bytes of commands, that may wait at one
  /// member. Further requests are refused as `overloaded`.
  size_t max_open_requests = 16384;
  size_t max_open_bytes = 64 << 20;

  // -- snapshots (§5.1) -------------------------------------------------------

  /// Take a snapshot when this many entries were applied since the last one;
  /// zero disables this rule. Members start at random places within the last
  /// quarter of it, so that they do not all take their snapshots at the same
  /// time.
  uint64_t snapshot_entries = 100'000;

  /// Also take one when the records of these entries have this many bytes, and
  /// at least as many as the last snapshot: then snapshots never cause more
  /// writes than the log. Zero disables this rule.
  uint64_t snapshot_bytes = 1 << 30;

  /// But wait until these records have this many times the size of the last
  /// snapshot, or of `state_machine::bytes_of_kept_history` if that is more, so
  /// that a large state is not written again and again. Zero means
  /// do not wait. `automatic_snapshot_ratio` means 2, or zero if
  /// `snapshot_entries` or `snapshot_bytes` is not the default.
  double snapshot_ratio = automatic_snapshot_ratio;

  /// If set, decides instead of the three settings above. Called often; must be
  /// a pure function.
  std::function<bool(const log_growth&)> snapshot_policy{};

  /// How many entries before a snapshot stay in the log, for followers that are
  /// slightly behind. If not set, a tenth of `snapshot_entries`, but no more than
  /// take about a quarter of `snapshot_bytes`.
  std::optional<uint64_t> snapshot_keep_entries{};

  /// The most chunks of a snapshot that are sent to a follower and not yet
  /// stored there.
  size_t snapshot_window = 4;

  /// The most bytes of a snapshot that are sent to a follower per second; zero
  /// means no limit.
  size_t snapshot_bytes_per_second = 64 << 20;

  /// How long a request may wait if it sets no time of its own.
  timespan request_timeout = std::chrono::seconds(5);

  /// The clock from which a leader puts the time into the log, for state
  /// machines that ask for it (`entry_info`). `spawn_group` sets it to the
  /// system clock for these. If it is not set, the log has no times.
  std::function<wall_time()> wall_clock{};

  /// Whether the types of the state machine are compared with those of the
  /// stored data, of other members and of clients. Turn it off for a change that
  /// is refused although your own `fields` can read the old data.
  bool check_types = true;

  /// After each heartbeat, this member helps to elect no other leader for this long; at most
  /// `election_timeout`, which also applies after its start. If a quorum does so, the
  /// leader answers `read_as::lease` alone. Zero disables leases.
  timespan lease_duration{};

  /// This member's priority to lead, at most 255. A leader transfers leadership
  /// to the voter with the highest one, once that has kept up for some time.
  /// Unlike other settings, it is meant to differ between members.
  unsigned priority = 0;

  /// For how long a member that leads by a transfer, such as an operator's, does
  /// not give way to a higher priority, or to a node that leads fewer groups.
  timespan transfer_hold = std::chrono::seconds(60);

  /// Entries whose commands the state machine does not get, for example "17@3" or
  /// "17@3,25@4": the way out if `apply` throws at every start. Members that differ
  /// in this setting ignore each other (docs/library/versions.md).
  std::string skip_entries{};

  /// Tells whether a command frees space, as a delete does. If set, the last space
  /// of the log is kept for such commands, and a member whose log cannot grow takes
  /// a snapshot and removes all entries before it. Only called when space is short.
  std::function<bool(bytes_view command)> frees_space{};
};

/// Returns an error if the settings cannot work, for example if the heartbeat
/// interval is not below the election timeout.
result_of<done> validate(const settings& xs);

} // namespace caf::raft

#pragma once

#include "caf/raft/settings.hpp"

#include <cstdint>

namespace caf::raft::core {

/// Returns the `snapshot_ratio` of the settings, or the value that it stands
/// for if it is automatic.
///
/// A state that only grows costs 1 + 1/ratio bytes of snapshots for each byte
/// of the log, whatever its size; one that is only overwritten costs 1/ratio.
/// The log grows to ratio times the size of the state, and a restart applies
/// all of it.
double snapshot_ratio(const settings& cfg);

/// For checkpoints, this replaces a larger `settings::snapshot_bytes`. A start applies about
/// as much of the log at most.
constexpr uint64_t checkpoint_bytes = 64 << 20;

/// Decides when a snapshot is due (§5.1). That is asked after every batch of
/// entries, so the limits are computed ahead, once for each snapshot.
class retention {
public:
  /// @param draw A random number: the members of a group should not all take
  ///             their snapshots after the same entry.
  /// @param cfg  Must outlive this object.
  retention(uint64_t draw, const settings& cfg);

  /// From now on, the snapshots are checkpoints.
  void use_checkpoints() {
    has_checkpoints_ = true;
    set_limits();
  }

  /// Entries were applied.
  /// @param history As `state_machine::bytes_of_kept_history`, afterwards.
  void applied(uint64_t entries, uint64_t bytes, uint64_t history = 0) {
    history_ = static_cast<double>(history);
    growth_.entries += entries;
    growth_.bytes += bytes;
  }

  bool is_due() const {
    if (cfg_.snapshot_policy)
      return growth_.entries > 0 && cfg_.snapshot_policy(growth_);
    auto bytes = static_cast<double>(growth_.bytes);
    return bytes >= large_log_
           || (growth_.entries >= long_log_ && bytes >= least_bytes_
               && bytes >= ratio_ * history_);
  }

  /// Returns whether a log that cannot grow gains enough by a snapshot.
  bool would_free_space() const {
    constexpr uint64_t least_gain = 256 << 10;
    return cfg_.frees_space && growth_.bytes >= least_gain;
  }

  /// A snapshot was begun; it lacks the entries that are applied from now on.
  void begun();

  /// The snapshot is stored, and has this size.
  void taken(uint64_t size);

  /// The state started from a snapshot that other members may have, too. Each
  /// member takes its next one somewhat earlier, by a random share, so that
  /// these do not all come after the same entry.
  void begun_after(uint64_t size);

private:
  void set_limits();

  const settings& cfg_;
  bool has_checkpoints_ = false;
  log_growth growth_;
  /// By how many entries the first snapshot after a common one comes earlier.
  uint64_t offset_ = 0;
  /// By how many entries the next snapshot comes earlier.
  uint64_t earlier_ = 0;
  /// A snapshot is due after `long_log_` entries that have `least_bytes_` and `ratio_` times
  /// `history_`, or after `large_log_` bytes.
  uint64_t long_log_ = 0;
  double least_bytes_ = 0;
  double large_log_ = 0;
  double ratio_ = 0;
  double history_ = 0;
};

} // namespace caf::raft::core

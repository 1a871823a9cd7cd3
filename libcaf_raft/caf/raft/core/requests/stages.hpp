#pragma once

#include "caf/raft/stage_times.hpp"
#include "caf/raft/status.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace caf::raft::core {

/// A histogram of durations up to a day. Each power of two of microseconds has
/// eight buckets, so a percentile is at most an eighth, or one microsecond, above
/// the true one. (The idea of HdrHistogram; its library is not in Debian 12.) Only
/// the buckets from the shortest duration to the longest take memory, since each
/// group has thirteen histograms.
class latencies {
public:
  void add(timespan x);

  uint64_t count() const {
    return count_;
  }

  /// Returns the status of the histogram, with these names.
  stage_status describe(std::string_view request, std::string_view stage) const;

  /// Returns a duration that at least this fraction of all durations does not
  /// exceed; zero if there are none.
  timespan percentile(double fraction) const;

private:
  static constexpr size_t steps = 8;
  static constexpr size_t octaves = 37;

  static size_t bucket_of(timespan x);
  static uint64_t upper_bound(size_t bucket);

  /// The buckets from number `first_` on.
  std::vector<uint64_t> buckets_;
  size_t first_ = 0;
  uint64_t count_ = 0;
  timespan largest_{};
  std::chrono::duration<double> sum_{};
};

/// When a request reached each stage. The zero of the clock means that it has
/// not.
struct stamps {
  time_point arrived{};
  /// Sent to the leader.
  time_point sent{};
  /// The leader had appended the command, or confirmed a read index.
  time_point accepted{};
};

/// When entries that may be applied were on this disk, and when they were known
/// to be committed.
struct release {
  index_t last;
  time_point stored{};
  time_point committed{};
};

/// The newest releases, until all entries that they cover are applied.
class releases {
public:
  void add(const release& x);

  /// @returns The release that covers an entry; empty if it was not released,
  ///          or too long ago.
  std::optional<release> find(index_t index) const;

  /// The entries after `index` were removed or replaced.
  void forget_behind(index_t index);

  /// All entries up to `index` are applied.
  void forget_up_to(index_t index);

private:
  std::vector<release> all_;
};

/// Returns the stage times of a command that is answered now.
/// @param by The release that covers its entry, if known.
stage_times command_stages(const stamps& from, const std::optional<release>& by,
                           time_point now);

/// Returns the stage times of a query that is answered now.
stage_times query_stages(const stamps& from, time_point now);

/// Histograms of how long requests spend in each stage. A stage that a request
/// did not go through is not counted.
class stage_account {
public:
  void add(const stage_times& x);

  /// Adds one line to `to` for each stage that has requests.
  /// @param request The kind of the requests: "write" or "read".
  void describe(std::string_view request, std::vector<stage_status>& to) const;

private:
  /// One for each stage; none before the first request.
  std::vector<latencies> all_;
};

} // namespace caf::raft::core

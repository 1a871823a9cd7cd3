#pragma once

#include "caf/raft/status.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace caf::raft {

// The status of a member as metrics, for any monitoring library: the data model
// and the names are those of Prometheus. docs/reference/metrics.md lists all metrics.

enum class metric_kind : uint8_t {
  /// Never decreases while the process runs.
  counter,
  gauge,
  histogram,
};

/// One time series of a metric.
struct metric_sample {
  /// Names and values.
  std::vector<std::pair<std::string, std::string>> labels;
  /// The sum of all observations if the metric is a histogram.
  double value = 0;
  /// Histograms only: how many observations there were.
  uint64_t count = 0;
  /// Histograms only: upper bounds, and how many observations are below them.
  /// Increasing, and without the last one, infinity.
  std::vector<std::pair<double, uint64_t>> buckets{};
};

/// A metric with all of its time series, at least one. Times are in seconds,
/// sizes in bytes.
struct metric {
  /// Points to a literal, like `help`.
  std::string_view name;
  std::string_view help;
  metric_kind kind = metric_kind::gauge;
  std::vector<metric_sample> samples;
};

/// Returns the metrics of a member of one group.
std::vector<metric> metrics_of(const status& member);

/// Returns the metrics of several members, one for each group of a node. They
/// have a label `group`.
std::vector<metric> metrics_of(const std::vector<status>& members);

} // namespace caf::raft

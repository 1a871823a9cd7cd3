#pragma once

#include "kvnode/backup/backup_schedule.hpp"
#include "kvnode/capacity/report.hpp"
#include "kvnode/requests/http_counters.hpp"
#include "kvnode/store/comparison_table.hpp"

#include <caf/raft/metrics.hpp>
#include <caf/raft/status.hpp>

#include <cstddef>
#include <optional>
#include <string>

namespace kvnode {

/// The HTTP server at one moment.
struct http_numbers {
  answer_counts answers;
  size_t connections = 0;
  size_t max_connections = 0;
  /// The size of all answers that clients have not read.
  size_t unread_bytes = 0;
  call_counts calls{};
  std::optional<backup_report> backups{};
  std::optional<capacity_report> capacity{};
  /// See `http_settings::more_metrics`.
  std::vector<raft::metric> more{};
  comparison_news comparisons{};
};

/// Returns the metrics of a member in the text format of Prometheus, version
/// 0.0.4. docs/reference/metrics.md lists them.
std::string metrics_text(const raft::status& member, const http_numbers& http);

} // namespace kvnode

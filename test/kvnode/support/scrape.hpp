#pragma once

#include "kvnode/api/http/reporters.hpp"

#include <caf/raft/admin/health.hpp>
#include <caf/raft/admin/metrics_text.hpp>

#include <optional>
#include <string>
#include <vector>

namespace kvnode::testing {

/// What the parts of a member report, besides its status.
struct member_numbers : http_numbers {
  member_numbers() {
    calls.emplace();
  }

  std::optional<backup_report> backups{};
  std::optional<capacity_report> capacity{};
  comparison_news comparisons{};
  std::vector<reporter> reporters{};
  std::vector<raft::metric> more{};
};

/// Returns the answer to `GET /metrics`.
inline std::string scrape(const raft::status& member,
                          const member_numbers& from = {}) {
  auto reporters = from.reporters;
  reporters.push_back(comparison_reporter([&] { return from.comparisons; }));
  if (from.backups)
    reporters.push_back(backup_reporter([&] { return *from.backups; }));
  if (from.capacity)
    reporters.push_back(capacity_reporter([&] { return *from.capacity; }));
  auto all = raft::metrics_of(member);
  all.insert(all.end(), from.more.begin(), from.more.end());
  for (auto& x : reporters)
    x.metrics({member}, all);
  all.push_back(raft::admin::health_metric(member, reporters));
  return metrics_text(all, from, "kvnode");
}

} // namespace kvnode::testing

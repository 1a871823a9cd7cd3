#pragma once

// What an application adds to the answers about a member.

#include "caf/raft/bytes.hpp"
#include "caf/raft/explain.hpp"
#include "caf/raft/metrics.hpp"
#include "caf/raft/status.hpp"

#include <nlohmann/json_fwd.hpp>

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft::admin {

/// Why a member should get no requests.
struct ailment {
  /// For programs. Points to a literal.
  std::string_view code;
  std::string text;
};

/// The contribution of one part of an application. Each function is optional. They run
/// on a thread of the server, so they must not wait, and must guard what they share.
struct reporter {
  /// Adds fields to `/status`.
  std::function<void(const raft::status& member, nlohmann::ordered_json& to)>
    status{};
  /// Adds findings to `/explain`, or advice to those that are there. `/health` lists the
  /// codes of those that it adds to an empty list.
  std::function<void(const raft::status& member, std::vector<finding>& to)>
    findings{};
  /// Adds to `/metrics`.
  /// @param members Those of all groups that have answered.
  std::function<void(const std::vector<raft::status>& members,
                     std::vector<metric>& to)>
    metrics{};
  /// May replace the verdict of `/health`, which is empty for a healthy member.
  std::function<void(const raft::status& member,
                     std::optional<ailment>& verdict)>
    health{};
};

/// Returns a command as the log shows it.
/// @param max_value Larger values should be left out.
using command_viewer
  = std::function<nlohmann::ordered_json(bytes_view payload, size_t max_value)>;

/// Returns a metric with a single series.
/// @param name A literal, like `help`.
inline metric single_metric(std::string_view name, std::string_view help,
                            double value,
                            metric_kind kind = metric_kind::gauge) {
  return {name, help, kind, {{{}, value, 0, {}}}};
}

} // namespace caf::raft::admin

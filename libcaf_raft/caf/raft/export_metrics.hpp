#pragma once

#include "caf/raft/actor.hpp"
#include "caf/raft/client.hpp"
#include "caf/raft/time.hpp"

#include <caf/actor.hpp>

#include <chrono>

namespace caf::raft {

/// What `export_metrics` needs of a group. A `group_of<Machine>` and a
/// `group_actor` convert to it.
using status_source = receiver_of<get_status>;

/// Copies the metrics of a group (docs/reference/metrics.md) to the registry of its
/// actor system, from which CAF can serve them to Prometheus. They have the label
/// `group`. Needs CAF 1.x: 0.17 has no registry, and nothing happens.
///
/// When the group has ended at this member, its gauges are NaN.
///
/// The metrics do not name the member, so do not export those of several nodes
/// in one actor system.
/// @param interval The pause between two copies.
/// @returns An actor that ends together with the group; it can be ignored. None
///          with CAF 0.17.
actor export_metrics(const status_source& group,
                     timespan interval = std::chrono::seconds(5));

} // namespace caf::raft

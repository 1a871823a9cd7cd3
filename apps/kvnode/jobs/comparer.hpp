#pragma once

#include "kvnode/store/kv_content.hpp"

#include <caf/raft/client.hpp>
#include <caf/raft/log.hpp>

#include <functional>
#include <memory>
#include <string>

namespace kvnode {

struct comparer_settings {
  /// The time between two comparisons; zero: only on request.
  raft::timespan interval{};
  /// That of this member's store.
  std::shared_ptr<kv_content> content{};
  raft::logger log{};
  /// Is called once, with the reason, when this member has to be rebuilt.
  std::function<void(const std::string&)> rebuild{};
  /// As `report_hash::is_copy`, when this member has started.
  bool is_copy = false;
  /// If set, is called when that changes, to keep it for the next start.
  std::function<void(bool)> keep_is_copy{};
};

/// Starts the actor that takes part in comparisons (docs/operate/comparing.md): it
/// has the store hash its state, reports the hash, and acts on verdicts. At the
/// leader it also begins and decides them. It ends with the group.
///
/// Its timer is `job_alarm`, whose type id must be registered.
void start_comparer(const raft::group_actor& group, comparer_settings settings);

} // namespace kvnode

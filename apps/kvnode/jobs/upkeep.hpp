#pragma once

#include "kvnode/store/kv_content.hpp"

#include <caf/raft/client.hpp>
#include <caf/raft/log.hpp>

#include <functional>
#include <memory>
#include <string>

namespace kvnode {

struct upkeep_settings {
  std::shared_ptr<kv_content> content{};
  /// False: it only reports damage.
  bool repairs = true;
  caf::raft::logger log{};
  /// Is called once, with the damage, when this member has to be rebuilt.
  std::function<void(const std::string&)> rebuild{};
  /// Starts the process again with the same files, for the given reason.
  std::function<void(const std::string&)> start_again = [](auto&) {};
  /// Returns a key as the log may show it.
  std::function<std::string(std::string_view)> show_key{};
};

/// Starts the actor that looks after the values on a member's disk. It drives the
/// `upkeep_table`, asks for the checkpoints that free space, and gets damaged values from the
/// other members. It ends with the group.
///
/// Its timer is `job_alarm`, whose type id must be registered.
void start_upkeep(const caf::raft::group_actor& group,
                  upkeep_settings settings);

} // namespace kvnode

#pragma once

#include "kvnode/store/change_source.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/admin/reporter.hpp>
#include <caf/raft/http/tokens.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace kvnode {

class backup_service;
class capacity_watch;
class comparison_table;

/// The member that serves the calls of both APIs. Shared by all threads.
struct server_facts {
  raft::server_id member{};
  std::atomic<uint64_t> cluster = 0;
  std::atomic<uint64_t> term = 0;
  std::atomic<bool> has_leader = false;
  /// As in `group_news`.
  std::atomic<bool> has_caught_up = false;
  /// Null: everyone may do everything.
  std::shared_ptr<const token_file> tokens{};
  /// How often a quiet watch with `progress_notify` is told its revision.
  raft::timespan progress_interval = std::chrono::seconds(5);
  /// The history of this member's store. Null: it has none.
  std::shared_ptr<const change_source> changes{};
  /// This member's card, which the store may not have yet. No name: unknown.
  std::string name{};
  std::string client_urls{};
  /// The largest value that a put may have, in bytes.
  size_t max_value = 1 << 20;
  /// Null: there are no backups.
  backup_service* backups = nullptr;
  /// Null: the store is never full.
  std::shared_ptr<const capacity_watch> capacity{};
  /// Null: this member compares no states.
  std::shared_ptr<const comparison_table> comparisons{};
  /// Returns the body of the answer to `POST /support`; null: there is none.
  std::function<std::string()> support{};

  /// Before this is true, only short forms may be sent to the group: a member of an
  /// older release would stop at another entry.
  bool has_history() const {
    return changes != nullptr && changes->present().has_history;
  }

  /// Whether the state of this member differs from that of the majority.
  bool has_diverged() const;

  /// As `reporter::health`.
  void check_health(std::optional<ailment>& verdict) const;
};

constexpr std::string_view diverged_text
  = "the state of this member differs from that of the majority";

} // namespace kvnode

#pragma once

#include "caf/raft/client.hpp"

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft {

/// A group that has a member on this node.
struct running_group {
  group_id id;
  /// Its name in the catalog; empty for other groups.
  std::string name{};
  group_actor member{};
};

/// The groups of a node, from their start to their end (`node::groups`). Any thread may
/// use it, and no function waits for a group. It is empty once the node has stopped.
class running_groups {
public:
  /// In the order of their ids.
  std::vector<running_group> all() const;

  size_t size() const;

  /// Returns the one with the lowest id.
  std::optional<running_group> first() const;

  std::optional<running_group> find(group_id id) const;

  std::optional<running_group> find(std::string_view name) const;

  /// Returns the `in_catalog::any_handle` of the node; none if it has no catalog.
  actor catalog() const;

  /// Returns the plan as this node sees it; null while the catalog has no leader.
  std::shared_ptr<const in_catalog::overview> overview() const;

  /// Whether the catalog of this node has waited for 10 s for a function of the application:
  /// the one that makes a state machine, or `on_drop`. It starts no member meanwhile.
  bool is_catalog_blocked() const;

  /// Whether this node's catalog has ended. If so, the node starts no further members.
  bool has_catalog_ended() const;

  /// Whether the catalog has yet to start the members that this node had at its start, or
  /// they have yet to get their votes back.
  bool is_starting() const;

  /// Whether `node::stop` has begun. Groups may be missing from then on.
  bool is_stopping() const;

  // For the node.

  void set_stopping();

  void set_starting(bool x);

  /// @param since When the present call of such a function began, if there is one.
  void set_call(std::optional<std::chrono::steady_clock::time_point> since);

  void set_catalog(actor x);

  void set_catalog_ended();

  void set_overview(std::shared_ptr<const in_catalog::overview> x);

  void add(running_group x);

  /// @param member If set, a later member of the group stays.
  void remove(group_id id, actor_id member = 0);

  void clear();

private:
  mutable std::mutex mutex_;
  std::map<group_id, running_group> all_;
  actor catalog_;
  bool has_catalog_ended_ = false;
  bool is_starting_ = false;
  bool is_stopping_ = false;
  std::optional<std::chrono::steady_clock::time_point> call_since_;
  std::shared_ptr<const in_catalog::overview> overview_;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/catalog/local_members.hpp"

#include <set>

namespace caf::raft::in_catalog {

/// Keeps the catalog and the members of this node in line with each other: reports their
/// configurations and state machines, passes on the moves of their groups and watches their
/// progress, and has them drop old versions. All members of a group do this, since any of them may fail, and each
/// repeats a step until the catalog shows its effect.
class member_duties {
public:
  member_duties(catalog_copy& catalog, local_members& members)
    : self(catalog.self),
      catalog_(catalog),
      members_(members) {
    // nop
  }

  void on(const configuration_known& msg);

  void on(machine_changed msg);

  /// The catalog has changed for this group.
  void follow(group_id id);

  scheduled_actor* self;

private:
  struct progress {
    /// The newest configuration that the member knows to be committed.
    placed_configuration committed;
    /// Set while `push_members`, `watch_progress` and `push_machine` run.
    bool pushes_members = false;
    bool watches_progress = false;
    bool pushes_machine = false;
    bool has_machine_news = false;
    /// The member leads, and a voter may be behind it.
    bool suspects_stall = false;
  };

  task<> push_members(group_id id);
  task<bool> push_members_once(group_id id);
  task<> watch_progress(group_id id);
  task<> push_machine(group_id id);
  task<bool> push_machine_once(group_id id);
  task<> replace_log(group_actor member);
  task<> pause(bool is_long);
  void forget_if_idle(group_id id);

  catalog_copy& catalog_;
  local_members& members_;
  /// Only for groups with a task.
  std::map<group_id, progress> busy_;
  size_t snapshots_ = 0;
};

} // namespace caf::raft::in_catalog

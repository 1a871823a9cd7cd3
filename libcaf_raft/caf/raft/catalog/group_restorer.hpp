#pragma once

#include "caf/raft/catalog/message_routing.hpp"

namespace caf::raft::in_catalog {

/// Makes a new group of a saved state, one at a time. The state is stored at this node under
/// a reserved id, and only then does one command give it the name. So a crash loses neither
/// the new group nor the one that it replaces.
class group_restorer {
public:
  group_restorer(catalog_copy& catalog, local_members& members,
                 message_routing& routing)
    : self(catalog.self),
      catalog_(catalog),
      members_(members),
      routing_(routing) {
    // nop
  }

  task<result_of<bool>> restore(restore_part request);

  /// @returns A line for each doubt.
  task<result_of<std::string>> end(end_restore request);

  /// See `in_backup::restore_target::has_loaded`.
  task<result_of<bool>> has_loaded(std::string name);

  /// In group_recovery.cpp.
  task<result_of<std::string>> recover(recover_here request);

  scheduled_actor* self;

private:
  class copied_member;
  class trial_load;

  /// The group that is being stored.
  struct unfinished {
    add_restored command;
    in_backup::saved_group saved{};
    snapshot_head_ptr head{};
    /// The number of parts that are on the disk.
    uint64_t stored = 0;
    std::shared_ptr<trial_load> trial{};
    /// Known after the last part; see `trial_load`.
    bool has_messages = false;
    /// The answer to records that do not continue it.
    failure problem{errc::rejected, "the restore was interrupted. Repeat it"};
  };

  task<result_of<bool>> take(in_backup::part x, bool replace);
  task<result_of<done>> reserve(std::string name, group_id replaces);
  task<result_of<done>> begin(in_backup::saved_group x);
  task<result_of<done>> store(in_backup::part x);
  task<result_of<done>> try_part(chunk_ptr chunk, bool is_last);
  void end_trial();
  task<> give_up(failure why);
  task<> begin_log();
  task<result_of<done>> publish();
  task<result_of<done>> check_minority(record x);
  task<result_of<status>> check_need(record x, group_actor member);
  task<result_of<done>> check_unchanged(record x, index_t last);
  task<result_of<done>> rebuild(record x, std::shared_ptr<copied_member> from);
  task<result_of<std::string>> replace(record x, index_t last);
  task<result_of<std::string>> await_recovered(std::string name,
                                               std::string report);
  /// Returns the argument of the factory for the unfinished group.
  group_info next_group() const;

  static failure busy() {
    return {errc::overloaded, "this node is restoring another group"};
  }

  catalog_copy& catalog_;
  local_members& members_;
  message_routing& routing_;
  bool is_busy_ = false;
  unfinished next_;
};

} // namespace caf::raft::in_catalog

#pragma once

#include "kvnode/store/kv_store.hpp"

#include <caf/raft/entry.hpp>
#include <caf/raft/offline/found_cluster.hpp>
#include <caf/raft/offline/stopped_member.hpp>
#include <caf/raft/offline/survivors.hpp>

#include <memory>
#include <set>
#include <string>
#include <vector>

namespace kvnode {

/// A store outside of any group, made from a snapshot and the entries after it.
class replayed_store {
public:
  /// @param skipped The entries of `--skip-entries`.
  /// @param scratch Where its values go, as in `scratch_disk`.
  explicit replayed_store(std::set<raft::entry_id> skipped = {},
                          std::string scratch = {});

  /// Replaces the state by the snapshot or the checkpoint of a stopped member. It goes on reading
  /// the values of a checkpoint in that member's files.
  raft::result_of<raft::done>
  load_snapshot(raft::offline::stopped_member& member);

  /// Loads the snapshot of a stopped member, and applies its whole log.
  raft::result_of<raft::done> load(raft::offline::stopped_member& member);

  /// Applies the next entry as a member would.
  /// @returns The reason if a member would stop at it.
  raft::result_of<raft::done> apply(const raft::entry& x);

  /// Deletes keys without a new revision.
  /// @pre They exist.
  void leave_out(const std::vector<value_name>& keys);

  /// Turns the state into the first one of a new cluster, in version 2, without member
  /// records and sessions. `revision` becomes the newest revision, and the history begins
  /// there. Each key was last written just before it, and keeps its `created`, by which
  /// etcd's locks are ordered. So all earlier `If-Match` fail, and watches from earlier
  /// revisions are told that these are compacted.
  /// @pre `revision - 1` is above every entry that was applied. There is no view.
  /// @param keeps_revisions The keys keep their `modified`, too.
  void begin_anew(version_t revision, bool keeps_revisions = false);

  /// Gives the result of `begin_anew` another first revision, higher or lower. The state is
  /// then the same as if that had been called with this one.
  void move_beginning(version_t revision);

  /// Returns a hash of what a snapshot of the state has.
  uint64_t digest(uint64_t seed);

  /// Has the `loader` for a snapshot, and the `view` of the result.
  kv_store& store() {
    return *store_;
  }

  kv_state& state() {
    return *content_->state();
  }

  const kv_state& state() const {
    return *content_->state();
  }

  /// The history, for example the changes of the entry that was applied last.
  const change_source& changes() const {
    return *content_;
  }

private:
  void begin_at(version_t revision, bool keeps_revisions);
  void apply_operation(const raft::entry& x);

  void begin_empty(const std::string& data_dir);

  std::set<raft::entry_id> skipped_;
  std::string scratch_;
  std::shared_ptr<kv_content> content_;
  std::unique_ptr<kv_store> store_;
};

} // namespace kvnode

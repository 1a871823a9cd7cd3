#pragma once

#include "kvnode/store/kv_store.hpp"

#include <caf/raft/entry.hpp>
#include <caf/raft/stopped_member.hpp>

#include <memory>
#include <set>

namespace kvnode {

/// A store outside of any group, made from a snapshot and the entries after it.
class replayed_store {
public:
  /// @param skipped The entries of `--skip-entries`.
  explicit replayed_store(std::set<raft::entry_id> skipped = {});

  /// Loads the snapshot of a stopped member, and applies its whole log.
  raft::result_of<raft::done> load(raft::offline::stopped_member& member);

  /// Applies the next entry as a member would.
  raft::result_of<raft::done> apply(const raft::entry& x);

  /// Turns the state into the first one of a new cluster, in version 2: each key was
  /// last written at `revision`, the history begins there, and there are no cards of
  /// members. So all earlier `If-Match` fail, and watches from earlier revisions are
  /// told that these are compacted.
  /// @pre `revision` is above every entry that was applied.
  void begin_anew(version_t revision);

  /// Has the `loader` for a snapshot, and the `view` of the result.
  kv_store& store() {
    return *store_;
  }

  const kv_state& state() const {
    return *content_->state();
  }

private:
  std::set<raft::entry_id> skipped_;
  std::shared_ptr<kv_content> content_;
  std::unique_ptr<kv_store> store_;
};

} // namespace kvnode

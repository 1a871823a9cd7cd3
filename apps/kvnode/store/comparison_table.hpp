#pragma once

#include "kvnode/store/kv_requests.hpp"

#include <caf/raft/state_machine.hpp>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>

namespace kvnode {

/// A member's knowledge of comparisons, for people.
struct comparison_news {
  /// Its `entry` is zero if there was none.
  comparison_verdict verdict{};
  /// Whether this member's present state is known to differ from the majority's, or is in
  /// doubt.
  bool is_wrong = false;
  /// How often each member was named since this process began.
  std::map<raft::server_id, uint64_t> times_named{};
  /// The members that were named within the last hour.
  std::set<raft::server_id> named_of_late{};
};

/// The newest comparison, as far as a member has applied it.
struct comparison_progress {
  /// The entry of its `compare_states`; zero if this state has not seen one.
  raft::index_t entry{};
  /// The newest revision at that entry.
  version_t revision{};
  bool is_hashing = false;
  /// Zero until it is complete.
  uint64_t own_hash = 0;
  std::map<raft::server_id, report_hash> reports{};
  /// The newest one. It is that of an earlier entry while the comparison is open.
  comparison_verdict verdict{};
  /// Whether this process has found its present state to differ from the majority's.
  bool is_wrong = false;
  /// How often the state was replaced by that of a snapshot.
  uint64_t loads = 0;

  bool is_open() const {
    return verdict.entry < entry;
  }

  /// Whether the verdict says if this member's own hash is right.
  bool is_judged() const {
    return verdict.entry == entry && own_hash != 0 && verdict.right_hash != 0
           && !verdict.needs_copies;
  }
};

/// The part of a store that applies the commands of comparisons. It is no part of the
/// replicated state: snapshots lack it, and no answer to a command depends on it.
///
/// A member takes itself for wrong only by a hash that it has computed from its present
/// state. So a verdict about a state that a snapshot has replaced does not harm it, and a
/// replayed one only if the replay gives another state than before.
class comparison_table {
public:
  /// The size of the pieces that are hashed, in bytes. It is part of the hash's
  /// definition.
  static constexpr size_t piece_size = 64 << 10;

  // -- for the store's thread -------------------------------------------------

  /// Gives up the comparison before, and keeps the view until it is hashed.
  void begin(raft::index_t entry, version_t revision,
             std::unique_ptr<raft::state_view> view);

  /// Hashes about one piece, which takes less than a millisecond.
  void hash_more();

  /// Hashes twice as much as a command adds. The view keeps all values that are
  /// replaced, so this limits them to half of its own size under any load.
  void keep_pace(size_t command_size) {
    if (view_) [[unlikely]]
      hash_for(command_size);
  }

  void add(const report_hash& x);

  /// Only the first verdict for an entry counts.
  void add(const comparison_verdict& x);

  /// Forgets all that was computed from the state, which is about to be replaced.
  void forget_state();

  // -- for all threads --------------------------------------------------------

  comparison_progress progress() const;

  /// As in `comparison_news`, but cheap enough for each request.
  bool is_wrong() const {
    return is_in_doubt() || is_wrong_;
  }

  /// Whether the state was wrong before this member restarted, and has not been compared
  /// since. The restart may have mended it, so it is neither served nor rebuilt.
  bool is_in_doubt() const {
    return is_in_doubt_;
  }

  void set_in_doubt(bool value) {
    is_in_doubt_ = value;
  }

  comparison_news news() const;

  void publish(comparison_news x);

private:
  void hash_for(size_t command_size);
  void stop_hashing();

  std::unique_ptr<raft::state_view> view_;
  /// The bytes of the view that do not fill a piece yet.
  raft::bytes unhashed_;
  uint64_t hash_so_far_ = 0;
  /// The bytes that `keep_pace` has yet to hash.
  size_t owed_ = 0;
  /// A copy of that in `progress_`.
  std::atomic<bool> is_wrong_{false};
  std::atomic<bool> is_in_doubt_{false};

  mutable std::mutex mutex_;
  comparison_progress progress_;
  comparison_news news_;
};

} // namespace kvnode

#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/core/ledger/group_messages.hpp"
#include "caf/raft/core/ledger/idempotency_keys.hpp"
#include "caf/raft/core/ledger/sessions.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>

namespace caf::raft::core {

/// The newest entries that the log shows as changes of the state, but that have
/// changed nothing: a repeated command, a stale timer, a refused switch of
/// versions. Subscribers read the log, and must skip these.
class void_entries {
public:
  /// Beyond this number, the oldest are forgotten.
  static constexpr size_t max_size = 16384;

  void add(index_t index);

  /// From now on it is not known which entries up to `last` are void.
  void forget_up_to(index_t last);

  /// Adds what `other` knows, and forgets what it has forgotten.
  void merge(const void_entries& other);

  /// Returns whether all void entries from this one on are known.
  bool is_complete_from(index_t first) const {
    return first > forgotten_;
  }

  bool contains(index_t index) const {
    return indexes_.contains(index);
  }

  template <class Archive>
  friend void fields(Archive& ar, void_entries& x) {
    ar(x.forgotten_, x.indexes_);
  }

private:
  index_t forgotten_;
  std::set<index_t> indexes_;
};

/// The part of the log that a subscriber gets next.
struct feed_page {
  /// Those that the state machine got; all of the kind `command`.
  entries commands{};
  /// The first entry of the next page.
  index_t next;
  /// After these commands and before `next`, the state has changed in a way that
  /// no command tells.
  bool has_gap = false;
};

/// Returns the page for applied entries. It ends at a switch of versions.
/// @pre `applied` is not empty, and `voids` is complete for it.
feed_page page_of(const entries& applied, const void_entries& voids);

/// The replicated state of the library itself, beside that of the state machine.
/// Only operations change it (data/operation.hpp). Add new members at the end.
struct ledger {
  /// The group has applied an operation. Until then its snapshots have no ledger.
  bool is_used = false;
  /// Members may have forgotten more or fewer of these: no rule may use them.
  void_entries voids;
  core::sessions sessions;
  /// The version of the state machine that runs.
  uint64_t version = 1;
  /// The entry that has switched to it.
  index_t version_since{};
  /// The entries of `settings::skip_entries` that were reached. Only for checking
  /// that a snapshot does not contain their commands.
  std::set<entry_id> skipped{};
  idempotency_keys keys{};
  key_time time_of_keys{};
  group_messages messages{};
};

/// Returns the first bytes of a snapshot; none if the ledger is not used.
bytes save(const ledger& x);

/// @returns Nothing if these bytes are no ledger that this release knows.
std::optional<ledger> load_ledger(bytes_view from);

} // namespace caf::raft::core

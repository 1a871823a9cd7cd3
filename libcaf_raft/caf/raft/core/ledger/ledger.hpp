#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/core/ledger/sessions.hpp"
#include "caf/raft/core/ledger/void_entries.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <optional>
#include <set>

namespace caf::raft::core {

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
};

/// Returns the first bytes of a snapshot; none if the ledger is not used.
bytes save(const ledger& x);

/// @returns Nothing if these bytes are no ledger that this release knows.
std::optional<ledger> load_ledger(bytes_view from);

} // namespace caf::raft::core

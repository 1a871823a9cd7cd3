#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/data/log_sizes.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/types.hpp"

#include <optional>
#include <vector>

namespace caf::raft {

/// Numbers the reads that one actor asks of the log reader.
using log_read_id = number<struct log_read_tag>;

/// The persistent state of a server, apart from its log (Figure 3.1).
struct hard_state {
  term_t term;
  server_id voted_for;

  bool operator==(const hard_state&) const = default;
};

/// Where a log begins: the entry before its first one, and the newest
/// configuration as of that entry.
struct log_base {
  entry_id id;
  configuration_ptr members;
  /// The index of that configuration; at or before `id`.
  index_t members_index;
};

/// One write of one group. It is stored as a whole: first the base, then the
/// truncation, then the new entries.
struct log_write {
  group_id group;
  write_id number;
  std::optional<hard_state> state;
  /// Removes all entries from this index on; zero means none.
  index_t truncate_from;
  entries append;
  /// If set, the log begins after this entry. If the log has this entry, the
  /// entries after it stay (compaction, §5.1); otherwise all entries are
  /// removed (installation of a snapshot, §5.2). Never lower than the present
  /// base.
  std::optional<log_base> base{};
  /// Removes the group with its term, vote and entries. Such a write contains
  /// nothing else.
  bool drops = false;
};

namespace detail {

/// A stored log, as far as a member keeps it in memory.
struct log_contents {
  /// The entry before the first one: 0@0, or the last entry of a snapshot.
  entry_id base;
  /// The newest configuration as of `base`. A store has null here if the group has
  /// none of its own; then the initial configuration applies.
  configuration_ptr base_configuration;
  /// The index of that configuration.
  index_t base_configuration_index;
  /// The first retained entry of each term, in order.
  std::vector<entry_id> term_starts;
  index_t last_index;
  /// The configurations among the entries, in order.
  std::vector<placed_configuration> configurations;
  /// The newest entries, up to a limit in bytes.
  entries recent;
  log_sizes sizes{};
};

} // namespace detail

} // namespace caf::raft

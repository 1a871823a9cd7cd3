#pragma once

#include "caf/raft/data/stored_group.hpp"
#include "caf/raft/storage/records.hpp"

#include <functional>
#include <map>
#include <string>
#include <vector>

/// Reads a data directory without changing it (docs/operate/damage.md). Damage is a
/// result. All functions throw for other errors, such as a newer format, missing
/// permissions, a failed read, or a file of another cluster.
namespace caf::raft::storage {

struct examined_group {
  offline::stored_group summary;
  /// The record of its table in LMDB, and its section there.
  bytes table;
  uint64_t section = 0;
  /// The sum of its writes in the journal.
  log_write journal;
  /// Empty if there is no snapshot.
  std::string snapshot_path;
  bool has_intact_snapshot = false;
  /// With the writes of the journal.
  hard_state promise{};
  /// Where a log may begin that lacks all that the snapshot covers.
  log_base beginning{};
  /// Whether the entries after the snapshot are known to continue it.
  bool continues_snapshot = false;

  /// Whether the journal has replaced the entry that LMDB has at this index.
  bool is_replaced(index_t index) const {
    return journal.truncate_from && index >= journal.truncate_from;
  }
};

struct examination {
  /// Without an id if its record cannot be read.
  identity owner;
  std::map<group_id, examined_group> groups;
  /// As in `offline::stopped_member`.
  std::vector<std::string> damage;
  std::vector<std::string> remarks;
  /// Whether no damage concerns the identity, a term, a vote, a snapshot, or an entry
  /// after a snapshot.
  bool has_all_that_counts = false;
};

/// Reads only the identity in the log, and never throws.
/// @returns One without an id if it cannot be read.
identity read_owner(const std::string& directory,
                    const configuration_codec& codec);

/// Verifies all files of a directory that is not in use.
examination examine(const std::string& directory,
                    const configuration_codec& codec);

/// Gives the entries of a group from `first` on, while `each` returns true.
void read_examined(const std::string& directory, const examined_group& group,
                   index_t first, const configuration_codec& codec,
                   const std::function<bool(const entry&)>& each);

/// See `offline::find_damage`. Throws its errors.
std::string scrub(const std::string& directory,
                  const configuration_codec& codec,
                  const std::function<bool(size_t)>& go_on);

} // namespace caf::raft::storage

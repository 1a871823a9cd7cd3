#pragma once

#include "caf/raft/storage/records.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace caf::raft::storage {

inline constexpr std::string_view member_note_name = "members";

/// Says whose a directory is, and who the other members are. The log says that, too. But
/// a damaged log may hide that its cluster has grown, and then passes for the only copy.
/// The examination of a damaged directory uses the note, and so do a node's first hellos.
struct member_note {
  /// The whole note is written for each change. So it has only the groups 1 to 8 and the
  /// catalog, which knows the members of its own groups.
  static bool covers(group_id group);

  identity owner;
  /// The newest configuration of each group that has stored one, committed or not.
  std::map<group_id, placed_configuration> groups{};

  /// Takes over the configurations of a write.
  /// @returns Whether the note may have changed.
  bool add(const log_write& x);
};

/// @returns `nullopt` if the note is missing or damaged.
std::optional<member_note> read_member_note(const std::string& directory,
                                            const configuration_codec& codec);

/// Durably replaces the note, unless it has this content. Throws `storage_error`.
/// @returns False if it lacks space or file descriptors.
bool write_member_note(const std::string& directory, const member_note& x,
                       const configuration_codec& codec);

} // namespace caf::raft::storage

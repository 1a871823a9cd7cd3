#pragma once

// The first start of a directory that a restore has written
// (docs/operate/restore.md). The restore cannot know which cluster the members will agree on.
// So its data is only the state that this member offers, and a note says so. All functions
// throw `std::runtime_error` if the note or that data cannot be read or written.

#include <caf/raft/log.hpp>
#include <caf/raft/node_settings.hpp>
#include <caf/raft/offline/found_cluster.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace kvnode {

namespace raft = caf::raft;

/// The name of the note in the data directory.
inline constexpr std::string_view restore_note_name = "restored";

/// Makes `found_cluster` write the note, and a mark that stays with the data. So no member
/// starts with that data alone.
/// @param cluster        From `restored_cluster_id`.
/// @param needs_majority Whether the other members are restored, too.
void mark_as_restored(raft::offline::first_member& member,
                      raft::cluster_id cluster, bool needs_majority);

/// Throws if a node would take restored data for its own log, and so serve it alone. Call it
/// again once the node has locked the directory.
void refuse_unsettled_restore(const std::string& data_dir);

/// Takes the note back, since the directory has another cluster now.
void forget_restore(const std::string& data_dir);

/// Makes the member of an emptied directory join this cluster, whatever its options say.
void mark_as_joining(const std::string& data_dir, raft::cluster_id cluster);

/// Returns the folder with the data of the restore, while the member may need it. The
/// first call moves it there.
std::optional<std::string> folder_of_restored(const std::string& data_dir);

/// Returns the folder that a tool has to read: `data_dir` itself, unless its member has
/// moved its restored data aside and still waits for a cluster. Changes nothing.
std::string folder_with_data(const std::string& data_dir);

/// Whether the log in a directory or folder is still as a restore has written it. Other
/// members may have formed a cluster without it.
bool is_unused_restore(const std::string& directory);

/// Lets a node offer the restored state in its directory, if there is one. Its folder is
/// removed when the member has joined a cluster.
void offer_restored_state(raft::node_settings& cfg);

} // namespace kvnode

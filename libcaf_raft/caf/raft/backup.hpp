#pragma once

// Backups of all groups of an application, and the ways back (docs/library/backups.md).
// The functions block, and are `rejected` wherever `ask` is.

#include "caf/raft/backup/restore_steps.hpp"
#include "caf/raft/node.hpp"
#include "caf/raft/offline/found_cluster.hpp"
#include "caf/raft/running_groups.hpp"

namespace caf::raft::in_backup {

/// Saves all groups of the catalog, wherever they run, and the other groups of this node.
/// They serve meanwhile. Each has at least what was acknowledged before the call, and
/// each message between them is either applied or still to be sent. The file
/// is replaced only by a whole backup that has a group.
/// @returns The groups. If one cannot be saved, the result is `rejected`, and the others
///          are in a file with the suffix `.incomplete`.
result_of<contents> save(node& from, const std::string& path);

/// Adds the groups of a backup to the catalog of a running node. Each begins there, with a
/// new id, and gets its other members by a move. After a failure, repeat the call.
result_of<restore_report> restore(node& to, const std::string& path,
                                  const restore_options& cfg = {});

/// Writes the first directory of a new cluster, with the groups of a backup that are in no
/// catalog. Sets `first.known`, and `first.now` if that is not set.
result_of<offline::founded_cluster> found_cluster(offline::first_member first,
                                                  const std::string& path);

struct salvage_report {
  /// Those that are lost have a `problem`.
  contents groups;
  /// For the operator: what each group may have lost, and the next steps.
  std::string text;
};

/// Writes a backup of all that is left in the directories of stopped nodes, after the
/// catalog has lost its majority. Changes none of them.
/// @param path Must not exist.
/// @param make Returns an empty state machine. The name is empty outside of the catalog.
/// @param lost As for `offline::examine`.
result_of<salvage_report> salvage(const std::vector<std::string>& directories,
                                  const std::string& path,
                                  const detail::catalog_factory& make,
                                  const std::set<server_id>& lost = {});

/// As above, if all groups replicate `Machine`.
template <class Machine>
result_of<salvage_report>
salvage(const std::vector<std::string>& directories, const std::string& path) {
  return salvage(directories, path, [](const in_catalog::group_info&) {
    return std::make_unique<typed_machine<Machine>>();
  });
}

// -- piece by piece -----------------------------------------------------------

/// The bytes of `save`, for any destination. An actor fetches them a little ahead of the
/// reader, until this object is destroyed.
class stream {
public:
  stream(actor_system& sys, const running_groups& of);

  ~stream();

  stream(const stream&) = delete;
  stream& operator=(const stream&) = delete;

  /// Returns the next bytes, or an empty string after waiting for `patience`.
  result_of<std::string> read(timespan patience = {});

  /// Returns whether all bytes were read.
  bool has_ended() const;

  /// Returns how many groups the backup lacks so far. Their parts give the reasons.
  size_t left_out() const;

  struct buffer;

private:
  std::shared_ptr<buffer> buffer_;
};

/// The `record_sender` of `restore`.
result_of<bool> restore_record(const running_groups& to, std::string record,
                               bool replace);

/// All steps of `restore`. `to` must outlive the result.
restore_target restore_target_at(const running_groups& to, bool replace);

} // namespace caf::raft::in_backup

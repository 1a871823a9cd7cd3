#pragma once

// The last step of `kvnode recover` and `kvnode restore`.

#include "kvnode/offline/replayed_store.hpp"

#include <caf/raft/error.hpp>
#include <caf/raft/offline/found_cluster.hpp>
#include <caf/raft/offline/stopped_member.hpp>
#include <caf/raft/offline/survivors.hpp>
#include <caf/raft/time.hpp>
#include <caf/raft/types.hpp>

#include <memory>
#include <set>
#include <string>
#include <vector>

namespace kvnode {

struct new_cluster_settings {
  /// Must be missing or empty.
  std::string data_dir;
  /// The member that gets the directory; at first the only voter.
  raft::server_id id{1};
  /// As `--cluster`. The others start with `--join` and empty directories, and become
  /// voters by themselves. An empty address leaves that id out.
  std::vector<std::string> members;
  /// The highest index that the former cluster is known to have used.
  raft::index_t known_index{};
  raft::wall_time now{};
  /// The highest term that it is known to have used.
  raft::term_t known_term{};
  /// The entries of `--skip-entries`, so that members may keep that option.
  std::set<raft::entry_id> skipped{};
  /// Whether data in the directory is set aside instead of refused.
  bool sets_aside = false;
  /// For a restore, the cluster that had the keys. The directory then only offers its
  /// state to the new one (restored_start.hpp).
  raft::cluster_id restored_from{};
  /// As in `replayed_store::begin_anew`.
  bool keeps_revisions = false;
  /// For a restore: the other members get one, too, and a majority of them begins.
  bool on_every_member = false;
};

struct new_cluster {
  raft::cluster_id cluster;
  /// Its first revision.
  version_t revision{};
  /// How to start each member, with commands that work as they are printed.
  std::string instructions;
  /// Where the former data of the directory is; empty if there was none.
  std::string set_aside{};
};

/// Returns a store as the library takes it for a new cluster.
raft::offline::first_state
first_state_of(const std::shared_ptr<replayed_store>& from);

/// Returns the text as one word for a shell.
std::string shell_word(const std::string& text);

/// Returns how to start a member of a new cluster, as a command and as lines of the
/// service's configuration file.
std::string how_to_start(const new_cluster_settings& cfg,
                         raft::cluster_id cluster, raft::server_id id,
                         const std::string& data_dir);

/// Returns the revision at which `create_cluster` would begin.
raft::result_of<version_t> first_revision(const replayed_store& from,
                                          const new_cluster_settings& cfg);

/// Creates an empty directory for a dry run, and returns its path. Throws.
std::string make_trial_directory();

/// Writes the first directory of a cluster with a new identity and the keys of `from`.
/// After a failure or a crash, no member can start with a part of the result.
///
/// The first index counts 100,000 for each second since 2020. No cluster appends that
/// many entries, so no earlier cluster has used it, even if that has gone on
/// after the backup or was restored from the same one. Refuses if that number is not
/// above `known_index`: the clock is wrong.
raft::result_of<new_cluster> create_cluster(replayed_store& from,
                                            const new_cluster_settings& cfg);

} // namespace kvnode

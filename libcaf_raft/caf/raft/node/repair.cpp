#include "caf/raft/node/repair.hpp"

#include "caf/raft/cluster/admission.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/offline/stored_codec.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/examination.hpp"
#include "caf/raft/storage/log_rewrite.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <algorithm>
#include <filesystem>

namespace caf::raft::offline {

namespace {

bool others_can_replace(const storage::examination& found,
                        const node_settings& cfg) {
  // If no configuration is readable, only the list of members is left.
  auto by_list = cfg.members.size() > 2;
  auto allows = [&](const configuration_ptr& x) {
    return x ? can_be_readmitted(*x, cfg.id) : by_list;
  };
  // Those that have missed the bootstrap have probably come since.
  auto is_absent = [](auto& x) { return x.incarnation == absent_incarnation; };
  if (auto& initial = found.owner.initial; found.groups.empty())
    return initial && std::ranges::any_of(initial->members, is_absent)
             ? by_list
             : allows(initial);
  return std::ranges::all_of(found.groups, [&](auto& x) {
    return allows(x.second.summary.members);
  });
}

/// Whether the list has members beyond all that the directory shows.
bool may_have_grown(const storage::examination& found,
                    const node_settings& cfg) {
  return std::ranges::any_of(found.groups, [&](auto& x) {
    auto& known = x.second.summary.members;
    return known && cfg.members.size() > core::highest_id(*known).value;
  });
}

/// @returns Whether the files are to be set aside.
bool needs_repair(const node_settings& cfg, const logger& say) {
  auto found = storage::examine(cfg.data_dir, stored_codec);
  // The directory of another member or cluster is refused when it is opened, and
  // without a cluster there are no others that have the data.
  if (auto& owner = found.owner;
      owner.id
      && (owner.id != cfg.id || !owner.cluster
          || (cfg.cluster && owner.cluster != cfg.cluster)))
    return false;
  for (auto& x : found.remarks)
    say.warning(x);
  if (found.damage.empty())
    return false;
  auto is_replaceable = others_can_replace(found, cfg);
  if (!is_replaceable && !found.has_all_that_counts
      && may_have_grown(found, cfg))
    throw storage::damage(
      found.damage.front()
      + ". Nothing was changed. The list has more members than can be read "
        "here. If they serve this cluster, move the directory aside and let "
        "this member join them. Only if they do not, recover the cluster "
        "(kvnode recover), or restore a backup");
  if (!is_replaceable && !found.has_all_that_counts)
    throw storage::damage(
      found.damage.front()
      + ". Nothing was changed: the other members are no majority without this "
        "one, so they cannot replace its data. Recover the cluster from the "
        "directories that are left (kvnode recover), or restore a backup");
  for (auto& x : found.damage)
    say.error(x);
  if (is_replaceable) {
    storage::explain_damage(cfg.data_dir, found.damage.front());
    return true;
  }
  storage::rewrite_log(cfg.data_dir, found, stored_codec, cfg.map_bytes);
  say.error("wrote the log anew. Nothing is lost: a snapshot covers all "
            "entries that could not be read");
  return false;
}

} // namespace

result_of<uint64_t> repair_directory(const node_settings& cfg,
                                     const logger& say) {
  auto& path = cfg.data_dir;
  auto repair = [&]() -> result_of<uint64_t> {
    auto lock = storage::directory::open(path);
    // Files on a disk that is not mounted yet are not lost.
    for (auto* name : {"log", "journal", "snapshots", in_machine::state_folder})
      if (auto x = std::filesystem::path{path} / name;
          is_symlink(x) && !exists(x))
        throw storage::link_to_nothing(x);
    storage::settle_unfinished_cluster(path);
    if (storage::has_unfinished_cluster(path))
      throw storage::unusable(
        "a restore or a recovery into it has not finished. Repeat that");
    auto repairs = storage::finish_setting_aside(path, storage::before_repair);
    if (auto reason = storage::why_outdated(path))
      throw storage::unusable(*reason);
    if (!storage::has_member_data(path))
      return repairs;
    auto is_set_aside = cfg.repair && needs_repair(cfg, say);
    if (!is_set_aside && !std::filesystem::exists(path + "/log"))
      throw storage::damage(
        "it has files of a member, but its log is missing. If the other "
        "members are a majority, empty it. Otherwise recover the cluster, or "
        "restore a backup");
    if (!is_set_aside)
      return repairs;
    auto folder = storage::set_aside(path, storage::before_repair);
    say.error("moved all data of this member to " + folder
              + ". The member gets the data from the others when a majority of "
                "them has readmitted it");
    return repairs + 1;
  };
  return storage::guarded(repair,
                          "cannot use the data directory " + path + ": ");
}

} // namespace caf::raft::offline

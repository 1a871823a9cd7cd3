#include "kvnode/offline/aside_folders.hpp"

#include "kvnode/offline/damaged_values.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/offline/survivors.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <stdexcept>

namespace kvnode {

namespace {

bool is_of_recovery(const std::filesystem::path& folder) {
  return folder.filename().string().starts_with("before-recovery-");
}

bool is_of_repair(const std::filesystem::path& folder) {
  return folder.filename().string().starts_with("damaged-");
}

/// Returns the folders of a directory, unless they are in `used`.
std::vector<std::string> folders_in(const std::string& directory,
                                    const std::vector<std::string>& used) {
  std::vector<std::string> result;
  if (!std::filesystem::is_directory(directory))
    return result;
  std::error_code ignored;
  for (auto& x : std::filesystem::directory_iterator{directory})
    if ((is_of_repair(x) || is_of_recovery(x)) && x.is_directory()
        && std::ranges::none_of(used, [&](auto& y) {
             return std::filesystem::equivalent(x.path(), y, ignored);
           }))
      result.push_back(x.path());
  std::ranges::sort(result);
  return result;
}

/// Whose data a directory has, and how far it goes.
struct directory_end {
  raft::cluster_id cluster{};
  raft::entry_id last{};
  /// A store can be made of it.
  bool is_usable = false;
  raft::wall_time last_write{};
  /// Why it cannot be read; empty if it can.
  std::string problem{};
};

directory_end end_of_directory(const std::string& directory) {
  auto opened = raft::offline::stopped_member::open(directory);
  if (!opened)
    return {.problem = opened.error().text};
  auto& member = **opened;
  if (member.groups.empty())
    return {member.cluster};
  inspect_survivor(member);
  auto& group = member.groups.front();
  return {member.cluster, group.last,
          group.last.index
            && raft::offline::usable_copy(member, group.group) != nullptr,
          member.last_write};
}

} // namespace

std::filesystem::path home_of(const std::string& directory) {
  auto path = std::filesystem::canonical(directory);
  return is_of_repair(path) && exists(path.parent_path() / "LOCK")
           ? path.parent_path()
           : std::filesystem::absolute(directory);
}

std::vector<std::string>
unused_folders(const std::vector<std::string>& directories) {
  std::vector<std::string> result;
  for (auto& x : directories)
    std::ranges::move(folders_in(x, directories), std::back_inserter(result));
  return result;
}

namespace {

/// Adds the folders `damaged-N` of the same cluster that go further than the usable data of
/// their directory.
/// @param goes_back A folder from before a recovery is named.
std::vector<std::string>
with_repair_folders(const std::vector<std::string>& named, bool goes_back) {
  if (std::ranges::none_of(unused_folders(named), is_of_repair))
    return named;
  raft::cluster_id cluster;
  std::map<std::string, raft::entry_id> ends;
  for (auto& x : named) {
    auto end = end_of_directory(x);
    if (!cluster && (end.last.index || !goes_back))
      cluster = end.cluster;
    ends[x] = end.is_usable ? end.last : raft::entry_id{};
  }
  auto result = named;
  std::set<raft::cluster_id> clusters;
  std::string choices;
  for (auto& [directory, last] : ends)
    for (auto& x : folders_in(directory, named)) {
      auto end = is_of_repair(x) ? end_of_directory(x) : directory_end{};
      if (!end.problem.empty())
        fmt::print("Left out {}: {}\n", on_one_line(x),
                   on_one_line(end.problem));
      // A folder may be older than an earlier recovery.
      if (end.last <= last
          || (cluster && end.cluster && end.cluster != cluster))
        continue;
      result.push_back(x);
      if (end.cluster && clusters.insert(end.cluster).second)
        choices += fmt::format(" {} is of cluster {}.", x,
                               to_string(end.cluster));
    }
  if (clusters.size() > 1)
    throw std::runtime_error{
      "the files that were set aside are of several clusters." + choices
      + " Add a folder of the cluster to recover as the last argument"};
  return result;
}

/// Throws if a directory without usable data has a folder that goes further than the data
/// which a recovery would keep.
/// @param found Null if it has found no data.
void refuse_to_pass_over(const std::vector<std::string>& named,
                         const raft::offline::examination* found) {
  auto kept = found ? found->found.groups.front().kept.last.index
                    : raft::index_t{};
  for (auto& directory : named) {
    auto folders = folders_in(directory, found ? found->directories : named);
    if (folders.empty() || end_of_directory(directory).is_usable)
      continue;
    // A restore that has yielded to another one may have higher revisions than their cluster.
    raft::wall_time used_until{};
    for (auto& x : folders_in(directory, folders))
      used_until = std::max(used_until, end_of_directory(x).last_write);
    auto may_be_newer = [&](const directory_end& x) {
      return x.last_write >= used_until
             || (found && x.cluster == found->found.cluster);
    };
    for (auto& x : folders)
      if (auto end = end_of_directory(x);
          end.is_usable && end.last.index > kept && may_be_newer(end))
        throw std::runtime_error{fmt::format(
          "{} has newer data, up to revision {} of cluster {}. Add it as the "
          "last argument, and leave out the directories of other clusters. To "
          "do without it, move it out of {}",
          x, end.last.index.value, to_string(end.cluster), directory)};
  }
}

} // namespace

raft::result_of<raft::offline::examination>
examine_with_folders(const std::vector<std::string>& named,
                     const std::set<raft::server_id>& lost) {
  auto goes_back = std::ranges::any_of(named, [](auto& x) {
    return is_of_recovery(std::filesystem::weakly_canonical(x));
  });
  auto inspect = [goes_back](raft::offline::stopped_member& x) {
    inspect_survivor(x);
    // It has joined the next cluster, but has received nothing from it.
    if (goes_back && x.damage.empty()
        && std::ranges::none_of(x.groups, [](auto& y) {
             return static_cast<bool>(y.last.index);
           }))
      x.cluster = {};
  };
  auto result = raft::offline::examine_with(
    with_repair_folders(named, goes_back), lost, inspect);
  if (result || result.error().code == raft::errc::invalid_argument)
    refuse_to_pass_over(named, result ? &*result : nullptr);
  return result;
}

} // namespace kvnode

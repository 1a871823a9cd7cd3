#include "kvnode/commands/etcd_place.hpp"

#include "kvnode/api/etcd/flag_table.hpp"
#include "kvnode/offline/restored_start.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/process/origin_note.hpp"
#include "kvnode/process/rebuild.hpp"

#include <caf/raft/node_address.hpp>
#include <caf/raft/offline/stopped_member.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>

#include <algorithm>
#include <filesystem>

namespace kvnode {

namespace {

using raft::offline::stored_membership;

/// Returns the addresses in `--initial-cluster`, in the order of their names. Once a cluster
/// has formed, that flag may be anything.
std::vector<std::string> listed_addresses(const etcd::flag_set& flags) {
  std::vector<std::string> result;
  try {
    for (const auto& [name, url] : etcd::listed_members(flags))
      result.push_back(url.address);
  } catch (const std::runtime_error&) {
    result.clear();
  }
  return result;
}

/// Returns the list with which a cluster began, long enough to have this member. The other
/// positions get its own address, as `--join` allows.
std::vector<std::string> first_list(const stored_membership& stored,
                                    const std::string& own) {
  const auto& members = stored.initial->members;
  std::vector result(std::max(stored.id, members.back().id).value, own);
  for (const auto& x : members)
    if (x.id != stored.id)
      result[x.id.value - 1] = x.address;
  return result;
}

/// Returns the address that the cluster last had for the member. That takes a reading of
/// its whole log.
std::optional<std::string> stored_address(const etcd::flag_set& flags,
                                          raft::server_id id) {
  auto member = raft::offline::stopped_member::open(data_dir_of(flags));
  if (member && !(*member)->groups.empty())
    if (const auto& newest = (*member)->groups.front().members)
      for (const auto& x : newest->members)
        if (x.id == id)
          return x.address;
  return std::nullopt;
}

/// Returns the address of a member that has no cluster yet. The others know it by its entry
/// in the list, which may have a name where the advertised URL has a number.
std::string first_address(const etcd::flag_set& flags) {
  etcd::check_own_url(flags);
  auto listed = etcd::listed_members(flags);
  auto own = listed.find(flags.get("name", "default"));
  return (own != listed.end() ? own->second : peer_url_of(flags)).address;
}

/// Returns the address of a member of a cluster. It has moved if it advertises another URL.
std::string present_address(const etcd::flag_set& flags, raft::server_id id) {
  auto advertised = peer_url_of(flags).address;
  auto is_advertised = !flags.get("initial-advertise-peer-urls").empty()
                       && !raft::is_wildcard(advertised);
  auto first = advertised;
  try {
    first = first_address(flags);
  } catch (const std::runtime_error&) {
    // The list is outdated.
  }
  if (is_advertised && first == advertised)
    return advertised;
  auto stored = stored_address(flags, id).value_or(first);
  if (is_advertised && stored != first)
    return advertised;
  if (is_advertised)
    tell(STDERR_FILENO, raft::log_level::info,
         fmt::format("this member stays at {}, as in --initial-cluster. To "
                     "move it to {}, change its entry there, too",
                     stored, advertised));
  return stored;
}

bool lacks_list(const stored_membership& stored) {
  const auto& members = stored.initial->members;
  return members.size() == 1
         && members.front().address
              == peer_url_of(etcd::flag_set{{}, {}}).address;
}

/// Refuses the first start of a restored directory with the flags of another member, or
/// with a list that the restore has not had. Each member would become a cluster.
void check_restored_for(const etcd::flag_set& flags,
                        const stored_membership& stored) {
  const auto& members = stored.initial->members;
  auto listed = listed_addresses(flags);
  auto own = peer_url_of(flags).address;
  auto is_another = [&](const auto& x) {
    if (x.id != stored.id)
      return x.address == own;
    // The directory is a copy of that of another member in the list.
    return x.address != own && std::ranges::count(listed, x.address) > 0
           && std::ranges::count(listed, own) > 0;
  };
  if (lacks_list(stored)
        ? etcd::items_of(flags.get("initial-cluster")).size() > 1
        : std::ranges::any_of(members, is_another))
    throw std::runtime_error{
      data_dir_of(flags)
      + " was written for another member or list. Restore again, with the "
        "--name and --initial-cluster of this start"};
}

/// As in etcd, the list of the restore counts.
etcd::member_place place_of_restored(const etcd::flag_set& flags,
                                     const stored_membership& stored) {
  check_restored_for(flags, stored);
  if (lacks_list(stored))
    return {1, {peer_url_of(flags).address}};
  etcd::member_place result{stored.id.value};
  for (const auto& x : stored.initial->members)
    result.members.push_back(x.address);
  // A majority of the shorter list need not be one of the longer list.
  if (auto count = listed_addresses(flags).size();
      count > result.members.size())
    throw std::runtime_error{fmt::format(
      "--initial-cluster has {} members, but {} was restored only for {}. The "
      "others would not be in its cluster. Start it with the list of the "
      "restore, or move it aside and restore again with this list",
      count, data_dir_of(flags), fmt::join(result.members, ", "))};
  if (!flags.get("initial-cluster").empty()
      && listed_addresses(flags) != result.members)
    tell(STDERR_FILENO, raft::log_level::warning,
         fmt::format("--initial-cluster is ignored: {} was restored for the "
                     "members at {}. To change that, move it aside and restore "
                     "again. If the others have formed their cluster, run "
                     "etcdctl member update instead of the restore, and start "
                     "with --initial-cluster-state existing",
                     data_dir_of(flags), fmt::join(result.members, ", ")));
  return result;
}

/// Refuses the directory of a member that the list names beside this one. It is a copy, and
/// that of a lone voter would serve beside its original.
void check_not_a_copy(const etcd::flag_set& flags,
                      const stored_membership& stored, const std::string& own) {
  auto listed = listed_addresses(flags);
  for (const auto& x : stored.newest->members)
    if (x.id == stored.id && x.address != own
        && std::ranges::count(listed, own) > 0
        && std::ranges::count(listed, x.address) > 0
        && stored_address(flags, x.id) == x.address)
      throw std::runtime_error{fmt::format(
        "{} belongs to the member at {}, which --initial-cluster names beside "
        "this one. If you have mixed up the directories, swap them back. If it "
        "is a copy, start with an empty directory. If that "
        "member has moved here, take its former address from the list",
        data_dir_of(flags), x.address)};
}

etcd::member_place place_in_cluster(const etcd::flag_set& flags,
                                    const stored_membership& stored) {
  if (has_origin_note(data_dir_of(flags)))
    check_restored_for(flags, stored);
  auto own = present_address(flags, stored.id);
  check_not_a_copy(flags, stored, own);
  auto list = first_list(stored, own);
  // The node names the differences between the list that it gets and its cluster.
  auto listed = listed_addresses(flags);
  if (listed.size() == list.size() && listed[stored.id.value - 1] == own)
    list = listed;
  for (const auto& x : listed)
    if (list.size() < listed.size() && std::ranges::count(list, x) == 0)
      list.push_back(x);
  // Two members may have had one address, one after the other.
  for (auto i = list.begin(); i != list.end(); ++i)
    if (std::find(list.begin(), i, *i) != i)
      *i = own;
  return {stored.id.value, std::move(list), true};
}

/// The members of the cluster connect to it, and say which id they expect there.
etcd::member_place place_of_newcomer(const etcd::flag_set& flags,
                                     raft::server_id guess) {
  auto own = first_address(flags);
  auto others = listed_addresses(flags);
  std::erase(others, own);
  // That is the URL of `member add`.
  if (!flags.get("initial-advertise-peer-urls").empty())
    own = peer_url_of(flags).address;
  return {.id = guess.value,
          .members = std::vector(guess.value, own),
          .joins = true,
          .is_guess = true,
          .others = std::move(others)};
}

} // namespace

etcd::member_place place_of_member(const etcd::flag_set& flags,
                                   const environment& variables) {
  auto data_dir = data_dir_of(flags);
  if (auto folder = folder_of_restored(data_dir)) {
    auto stored = raft::offline::membership_of(*folder);
    if (!stored || !stored->initial)
      throw std::runtime_error{fmt::format(
        "cannot read {}. Move {} aside, and restore again", *folder, data_dir)};
    return place_of_restored(flags, *stored);
  }
  auto stored = raft::offline::membership_of(data_dir);
  if (stored && stored->initial)
    return place_in_cluster(flags, *stored);
  // 0.3.0 would take its id from this file.
  std::error_code ignored;
  std::filesystem::remove(data_dir + "/place", ignored);
  if (auto offered = offered_id(variables))
    return place_of_newcomer(flags, offered);
  // With a damaged log, the length of the list tells whether others can replace it.
  auto is_damaged = !stored
                    && (std::filesystem::exists(data_dir + "/log")
                        || std::filesystem::exists(data_dir + "/snapshots"));
  // 0.3.0 leaves no note when it sets data aside for a recovered cluster.
  auto was_set_aside = std::filesystem::exists(data_dir + "/before-recovery-1")
                       && !is_damaged && listed_addresses(flags).size() > 1;
  if (flags.get("initial-cluster-state") == "existing" || was_set_aside) {
    auto guess = is_damaged ? listed_addresses(flags).size() : 0;
    return place_of_newcomer(
      flags, stored ? stored->id : raft::server_id{std::max<size_t>(guess, 1)});
  }
  auto result = initial_place(flags);
  result.is_guess = true;
  return result;
}

} // namespace kvnode

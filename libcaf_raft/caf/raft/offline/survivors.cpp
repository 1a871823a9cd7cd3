#include "caf/raft/offline/survivors.hpp"

#include "caf/raft/catalog.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace caf::raft::offline {

namespace {

/// One survivor's copy of a group.
struct group_copy {
  size_t position = 0;
  member_identity owner;
  const stored_group* data = nullptr;
};

/// Whether a voter has an intact directory whose log ends at `last` or before.
bool is_present(const std::vector<group_copy>& all, const configuration& conf,
                server_id id, entry_id last) {
  return std::ranges::any_of(all, [&](auto& x) {
    return x.owner.id == id && core::names(conf, x.owner)
           && x.data->damage.empty() && x.data->last <= last;
  });
}

/// Each candidate goes by its own configuration, committed or not (§4.1).
bool can_win(const group_copy& x, const std::vector<group_copy>& all) {
  auto& conf = *x.data->members;
  auto votes = [&](server_id id) {
    return is_present(all, conf, id, x.data->last);
  };
  return x.data->damage.empty() && core::is_voter(conf, x.owner.id)
         && core::names(conf, x.owner) && core::is_quorum(conf, votes);
}

group_findings compare_copies(std::vector<group_copy> all) {
  std::ranges::stable_sort(all, std::greater{}, [](auto& x) {
    return std::pair{x.data->last, x.data->damage.empty()};
  });
  // Of two copies of one directory, only the newer one counts.
  std::set<member_identity> seen;
  std::erase_if(all, [&](auto& x) { return !seen.insert(x.owner).second; });
  group_findings result{all.front().position, *all.front().data};
  auto& conf = *result.kept.members;
  auto is_lost = [&](server_id id) {
    return !is_present(all, conf, id, result.kept.last);
  };
  for (auto& x : conf.members)
    if (core::is_voter(conf, x.id) && is_lost(x.id))
      result.lost.push_back(x.id);
  // A joint configuration may never have been committed, or have been left since.
  // So either set of voters may have gone on by itself.
  auto may_commit = [&](const std::vector<server_id>& voters) {
    return core::is_quorum({.members = {}, .voters = voters}, is_lost);
  };
  result.is_complete = !may_commit(conf.voters) && !may_commit(conf.outgoing);
  result.can_live
    = std::ranges::any_of(all, [&](auto& x) { return can_win(x, all); });
  return result;
}

/// Entries are of no use without the state before them.
bool is_usable(const stored_group& x) {
  return x.members && !x.lacks_snapshot && (x.last.index || x.damage.empty());
}

} // namespace

const stored_group* usable_copy(const stopped_member& from, group_id group) {
  auto i = std::ranges::find(from.groups, group, &stored_group::group);
  return from.cluster && i != from.groups.end() && is_usable(*i) ? &*i
                                                                 : nullptr;
}

bool is_newcomer(const stopped_member& x, const stored_group& copy) {
  return copy.last.index && !core::names(*copy.members, {x.id, x.incarnation})
         && !core::is_removed(*copy.members, x.id);
}

std::optional<group_findings>
compare_group(const survivor_list& survivors, group_id group,
              const std::map<server_id, index_t>& joined) {
  std::vector<group_copy> all;
  for (size_t i = 0; i < survivors.size(); ++i) {
    auto& x = *survivors[i];
    auto since = joined.contains(x.id) ? joined.at(x.id) : index_t{};
    if (auto* data = usable_copy(x, group))
      all.push_back({i, identity_in_group({x.id, x.incarnation}, since), data});
  }
  return all.empty() ? std::nullopt : std::optional{compare_copies(all)};
}

namespace {

/// Returns a sentence for each damaged group.
std::string first_damages(const survivor_list& survivors) {
  std::string result;
  for (auto& x : survivors)
    for (auto& group : x->groups)
      if (!group.damage.empty())
        result += fmt::format(". In {}: {}", x->path, group.damage.front());
  return result;
}

} // namespace

result_of<findings> compare_survivors(const survivor_list& survivors) {
  findings result;
  std::map<group_id, std::vector<group_copy>> copies;
  for (size_t i = 0; i < survivors.size(); ++i) {
    auto& x = *survivors[i];
    if (!x.cluster)
      continue;
    if (result.cluster && result.cluster != x.cluster)
      return failure{errc::invalid_argument,
                     fmt::format("the directories belong to different "
                                 "clusters, {} and {}",
                                 to_string(result.cluster),
                                 to_string(x.cluster))};
    result.cluster = x.cluster;
    for (auto& y : x.groups) {
      result.known = {std::max(result.known.term, y.term),
                      std::max({result.known.index, y.last.index, y.written})};
      auto& usable = copies[y.group];
      if (is_usable(y))
        usable.push_back({i, {x.id, x.incarnation}, &y});
    }
  }
  if (copies.empty()
      || std::ranges::any_of(copies, [](auto& x) { return x.second.empty(); }))
    return failure{errc::invalid_argument,
                   "no directory has usable data. Restore a backup"
                     + first_damages(survivors)};
  for (auto& [group, all] : copies) {
    auto& conf = *result.groups.emplace_back(compare_copies(all)).kept.members;
    // Each other id that a group has used keeps an empty address.
    auto& to = result.members;
    to.resize(std::max<size_t>(to.size(), core::highest_id(conf).value));
    for (auto& x : survivors)
      if (auto* known = core::find_member(conf, x->id))
        to[x->id.value - 1] = known->address;
  }
  if (std::ranges::all_of(result.groups, &group_findings::can_live))
    result.refusal = "these directories are a majority. Start their members: "
                     "the cluster goes on and loses nothing";
  else if (copies.contains(in_catalog::own_group))
    result.refusal = "a cluster with a catalog is recovered group by group, "
                     "with in_backup::salvage";
  return result;
}

} // namespace caf::raft::offline

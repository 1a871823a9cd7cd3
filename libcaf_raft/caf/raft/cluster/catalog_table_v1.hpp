#pragma once

#include "caf/raft/catalog.hpp"
#include "caf/raft/core/membership.hpp"
#include "caf/raft/list.hpp"

#include <algorithm>
#include <map>

// The catalog's state as long as a node may run 0.2.0; catalog_table.hpp extends it. It
// decides which groups exist, and with which members they begin. From then on each group
// decides on its own members, and the catalog only records what the group has committed. So
// if a record has named a member and names it no more, the group does not need its data.
//
// The types in this file are stored, and must stay as they are.

namespace caf::raft::in_catalog {

/// The catalog's knowledge of one group; it has no members if there is no such group.
/// As a command, it reports a configuration that the group has committed.
struct record {
  std::string name{};
  group_id id{};
  /// The newest committed configuration that was reported, and its index.
  configuration members{};
  index_t members_at{};
  /// All members start with this configuration, also those that are added later.
  configuration initial{};

  group_info info() const {
    return {name, id, core::others(members, server_id{})};
  }
};

/// Adds a group with the `count` candidates that have the fewest groups, unless the
/// name is taken.
struct add_record {
  std::string name;
  std::vector<member> candidates;
  size_t count = 0;
};

struct last_command {};

struct whole_table {};

/// The state machine. Each command returns the group that it concerns, as it is then.
struct table_v1 {
  using commands = raft::list<add_record, record, remove>;
  using queries = raft::list<list, last_command, whole_table>;
  static constexpr bool snapshots = true;

  group_info apply(index_t index, add_record x) {
    last = index;
    auto& group = records[x.name];
    if (group.id)
      return group.info();
    std::ranges::stable_sort(x.candidates, {},
                             [this](const member& y) { return load[y.id]; });
    x.candidates.resize(std::min(x.count, x.candidates.size()));
    group = {x.name, own_group + index.value};
    group.initial = core::bootstrap_configuration(x.candidates);
    return set_members(group, group.initial);
  }

  /// A report may be late: the group has changed again, or another has its name.
  group_info apply(index_t index, const record& x) {
    last = index;
    if (auto now = at(x.name); now.id != x.id || now.members_at >= x.members_at)
      return now.info();
    records[x.name].members_at = x.members_at;
    return set_members(records[x.name], x.members);
  }

  group_info apply(index_t index, const remove& x) {
    last = index;
    auto found = records.extract(x.name);
    return found ? set_members(found.mapped(), {}) : group_info{};
  }

  std::vector<group_info> query(const list& x) const {
    std::vector<group_info> result;
    for (auto i = records.lower_bound(x.prefix);
         i != records.end() && i->first.starts_with(x.prefix); ++i)
      result.push_back(i->second.info());
    return result;
  }

  uint64_t query(last_command) const {
    return last.value;
  }

  table_v1 query(whole_table) const {
    return *this;
  }

  record at(const std::string& name) const {
    return records.contains(name) ? records.at(name) : record{};
  }

  group_info set_members(record& group, const configuration& members) {
    for (auto& x : group.members.members)
      --load[x.id];
    for (auto& x : members.members)
      ++load[x.id];
    group.members = members;
    return group.info();
  }

  std::map<std::string, record> records;
  /// How many groups each node has a member of.
  std::map<server_id, int64_t> load;
  /// The index of the last command.
  index_t last;
};

/// Returns the command that creates a group.
/// @param nodes The configuration of `own_group`.
/// @param count `options::members`
inline result_of<add_record> plan(const create& x, const configuration& nodes,
                                  size_t count) {
  if (x.name.empty() || x.name.size() > 255)
    return failure{errc::invalid_argument, "a name has 1 to 255 bytes"};
  add_record result{x.name, {}, x.nodes.empty() ? count : x.nodes.size()};
  for (auto& y : nodes.members)
    if (y.incarnation
        && (x.nodes.empty() || std::ranges::count(x.nodes, y.id) > 0))
      result.candidates.push_back({y.id, y.address, y.incarnation});
  if (result.candidates.size() < std::max<size_t>(x.nodes.size(), 1))
    return failure{errc::rejected,
                   "a node is named twice, or has not joined the catalog"};
  return result;
}

} // namespace caf::raft::in_catalog

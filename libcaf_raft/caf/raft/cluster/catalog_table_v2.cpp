#include "caf/raft/cluster/catalog_table_v2.hpp"

#include "caf/raft/cluster/placement.hpp"

#include <fmt/format.h>

namespace caf::raft::in_catalog {

namespace {

verdict refused(std::string text, errc code = errc::rejected) {
  return {{}, code, std::move(text)};
}

verdict no_such_group() {
  return refused("there is no group of this name");
}

} // namespace

void table_v2::upgrade(const entry_info& entry, table_v1& old) {
  next_version::upgrade(entry, old);
  is_upgraded = true;
  for (auto& [name, x] : records)
    for (auto& y : x.members.members)
      details[name].members[y.id] = {};
}

// -- groups and their members -------------------------------------------------

group_info table_v2::apply(index_t index, const add_record& x) {
  auto result = table_v1::apply(index, x);
  note_members(records.at(x.name));
  return result;
}

group_info table_v2::apply(index_t index, const record& x) {
  auto before = at(x.name).members;
  auto result = table_v1::apply(index, x);
  if (!result.id || !is_upgraded)
    return result;
  auto& group = records.at(x.name);
  auto& more = details[x.name];
  auto needed = oldest_needed(more);
  // A member that has lost its directory may get the log of any other one.
  for (auto& y : before.members)
    if (y.incarnation && !core::names(group.members, {y.id, y.incarnation}))
      more.members[y.id].machine.needed = needed;
  note_members(group);
  return result;
}

group_info table_v2::apply(index_t index, const remove& x) {
  details.erase(x.name);
  return table_v1::apply(index, x);
}

verdict table_v2::apply(index_t index, const create_group& x) {
  last = index;
  if (records.contains(x.name))
    return {records.at(x.name).info()};
  auto is_awaited = [this](const member& y) {
    return !nodes.contains(y.id)
           || (is_up(*this, y.id) && node_at(y.id).profile.newest == 0);
  };
  if (group_size == 0
      || (x.can_wait && std::ranges::any_of(x.candidates, is_awaited)))
    return refused("the catalog is starting", errc::overloaded);
  auto chosen = x.is_pinned ? x.candidates : first_members(*this, x.candidates);
  if (chosen.empty())
    return refused("no node can take a group");
  auto newest = UINT64_MAX;
  uint64_t oldest = 1;
  for (auto& y : chosen) {
    if (node_at(y.id).is_retiring)
      return refused(fmt::format("node {} is being retired", y.id.value));
    newest = std::min(newest, node_at(y.id).profile.newest);
    oldest = std::max(oldest, node_at(y.id).profile.oldest);
  }
  auto grows = !x.is_pinned
               && (is_automatic(rules) || chosen.size() < x.candidates.size());
  return add(x.name, own_group + index.value, std::move(chosen),
             {.grows_to = grows ? group_size : 0,
              .is_pinned = x.is_pinned,
              .first_version = std::max(newest, oldest)});
}

verdict table_v2::apply(index_t index, const reserve_id& x) {
  last = index;
  return {{{}, nodes[x.node].reserved = own_group + index.value, {}}};
}

verdict table_v2::apply(index_t index, const add_restored& x) {
  last = index;
  auto present = at(x.name);
  if (present.id == x.id)
    return {present.info()};
  if (node_at(x.first.id).reserved != x.id)
    return refused("another restore has begun at this node");
  if (node_at(x.first.id).is_retiring)
    return refused("this node is being retired");
  if (present.id && present.id != x.replaces)
    return refused("another group has got this name meanwhile");
  nodes[x.first.id].reserved = {};
  apply(index, remove{x.name});
  return add(x.name, x.id, {x.first},
             {.grows_to = x.voters, .first_version = x.version});
}

verdict table_v2::add(const std::string& name, group_id id,
                      std::vector<member> members, group_details more) {
  auto& group = records[name] = {name, id};
  group.initial = core::bootstrap_configuration(std::move(members));
  set_members(group, group.initial);
  details[name] = std::move(more);
  note_members(group);
  return {group.info()};
}

/// Brings the details of a group in line with its members.
void table_v2::note_members(const record& group) {
  if (!is_upgraded)
    return;
  auto& more = details[group.name];
  // A new member may get the log of any other one.
  auto needed = oldest_needed(more);
  std::erase_if(more.members, [&](auto& x) {
    return core::find_member(group.members, x.first) == nullptr;
  });
  for (auto& x : group.members.members)
    more.members.try_emplace(x.id, member_details{group.members_at,
                                                  {needed, needed}});
  if (is_at_rest(group.members) && group.info().nodes == more.wanted)
    more.wanted.clear();
  if (group.members.voters.size() >= more.grows_to)
    more.grows_to = 0;
}

// -- nodes and moves ----------------------------------------------------------

verdict table_v2::apply(index_t index, const register_node& x) {
  last = index;
  ++plans;
  nodes[x.id].profile = x.profile;
  return {};
}

verdict table_v2::apply(index_t index, const update_nodes& x) {
  last = index;
  ++plans;
  std::erase_if(nodes, [&](auto& y) { return !x.all.contains(y.first); });
  for (auto& [id, contact] : x.all)
    nodes[id].contact = contact;
  rules = x.rules;
  group_size = x.group_size;
  return {};
}

verdict table_v2::apply(index_t index, const retire_node& x) {
  last = index;
  if (!nodes.contains(x.id))
    return refused(fmt::format("the catalog has no node {}", x.id.value));
  ++plans;
  nodes[x.id].is_retiring = !x.cancel;
  return {};
}

verdict table_v2::apply(index_t index, const begin_moves& x) {
  last = index;
  if (x.plans != plans)
    return refused("the plan is outdated");
  ++plans;
  for (auto& y : x.moves) {
    auto group = at(y.name);
    if (!group.id || present_nodes(group.members) != y.from)
      continue;
    auto& more = details[y.name];
    more.wanted = y.to;
    more.reason = y.reason;
    // It also gives up a voter that was being readmitted.
    if (y.reason == move_reason::given_up && y.to.size() < y.from.size())
      more.grows_to = group.members.voters.size() + y.from.size() - y.to.size();
    note_members(group);
  }
  return {};
}

verdict table_v2::apply(index_t index, const move_group& x) {
  last = index;
  auto group = at(x.name);
  if (!group.id)
    return no_such_group();
  std::set wanted(x.nodes.begin(), x.nodes.end());
  if (wanted.size() < x.nodes.size())
    return refused("a node is named twice", errc::invalid_argument);
  auto& more = details[x.name];
  for (auto id : wanted)
    if (!more.members.contains(id) && !can_take(*this, id, more))
      return refused(fmt::format(
        "node {} is not up, is being retired, or lacks the group's version",
        id.value));
  ++plans;
  more.is_pinned = !wanted.empty();
  if (more.is_pinned) {
    more.wanted = {wanted.begin(), wanted.end()};
    more.reason = move_reason::requested;
    more.grows_to = 0;
    note_members(group);
  }
  return {group.info()};
}

// -- state machines -----------------------------------------------------------

verdict table_v2::apply(index_t index, const report_machine& x) {
  last = index;
  if (at(x.name).id != x.id)
    return {};
  auto& more = details[x.name];
  if (auto i = more.members.find(x.node); i != more.members.end()
                                          && i->second.joined == x.joined
                                          && more.mended == x.mended)
    i->second.machine = x.machine;
  return {};
}

verdict table_v2::apply(index_t index, const mend_group& x) {
  last = index;
  if (!records.contains(x.name))
    return no_such_group();
  auto& more = details[x.name];
  verdict result{records.at(x.name).info()};
  // The client repeats a request whose answer was lost.
  if (more.skipped.contains(x.skip))
    return result;
  if (std::ranges::all_of(more.members, [](auto& y) {
        return y.second.machine.problem.empty();
      }))
    return refused("the group is not halted");
  if (x.skip.index) {
    if (auto problem = why_not_skipped(x); !problem.empty())
      return refused(problem);
    more.skipped.insert(x.skip);
  }
  ++more.mended;
  for (auto& [id, y] : more.members)
    y.machine = {y.machine.running, y.machine.needed};
  return result;
}

/// A member that has applied the command may have acknowledged it.
std::string table_v2::why_not_skipped(const mend_group& x) const {
  auto& members = records.at(x.name).members;
  if (!has_majority(*this, members))
    return "most of the group's nodes are not up";
  // One whose disk has filled up since may have applied it, too.
  auto is_heard = [this](server_id id) {
    return is_up(*this, id)
           || node_at(id).contact.health == node_health::cannot_store;
  };
  for (auto& [id, y] : details.at(x.name).members)
    if (is_heard(id) && core::is_voter(members, id)
        && y.machine.failed_entry != x.skip)
      return fmt::format("the member at node {} has not halted at entry {}",
                         id.value, raft::to_string(x.skip));
  return {};
}

verdict table_v2::apply(index_t index, const drop_versions& x) {
  last = index;
  for (auto& [id, y] : nodes)
    if (y.contact.health != node_health::lost && y.profile.newest < x.below)
      return refused(fmt::format("node {} does not run version {}", id.value,
                                 x.below),
                     errc::update_pending);
  least_version = std::max(least_version, x.below);
  return {};
}

// -- queries ------------------------------------------------------------------

location table_v2::query(const find_group& x) const {
  location result{at(x.name).info(), {}};
  for (auto& [id, y] : nodes)
    if (!y.profile.client_address.empty())
      result.addresses[id] = y.profile.client_address;
  return result;
}

const group_details& table_v2::details_of(const std::string& name) const {
  static const group_details none;
  auto i = details.find(name);
  return i == details.end() ? none : i->second;
}

member_details table_v2::details_of(const std::string& name,
                                    server_id node) const {
  auto& all = details_of(name).members;
  return all.contains(node) ? all.at(node) : member_details{};
}

const node_record& table_v2::node_at(server_id id) const {
  static const node_record down{.contact = {.health = node_health::down}};
  static const node_record lost{.contact = {.health = node_health::lost}};
  if (auto i = nodes.find(id); i != nodes.end())
    return i->second;
  return rules.replace_after > timespan{} ? lost : down;
}

} // namespace caf::raft::in_catalog

#include "caf/raft/cluster/catalog_table.hpp"

#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/cluster/placement.hpp"
#include "caf/raft/core/membership.hpp"

namespace caf::raft::in_catalog {

void table::upgrade(const entry_info& entry, table_v2& old) {
  next_version::upgrade(entry, old);
  runs_version_3 = true;
}

// -- groups and moves ---------------------------------------------------------

group_info table::apply(index_t index, const remove& x) {
  first_with_name.erase(x.name);
  forget(at(x.name).id);
  std::erase_if(replaced, [&](auto& y) { return y.second.name == x.name; });
  has_removed = has_removed || (runs_version_3 && records.contains(x.name));
  if (auto i = restoring.find(x.name);
      i != restoring.end() && i->second.is_missing)
    restoring.erase(i);
  return table_v2::apply(index, x);
}

verdict table::apply(index_t index, const add_restored& x) {
  auto before = at(x.name);
  if (has_senders && before.id != x.id && !has_begun_restore(x.name)) {
    last = index;
    return {
      {},
      errc::rejected,
      "groups exchange messages, and were not paused for this restore, or "
      "somebody has resumed them. Repeat it, with kvctl 0.4.0 or later"};
  }
  auto result = table_v2::apply(index, x);
  if (!before.id || at(x.name).id == before.id)
    return result;
  forget(before.id);
  replaced[before.id] = before;
  if (runs_version_3)
    first_with_name.try_emplace(x.name, before.id);
  return result;
}

/// A group has a larger id than the one that it replaces.
bool table::query(const has_replaced& x) const {
  auto i = first_with_name.find(x.name);
  return i != first_with_name.end() && i->second <= x.former && x.former < x.id;
}

/// A voter that is down may have applied the command, and acknowledged it. Only the
/// operator can give such a voter up.
verdict table::apply(index_t index, const mend_group& x) {
  // Such a member would stop and never start again, and the group would lose its vote.
  for (auto& [id, y] : details_of(x.name).members)
    if (runs_version_3 && answers(*this, id)
        && y.machine.problem.starts_with(stuck_text)) {
      last = index;
      return {
        {},
        errc::rejected,
        "the state machine at node " + raft::to_string(id)
          + " is stuck, so its member cannot start again. Restart that node"};
    }
  if (!runs_version_3 || !x.skip.index || !records.contains(x.name)
      || details_of(x.name).skipped.contains(x.skip))
    return table_v2::apply(index, x);
  last = index;
  for (auto id : records.at(x.name).members.voters)
    if (!answers(*this, id) && !is_given_up(id)
        && details_of(x.name, id).machine.failed_entry != x.skip)
      return {{},
              errc::rejected,
              "node " + raft::to_string(id)
                + " is down, and may have acknowledged that entry. Start the "
                  "node, or retire it if it is gone for good"};
  // Learners answer clients, too.
  for (auto [id, y] : judge_group(*this, records.at(x.name)).members)
    if (y == member_state::learns)
      return {{},
              errc::rejected,
              "the learner at node " + raft::to_string(id)
                + " has not halted, and may have acknowledged that entry. "
                  "Correct the program, or move the group away from that node"};
  return table_v2::apply(index, x);
}

void table::forget(group_id group) {
  avoided.erase(group);
  stalled.erase(group);
  withdrawn.erase(group);
}

/// A deposed leader may overwrite the report of its successor, which then reports again.
verdict table::apply(index_t index, const report_stalled& x) {
  last = index;
  if (x.voters.empty())
    stalled.erase(x.id);
  else if (at(x.name).id == x.id)
    stalled[x.id] = x.voters;
  return {};
}

verdict table::apply(index_t index, const begin_moves& x) {
  std::map<std::string, uint64_t> copies;
  for (auto& y : x.moves)
    if (records.contains(y.name))
      copies[y.name] = wanted_copies(*this, records.at(y.name));
  auto result = table_v2::apply(index, x);
  if (result.code == errc::none)
    for (auto& [name, count] : copies)
      keep_size(records.at(name), count);
  return result;
}

verdict table::apply(index_t index, const move_group& x) {
  if (runs_version_3 && !x.nodes.empty() && records.contains(x.name)) {
    auto health = judge_group(*this, records.at(x.name));
    auto only_votes = [&](server_id id) {
      return health.is(id, member_state::halted)
             || health.is(id, member_state::cannot_follow);
    };
    if (health.copies > 0 && std::ranges::all_of(x.nodes, only_votes)) {
      last = index;
      return {{}, errc::rejected, "the group would keep no copy that works"};
    }
  }
  auto former = details_of(x.name).wanted;
  auto result = table_v2::apply(index, x);
  if (result.code != errc::none)
    return result;
  // The application may know that the nodes are repaired.
  avoided.erase(result.group.id);
  auto& group = records.at(x.name);
  keep_size(group, std::ranges::count_if(x.nodes, [&](server_id id) {
              auto* known = core::find_member(group.members, id);
              return known == nullptr || known->promote || known->leave
                     || core::is_voter(group.members, id);
            }));
  if (runs_version_3 && !x.nodes.empty() && !former.empty())
    withdrawn[group.id].insert(former);
  return result;
}

/// A move back to the recorded nodes counts as done at once. It begins here after all if the
/// group turns out to have left them.
group_info table::apply(index_t index, const record& x) {
  auto before = at(x.name);
  auto was_at_rest = details_of(x.name).wanted.empty();
  auto result = table_v2::apply(index, x);
  if (at(x.name).members_at == before.members_at)
    return result;
  auto found = withdrawn.extract(before.id);
  auto target = future_nodes(x.members);
  if (found && was_at_rest && found.mapped().contains(target)
      && target != before.info().nodes) {
    ++plans;
    details[x.name].wanted = before.info().nodes;
    details[x.name].reason = move_reason::requested;
    keep_size(records.at(x.name), before.members.voters.size());
  }
  return result;
}

/// A move drops a member that has lost its vote at once. So if the move fails, only
/// `grows_to` remembers that copy.
void table::keep_size(const record& group, uint64_t copies) {
  if (runs_version_3 && copies > group.members.voters.size())
    details[group.name].grows_to = copies;
}

// -- nodes --------------------------------------------------------------------

verdict table::apply(index_t index, const update_directories& x) {
  last = index;
  ++plans;
  for (auto [id, before] : std::exchange(directories, x.all))
    if (!x.all.contains(id) || x.all.at(id) != before) {
      disk_problems.erase(id);
      broken_links.erase(id);
      stop_avoiding(id);
    }
  return {};
}

verdict table::apply(index_t index, const report_disk& x) {
  last = index;
  if (!directories.contains(x.node) || directories.at(x.node) != x.directory)
    return {{}, errc::rejected, "the catalog does not know this directory"};
  ++plans;
  if (!x.problem.empty())
    disk_problems[x.node] = x.problem;
  else if (disk_problems.erase(x.node) > 0)
    stop_avoiding_where_needed(x.node);
  return {};
}

verdict table::apply(index_t index, const report_links& x) {
  last = index;
  if (x.broken.empty())
    broken_links.erase(x.node);
  else
    broken_links[x.node] = x.broken;
  return {};
}

verdict table::apply(index_t index, const avoid_nodes& x) {
  last = index;
  ++plans;
  for (auto& y : x.ended)
    if (auto i = avoided.find(y.id);
        i != avoided.end() && i->second.erase(y.node) > 0 && i->second.empty())
      avoided.erase(i);
  for (auto& y : x.begun) {
    auto group = at(y.name);
    if (!group.id || group.id != y.id)
      continue;
    auto& more = details_of(y.name);
    auto was_requested = more.reason == move_reason::requested
                         && std::ranges::count(more.wanted, y.node) > 0
                         && !core::is_voter(group.members, y.node);
    avoided[y.id].try_emplace(y.node, avoidance{y.reason, was_requested});
  }
  return {};
}

void table::stop_avoiding(server_id node) {
  for (auto& [id, x] : avoided)
    x.erase(node);
  std::erase_if(avoided, [](auto& x) { return x.second.empty(); });
}

/// The disk may have room only because groups have left it. They must not come back at once.
void table::stop_avoiding_where_needed(server_id node) {
  for (auto& [name, x] : records) {
    if (!avoids(x.id, node))
      continue;
    auto health = judge_group(*this, x);
    if (health.copies < health.wanted && details_of(name).wanted.empty())
      avoided.at(x.id).erase(node);
  }
  std::erase_if(avoided, [](auto& x) { return x.second.empty(); });
}

// -- backups and restores -----------------------------------------------------

verdict table::apply(index_t index, const begin_restore& x) {
  last = index;
  has_restored = true;
  // In a cluster that has the group, others that are missing were removed on purpose.
  for (auto& name : records.contains(x.only) ? std::set{x.only} : x.names) {
    auto present = at(name).id;
    // A repetition keeps `former`, which tells whether the group was restored.
    if (!has_begun_restore(name) && (!present || x.replaced.contains(name)))
      restoring[name] = {present};
  }
  return {};
}

verdict table::apply(index_t index, const end_restore& x) {
  last = index;
  for (auto& [name, id] : x.checked) {
    if (at(name).id != id || !restoring.contains(name))
      continue;
    if (id || x.gives_up_missing)
      restoring.erase(name);
    else
      restoring.at(name).is_missing = true;
  }
  return {};
}

verdict table::apply(index_t index, const report_backup& x) {
  last = index;
  backup_version = x.version;
  return {};
}

verdict table::apply(index_t index, report_senders) {
  last = index;
  has_senders = true;
  return {};
}

verdict table::apply(index_t index, const forget_replaced& x) {
  last = index;
  for (auto id : x.groups)
    replaced.erase(id);
  return {};
}

verdict table::apply(index_t index, const report_doubts& x) {
  constexpr size_t max_reports = 8;
  last = index;
  std::erase(doubts, x.text);
  if (doubts.size() == max_reports)
    doubts.erase(doubts.begin());
  doubts.push_back(x.text);
  return {};
}

bool table::has_begun_restore(const std::string& name) const {
  return restoring.contains(name) && !restoring.at(name).is_missing;
}

bool table::awaits_restore(const std::string& name) const {
  auto i = restoring.find(name);
  return i != restoring.end()
         && (!i->second.is_missing || !records.contains(name));
}

// -- queries ------------------------------------------------------------------

overview table::query(get_overview) const {
  return plan_placement(*this);
}

overview table_v2::query(get_overview) const {
  table newest;
  newest.inherited() = *this;
  return plan_placement(newest);
}

bool table::avoids(group_id group, server_id node) const {
  auto i = avoided.find(group);
  return i != avoided.end() && i->second.contains(node);
}

bool table::misses(server_id node, server_id other) const {
  auto i = broken_links.find(node);
  return i != broken_links.end() && i->second.contains(other);
}

bool table::is_stalled(group_id group, server_id node) const {
  auto i = stalled.find(group);
  return i != stalled.end() && i->second.contains(node);
}

} // namespace caf::raft::in_catalog

#include "caf/raft/core/membership.hpp"
#include "caf/raft/core/quorum.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <algorithm>

// Membership changes, and which members a cluster can lose meanwhile.

namespace caf::raft::testing {

namespace {

constexpr size_t max_members = 7;

/// Including removed members.
constexpr size_t max_ids = 12;

/// A change with an unknown outcome may still take effect for this long.
constexpr auto may_come_about = std::chrono::seconds(15);

} // namespace

// -- which members can be lost ------------------------------------------------

/// The configurations that a member has stored, oldest first. While its log is
/// empty, that is the initial one. Empty if its disk is damaged.
std::vector<placed_configuration>
swarm_faults::stored_members(server_id id, group_id group) const {
  if (damaged_.count(id) > 0)
    return {};
  auto& disk = sim_.disk(id);
  std::vector<placed_configuration> result{{index_t{}, disk.initial()}};
  if (auto* log = disk.find(group)) {
    if (log->base_configuration)
      result = {{log->base_configuration_index, log->base_configuration}};
    for (auto& x : log->log)
      if (auto conf = x.configuration())
        result.push_back({x.index(), conf});
  }
  if (!result.front().value)
    result.erase(result.begin());
  return result;
}

/// The newest configuration that some member knows to be committed, and all
/// later ones. A member that still uses an older one cannot win an election: a
/// majority of each later configuration includes a member with a newer log
/// (§4.1). So the configurations of removed members and of those that lag
/// behind do not count.
std::vector<configuration_ptr> swarm_faults::acting(group_id group) const {
  index_t newest;
  for (auto id : sim_.ids())
    for (auto& x : stored_members(id, group))
      if (x.index <= sim_.view(id, group).commit_index)
        newest = std::max(newest, x.index);
  std::vector<configuration_ptr> result;
  for (auto id : sim_.ids())
    for (auto& x : stored_members(id, group))
      if (x.index >= newest)
        result.push_back(x.value);
  return result;
}

bool swarm_faults::all_acting(
  const std::function<bool(const configuration&)>& rule) const {
  for (auto group : sim_.groups())
    for (auto& conf : acting(group))
      if (!rule(*conf))
        return false;
  return true;
}

bool swarm_faults::is_intact(const configuration& conf, server_id id) const {
  return damaged_.count(id) == 0
         && core::names(conf, {id, sim_.disk(id).incarnation()});
}

bool swarm_faults::has_present_addresses(const configuration& conf) const {
  return std::all_of(conf.members.begin(), conf.members.end(), [this](auto& x) {
    return x.address == sim_.present_address(x.id);
  });
}

/// Whether the configuration keeps a majority without the member `but`, even if
/// all learners become voters.
bool swarm_faults::survives(const configuration& conf, server_id but) const {
  auto intact = [&](server_id id) { return id != but && is_intact(conf, id); };
  size_t left = 0;
  for (auto& x : conf.members)
    left += intact(x.id) ? 1 : 0;
  return 2 * left > conf.members.size() && core::is_quorum(conf, intact);
}

std::vector<server_id> swarm_faults::sound() const {
  auto group = sim_.groups().front();
  placed_configuration newest;
  if (auto leader = sim_.leader(group))
    newest = newest_members(sim_.disk(leader), group);
  for (auto id : sim_.ids())
    if (!newest.value)
      newest = newest_members(sim_.disk(id), group);
  std::vector<server_id> result;
  if (newest.value)
    for (auto& x : newest.value->members)
      if (is_intact(*newest.value, x.id))
        result.push_back(x.id);
  return result;
}

bool swarm_faults::can_recover() const {
  return all_acting([this](const configuration& conf) {
    return core::is_quorum(conf,
                           [&](server_id id) { return is_intact(conf, id); });
  });
}

/// Whether all members belong to the cluster. The bootstrap needs all of them.
bool swarm_faults::all_are_formed() const {
  auto all = sim_.ids();
  return std::all_of(all.begin(), all.end(), [this](server_id id) {
    return bool{sim_.disk(id).cluster()};
  });
}

/// Whether the cluster keeps a majority without this member, whatever change is
/// in progress.
bool swarm_faults::can_lose(server_id id) const {
  return open_changes_ == 0 && sim_.now() >= quiet_from_
         && damaged_.count(id) == 0
         && all_acting(
           // A member with an empty directory is readmitted only at its old
           // address.
           [&](const configuration& conf) {
             return survives(conf, id) && has_present_addresses(conf);
           });
}

/// Whether the others can commit at once without this member. If they also
/// needed one that lags behind, they would wait until it has caught up.
bool swarm_faults::can_cut_off(server_id id) const {
  if (!all_are_formed() || !can_lose(id))
    return false;
  for (auto group : sim_.groups())
    for (auto& conf : acting(group)) {
      auto is_ready = [&](server_id other) {
        return other != id && is_intact(*conf, other)
               && sim_.rules().is_current(sim_.disk(other), group);
      };
      // The members after a change that has begun may need this one.
      auto is_changing
        = std::any_of(conf->members.begin(), conf->members.end(),
                      [](const member& x) { return x.promote || x.leave; });
      if (is_changing || !core::is_quorum(*conf, is_ready))
        return false;
    }
  return true;
}

/// Whether a member was removed from all groups, so that none contacts it.
bool swarm_faults::is_removed(server_id id) const {
  auto groups = sim_.groups();
  return std::all_of(groups.begin(), groups.end(), [&](group_id group) {
    auto confs = acting(group);
    return std::any_of(confs.begin(), confs.end(),
                       [&](auto& conf) { return core::is_removed(*conf, id); });
  });
}

// -- changes ------------------------------------------------------------------

std::optional<std::pair<server_id, placed_configuration>>
swarm_faults::somebodys_members(group_id group) {
  auto at = victim();
  if (!sim_.is_up(at))
    return std::nullopt;
  auto conf = newest_members(sim_.disk(at), group);
  if (!conf.value)
    return std::nullopt;
  return std::pair{at, conf};
}

/// Finds or adds a server that was never a member.
/// @returns Zero if there have been `max_ids` servers.
server_id swarm_faults::newcomer(const configuration& conf) {
  for (auto id : sim_.ids())
    if (core::find_member(conf, id) == nullptr && !core::is_removed(conf, id)
        && damaged_.count(id) == 0)
      return id;
  auto next = server_id{sim_.ids().size() + 1};
  if (next.value > max_ids)
    return {};
  sim_.add_member(next);
  keep_distance();
  return next;
}

bool swarm_faults::request(server_id at, change requested, group_id group) {
  ++open_changes_;
  auto wait = sim_.rng()() % 4 == 0;
  sim_.change(at, group, std::move(requested), wait, std::chrono::seconds(2),
              [this](const members_changed& x) {
                --open_changes_;
                if (x.code == errc::outcome_unknown)
                  quiet_from_ = sim_.now() + may_come_about;
              });
  return true;
}

bool swarm_faults::add_member() {
  auto found = somebodys_members();
  if (!found || found->second.value->members.size() >= max_members)
    return false;
  auto id = newcomer(*found->second.value);
  if (!id)
    return false;
  // Start it before it is added, or some time afterwards.
  if (sim_.rng()() % 2 == 0)
    start_member(id);
  else
    restart_later(id);
  change requested{.kind = change_kind::add,
                   .members
                   = {{id, sim_.present_address(id), sim_.rng()() % 4 != 0}}};
  // If it would get the next free id anyway, let the cluster choose the id,
  // provided that the members have not changed.
  auto& conf = *found->second.value;
  auto known = conf.removed;
  for (auto& x : conf.members)
    known.push_back(x.id);
  if (*std::max_element(known.begin(), known.end()) + 1 == id
      && sim_.rng()() % 2 == 0) {
    requested.members.front().id = server_id{};
    requested.only_at = found->second.index;
  }
  return request(found->first, std::move(requested));
}

/// Changes a random member if the others keep a majority without it.
bool swarm_faults::change_one(change_kind kind, bool must_be_voter) {
  auto in_last = plan_.votes_change_in_last_group
                 && kind != change_kind::remove;
  auto group = in_last ? sim_.groups().back() : group_id{1};
  auto found = somebodys_members(group);
  if (!found)
    return false;
  auto& conf = *found->second.value;
  auto& member = conf.members[sim_.rng()() % conf.members.size()];
  if (core::is_voter(conf, member.id) != must_be_voter
      && kind != change_kind::remove)
    return false;
  if (kind != change_kind::promote && !survives(conf, member.id))
    return false;
  change requested{.kind = kind, .members = {{member.id, member.address}}};
  if (sim_.rng()() % 2 == 0)
    requested.only_at = found->second.index;
  return request(found->first, std::move(requested), group);
}

bool swarm_faults::remove_member() {
  return change_one(change_kind::remove, false);
}

bool swarm_faults::demote() {
  return change_one(change_kind::demote, true);
}

bool swarm_faults::promote() {
  return change_one(change_kind::promote, false);
}

/// Keeps a random part of the members and sometimes adds a new one.
bool swarm_faults::replace() {
  auto found = somebodys_members();
  if (!found)
    return false;
  auto& conf = *found->second.value;
  change requested{.kind = change_kind::set, .only_at = found->second.index};
  auto left = conf;
  left.outgoing.clear();
  left.voters.clear();
  std::erase_if(left.members, [this](auto&) { return sim_.rng()() % 4 == 0; });
  for (auto& x : left.members) {
    auto votes = sim_.rng()() % 5 != 0;
    requested.members.push_back({x.id, x.address, votes});
    if (votes)
      left.voters.push_back(x.id);
  }
  if (left.voters.empty() || !survives(left, {}) || !survives(conf, {}))
    return false;
  if (sim_.rng()() % 2 == 0 && left.members.size() < max_members)
    if (auto id = newcomer(conf)) {
      restart_later(id);
      requested.members.push_back({id, sim_.present_address(id), true});
    }
  return request(found->first, std::move(requested));
}

} // namespace caf::raft::testing

#include "caf/raft/cluster/placement.hpp"

#include "caf/raft/cluster/group_health.hpp"
#include "caf/raft/core/quorum.hpp"

#include <fmt/format.h>

#include <tuple>

namespace caf::raft::in_catalog {

namespace {

using node_list = std::vector<server_id>;

bool has_node(const node_list& xs, server_id id) {
  return std::ranges::find(xs, id) != xs.end();
}

bool is_to_be_left(const table_v2& state, server_id id) {
  return state.is_given_up(id)
         || state.node_at(id).contact.health == node_health::lost;
}

/// Returns whether a member is a learner that is to stay one.
bool only_learns(const configuration& conf, server_id id) {
  return core::is_learner(conf, id) && !core::find_member(conf, id)->promote;
}

/// Returns how many of these voters are in the zone that has the majority of a group with
/// `size` voters; zero if no zone has it.
size_t crowding(const table_v2& state, const node_list& voters, size_t size) {
  for (auto x : voters) {
    auto& zone = state.node_at(x).profile.zone;
    auto count = static_cast<size_t>(std::ranges::count_if(voters, [&](auto y) {
      return !zone.empty() && state.node_at(y).profile.zone == zone;
    }));
    if (count > 1 && count > size / 2)
      return count;
  }
  return 0;
}

/// Returns whether a group waits for a new member that does not run.
bool cannot_join(const record& x, const group_health& health, server_id id) {
  return core::is_learner(x.members, id)
         && (health.is(id, member_state::cannot_start)
             || health.is(id, member_state::cannot_follow));
}

node_list with_node(node_list xs, server_id id) {
  xs.push_back(id);
  return xs;
}

/// Visits the groups once for each reason to move, and counts each planned move as done.
class planner {
public:
  explicit planner(const table& state) : state_(state) {
    // nop
  }

  overview run() {
    describe_nodes();
    for (auto& [name, x] : state_.records)
      look_at(x);
    for (auto step : {&planner::repair, &planner::spread, &planner::even_out})
      std::erase_if(movable_, [&](const group& x) { return (this->*step)(x); });
    // Moves that are likely to fail must not keep the others waiting.
    std::ranges::stable_sort(result_.planned, {}, [this](const group_move& x) {
      return std::pair{is_doubtful(x), x.reason};
    });
    for (auto& [name, x] : health_)
      if (x.copies < x.wanted && !named_.contains(name))
        note(state_.records.at(name), problem_kind::too_few_copies);
      else if (!x.broken_links.empty() && x.can_commit)
        note(state_.records.at(name), problem_kind::broken_link);
    result_.groups = state_.records.size();
    return std::move(result_);
  }

private:
  /// A group that has a majority, and no move under way.
  struct group {
    const record* listed;
    const group_details* details;
    const group_health* health;
    node_list voters{};
    node_list learners{};
  };

  void describe_nodes() {
    size_t up = 0;
    size_t missing = 0;
    for (auto& [id, x] : state_.nodes) {
      auto members = state_.load.contains(id) ? state_.load.at(id) : 0;
      result_.nodes.push_back(
        {id, x.contact.address, x.profile.zone, x.contact.health, x.is_retiring,
         static_cast<uint64_t>(members), x.profile.oldest, x.profile.newest});
      // Nodes that were replaced, or that an operator has given up, are no news.
      if (answers(state_, id))
        ++up;
      else if (members > 0 && !x.is_retiring)
        ++missing;
      if (x.profile.newest == 0 && !is_to_be_left(state_, id)
          && (!unregistered_ || is_up(state_, id)))
        unregistered_ = id;
    }
    result_.is_paused = missing > 0 && missing >= up;
  }

  void look_at(const record& x) {
    auto& details = state_.details_of(x.name);
    auto nodes = details.wanted.empty() ? future_nodes(x.members)
                                        : details.wanted;
    for (auto id : nodes)
      ++load_[id];
    auto& health = health_[x.name] = judge_group(state_, x);
    note_machines(x, details, health);
    note_failed_nodes(x, health);
    if (!details.wanted.empty())
      result_.moves.push_back(
        {x.name, present_nodes(x.members), details.wanted, details.reason});
    if (!health.can_commit)
      return note(x, problem_kind::no_majority);
    if (!details.wanted.empty())
      return give_up_if_stuck(x, details, health);
    if (awaits_last_copy(health))
      return;
    auto& movable = movable_.emplace_back(group{&x, &details, &health});
    for (auto id : nodes)
      (only_learns(x.members, id) ? movable.learners : movable.voters)
        .push_back(id);
  }

  /// Whether the members have halted, but one that is down may have got further. Its
  /// replacement would halt, too, and hide that the command was acknowledged.
  bool awaits_last_copy(const group_health& x) const {
    auto has_halted = [](auto& y) { return y.second == member_state::halted; };
    auto may_return = [this](auto& y) {
      return y.second == member_state::down && !state_.is_given_up(y.first);
    };
    return x.copies == 0 && !x.halted_at.index
           && std::ranges::any_of(x.members, has_halted)
           && std::ranges::any_of(x.members, may_return);
  }

  void note_machines(const record& x, const group_details& details,
                     const group_health& health) {
    auto& oldest = result_.oldest_version;
    oldest = std::min(oldest == 0 ? UINT64_MAX : oldest,
                      oldest_needed(details));
    for (auto [id, y] : health.members)
      if (y == member_state::halted) {
        note(x, problem_kind::halted);
        result_.problems.back().entry
          = state_.details_of(x.name, id).machine.failed_entry;
        return;
      }
    for (auto [id, y] : health.members)
      if (y == member_state::cannot_start || y == member_state::cannot_follow)
        return note(x, problem_kind::cannot_run);
  }

  void note_failed_nodes(const record& x, const group_health& health) {
    for (auto [id, y] : health.members)
      if (cannot_join(x, health, id))
        doubted_.insert(id);
    if (!state_.avoided.contains(x.id))
      return;
    for (auto& [id, y] : state_.avoided.at(x.id)) {
      if (core::is_voter(x.members, id))
        continue;
      doubted_.insert(id);
      if (y.was_requested)
        result_.problems.push_back(
          {x.name, problem_kind::move_given_up, y.reason});
    }
  }

  void note(const record& x, problem_kind kind, const std::string& cause = {}) {
    named_.insert(x.name);
    result_.problems.push_back(
      {x.name, kind, cause + describe_group(state_, x, health_.at(x.name))});
  }

  /// A group that moves needs all its new members, and a majority among the wanted ones.
  void give_up_if_stuck(const record& x, const group_details& details,
                        const group_health& health) {
    auto present = present_nodes(x.members);
    auto is_urgent = std::ranges::any_of(present, [&](server_id id) {
      return state_.node_at(id).contact.health == node_health::lost
             || (is_to_be_left(state_, id) && !is_up(state_, id)
                 && has_node(details.wanted, id));
    });
    auto is_patient = details.reason == move_reason::requested && !is_urgent;
    auto blocks = [&](server_id id) {
      if (core::is_voter(x.members, id) || only_learns(x.members, id))
        return false;
      if (is_to_be_left(state_, id) || state_.avoids(x.id, id))
        return true;
      return !has_node(present, id)
             && (is_up(state_, id) ? is_urgent && cannot_join(x, health, id)
                                   : !is_patient);
    };
    auto back = present;
    std::erase_if(back, blocks);
    auto has_quorum = has_majority(state_,
                                   {.members = {}, .voters = details.wanted});
    if (back == details.wanted
        || (std::ranges::none_of(details.wanted, blocks)
            && (has_quorum || is_patient)))
      return;
    result_.planned.push_back({x.name, present, back, move_reason::given_up});
  }

  // Each of the three steps returns whether it is done with the group.

  /// Replaces the members that stay broken and those on nodes that are lost or retire, and
  /// adds those that are missing.
  bool repair(const group& x) {
    auto next = x;
    auto reason = move_reason::too_few_members;
    auto has_no_place = false;
    for (auto id : future_nodes(x.listed->members)) {
      if (!is_to_be_left(state_, id) && !is_given_up(x, id))
        continue;
      if (is_to_be_left(state_, id) && reason != move_reason::lost_node)
        reason = is_up(state_, id) ? move_reason::retiring_node
                                   : move_reason::lost_node;
      if (std::erase(next.learners, id) == 0 && !replace(next, id))
        has_no_place = true;
    }
    while (next.voters.size() < x.details->grows_to)
      if (auto to = best_node(x, next.voters, x.details->grows_to))
        next.voters.push_back(to);
      else
        break;
    // All restored groups begin on one node.
    if (x.voters.size() == 1 && next.voters.size() > 1)
      lighten(next, x.voters.front());
    if (awaits_zone(x, next))
      return true;
    if (has_no_place)
      note(*x.listed, problem_kind::no_place,
           "no further node that works runs its version, or it avoids those "
           "for a while; ");
    if (next.voters == x.voters && next.learners == x.learners)
      return has_no_place || !may_move_freely(x);
    return plan(next, reason);
  }

  /// A new node may keep the majority out of one zone. A group that lacks copies waits for
  /// that node only while it is up.
  bool awaits_zone(const group& x, const group& next) {
    if (!unregistered_ || crowding_of(next) <= crowding_of(x)
        || (x.health->copies < x.health->wanted
            && !is_up(state_, unregistered_)))
      return false;
    note(
      *x.listed, problem_kind::no_place,
      fmt::format("it waits until node {} has told its zone, or is retired; ",
                  unregistered_.value));
    return true;
  }

  bool spread(const group& x) {
    auto before = crowding_of(x);
    if (before > 0 && is_automatic(state_.rules))
      for (auto id : fullest_first(x.voters))
        if (auto next = x;
            replace_freely(next, id) && crowding_of(next) < before)
          return plan(next, move_reason::zones);
    return false;
  }

  bool even_out(const group& x) {
    if (state_.rules.rebalance)
      for (auto id : fullest_first(x.voters))
        if (auto next = x; lighten(next, id))
          return plan(next, move_reason::balance);
    return false;
  }

  bool may_move_freely(const group& x) const {
    auto is_well = [](auto& y) { return y.second >= member_state::learns; };
    return !x.details->is_pinned && is_at_rest(x.listed->members)
           && std::ranges::all_of(x.health->members, is_well);
  }

  /// Returns whether a member has been broken, or without its vote, for too long.
  bool is_given_up(const group& x, server_id id) const {
    auto state = x.health->members.at(id);
    auto lags = state == member_state::learns
                && !only_learns(x.listed->members, id);
    return state_.rules.replace_after > timespan{} && x.health->can_heal()
           && state_.avoids(x.listed->id, id) && (is_broken(state) || lags);
  }

  bool is_doubtful(const group_move& x) const {
    return std::ranges::any_of(x.to, [&](server_id id) {
      return doubted_.contains(id) && !has_node(x.from, id);
    });
  }

  /// Replaces a voter if that makes the nodes more even, and the zones no worse.
  bool lighten(group& x, server_id from) {
    auto next = x;
    if (!replace_freely(next, from)
        || load_[next.voters.back()] + 2 > load_[from]
        || crowding_of(next) > crowding_of(x))
      return false;
    x = std::move(next);
    return true;
  }

  /// Replaces a voter by a last one on the best other node, if there is any.
  bool replace(group& x, server_id from) {
    auto others = x.voters;
    if (std::erase(others, from) == 0)
      return false;
    auto to = best_node(x, others, x.voters.size());
    if (to)
      x.voters = with_node(others, to);
    return static_cast<bool>(to);
  }

  /// The same for a move that can wait for a node that is not doubted.
  bool replace_freely(group& x, server_id from) {
    return replace(x, from) && !doubted_.contains(x.voters.back());
  }

  server_id best_node(const group& x, const node_list& others, size_t size) {
    std::tuple<bool, size_t, int64_t, server_id> best{true, SIZE_MAX, 0, {}};
    for (auto& [id, node] : state_.nodes)
      if (!has_node(others, id) && !x.details->members.contains(id)
          && !state_.avoids(x.listed->id, id)
          && can_take(state_, id, *x.details))
        best = std::min(best, {doubted_.contains(id),
                               crowding(state_, with_node(others, id), size),
                               load_[id], id});
    return std::get<server_id>(best);
  }

  size_t crowding_of(const group& x) const {
    return crowding(state_, x.voters, x.voters.size());
  }

  node_list fullest_first(node_list xs) {
    std::ranges::stable_sort(xs, {}, [this](auto id) { return -load_[id]; });
    return xs;
  }

  /// @returns True.
  bool plan(const group& next, move_reason reason) {
    auto& members = next.listed->members;
    auto to = next.voters;
    to.insert(to.end(), next.learners.begin(), next.learners.end());
    std::ranges::sort(to);
    for (auto id : future_nodes(members))
      --load_[id];
    for (auto id : to)
      ++load_[id];
    result_.planned.push_back(
      {next.listed->name, present_nodes(members), std::move(to), reason});
    return true;
  }

  const table& state_;
  /// The members of each node after all moves.
  std::map<server_id, int64_t> load_;
  std::map<std::string, group_health> health_;
  /// The groups that have a problem.
  std::set<std::string> named_;
  /// The nodes that have just failed a group. They are the last choice for all others.
  std::set<server_id> doubted_;
  /// A node that was added, and has not told its zone yet; if possible, one that is up.
  server_id unregistered_;
  std::vector<group> movable_;
  overview result_;
};

/// A new leader has not heard from the nodes yet, so it keeps their health for a while.
node_health health_of(const peer_status& x, node_health before,
                      const options& cfg) {
  if (x.last_ack < cfg.catalog.election_timeout)
    return x.match_index ? node_health::up : before;
  auto limit = cfg.placement.replace_after;
  auto is_lost = limit > timespan{}
                 && (x.last_ack >= limit || before == node_health::lost);
  return is_lost ? node_health::lost : node_health::down;
}

} // namespace

// -- rules of the table -------------------------------------------------------

bool is_up(const table_v2& state, server_id node) {
  return state.node_at(node).contact.health == node_health::up;
}

bool has_majority(const table_v2& state, const configuration& members) {
  return core::is_quorum(members,
                         [&](server_id id) { return is_up(state, id); });
}

bool is_at_rest(const configuration& members) {
  return !core::is_joint(members)
         && std::ranges::none_of(members.members, [](const member& x) {
              return x.promote || x.leave;
            });
}

node_list present_nodes(const configuration& members) {
  node_list result;
  for (auto& x : members.members)
    if (!x.promote || x.returns)
      result.push_back(x.id);
  return result;
}

node_list future_nodes(const configuration& conf) {
  node_list result;
  for (auto& x : conf.members)
    if (!x.leave && !has_node(conf.removed, x.id))
      result.push_back(x.id);
  return result;
}

uint64_t wanted_copies(const table_v2& state, const record& group) {
  auto& conf = group.members;
  // Learners with these marks are voters that have lost their directories.
  auto count = std::ranges::count_if(conf.members, [&](const member& x) {
    return has_node(conf.voters, x.id)
           || (core::is_learner(conf, x.id) && (x.returns || x.leave));
  });
  return std::max(static_cast<uint64_t>(count),
                  state.details_of(group.name).grows_to);
}

uint64_t oldest_needed(const group_details& group) {
  auto result = group.members.empty() ? group.first_version : UINT64_MAX;
  for (auto& [id, x] : group.members)
    result = std::min(result, x.machine.needed);
  return result;
}

bool can_take(const table_v2& state, server_id node,
              const group_details& group) {
  // The group switches to a version that all members run before they report it.
  auto common = UINT64_MAX;
  auto running = group.first_version;
  for (auto& [id, x] : group.members) {
    common = std::min(common, state.node_at(id).profile.newest);
    running = std::max(running, x.machine.running);
  }
  auto& runs = state.node_at(node).profile;
  return is_up(state, node) && !is_to_be_left(state, node)
         && runs.newest >= std::max(running, common)
         && runs.oldest <= oldest_needed(group);
}

std::vector<member> first_members(const table_v2& state,
                                  std::vector<member> candidates) {
  std::erase_if(candidates, [&](auto& x) {
    return !state.nodes.contains(x.id) || is_to_be_left(state, x.id);
  });
  auto size = std::min<size_t>(state.group_size, candidates.size());
  std::vector<member> result;
  node_list chosen;
  while (result.size() < size) {
    auto best = std::ranges::min_element(candidates, {}, [&](const member& x) {
      return std::tuple{!is_up(state, x.id),
                        crowding(state, with_node(chosen, x.id), size),
                        state.load.contains(x.id) ? state.load.at(x.id) : 0};
    });
    chosen.push_back(best->id);
    result.push_back(*best);
    candidates.erase(best);
  }
  return result;
}

// -- the plan -----------------------------------------------------------------

bool answers(const table& state, server_id node) {
  return is_up(state, node)
         || state.node_at(node).contact.health == node_health::cannot_store;
}

overview plan_placement(const table& state) {
  auto result = planner{state}.run();
  result.backup_version = state.backup_version;
  for (auto& [name, x] : state.restoring)
    if (state.awaits_restore(name))
      result.problems.push_back(
        {name, problem_kind::awaits_restore,
         x.is_missing ? "a restore has left it out. Restore or create it, or "
                        "run kvctl catalog resume --without-missing"
                      : "its restore is under way, or was interrupted. If so, "
                        "repeat it, or run kvctl catalog resume"});
  return result;
}

begin_moves next_moves(const table& state, const overview& plan) {
  begin_moves result{state.plans, {}};
  if (plan.is_paused)
    return result;
  // A move that waits for nodes copies nothing, and must not hold up the others.
  size_t busy = 0;
  for (auto& x : plan.moves) {
    auto& group = state.records.at(x.name);
    auto health = judge_group(state, group);
    auto is_stuck = [&](server_id id) {
      return cannot_join(group, health, id);
    };
    if (x.reason != move_reason::requested && health.can_commit
        && std::ranges::none_of(x.to, is_stuck))
      ++busy;
  }
  for (auto& x : plan.planned)
    if (x.reason == move_reason::given_up || busy++ < state.rules.max_moves)
      result.moves.push_back(x);
  return result;
}

std::optional<change> change_for(const table& state, const record& group) {
  auto& wanted = state.details_of(group.name).wanted;
  auto& conf = group.members;
  if (wanted.empty() || core::is_joint(conf) || future_nodes(conf) == wanted)
    return std::nullopt;
  change result{.kind = change_kind::set, .only_at = group.members_at};
  for (auto id : wanted)
    if (auto* known = core::find_member(conf, id))
      result.members.push_back(
        {id, {}, known->leave || !only_learns(conf, id)});
    else
      result.members.push_back({id, state.node_at(id).contact.address});
  return result;
}

std::optional<update_nodes>
news_of_nodes(const table& state, const status& leader, const options& cfg) {
  update_nodes known{{}, state.rules, state.group_size};
  for (auto& [id, x] : state.nodes)
    known.all[id] = x.contact;
  update_nodes result{{}, cfg.placement, cfg.members};
  for (auto& x : leader.members.value->members)
    result.all[x.id] = {x.address};
  for (auto& x : leader.peers)
    if (auto i = result.all.find(x.id); i != result.all.end())
      i->second.health = health_of(
        x, known.all.contains(x.id) ? known.all[x.id].health : node_health::up,
        cfg);
  // A node whose release cannot read the table starts no member.
  for (auto id : leader.machine_version.left_behind)
    if (auto i = result.all.find(id);
        i != result.all.end() && i->second.health != node_health::lost)
      i->second.health = node_health::down;
  for (auto& [id, x] : result.all)
    if (x.health == node_health::up || x.health == node_health::cannot_store)
      x.health = state.disk_problems.contains(id) ? node_health::cannot_store
                                                  : node_health::up;
  return result == known ? std::nullopt : std::optional{result};
}

std::optional<change> change_of_nodes(const overview& plan,
                                      const configuration& nodes) {
  // Voters that are up go last: their removal is refused while the majority needs them.
  auto in_turn = plan.nodes;
  std::stable_partition(in_turn.begin(), in_turn.end(), [&](auto& x) {
    return x.health != node_health::up || !has_node(nodes.voters, x.id);
  });
  for (auto& x : in_turn) {
    auto comes = [&](auto& y) { return has_node(y.to, x.id); };
    if (x.members > 0 || std::ranges::any_of(plan.moves, comes))
      continue;
    if (x.is_retiring)
      return change{change_kind::remove, {{x.id, {}}}};
    if (x.health == node_health::lost && has_node(nodes.voters, x.id)
        && nodes.voters.size() % 2 == 0)
      return change{change_kind::demote, {{x.id, {}}}};
  }
  return std::nullopt;
}

} // namespace caf::raft::in_catalog

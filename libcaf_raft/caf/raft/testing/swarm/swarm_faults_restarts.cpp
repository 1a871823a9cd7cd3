#include "caf/raft/core/membership.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <algorithm>
#include <utility>

// Members that operators stop in order and start again.

namespace caf::raft::testing {

bool swarm_faults::stop_in_order(server_id id, sim_cluster::action then) {
  return sim_.is_up(id)
         && sim_.shut_down(id, std::chrono::seconds(5), std::move(then));
}

/// Stops a member in order, sometimes while it campaigns or has just been
/// elected.
bool swarm_faults::stop_one() {
  auto id = victim();
  auto leader = sim_.leader();
  auto stop = [this, id] {
    return stop_in_order(id, [this, id] { restart_later(id); });
  };
  if (!leader || leader == id || !sim_.is_up(id) || sim_.rng()() % 2 == 0)
    return stop();
  sim_.transfer(leader, group_id{1}, id, std::chrono::seconds(2),
                [](const outcome&) { /* whatever comes of it */ });
  sim_.after(10 + sim_.rng()() % 150, [this, stop] {
    if (!stopped_ && sim_.now() >= calm_until_)
      stop();
  });
  return true;
}

bool swarm_faults::restart_all() {
  auto ids = sim_.ids();
  restart_next({ids.begin(), ids.end()});
  return true;
}

/// Restarts the members one after the other, with a pause after each. A crash
/// meanwhile ends the series.
void swarm_faults::restart_next(std::deque<server_id> left) {
  while (!left.empty() && !sim_.is_up(left.front()))
    left.pop_front();
  if (left.empty() || sim_.now() < calm_until_)
    return;
  auto id = left.front();
  left.pop_front();
  stop_in_order(id, [this, id, left = std::move(left)] {
    start_member(id);
    later([this, left] { restart_next(left); });
  });
}

/// Whether a member may move now. Only one at a time: members find a moved one
/// through those that stay. It must know half of them and where they are, since
/// they do not know its new address.
bool swarm_faults::can_move(server_id id) const {
  auto groups = sim_.groups();
  return std::all_of(groups.begin(), groups.end(), [&](group_id group) {
    auto newest = newest_members(sim_.disk(id), group);
    if (!newest.value || !has_present_addresses(*newest.value))
      return false;
    auto is_known = [&](const member& x) {
      return x.id != id && damaged_.count(x.id) == 0
             && core::find_member(*newest.value, x.id) != nullptr;
    };
    auto confs = acting(group);
    return std::all_of(confs.begin(), confs.end(), [&](auto& conf) {
      auto& xs = conf->members;
      auto known = std::count_if(xs.begin(), xs.end(), is_known);
      return core::find_member(*conf, id) != nullptr
             && has_present_addresses(*conf)
             && 2 * static_cast<size_t>(known) >= xs.size();
    });
  });
}

/// Stops a member and moves it to another address.
bool swarm_faults::move() {
  auto id = victim();
  if (!can_move(id))
    return false;
  return stop_in_order(id, [this, id] {
    // Another member may have moved while this one was shutting down.
    if (can_move(id)) {
      sim_.move(id);
      announce_address(id);
    }
    restart_later(id);
  });
}

/// Tells the cluster where a member has moved, as an operator may. Otherwise it
/// tells the others itself when it starts.
void swarm_faults::announce_address(server_id id) {
  auto told = somebodys_members();
  if (told && sim_.rng()() % 2 == 0)
    request(told->first, change{.kind = change_kind::address,
                                .members = {{id, sim_.present_address(id)}}});
}

/// Replaces the certificate of a member, or restarts it with another mode of
/// TLS. Any mixture of two modes works, except of `off` and `required`.
bool swarm_faults::change_tls() {
  auto usual = sim_.usual_tls();
  auto id = victim();
  if (usual == tls_mode::off || !sim_.is_up(id))
    return false;
  if (sim_.rng()() % 2 == 0) {
    sim_.replace_certificate(id, id);
    return true;
  }
  auto other = usual == tls_mode::required ? tls_mode::optional : tls_mode::off;
  auto next = sim_.rng()() % 2 == 0 ? usual : other;
  return stop_in_order(id, [this, id, next] {
    sim_.set_tls(id, next);
    restart_later(id);
  });
}

/// Stops one of several groups of a member. Only a restart of the whole member
/// starts it again.
bool swarm_faults::stop_one_group() {
  auto id = victim();
  auto& groups = sim_.groups();
  auto group = groups[sim_.rng()() % groups.size()];
  if (groups.size() < 2 || !sim_.is_up(id) || sim_.is_shutting_down(id)
      || sim_.has_ended(id, group))
    return false;
  sim_.stop(id, group, std::chrono::seconds(5),
            [] { /* the other groups go on */ });
  later([this, id] {
    if (sim_.is_shutting_down(id))
      stop_in_order(id, [this, id] { start_member(id); });
  });
  return true;
}

/// Restarts a member with other settings, which it keeps until the next such
/// fault.
bool swarm_faults::change_settings() {
  auto id = victim();
  return stop_in_order(id, [this, id] {
    sim_.set_settings(id,
                      draw_other_settings(sim_.rng(), sim_.usual_settings()));
    restart_later(id);
  });
}

} // namespace caf::raft::testing

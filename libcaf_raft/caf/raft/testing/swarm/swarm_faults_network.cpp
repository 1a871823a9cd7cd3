#include "caf/raft/testing/sim/sim_stranger.hpp"
#include "caf/raft/testing/swarm/swarm_plan_special.hpp"
#include "caf/raft/testing/swarm_faults.hpp"

#include <utility>

namespace caf::raft::testing {

/// Keeps a member away that the others can do without. It is down, suspended or
/// cut off.
void swarm_faults::keep_one_away() {
  auto id = victim();
  if (sim_.rng()() % 2 == 0 || !sim_.is_up(id) || !can_cut_off(id))
    return;
  cut_off_ = id;
  auto how = sim_.rng()() % 8;
  if (how == 0)
    return sim_.crash(id, crash_kind::process);
  // The work of a suspended leader may overlap with that of the next one.
  if (how == 1 && has(plan_, fault_kind::pause))
    return sim_.pause(id);
  auto only_hears = how == 2;
  // A member that hears nobody leads for ever without check-quorum, and disturbs
  // elections without pre-votes.
  auto& cfg = sim_.settings_of(id);
  auto only_speaks = how == 3 && cfg.check_quorum && cfg.pre_vote;
  for (auto other : sim_.ids()) {
    if (other != id && !only_speaks)
      sim_.network().cut(id, other);
    if (other != id && !only_hears)
      sim_.network().cut(other, id);
  }
}

bool swarm_faults::cut(links cuts) {
  auto any_was_whole = false;
  for (auto& [from, to] : cuts)
    if (from != to) {
      any_was_whole |= !sim_.network().is_cut(from, to);
      sim_.network().cut(from, to);
    }
  later([this, cuts = std::move(cuts)] {
    for (auto& [from, to] : cuts)
      if (from != cut_off_ && to != cut_off_)
        sim_.network().mend(from, to);
  });
  return any_was_whole;
}

bool swarm_faults::isolate() {
  auto id = victim();
  auto how = sim_.rng()() % 4;
  links cuts;
  for (auto other : sim_.ids()) {
    if (how != 0)
      cuts.emplace_back(id, other);
    if (how != 1)
      cuts.emplace_back(other, id);
  }
  return cut(std::move(cuts));
}

bool swarm_faults::cut_one_way() {
  auto from = victim();
  return cut({{from, any()}});
}

bool swarm_faults::cut_both_ways() {
  auto x = victim();
  auto y = any();
  return cut({{x, y}, {y, x}});
}

bool swarm_faults::split() {
  auto parts = two_parts();
  links cuts;
  for (auto x : parts[0])
    for (auto y : parts[1]) {
      cuts.emplace_back(x, y);
      cuts.emplace_back(y, x);
    }
  return cut(std::move(cuts));
}

bool swarm_faults::bridge() {
  auto between = victim();
  auto parts = two_parts();
  links cuts;
  for (auto x : parts[0])
    for (auto y : parts[1])
      if (x != between && y != between) {
        cuts.emplace_back(x, y);
        cuts.emplace_back(y, x);
      }
  return cut(std::move(cuts));
}

bool swarm_faults::slow_link() {
  auto from = victim();
  auto to = any();
  sim_.network().slow_down(from, to, draw(std::chrono::seconds(1)));
  later(
    [this, from, to] { sim_.network().slow_down(from, to, plan_.distance); });
  return from != to;
}

bool swarm_faults::break_connection() {
  auto x = victim();
  auto y = any();
  if (sim_.rng()() % 2 == 0)
    sim_.network().break_newest(x, y);
  else
    sim_.network().break_connections(x, y);
  return x != y;
}

bool swarm_faults::abandon() {
  auto from = victim();
  auto to = any();
  sim_.network().abandon_connections(from, to, draw(plan_.longest));
  return from != to;
}

bool swarm_faults::garble() {
  auto from = victim();
  auto to = any();
  sim_.network().garble(from, to);
  return from != to;
}

/// Sends a stranger to a bootstrapped member. One that is not bootstrapped yet
/// may rightly join the cluster of whoever contacts it.
bool swarm_faults::visit() {
  auto id = victim();
  if (!sim_.is_up(id) || !sim_.disk(id).cluster())
    return false;
  visit_as_stranger(sim_.network(), sim_.rng(), sim_.present_address(id), id);
  return true;
}

} // namespace caf::raft::testing

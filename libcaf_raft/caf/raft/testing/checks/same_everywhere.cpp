#include "caf/raft/testing/same_everywhere.hpp"

#include <fmt/format.h>

#include <map>
#include <memory>

namespace caf::raft::testing {

namespace {

/// Runs the simulation a little further: it throws, and adds the seed to the
/// text.
[[noreturn]] void end_run(sim_cluster& sim) {
  sim.run_for(std::chrono::milliseconds(1));
  throw invariant_violated(*sim.rules().violation());
}

[[noreturn]] void complain(sim_cluster& sim, const std::string& text) {
  sim.rules().complain(text);
  end_run(sim);
}

using member_answers = std::map<server_id, bytes>;

member_answers ask_each(sim_cluster& sim, group_id group, const bytes& query,
                        const std::vector<server_id>& members, timespan limit) {
  // Shared, since answers may arrive after the time limit.
  auto found = std::make_shared<member_answers>();
  auto errors = std::make_shared<std::map<server_id, std::string>>();
  for (auto id : members) {
    if (!sim.is_up(id))
      complain(sim, fmt::format("member {} is down", id.value));
    sim.submit(id, group, request_kind::query, query, limit,
               [found, errors, id](const outcome& x) {
                 if (x.code == errc::none)
                   found->emplace(id, x.answer);
                 else
                   errors->emplace(id, fmt::format(": {} {}", to_string(x.code),
                                                   x.text));
               });
  }
  sim.run_until([&] { return found->size() == members.size(); }, limit);
  for (auto id : members)
    if (!found->contains(id))
      complain(sim, fmt::format("member {} does not answer{}", id.value,
                                (*errors)[id]));
  return *found;
}

} // namespace

bytes same_everywhere(sim_cluster& sim, group_id group, const bytes& query,
                      const std::vector<server_id>& members, timespan limit) {
  constexpr auto max_attempts = 100;
  if (members.empty())
    complain(sim, "there is no member to compare");
  member_answers found;
  // A timer may fire between the answers of two members.
  auto is_at_rest = false;
  for (auto i = 0; i < max_attempts && !is_at_rest; ++i) {
    auto before = sim.rules().committed_entries(group);
    found = ask_each(sim, group, query, members, limit);
    is_at_rest = sim.rules().committed_entries(group) == before;
  }
  for (auto& [id, answer] : found)
    if (auto& first = *found.begin(); is_at_rest && answer != first.second) {
      sim.rules().on_difference(group, query, first.first, first.second, id,
                                answer);
      end_run(sim);
    }
  for (auto id : members)
    sim.rules().compare_states(group, members.front(), id);
  if (sim.rules().violation())
    end_run(sim);
  return found.begin()->second;
}

} // namespace caf::raft::testing

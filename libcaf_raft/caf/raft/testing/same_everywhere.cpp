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

} // namespace

bytes same_everywhere(sim_cluster& sim, group_id group, const bytes& query,
                      const std::vector<server_id>& members, timespan limit) {
  using answers = std::map<server_id, bytes>;
  // Shared, since answers may arrive after the time limit.
  auto found = std::make_shared<answers>();
  for (auto id : members) {
    if (!sim.is_up(id))
      complain(sim, fmt::format("member {} is down", id.value));
    sim.submit(id, group, request_kind::query, query, limit,
               [found, id](const outcome& x) {
                 if (x.code == errc::none)
                   found->emplace(id, x.answer);
               });
  }
  sim.run_until([&] { return found->size() == members.size(); }, limit);
  for (auto id : members) {
    auto i = found->find(id);
    if (i == found->end())
      complain(sim, fmt::format("member {} does not answer", id.value));
    auto& [first, answer] = *found->begin();
    if (i->second != answer) {
      sim.rules().on_difference(group, query, first, answer, id, i->second);
      end_run(sim);
    }
  }
  for (auto id : members)
    sim.rules().compare_states(group, members.front(), id);
  if (sim.rules().violation())
    end_run(sim);
  return found->empty() ? bytes{} : found->begin()->second;
}

} // namespace caf::raft::testing

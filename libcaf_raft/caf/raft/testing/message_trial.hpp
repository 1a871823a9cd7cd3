#pragma once

#include "caf/raft/testing/machine_trial.hpp"
#include "caf/raft/testing/sim_catalog.hpp"

namespace caf::raft::testing {

/// The answers of all groups to a query, by their names, when no message is under way.
template <class Answer>
struct message_trial {
  /// After the faults.
  std::map<std::string, Answer> answers{};
  /// After the restore of a backup that was taken during the faults, and further commands.
  std::map<std::string, Answer> restored{};
};

/// The part of `try_messages` that knows no types.
struct message_trial_plan {
  uint64_t seed = 1;
  std::vector<std::string> groups;
  /// The nodes begin with the first program, and are updated to the last one.
  std::vector<catalog_program> programs;
  /// Begins a command for a group at a node.
  std::function<void(sim_catalog&, server_id, const std::string&)> send{};
  /// Reads the state of a group.
  std::function<void(sim_catalog&, const std::string&, bool is_restored)>
    read{};
  /// The encoded query with which the members of each group are compared.
  bytes query{};
  machine_probe probe{};
  machine_text text{};
};

void run_message_trial(const message_trial_plan& plan);

namespace detail {

template <class Machine>
in_actor::task<> submit_to_group(scheduled_actor* self,
                                 in_catalog::handle_of<Machine> catalog,
                                 in_catalog::open which, bytes command) {
  auto group = co_await in_actor::request(catalog, which);
  if (group)
    post(self, *group, submit{.payload = std::move(command)});
}

} // namespace detail

/// Runs these groups in a catalog of five simulated nodes, and sends them commands while
/// nodes fail and groups move. A backup is taken meanwhile, and restored afterwards.
/// @tparam Former The nodes begin with this version of the machine, and are updated.
/// @param next Takes the name of a group. Returns its next command, or a `std::variant`.
/// @throws std::runtime_error if an invariant is violated, if messages are not delivered,
///         or if the restore leaves any in doubt.
template <class Machine, class Former = Machine, class Next, class Query>
auto try_messages(uint64_t seed, const std::vector<std::string>& groups,
                  Next next, const Query& query) {
  message_trial<raft::detail::query_answer<Machine, Query>> result;
  message_trial_plan plan{
    seed, groups, {program_of<Former>(), program_of<Machine>()}};
  // The clients have the new program from the start.
  plan.programs[0].types.typed_handle = plan.programs[1].types.typed_handle;
  plan.send = [&](sim_catalog& all, server_id at, const std::string& name) {
    auto command = detail::encode_next<Machine>(next(name));
    all.spawn<Machine>(at, [=](scheduled_actor* self, const auto& catalog) {
      return detail::submit_to_group<Machine>(self, catalog, {name}, command);
    });
  };
  plan.read = [&](sim_catalog& all, const std::string& name, bool is_restored) {
    auto& to = is_restored ? result.restored : result.answers;
    to[name] = *all.ask_group<Machine>(server_id{1}, name, query);
  };
  plan.query = typed_machine<Machine>::encode_query(query);
  plan.probe = probe_of_machine<Machine>();
  plan.text = text_of_machine<Machine>();
  run_message_trial(plan);
  return result;
}

} // namespace caf::raft::testing

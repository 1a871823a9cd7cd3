#include "caf/raft/testing/machine_probe.hpp"

#include "caf/raft/detail/query_guard.hpp"
#include "caf/raft/server/applier_actor.hpp"
#include "caf/raft/testing/sim/machine_clock.hpp"

#include <algorithm>

namespace caf::raft::testing {

namespace {

/// The circumstances under which a state machine gets its commands.
struct experiment {
  uint64_t clock_seed = 1;
  bool reorders = false;
  /// Run between the commands, without a look at their answers.
  const bytes* extra_query = nullptr;
  /// Whether all queries are run now and then. If not, only at the end.
  bool asks_often = true;
};

/// Lets the messages of a state machine count as its answers.
struct noted_outbox : in_machine::outbox_port {
  void send(const in_machine::group_address&,
            in_machine::outgoing_message x) override {
    answers.push_back(std::move(x.command));
  }

  size_t backlog(const in_machine::group_address&) const override {
    return 0;
  }

  bool is_full(const in_machine::group_address&) const override {
    return false;
  }

  std::vector<bytes> answers;
};

class laboratory {
public:
  laboratory(const std::function<std::unique_ptr<state_machine>()>& make,
             const machine_probe& probe, const machine_input& input)
    : make_(make),
      probe_(probe),
      input_(input) {
    // nop
  }

  /// Returns all answers of a new state machine, and its last state.
  std::vector<bytes> run(const experiment& how) const {
    constexpr size_t commands_between_queries = 7;
    machine_clock clock{how.clock_seed};
    machine_clock::scope shown{clock};
    noted_outbox outbox;
    auto machine = make_();
    machine->attach_outbox(outbox);
    // It has loaded the disk of a member.
    if (machine->applied_index())
      return {};
    auto& result = outbox.answers;
    auto note = [&](auto call) {
      if (auto why = thrown_by([&] { result.push_back(call()); }))
        result.push_back(to_bytes(*why));
    };
    auto ask_all = [&] {
      for (auto& query : input_.queries)
        note([&] { return machine->query(query); });
    };
    size_t count = 0;
    for (auto& [index, command] : input_.commands) {
      auto& x = command;
      if (how.extra_query != nullptr)
        thrown_by([&] { machine->query(*how.extra_query); });
      note([&] { return machine->apply_entry(x.entry, x.content); });
      if (how.reorders)
        probe_.reorder(*machine);
      if (how.asks_often && ++count % commands_between_queries == 0)
        ask_all();
    }
    note([&] { return state_of(*machine).value_or(bytes{}); });
    ask_all();
    return result;
  }

private:
  const std::function<std::unique_ptr<state_machine>()>& make_;
  const machine_probe& probe_;
  const machine_input& input_;
};

} // namespace

std::optional<bytes> state_of(state_machine& machine) {
  std::optional<bytes> result;
  // As for a snapshot, a failure does not end the member.
  thrown_by([&] {
    if (auto view = machine.view())
      result = raft::detail::read_all(*view);
  });
  return result;
}

void machine_input::add_query(bytes_view query) {
  constexpr auto most_of_a_type = 3;
  auto type_of = [](bytes_view x) { return as_text(x).substr(0, 1); };
  auto count = 0;
  for (auto& x : queries) {
    if (as_text(x) == as_text(query))
      return;
    count += type_of(x) == type_of(query) ? 1 : 0;
  }
  if (count < most_of_a_type)
    queries.emplace_back(query.begin(), query.end());
}

machine_flaw
find_flaw(const std::function<std::unique_ptr<state_machine>()>& make,
          const machine_probe& probe, const machine_input& input) {
  using enum machine_flaw::kind_t;
  // A random number may give the same result a few times.
  constexpr uint64_t repetitions = 8;
  laboratory lab{make, probe, input};
  auto usual = lab.run({});
  for (uint64_t i = 1; i <= repetitions; ++i)
    if (lab.run({}) != usual)
      return {random};
  for (uint64_t i = 1; i <= repetitions; ++i)
    if (lab.run({.clock_seed = 2 * i + 1}) != usual)
      return {clock};
  auto unasked = lab.run({.asks_often = false});
  for (auto& x : input.queries)
    if (lab.run({.extra_query = &x, .asks_often = false}) != unasked)
      return {query, x};
  if (probe.reorder && lab.run({.reorders = true}) != usual)
    return {hash_order};
  return {};
}

} // namespace caf::raft::testing

#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/typed_machine.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <type_traits>
#include <variant>
#include <vector>

// Looks into the state machine of an application, and finds out by experiments
// why it behaves differently on different members.

namespace caf::raft::testing {

/// What the simulation can do with the state machine of an application.
struct machine_probe {
  /// Whether states are compared: before and after each query, and between
  /// members by `same_everywhere`. Each query then saves the state twice.
  bool compares_states = false;
  /// Further queries that a trial runs.
  std::vector<bytes> queries{};
  /// Changes the order of all hash tables in the state. Null if they cannot be
  /// reached.
  std::function<void(state_machine&)> reorder{};
};

/// A query with the states before and after it, if they could be read.
struct observed_query {
  bytes_view query;
  std::optional<bytes> before;
  std::optional<bytes> after;
};

/// Returns the bytes of a snapshot; `nullopt` if the machine has none.
std::optional<bytes> state_of(state_machine& machine);

/// What the state machines of a group were given.
struct machine_input {
  struct command {
    entry_info entry;
    bytes content;
  };

  std::map<index_t, command> commands;
  /// Some different queries of each type.
  std::vector<bytes> queries;

  void add_query(bytes_view query);
};

/// Why the same commands lead to different results.
struct machine_flaw {
  enum class kind_t : uint8_t { unknown, random, clock, query, hash_order };

  kind_t kind = kind_t::unknown;
  /// The query that changes the state.
  bytes query{};
};

/// Gives the same input to new state machines, each time with one circumstance
/// changed, and returns the first one that changes their answers or states.
machine_flaw
find_flaw(const std::function<std::unique_ptr<state_machine>()>& make,
          const machine_probe& probe, const machine_input& input);

namespace detail {

template <class Machine, class... Qs>
std::vector<bytes> default_queries(raft::list<Qs...>) {
  std::vector<bytes> result;
  [[maybe_unused]] auto add = [&](const auto& query) {
    try {
      result.push_back(typed_machine<Machine>::encode_query(query));
    } catch (...) {
      // Its codec takes only valid queries.
    }
  };
  (add(Qs()), ...);
  return result;
}

} // namespace detail

template <class Machine>
machine_probe probe_of_machine() {
  using machine = typed_machine<Machine>;
  machine_probe result;
  result.compares_states = true;
  result.queries
    = detail::default_queries<Machine>(typename machine::queries{});
  if constexpr (raft::detail::fit<Machine>::compiles
                && has_state_fields<
                  Machine> && !has_save<Machine> && !has_view<Machine>)
    result.reorder = [](state_machine& x) {
      if (auto* typed = dynamic_cast<machine*>(&x))
        field_writer::reorder_tables(typed->machine());
    };
  return result;
}

} // namespace caf::raft::testing

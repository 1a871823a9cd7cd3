#pragma once

#include "caf/raft/testing/sim_cluster.hpp"
#include "caf/raft/typed_machine.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <type_traits>
#include <utility>
#include <variant>

namespace caf::raft::testing {

/// What the clients of a state machine know after a trial.
template <class Answer>
struct machine_trial {
  /// The number of faults.
  size_t faults = 0;
  /// The number of commands that were done, and of those that may have been
  /// done. All others were not done.
  int64_t done = 0;
  int64_t unknown = 0;
  /// The answer to the last query, the same at every member.
  Answer answer{};
};

/// Sends commands to all members of a simulated cluster for 20 seconds, while
/// faults of all kinds happen that leave a majority of the disks intact. Then
/// the cluster recovers and answers a query. All members also get that query once
/// a second, and single members those of `cluster_settings::probe`.
/// @param next Returns the next encoded command.
/// @param answered If set, called with each command that was done, and with its
///                 answer.
/// @throws invariant_violated if an invariant is violated, if a query changes
///         the state, or if the answers or the states of members differ.
machine_trial<bytes>
try_commands(const cluster_settings& cfg, const std::function<bytes()>& next,
             const bytes& query,
             const std::function<void(const bytes&, const bytes&)>& answered
             = nullptr);

namespace detail {

template <class Machine, class C>
bytes encode_next(const C& command) {
  return typed_machine<Machine>::encode_command(command);
}

template <class Machine, class... Cs>
requires(!typed_machine<Machine>::commands::template has<std::variant<Cs...>>)
  bytes encode_next(const std::variant<Cs...>& command) {
  return std::visit([](auto& x) { return encode_next<Machine>(x); }, command);
}

/// Whether a function takes a command and its answer.
template <class F, class Machine, class C>
concept hears = std::is_invocable_v<
  F&, const C&,
  const typename typed_machine<Machine>::template applied_type<C>&>;

template <class F, class Machine, class... Cs>
constexpr bool hears_one_of(raft::list<Cs...>) {
  return sizeof...(Cs) == 0 || (hears<F, Machine, Cs> || ...);
}

} // namespace detail

/// As above, for a typed state machine on five members.
/// @param next Returns the next command, or a `std::variant` of commands.
/// @param answered Called with each command that was done and with its answer,
///                 if it takes them: `[&](const add&, int64_t sum) { ... }`
///                 gets only additions.
template <class Machine, class Next, class Query, class F>
auto try_machine(uint64_t seed, Next next, const Query& query, F answered) {
  using machine = typed_machine<Machine>;
  using answer_type = typename machine::template answer_type<Query>;
  static_assert(detail::hears_one_of<F, Machine>(typename machine::commands{}),
                "this function takes none of the commands with its answer");
  cluster_settings cfg;
  cfg.members = 5;
  cfg.seed = seed;
  cfg.use<Machine>();
  auto found = try_commands(
    cfg, [&next] { return detail::encode_next<Machine>(next()); },
    machine::encode_query(query),
    [&](const bytes& command, const bytes& x) {
      machine::visit_command(command, [&]<class C>(const C& done) {
        if constexpr (detail::hears<F, Machine, C>) {
          typename machine::template applied_type<C> answer{};
          codec<decltype(answer)>::decode(x, answer);
          answered(done, std::as_const(answer));
        }
      });
    });
  machine_trial<answer_type> result{found.faults, found.done, found.unknown};
  codec<answer_type>::decode(found.answer, result.answer);
  return result;
}

template <class Machine, class Next, class Query>
auto try_machine(uint64_t seed, Next next, const Query& query) {
  return try_machine<Machine>(seed, std::move(next), query,
                              [](const auto&, const auto&) { /* nop */ });
}

} // namespace caf::raft::testing

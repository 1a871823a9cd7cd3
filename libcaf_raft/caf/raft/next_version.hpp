#pragma once

#include "caf/raft/detail/machine_rules.hpp"

namespace caf::raft::detail {

template <class... Ts, class... Us>
list<Ts..., Us...> appended(list<Ts...>, list<Us...>);

template <class Machine, class Previous>
concept inherits_fields
  = std::same_as<decltype(std::declval<Machine&>().inherited()),
                 Previous&> && has_state_fields<Previous>;

} // namespace caf::raft::detail

namespace caf::raft::in_machine {

/// The base of a version that states only what differs from the one before it
/// (docs/library/versions.md):
///
///     struct counter : in_machine::next_version<counter_v1, list<reset>> {
///       using counter_v1::apply;
///       int64_t apply(index_t, const reset&);
///     };
///
/// @tparam Commands, Queries Those that are new.
template <class Previous, class Commands = list<>, class Queries = list<>>
struct next_version : Previous {
  using version
    = in_machine::version<detail::version_of<Previous>::number + 1, Previous>;
  using commands
    = decltype(detail::appended(typename Previous::commands{}, Commands{}));
  using queries
    = decltype(detail::appended(typename Previous::queries{}, Queries{}));

  /// The previous version gets the same settings as this one.
  Previous make_previous() const
    requires(std::copyable<Previous> && !detail::has_own_disk<Previous>) {
    return *this;
  }

  /// Takes over the state. A machine with a disk of its own needs its own `upgrade`.
  void upgrade(const entry_info&,
               Previous& old) requires(!detail::has_own_disk<Previous>) {
    inherited() = std::move(old);
  }

  /// The state of the previous version, for `fields`.
  Previous& inherited() {
    return *this;
  }

  /// For a version without `fields` of its own, which must not fall back on those of
  /// its base: they would leave its new members out of snapshots.
  template <class Archive, class Machine>
  requires detail::inherits_fields<Machine, Previous> && std::derived_from<
    Machine, next_version>
  friend void fields(Archive& ar, Machine& x) {
    static_assert(std::is_aggregate_v<Machine> //
                    && detail::count_members<Machine>() == 1,
                  "a next_version with members or constructors lists its state "
                  "in a friend `fields`: ar(x.inherited(), x.new_member)");
    ar(x.inherited());
  }
};

} // namespace caf::raft::in_machine

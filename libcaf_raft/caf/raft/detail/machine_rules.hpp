#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/fields.hpp"
#include "caf/raft/list.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/types.hpp"

#include <concepts>
#include <cstddef>
#include <cstdlib>
#include <memory>
#include <type_traits>
#include <utility>

// The requirements of typed_machine.hpp for the class of an application.

namespace caf::raft {

namespace detail {

template <class T>
concept has_own_fields
  = has_fields<field_writer, T> && has_fields<field_reader, T>;

template <class T>
concept declares_plain_state = plain_struct<T> && requires {
  requires T::snapshots;
};

} // namespace detail

/// How a typed machine has snapshots. A machine without any of these has none,
/// and declares `static constexpr bool snapshots = false`.
/// @{

/// For small states: `bytes save() const` and `void load(bytes_view)` handle
/// the whole state at once. If the bytes do not come from `save`, `load` throws
/// and leaves the machine unchanged.
template <class T>
concept has_save = requires(T& x) {
  x.save();
};

template <class T>
concept has_load = requires(T& x, bytes_view from) {
  x.load(from);
};

/// For large states, which are read and written in pieces (state_machine.hpp).
template <class T>
concept has_view = requires(T& x) {
  { x.view() } -> std::convertible_to<std::unique_ptr<state_view>>;
};

template <class T>
concept has_loader = requires(T& x) {
  { x.loader() } -> std::convertible_to<std::unique_ptr<state_loader>>;
};

/// A machine whose whole state is listed by its own `fields`, a friend
/// function; or a plain struct that declares `static constexpr bool snapshots =
/// true`: all its members are the state.
template <class T>
concept has_state_fields = std::copyable<T> &&(
  detail::has_own_fields<T> || detail::declares_plain_state<T>);

/// @}

namespace detail {

// -- commands and queries -----------------------------------------------------

template <class Machine, class C>
concept applies_at_index = requires(Machine& machine, const C& x) {
  machine.apply(index_t{}, x);
};

template <class Machine, class C>
concept applies
  = applies_at_index<Machine, C> || requires(Machine& machine, const C& x) {
  machine.apply(entry_info{}, x);
};

/// Applies a command with as much information as the machine asks for.
template <class Machine, class C>
decltype(auto)
apply_to(Machine& machine, const entry_info& entry, const C& command) {
  if constexpr (applies_at_index<Machine, C>)
    return machine.apply(entry.index, command);
  else
    return machine.apply(entry, command);
}

template <class Machine, class C>
using command_answer = std::decay_t<decltype(detail::apply_to(
  std::declval<Machine&>(), entry_info{}, std::declval<const C&>()))>;

template <class Machine, class Q>
concept queries = requires(Machine& machine, const Q& x) {
  machine.query(x);
};

/// A struct, since a machine without queries has no function `query`.
template <class Machine, class Q>
struct query_answer_of : std::decay<decltype(std::declval<Machine&>().query(
                           std::declval<const Q&>()))> {};

template <class Machine, class Q>
using query_answer = typename query_answer_of<Machine, Q>::type;

/// A query that has a function that is const.
template <class Machine, class Q>
concept queries_constantly
  = queries<const Machine, Q> && queries<Machine, Q> && std::same_as<
    query_answer<const Machine, Q>, query_answer<Machine, Q>>;

template <class Machine, class C>
concept applies_silently
  = applies<Machine, C> && std::is_void_v<command_answer<Machine, C>>;

template <class Machine, class Q>
concept queries_silently
  = queries<Machine, Q> && std::is_void_v<query_answer<Machine, Q>>;

template <class Machine>
concept has_lists = requires {
  typename Machine::commands;
  typename Machine::queries;
};

/// Stands in for a class without lists, or one that breaks other rules.
struct no_lists {
  using commands = list<>;
  using queries = list<>;
};

template <class Machine>
using lists_of = std::conditional_t<has_lists<Machine>, Machine, no_lists>;

// -- versions -----------------------------------------------------------------

template <class Machine>
struct version_of : in_machine::version<1> {};

/// A class may have a type `version` for other purposes.
template <class T>
concept is_version
  = std::same_as<T, in_machine::version<T::number, typename T::previous>>;

template <class Machine>
requires is_version<typename Machine::version>
struct version_of<Machine> : Machine::version {
};

template <class Machine>
using previous_of = typename version_of<Machine>::previous;

template <class Machine>
concept has_previous = !std::is_void_v<previous_of<Machine>>;

template <class Machine, class Previous = previous_of<Machine>>
concept upgrades = requires(Machine& x, Previous& old) {
  x.upgrade(entry_info{}, old);
};

/// Requests are stored by their places, so a version can only add some.
template <class Machine, class Previous = previous_of<Machine>>
concept continues
  = (version_of<Machine>::number == version_of<Previous>::number + 1)
    && (Machine::commands::size >= Previous::commands::size)
    && (Machine::queries::size >= Previous::queries::size);

// -- snapshots ----------------------------------------------------------------

struct snapshot_names {
  int save;
  int load;
  int view;
  int loader;
};

/// A member that both bases have is ambiguous, whatever it is. This also finds
/// private members.
template <class T>
struct with_names : T, snapshot_names {};

template <class T>
concept can_be_a_base = std::is_class_v<T> && !std::is_final_v<T>;

template <class T>
concept names_save_and_load = can_be_a_base<T> && !requires {
  &with_names<T>::save;
}
&&!requires {
  &with_names<T>::load;
};

template <class T>
concept names_view_and_loader = can_be_a_base<T> && !requires {
  &with_names<T>::view;
}
&&!requires {
  &with_names<T>::loader;
};

template <class T>
concept has_constant_save = requires(const T& x) {
  { x.save() } -> std::convertible_to<bytes>;
};

template <class T>
concept has_member_fields = requires(T& x, field_writer& out) {
  x.fields(out);
}
|| requires(T& x, field_writer& out) {
  T::fields(out, x);
};

template <class T>
concept has_snapshots = has_save<T> || has_view<T> || has_state_fields<T>;

/// A machine whose log grows for ever, and that does not declare this as
/// intended.
template <class T>
concept grows_silently = !has_snapshots<T> && !requires {
  requires !T::snapshots;
};

/// A machine that keeps its state on a disk of its own. Its save and load may
/// have other purposes.
template <class T>
concept has_own_disk = requires(T& x) {
  x.applied_index();
};

template <class T>
concept is_durable_by_itself = has_own_disk<T> && requires(T& x) {
  requires std::is_same_v<std::remove_cvref_t<decltype(x.make_durable())>,
                          index_t>;
};

/// Whether that holds for a machine and for all of its previous versions.
template <class Machine>
constexpr bool has_durable_versions() {
  if constexpr (has_previous<Machine>)
    return is_durable_by_itself<
             Machine> && has_durable_versions<previous_of<Machine>>();
  else
    return is_durable_by_itself<Machine>;
}

template <class Function, class Class>
std::type_identity<Class> class_of(Function Class::*);

template <class Machine, auto Function>
concept inherits
  = !std::same_as<typename decltype(detail::class_of(Function))::type, Machine>;

/// A concept of its own: in a nested requirement, clang 14 needs both functions to exist.
template <class T>
concept inherits_snapshots = inherits<T, &T::save> || inherits<T, &T::view>;

/// A `next_version` with new members, of which the snapshots of its base know nothing.
template <class T>
concept saves_only_its_base = requires(T& x) {
  { x.inherited() } -> std::same_as<previous_of<T>&>;
  requires inherits_snapshots<T>;
  requires !std::is_aggregate_v<T> || count_members<T>() > 1;
};

/// Tells which of the `machine_rules` a class meets.
template <class Machine, class Commands = typename lists_of<Machine>::commands,
          class Queries = typename lists_of<Machine>::queries>
struct fit;

template <class Machine, class... Cs, class... Qs>
struct fit<Machine, list<Cs...>, list<Qs...>> {
  static constexpr auto longest_list = std::max(sizeof...(Cs), sizeof...(Qs));
  /// The machine asks for the time of its commands.
  static constexpr bool uses_time = (!applies_at_index<Machine, Cs> || ...)
                                    || requires {
    requires has_previous<Machine>;
    requires fit<previous_of<Machine>>::uses_time;
  };
  static constexpr bool follows_previous
    = !has_previous<Machine> || (upgrades<Machine> && continues<Machine>);
  static constexpr bool all_applied = (applies<Machine, Cs> && ...);
  static constexpr bool all_queried = (queries<Machine, Qs> && ...);
  static constexpr bool all_constant = (queries_constantly<Machine, Qs> && ...);
  static constexpr bool all_answered
    = (!applies_silently<Machine, Cs> && ...)
      && (!queries_silently<Machine, Qs> && ...);
  static constexpr bool all_constructible
    = (std::default_initializable<Cs> && ...)
      && (std::default_initializable<Qs> && ...);
  static constexpr bool can_be_called = has_lists<Machine> && all_applied
                                        && all_queried && all_answered
                                        && all_constructible;
  static constexpr bool has_listed_state
    = has_fields<field_writer, Machine> || declares_plain_state<Machine>;
  static constexpr bool copies_itself = !can_be_called || !has_listed_state
                                        || has_snapshots<Machine>;
  static constexpr bool saves_and_loads
    = has_save<Machine> == has_load<Machine>;
  static constexpr bool views_and_loads
    = has_view<Machine> == has_loader<Machine>;
  static constexpr bool saves_constantly
    = has_save<Machine> == has_constant_save<Machine>;
  static constexpr bool means_snapshots
    = !has_snapshots<Machine> && !has_own_disk<Machine>;

  /// If false, `typed_machine` is an empty class, so that the compiler reports
  /// only one error.
  static constexpr bool compiles = can_be_called && copies_itself
                                   && saves_and_loads && views_and_loads
                                   && saves_constantly && follows_previous;
};

/// Creates a state machine that needs no arguments.
template <class Machine>
Machine make_default() {
  static_assert(std::default_initializable<Machine>,
                "a state machine needs a public default constructor, or give "
                "spawn_group a function that returns the state machine");
  if constexpr (std::default_initializable<Machine>)
    return Machine();
  else
    std::abort();
}

} // namespace detail

/// Reports why a class cannot be a state machine, in one sentence.
template <class Machine>
struct machine_rules {
private:
  using fit = detail::fit<Machine>;

  static_assert(
    detail::has_lists<Machine>,
    "a state machine names its commands and queries: using commands "
    "= caf::raft::list<...>; using queries = caf::raft::list<...>;");
  static_assert(fit::longest_list <= 256,
                "there can be at most 256 commands or queries: the position of "
                "each is stored in one byte");
  static_assert(fit::all_applied,
                "a state machine needs a public function "
                "apply(caf::raft::index_t, const T&), or with const "
                "caf::raft::entry_info&, for each type T in its commands");
  static_assert(fit::all_queried,
                "a state machine needs a public function query(const T&) "
                "const for each type T in its queries");
  static_assert(fit::all_answered,
                "apply must return a value, and so must query: the answer to "
                "the client, for example true");
  static_assert(fit::all_constructible,
                "commands and queries need a default constructor, since they "
                "are read from the log");
  static_assert(
    fit::copies_itself,
    "a machine with fields has snapshots by copies of itself, so it "
    "must be copyable; otherwise give it view() and loader()");
  static_assert(fit::saves_and_loads,
                "a machine with bytes save() const needs void "
                "load(caf::raft::bytes_view), and the other way round");
  static_assert(
    fit::views_and_loads,
    "a machine with view() needs loader(), and the other way round");
  static_assert(!detail::has_previous<Machine> || detail::upgrades<Machine>,
                "a machine with a previous version needs a public function "
                "upgrade(const caf::raft::entry_info&, Previous&)");
  static_assert(!detail::has_previous<Machine> || detail::continues<Machine>,
                "a version has the number after that of the previous one, and "
                "begins its lists with the commands and queries of that one");
  static_assert(!detail::saves_only_its_base<Machine>,
                "a next_version with members or constructors needs its own "
                "save() and load(), or view() and loader()");
  static_assert(fit::saves_constantly,
                "save() must be const and return caf::raft::bytes");
  static_assert(!(has_save<Machine> && has_view<Machine>),
                "a machine has save() and load() or view() and loader(), not "
                "both");
  static_assert(
    !fit::means_snapshots || !detail::names_save_and_load<Machine>,
    "this machine would have no snapshots: its save and load must be "
    "public, bytes save() const and void load(caf::raft::bytes_view)");
  static_assert(
    !fit::means_snapshots || !detail::names_view_and_loader<Machine>,
    "this machine would have no snapshots: its view and loader must "
    "be public and return std::unique_ptr to a state_view and a "
    "state_loader of caf::raft");
  static_assert(!fit::means_snapshots || !detail::has_member_fields<Machine>,
                "this machine would have no snapshots: its fields must be a "
                "friend, not a member: template <class Archive> friend void "
                "fields(Archive& ar, T& x)");
};

} // namespace caf::raft

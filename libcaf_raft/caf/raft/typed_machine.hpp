#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/checkpoints_by_index.hpp"
#include "caf/raft/detail/decoding.hpp"
#include "caf/raft/detail/machine_rules.hpp"
#include "caf/raft/detail/machine_timers.hpp"
#include "caf/raft/detail/query_guard.hpp"
#include "caf/raft/detail/whole_state.hpp"
#include "caf/raft/fields.hpp"
#include "caf/raft/outbox_port.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/types.hpp"

#include <algorithm>
#include <concepts>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

namespace caf::raft {

/// Encodes and decodes a command, query or answer. The default uses `fields`;
/// specialize this template for another format, for example Cap'n Proto.
template <class T>
struct codec {
  /// Absent in other formats.
  using by_fields = void;

  static bytes encode(const T& x) {
    return to_fields(x);
  }

  /// @returns Whether the bytes were a complete value.
  static bool decode(bytes_view from, T& x) {
    return from_fields(from, x);
  }
};

template <class Codec>
concept uses_fields = requires {
  typename Codec::by_fields;
};

namespace detail {

/// An answer may come from a later version. Its new fields are left out, but a number that
/// is too large makes this fail.
template <class Answer>
bool read_answer(bytes_view from, Answer& x) {
  if constexpr (uses_fields<codec<Answer>>) {
    field_reader in{from, is_record<Answer>()};
    in(x);
    return in.ok() && !in.has_narrowed();
  } else {
    return codec<Answer>::decode(from, x);
  }
}

/// Adds a command, query or answer to a section, under the name of the request.
template <class T, class Request = T>
void describe_encoded(type_tree& section) {
  // A message that was sent by one version may come back to the next.
  if constexpr (notice_type<T> && requires { typename T::sent_message; })
    describe_encoded<typename T::sent_message, Request>(section);
  else if constexpr (uses_fields<codec<T>>)
    type_lister<field_reader>{section}.add_new<T>();
  else
    machine_description::add_unknown(section);
  section.parts.back().signature = signature_of<Request>();
}

/// Returns false if the older type of a request cannot hold this value of the newer type.
template <class Old, class New>
bool fits_into([[maybe_unused]] bytes_view encoded) {
  if constexpr (std::is_same_v<Old, New> || notice_type<New>) {
    return true;
  } else if constexpr (!requires(const Old& x, const New& y) {
                         codec<Old>::encode(x);
                         codec<New>::encode(y);
                       }) {
    // An old format may have a decoder only.
    Old applied{};
    return codec<Old>::decode(encoded, applied);
  } else if constexpr (!uses_fields<codec<Old>> || !uses_fields<codec<New>>) {
    New sent{};
    Old applied{};
    New kept{};
    // Bytes that the newer type refuses are from an older client.
    return !codec<New>::decode(encoded, sent)
           || (codec<Old>::decode(encoded, applied)
               && codec<New>::decode(codec<Old>::encode(applied), kept)
               && codec<New>::encode(kept) == codec<New>::encode(sent));
  } else {
    auto encode = [](auto& x) {
      field_writer out;
      out(x);
      return out.take();
    };
    New sent{};
    Old applied{};
    New kept{};
    return from_fields(encoded, sent) && from_fields(encoded, applied)
           && from_fields(encode(applied), kept)
           && encode(kept) == encode(sent);
  }
}

/// Returns whether an older version knows a request of a newer one, with all that it says.
/// @pre The request is not empty.
template <class Olds, class News>
bool means_the_same(bytes_view request, Olds, News) {
  auto fits = [&]<size_t... Is>(std::index_sequence<Is...>) {
    return ((request.front() == std::byte{Is}
             && fits_into<typename Olds::template at<Is>,
                          typename News::template at<Is>>(request.subspan(1)))
            || ...);
  };
  return is_decoded([&] {
    return fits(std::make_index_sequence<std::min(Olds::size, News::size)>{});
  });
}

template <class Machine>
constexpr bool has_version_with_outbox() {
  if constexpr (has_previous<Machine> && !has_outbox<Machine>)
    return has_version_with_outbox<previous_of<Machine>>();
  else
    return has_outbox<Machine>;
}

/// In place of the previous version of a state machine that has none.
struct no_previous {
  explicit operator bool() const {
    return false;
  }

  state_machine* operator->() const {
    return nullptr;
  }

  void reset() {
    // nop
  }
};

/// @throws std::invalid_argument
[[noreturn]] void throw_unknown_command(index_t entry);

/// Puts a byte in front of the others.
bytes with_prefix(size_t prefix, bytes rest);

} // namespace detail

/// Turns a class with typed commands and queries into a `state_machine`:
///
///     class counter {
///     public:
///       using commands = caf::raft::list<add>;
///       using queries = caf::raft::list<total>;
///
///       int64_t apply(caf::raft::index_t, const add&);
///       int64_t query(const total&) const;
///     };
///
/// `apply` can also take a `const caf::raft::entry_info&`, which tells the term
/// and the time of the command.
///
/// The log stores the position of a command in its list, so add new commands at
/// the end. If all functions return within microseconds, declare
/// `static constexpr bool quick = true`. For snapshots, see `has_save`,
/// `has_view` and `has_state_fields`. A machine that keeps its state on a disk
/// of its own has a function `index_t applied_index() const`, and may have
/// `index_t make_durable()`. For versions, see `in_machine::version`.
/// @see state_machine for what `apply` must not do.
/// @see machine_rules for what is checked at compile time.
template <class Machine>
class typed_machine : public state_machine {
  static_assert(alignof(machine_rules<Machine>) > 0);

public:
  using commands = typename Machine::commands;
  using queries = typename Machine::queries;

  /// Whether this version and all earlier ones have `make_durable`.
  static constexpr bool is_durable = detail::has_durable_versions<Machine>();

  typed_machine() : typed_machine(&detail::make_default<Machine>) {
    // nop
  }

  /// @param make Returns the state machine. For constructors with arguments.
  template <class F>
  explicit typed_machine(const F& make) : machine_(make()) {
    if constexpr (saved_by_fields)
      initial_ = machine_;
    if constexpr (requires {
                    requires has_previous;
                    machine_.make_previous();
                  })
      previous_.emplace([this] { return machine_.make_previous(); });
    else if constexpr (has_previous)
      previous_.emplace();
  }

  template <class C>
  using applied_type = detail::command_answer<Machine, C>;

  template <class Q>
  using answer_type = detail::query_answer<Machine, Q>;

  template <class C>
  static bytes encode_command(const C& x) {
    static_assert(commands::template has<C>,
                  "this type is not one of the commands of the state machine");
    return encode(commands::template place<C>(), x);
  }

  /// Returns whether this version can decode an encoded command. One that
  /// members cannot decode would end all of them when it is applied, and again
  /// at each start. False for the notices of an outbox, which nobody may send.
  static bool can_decode_command(bytes_view encoded) {
    auto is_notice = false;
    auto note = [&]<class C>(const C&) { is_notice = detail::notice_type<C>; };
    return detail::is_decoded([&] { return visit_command(encoded, note); })
           && !is_notice;
  }

  /// Calls `fun` with a command in its own type.
  /// @returns Whether this version knows the command.
  template <class F>
  static bool visit_command(bytes_view encoded, F fun) {
    return dispatch<commands>(encoded, std::move(fun));
  }

  template <class Q>
  static bytes encode_query(const Q& x) {
    static_assert(queries::template has<Q>,
                  "this type is not one of the queries of the state machine");
    return encode(queries::template place<Q>(), x);
  }

  /// @throws std::invalid_argument if this version does not know the command:
  ///         applying it differently than other members would be worse.
  bytes apply_entry(const entry_info& entry, bytes_view command) override {
    if (previous_)
      return previous_->apply_entry(entry, command);
    bytes result;
    auto known = dispatch<commands>(command, [&]<class C>(const C& x) {
      result
        = codec<applied_type<C>>::encode(detail::apply_to(machine_, entry, x));
    });
    if (!known)
      detail::throw_unknown_command(entry.index);
    return result;
  }

  bytes apply(index_t index, bytes_view command) override {
    return apply_entry({index, {}}, command);
  }

  /// @throws std::invalid_argument if this version does not know the query: no
  ///         bytes would be decoded as a value with defaults.
  bytes query(bytes_view request) override {
    if (previous_)
      return previous_->query(request);
    bytes result;
    auto run = [&](const auto& x) { result = answer(machine_, x); };
    if (!dispatch<queries>(request, run))
      throw std::invalid_argument("this version does not know the query");
    return result;
  }

  std::unique_ptr<state_view> view() override {
    if (previous_)
      return previous_->view();
    if constexpr (has_view<Machine>)
      return machine_.view();
    else if constexpr (has_save<Machine>)
      return detail::view_of_whole(std::as_const(machine_).save());
    else if constexpr (saved_by_fields)
      return detail::view_of_whole(to_fields(machine_));
    else
      return nullptr;
  }

  std::unique_ptr<state_loader> loader() override {
    return previous_ ? previous_->loader() : loader_of_version(number);
  }

  std::unique_ptr<state_loader> loader_of_version(uint64_t version) override {
    if (version < number && previous_)
      return previous_->loader_of_version(version);
    if constexpr (has_loader<Machine>)
      return machine_.loader();
    else if constexpr (has_load<Machine>)
      return detail::loader_of_whole(
        [this](bytes_view from) { machine_.load(from); });
    else if constexpr (saved_by_fields)
      return detail::loader_of_whole(
        [this](bytes_view from) { load_fields(from); });
    else
      return nullptr;
  }

  index_t applied_index() const override {
    auto result = previous_ ? previous_->applied_index() : index_t{};
    // If a function without `const` were overlooked, the machine would get its
    // commands twice.
    if constexpr (detail::has_own_disk<Machine>)
      result = std::max<index_t>(
        result, const_cast<Machine&>(machine_).applied_index());
    return result;
  }

  in_machine::checkpoints* own_checkpoints() override {
    if constexpr (is_durable) {
      if (!checkpoints_)
        checkpoints_
          = detail::checkpoints_by_index([this] { return make_durable(); },
                                         [this] { return applied_index(); });
      return checkpoints_.get();
    } else {
      return nullptr;
    }
  }

  /// Calls that function of the version that runs. A template, since clang 14 would
  /// otherwise instantiate it with the class, whatever its constraint.
  template <bool IsDurable = is_durable>
  index_t make_durable() requires IsDurable {
    if constexpr (has_previous)
      if (previous_)
        return previous_->make_durable();
    return machine_.make_durable();
  }

  in_machine::versions runnable_versions() const override {
    return runnable();
  }

  /// The same without an object.
  static in_machine::versions runnable() {
    if constexpr (has_previous)
      return {previous_type::runnable().oldest, number,
              &version_of_request<true>, &version_of_request<false>};
    else
      return {number, number};
  }

  void upgrade_state([[maybe_unused]] const entry_info& entry) override {
    if constexpr (has_previous) {
      auto& old = previous_.value();
      if (entry.version < number)
        return old.upgrade_state(entry);
      if constexpr (
        detail::has_timers<
          Machine> && detail::has_timers<detail::previous_of<Machine>>)
        machine_.timers = old.machine().timers;
      machine_.upgrade(entry, old.machine());
    }
  }

  void enter_version(uint64_t version) override {
    if (version >= number)
      previous_.reset();
    else if (previous_)
      previous_->enter_version(version);
  }

  in_machine::timer_table* table_of_timers() override {
    if (previous_)
      return previous_->table_of_timers();
    return detail::timers_of(machine_);
  }

  bool has_outbox() const override {
    return sends_messages();
  }

  /// The same without an object.
  static bool sends_messages() {
    constexpr auto result = detail::has_version_with_outbox<Machine>();
    // After a restart, such a machine skips the commands that have sent the messages.
    static_assert(!result || !detail::has_own_disk<Machine>,
                  "a state machine with a disk of its own can get messages, "
                  "but neither it nor a previous version can have an outbox");
    return result;
  }

  void attach_outbox(in_machine::outbox_port& port) override {
    detail::attach_outboxes(machine_, port);
    if (previous_)
      previous_->attach_outbox(port);
  }

  command_test test_of_commands() const override {
    return &can_decode_command;
  }

  std::string describe_types() const override {
    detail::machine_description all;
    if constexpr (saved_by_fields)
      detail::type_lister<field_reader>{all.state}.add(
        *detail::on_heap<Machine>{new Machine(*initial_)}.value);
    auto result = describe_with(all, commands{}, queries{});
    if constexpr (number > 1)
      result = "version " + std::to_string(number) + "\n" + result;
    if constexpr (has_previous)
      if (previous_)
        return previous_->describe_types() + result;
    return result;
  }

  /// As `describe_types`, without the state: for clients.
  static std::string describe_requests() {
    detail::machine_description all;
    return describe_with(all, commands{}, queries{});
  }

  bool quick() const override {
    if constexpr (requires { Machine::quick; })
      return Machine::quick && (!previous_ || previous_->quick());
    else
      return false;
  }

  /// Undoes and reports what queries that are not const change, if the state is
  /// one that is saved at once.
  void guard_queries(const logger& say) {
    if (saved_by_fields || has_save<Machine>)
      guard_.emplace(say);
  }

  Machine& machine() {
    return machine_;
  }

private:
  template <class>
  friend class typed_machine;

  static constexpr bool saved_by_fields
    = has_state_fields<Machine> && !has_view<Machine> && !has_save<Machine>;

  static constexpr uint64_t number = detail::version_of<Machine>::number;
  static constexpr bool has_previous = detail::has_previous<Machine>;

  using previous_type = typed_machine<detail::previous_of<Machine>>;

  template <bool IsCommand>
  static uint64_t version_of_request([[maybe_unused]] bytes_view encoded) {
    if constexpr (has_previous) {
      using known
        = std::conditional_t<IsCommand, typename previous_type::commands,
                             typename previous_type::queries>;
      using own = std::conditional_t<IsCommand, commands, queries>;
      if (encoded.empty() || detail::means_the_same(encoded, known{}, own{}))
        return previous_type::template version_of_request<IsCommand>(encoded);
    }
    return number;
  }

  /// A template, since a machine without queries has no function `query`.
  template <class M, class Q>
  bytes answer(M& machine, const Q& x) {
    auto run = [&](auto& self) {
      return codec<answer_type<Q>>::encode(self.query(x));
    };
    if constexpr (detail::queries_constantly<M, Q>)
      return run(std::as_const(machine));
    else
      return guard_ ? guard_->run(*this, [&] { return run(machine); })
                    : run(machine);
  }

  template <class... Cs, class... Qs>
  static std::string
  describe_with(detail::machine_description& all, list<Cs...>, list<Qs...>) {
    (detail::describe_encoded<Cs>(all.commands), ...);
    (detail::describe_encoded<Qs>(all.queries), ...);
    (detail::describe_encoded<applied_type<Cs>, Cs>(all.results), ...);
    (detail::describe_encoded<answer_type<Qs>, Qs>(all.answers), ...);
    return all.text(detail::signature_of<Machine>());
  }

  void load_fields(bytes_view from) {
    detail::on_heap<Machine> fresh{new Machine(*initial_)};
    field_reader in{from, true};
    in(*fresh.value);
    if (!in.at_end())
      throw std::invalid_argument(
        "the snapshot cannot be loaded: it is truncated, or a newer version of "
        "this state machine wrote it");
    if (in.has_narrowed())
      throw std::invalid_argument(
        "the snapshot cannot be loaded: it has a number that is too large for "
        "its field in this state machine");
    machine_ = std::move(*fresh.value);
  }

  /// Encodes the position of the type in its list as one byte, then the value.
  template <class T>
  static bytes encode(size_t place, const T& x) {
    return detail::with_prefix(place, codec<T>::encode(x));
  }

  template <class List, class F>
  static bool dispatch(bytes_view encoded, F fun) {
    auto whole = false;
    auto decode = [&]<class T>(std::type_identity<T>) {
      // An older command may lack members, and these may lack an initializer.
      auto x = T();
      whole = codec<T>::decode(encoded.subspan(1), x);
      if (whole)
        fun(std::as_const(x));
    };
    if (!encoded.empty())
      List::visit(std::to_integer<size_t>(encoded.front()), decode);
    return whole;
  }

  Machine machine_;
  /// The state machine before the first entry, if it is saved by its fields.
  /// Members that a snapshot does not have, such as the arguments of the
  /// constructor, keep these values.
  std::optional<Machine> initial_;
  std::optional<detail::query_guard> guard_;
  /// Runs until the group switches to this version. Always null if there is no
  /// previous version.
  std::conditional_t<has_previous, std::optional<previous_type>,
                     detail::no_previous>
    previous_;
  /// Other machines can still be copied.
  std::conditional_t<is_durable, std::unique_ptr<in_machine::checkpoints>,
                     std::nullptr_t>
    checkpoints_{};
};

/// Replaces a class that cannot be a state machine, so that the compiler
/// reports the violated rule and nothing else.
template <class Machine>
requires(!detail::fit<Machine>::compiles) class typed_machine<Machine> final
  : public typed_machine<detail::no_lists> {
  static_assert(alignof(machine_rules<Machine>) > 0);

public:
  using commands = typename detail::lists_of<Machine>::commands;
  using queries = typename detail::lists_of<Machine>::queries;

  typed_machine() = default;

  template <class F>
  explicit typed_machine(const F&) {
    // nop
  }

  template <class>
  using applied_type = bool;

  template <class>
  using answer_type = bool;

  template <class C>
  static bytes encode_command(const C&) {
    return {};
  }

  template <class Q>
  static bytes encode_query(const Q&) {
    return {};
  }
};

} // namespace caf::raft

#pragma once

#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

namespace caf::raft {

/// Why a request failed, and what the caller may do next.
enum class errc : uint8_t {
  /// The request succeeded.
  none = 0,
  /// Not executed, and never will be: there was no leader, or another entry
  /// took the place of the command. Retrying is safe.
  no_leader,
  /// Too many requests are waiting; nothing was appended. Retry after a pause.
  overloaded,
  /// The disk is full and nothing was appended. Retrying is safe.
  no_space,
  /// The deadline passed before the outcome was known: the request may or may
  /// not be executed (§6.3).
  outcome_unknown,
  /// The request is not possible in the present state.
  rejected,
  /// The request is invalid; retrying does not help.
  invalid_argument,
  /// The command is larger than the settings allow.
  too_large,
  /// The requested entries were compacted. For a command that is repeated in a
  /// session: it was applied, but its answer is not kept.
  compacted,
  /// The disk failed, or its content is damaged.
  storage_failed,
  /// The directory or the peer belongs to another cluster.
  wrong_cluster,
  /// This member was removed from the cluster.
  removed,
  /// The session of the client has ended. This request was not executed; an
  /// earlier attempt may have been.
  session_ended,
  /// Not executed: it needs a release or a version of the state machine that a
  /// member does not run yet. Retrying helps when all are updated.
  update_pending,
  /// The state machine has thrown an exception. For `on_fatal`, and for requests to a
  /// group that is halted, which are not executed.
  machine_failed,
};

/// Returns the name of a code, for example "no_leader".
std::string_view to_string(errc code);

/// Tells apart failures that have the same code.
enum class failure_cause : uint8_t {
  other,
  /// Stored data is missing or fails its checks. The disk itself has answered.
  damage,
  /// Stored data is intact, but needs a later release.
  newer_release,
};

/// An error: a code for programs and a sentence for people.
struct failure {
  errc code = errc::none;
  std::string text;
  /// The id of a command in a session that may have been applied: for `fate_of`.
  as_client::operation_id operation{};
  /// Only with `storage_failed`, and only from this process's own disk.
  failure_cause cause = failure_cause::other;

  bool operator==(const failure&) const = default;

  CAF_RAFT_ALL_MEMBERS(code, text, operation, cause)
};

/// Throws `std::runtime_error` with the text of a failure, or the name of its
/// code if it has none.
[[noreturn]] void throw_failure(const failure& reason);

/// A value, or the reason why there is none. Expected errors are values;
/// exceptions do not leave `storage/` and `wire/`.
template <class T>
class [[nodiscard]] result_of {
public:
  result_of(T value) : state_(std::in_place_index<0>, std::move(value)) {
    // nop
  }

  result_of(failure reason)
    : state_(std::in_place_index<1>, std::move(reason)) {
    // nop
  }

  explicit operator bool() const {
    return state_.index() == 0;
  }

  /// Returns the value.
  /// @throws std::runtime_error with the text of the error if there is none.
  T& operator*() & {
    return value_in(state_);
  }

  const T& operator*() const& {
    return value_in(state_);
  }

  /// As above. Moves an answer out of a temporary result, which it outlives:
  ///
  ///     for (auto& x : *ask(group, all_jobs{}))
  decltype(auto) operator*() && {
    // Programs move nodes and handles out themselves, and clang warns of
    // `std::move` on a value.
    if constexpr (!std::is_copy_constructible_v<T> || requires {
                    typename T::signatures;
                  })
      return value_in(state_);
    else
      return T(std::move(value_in(state_)));
  }

  /// Moves the value out of a temporary result.
  T value() && {
    return std::move(value_in(state_));
  }

  const T& value() const& {
    return value_in(state_);
  }

  /// Points into the result: do not keep a reference to a member of a
  /// temporary one, and do not loop over such a member.
  T* operator->() {
    return &value_in(state_);
  }

  const T* operator->() const {
    return &value_in(state_);
  }

  /// @pre `*this` holds no value.
  const failure& error() const& {
    return std::get<1>(state_);
  }

  failure error() && {
    return std::get<1>(state_);
  }

private:
  template <class State>
  static auto& value_in(State& state) {
    if (auto* value = std::get_if<0>(&state)) [[likely]]
      return *value;
    throw_failure(std::get<1>(state));
  }

  std::variant<T, failure> state_;
};

/// The result of functions that return nothing but may fail.
struct done {};

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::failure, 2)

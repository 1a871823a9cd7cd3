#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/bindings.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <string>
#include <vector>

// Versions of a state machine, which all members switch at one entry
// (docs/library/versions.md).

namespace caf::raft {

/// Versions and timers (timers.hpp). They have a namespace of their own, since
/// applications that say `using namespace caf::raft` may have the same names.
namespace in_machine {

/// States the version of a typed machine, and the class of the one before it:
///
///     using version = caf::raft::in_machine::version<2, counter_v1>;
///     void upgrade(const caf::raft::entry_info&, counter_v1& old);
///
/// `Previous` runs until the group switches. It is constructed without arguments,
/// or by a function `Previous make_previous() const`. A class that states nothing
/// is version 1.
template <uint64_t Number, class Previous = void>
struct version {
  static_assert(Number > 0, "the first version of a state machine is 1");

  static constexpr uint64_t number = Number;
  using previous = Previous;
};

/// The versions that a state machine can run.
struct versions {
  /// Returns the oldest version that knows a request. Called on any thread.
  using version_of = uint64_t (*)(bytes_view request);

  uint64_t oldest = 1;
  uint64_t newest = 1;
  /// Requests of a version that does not run yet fail with `update_pending`. Null
  /// if all versions know all of them.
  version_of of_command = nullptr;
  version_of of_query = nullptr;

  bool has(uint64_t x) const {
    return oldest <= x && x <= newest;
  }
};

} // namespace in_machine

/// The versions of a group's state machine, as one member sees them.
struct machine_version_status {
  /// The version of the state at this member.
  uint64_t running = 1;
  /// The entry that has switched to it; zero if there was no switch.
  index_t since{};
  /// Why this member applies no more entries, for people; empty if it does.
  std::string problem{};
  /// The versions that this member can run.
  uint64_t oldest = 1;
  uint64_t newest = 1;
  /// The members that cannot run the next version although another one can. The
  /// leader also names those that it has not heard from; only it knows all.
  std::vector<server_id> held_up_by{};
  /// The members that are known not to follow the group any more: they cannot run
  /// its version, or their library is too old for its log.
  std::vector<server_id> left_behind{};
  /// The `problem` is that the state machine has thrown
  /// (`in_catalog::options::halt_failed_groups`).
  bool is_halted = false;
  /// The entry whose command has made it throw, if it was one.
  entry_id failed_entry{};

  CAF_RAFT_ALL_MEMBERS(running, since, problem, oldest, newest, held_up_by,
                       left_behind, is_halted, failed_entry)
};

} // namespace caf::raft

CAF_RAFT_BOUND_MEMBERS(caf::raft::machine_version_status, 7)

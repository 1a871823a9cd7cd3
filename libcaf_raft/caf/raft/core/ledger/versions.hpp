#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/entry.hpp"
#include "caf/raft/machine_version.hpp"

#include <map>
#include <optional>
#include <vector>

// When a group switches the version of its state machine, and when a member cannot
// follow. Safety rests on the second rule alone: a member may be replaced by an
// older program just after it has announced a newer one.

namespace caf::raft::core {

/// The versions that connected members have announced, this one included.
using announced_versions = std::map<member_identity, in_machine::versions>;

/// The text in `status::waiting_for` of a member whose group cannot begin with its version.
inline constexpr const char* cannot_begin_text
  = "its program lacks the first version of the state machine, and the "
    "programs of other members keep the group from beginning with its version";

/// Returns false for a switch that is repeated or stale.
bool takes_effect(const op::switch_version& x, uint64_t running);

/// Returns a version that a machine needs for the next entry, but cannot run; zero
/// if there is none. In a new group, it needs none before the first command.
/// @param in_machine The last entry that the state of the machine had at its start.
uint64_t missing_version(const in_machine::versions& own, uint64_t running,
                         const entry& next, index_t in_machine);

/// Returns whether a member with the previous release would stop at this operation.
inline bool needs_this_release(const operation& x) {
  return x.what.index() > operation::type{op::switch_version{}}.index();
}

/// How members count that have announced nothing.
enum class unheard : uint8_t { able, unable };

/// Returns the voters and learners that cannot run a version.
std::vector<server_id>
unable_to_run(uint64_t version, const configuration& members,
              const announced_versions& known, unheard others);

/// Returns the version that a member wants after the running one.
uint64_t next_version(const in_machine::versions& own, uint64_t running);

/// Returns the switch that a leader proposes; empty if there is none.
/// @pre It has applied all entries of earlier terms.
std::optional<op::switch_version>
next_switch(const in_machine::versions& own, uint64_t running,
            const configuration& members, const announced_versions& known);

} // namespace caf::raft::core

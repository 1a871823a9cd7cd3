#pragma once

// The values of a stopped member, which the library's examination knows nothing of.

#include "kvnode/offline/replayed_store.hpp"

#include <string>
#include <vector>

namespace kvnode {

/// Reads values in the order of the disk, and returns those that fail their checksums.
/// @param with_history False: only the newest value of each key counts.
std::vector<value_name> find_damaged_values(const kv_state& state,
                                            bool with_history);

/// Checks all values that the checkpoint of a member has.
/// @returns A sentence for each of the first hundred damaged ones.
std::vector<std::string> verify_values(raft::offline::stopped_member& member);

/// Adds it to the damage of a member's group if a file of values is missing or too short. Such a
/// member cannot start, unlike one with some damaged values.
void note_missing_values(raft::offline::stopped_member& member);

/// The same, and keeps a recovery from choosing a state that has diverged.
void inspect_survivor(raft::offline::stopped_member& member);

/// Returns a sentence for the operator.
std::string describe_value(const value_name& x);

/// Replaces damaged values by those of another member's store, where it has them intact.
/// @returns Those that are still damaged.
std::vector<value_name> mend_values(kv_state& state,
                                    const std::vector<value_name>& damaged,
                                    const kv_state& other);

} // namespace kvnode

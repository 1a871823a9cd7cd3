#pragma once

#include "caf/raft/error.hpp"
#include "caf/raft/types.hpp"

#include <string>

namespace caf::raft::storage {

/// Compares the types of a group's state machine with the description that is
/// kept beside its data. Durably replaces that by one that covers both, unless
/// the disk is full.
/// @param directory The data directory; this process must have locked it.
/// @param types     See `state_machine::describe_types`. If empty, the stored
///                  description is removed: it could become wrong.
/// @param has_data  Whether the group has ever stored anything.
/// @returns `invalid_argument` if the machine would misread the data. Nothing
///          was changed then.
result_of<done> keep_types(const std::string& directory, group_id group,
                           const std::string& types, bool has_data);

} // namespace caf::raft::storage

#pragma once

#include "caf/raft/state_machine.hpp"

#include <functional>
#include <memory>

namespace caf::raft::detail {

/// Returns the checkpoints of a machine whose database knows its own index. A checkpoint is
/// only that number, by which a start notices a database that has lost commands.
/// @param make_durable Flushes the database, and returns the index that it has then.
std::unique_ptr<in_machine::checkpoints>
checkpoints_by_index(std::function<index_t()> make_durable,
                     std::function<index_t()> applied_index);

} // namespace caf::raft::detail

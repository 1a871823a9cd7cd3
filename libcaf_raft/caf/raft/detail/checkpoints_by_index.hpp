#pragma once

#include "caf/raft/state_machine.hpp"

#include <functional>
#include <memory>

namespace caf::raft::detail {

/// How a member whose database does not fit its log gets the state again.
inline constexpr auto new_database_advice
  = "If that is lost and the other members are a majority, get the state from "
    "them. In a catalog, move the group away from this node with kvctl catalog "
    "move. Otherwise restart the node with an empty directory and database, "
    "but only if none of its other groups needs it for a majority";

/// Returns the checkpoints of a machine whose database knows its own index. A checkpoint is
/// only that number, by which a start notices a database that has lost commands.
/// @param make_durable Flushes the database, and returns the index that it has then.
std::unique_ptr<in_machine::checkpoints>
checkpoints_by_index(std::function<index_t()> make_durable,
                     std::function<index_t()> applied_index);

} // namespace caf::raft::detail

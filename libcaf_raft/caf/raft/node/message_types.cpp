#include "caf/raft/compat/message_types.hpp"

#include "caf/raft/interfaces/actors.hpp"

namespace caf::raft::detail {

void init_library_types() {
  // Later calls must not touch the table: other threads may be using it.
  [[maybe_unused]] static const bool done = [] {
    init_caf_types();
    init_types<id_block::caf_raft, actor_messages>();
    return true;
  }();
}

} // namespace caf::raft::detail

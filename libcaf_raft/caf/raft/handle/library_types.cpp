// Registers the messages of the library's actors. The types of the catalog and of
// applications follow them, so this is the lowest layer that knows all these messages.

#include "caf/raft/client.hpp"
#include "caf/raft/compat/message_types.hpp"
#include "caf/raft/interfaces/actors.hpp"

namespace caf::raft {

void detail::init_library_types() {
  // Later calls must not touch the table: other threads may be using it.
  [[maybe_unused]] static const bool done = [] {
    init_caf_types();
    init_types<id_block::caf_raft, actor_messages>();
    return true;
  }();
}

} // namespace caf::raft

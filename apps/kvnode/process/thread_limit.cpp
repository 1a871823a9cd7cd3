#include "kvnode/process/thread_limit.hpp"

#include <caf/raft/support/headroom.hpp>

namespace kvnode {

bool can_start_first_threads() {
  return static_cast<bool>(caf::raft::check_headroom(0, 2));
}

bool can_start_threads_of_member() {
  return static_cast<bool>(caf::raft::check_headroom(0, 12));
}

} // namespace kvnode

#pragma once

#include "caf/raft/actor.hpp"

#include <utility>

namespace caf::raft::detail {

void enqueue_paced(scheduled_actor* self, mailbox_element_ptr msg);

/// Sends the actor itself a message that begins new work. An event loop delivers these
/// in order, and only a few for each time that it polls its sockets. So a busy thread
/// finishes work before it begins more, and an idle one delays nothing. Elsewhere this
/// is `post_self`.
template <class T>
void post_paced(scheduled_actor* self, T&& msg) {
  enqueue_paced(self, parcel(std::forward<T>(msg)));
}

/// Returns whether such messages have to wait for several turns of this thread.
bool is_thread_behind();

} // namespace caf::raft::detail

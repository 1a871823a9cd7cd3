#pragma once

#include "caf/raft/compat/version.hpp"

#include <caf/logger.hpp>
#include <caf/scoped_actor.hpp>

namespace caf::raft::detail {

/// With CAF 0.17, a thread keeps the logger of its last actor, and the end of the actor system
/// waits for that logger.
struct logger_release {
#if CAF_MAJOR_VERSION < 1
  ~logger_release() {
    if (caf::logger::current_logger() != before)
      caf::logger::set_current_actor_system(nullptr);
  }

  const caf::logger* before = caf::logger::current_logger();
#endif
};

/// A `scoped_actor` for a thread of the application, which may outlive the actor system.
struct waiting_actor : logger_release {
  explicit waiting_actor(actor_system& sys) : self(sys) {
    // nop
  }

  scoped_actor self;
};

} // namespace caf::raft::detail

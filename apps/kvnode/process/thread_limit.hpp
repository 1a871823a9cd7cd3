#pragma once

// A member without these threads could not even say what it lacks, or CAF would end it.

namespace kvnode {

constexpr auto no_threads_text
  = "cannot start enough threads. Raise the limit of threads (ulimit -u, or "
    "TasksMax of systemd) or of memory";

/// For the output and the `stop_timer`.
bool can_start_first_threads();

/// Those that a member starts before its node checks for the rest.
bool can_start_threads_of_member();

} // namespace kvnode

#pragma once

#include <unistd.h>

#include <csignal>
#include <initializer_list>

namespace kvnode {

/// The first process of a container gets no signal for which it has no handler. This lets the
/// usual signals end it like any other process, unless they are blocked or ignored.
inline void let_signals_end_first_process() {
  if (getpid() != 1)
    return;
  for (auto x : {SIGINT, SIGTERM, SIGHUP, SIGQUIT})
    if (std::signal(x, [](int signal) { _exit(128 + signal); }) == SIG_IGN)
      std::signal(x, SIG_IGN);
}

} // namespace kvnode

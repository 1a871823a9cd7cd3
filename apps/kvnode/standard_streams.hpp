#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <initializer_list>
#include <tuple>

namespace kvnode {

/// If a program is started with a closed standard stream, its next file gets that number, and
/// with it the program's output. Call this first in `main`. Using such a stream still fails.
inline void reserve_standard_streams() {
  for (auto fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (fcntl(fd, F_GETFD) < 0)
      std::ignore = ::open("/dev/null",
                           fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

} // namespace kvnode

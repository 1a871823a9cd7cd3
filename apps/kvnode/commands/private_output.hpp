#pragma once

#include <sys/stat.h>
#include <unistd.h>

namespace kvnode {

/// Lets only its owner read the output if that is an empty file, as after `>FILE`. Call it
/// before printing keys, values or a token.
inline void make_output_private(int fd = STDOUT_FILENO) {
  struct stat about {};
  if (fstat(fd, &about) == 0 && S_ISREG(about.st_mode) && about.st_size == 0)
    fchmod(fd, about.st_mode & (S_IRUSR | S_IWUSR));
}

} // namespace kvnode

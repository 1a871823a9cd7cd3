#include "kvnode/backup/mount_guard.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace kvnode {

bool is_mount_point(const std::filesystem::path& x) {
  struct stat own {};
  struct stat above {};
  // With the dot, an automounter does its work first.
  return stat((x / ".").c_str(), &own) == 0
         && stat(x.parent_path().c_str(), &above) == 0
         && own.st_dev != above.st_dev;
}

mount_guard::mount_guard(mount_test test) : is_mounted_(std::move(test)) {
  // nop
}

void mount_guard::check(const std::filesystem::path& directory) {
  // The caller reports a path that cannot be used.
  std::error_code ignored;
  auto x = weakly_canonical(absolute(directory, ignored), ignored);
  // A link is left only if its target is missing.
  auto leads_nowhere = false;
  for (; x.has_relative_path() && !is_mounted_(x); x = x.parent_path())
    leads_nowhere = leads_nowhere || is_symlink(x, ignored);
  // After an unmount, the path leads to a file system further up. A link may lead anywhere.
  auto is_above = std::ranges::mismatch(x, known_).in1 == x.end();
  if ((is_above || leads_nowhere) && !known_.empty() && !is_mounted_(known_))
    throw std::runtime_error{
      "the file system at " + known_.string()
      + " is gone. Mount it again, or restart the member to do without it"};
  if (x.has_relative_path() && !leads_nowhere)
    known_ = x;
}

} // namespace kvnode

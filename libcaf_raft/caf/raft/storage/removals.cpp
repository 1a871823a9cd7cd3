#include "caf/raft/storage/removals.hpp"

#include "caf/raft/storage/storage_error.hpp"

#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <utility>

namespace caf::raft::storage {

file removals::hold(const std::string& path) {
  try {
    return file::open(path, O_RDWR);
  } catch (const storage_error&) {
    return {};
  }
}

void removals::remove(const std::string& path) {
  auto open = hold(path);
  std::error_code code;
  std::filesystem::remove(path, code);
  check_code(code, "cannot remove " + path);
  take_over(std::move(open));
}

void removals::take_over(file removed) {
  if (removed.descriptor() >= 0)
    files_.push_back(std::move(removed));
}

bool removals::free_some() {
  if (files_.empty())
    return false;
  auto& x = files_.back();
  try {
    auto size = x.size();
    auto rest = size - std::min(size, slice);
    if (rest > 0) {
      x.shrink_to(rest);
      x.flush();
      return true;
    }
  } catch (const storage_error&) {
    // Closing the file frees the rest at once.
  }
  files_.pop_back();
  return !files_.empty();
}

} // namespace caf::raft::storage

#include "caf/raft/storage/directory.hpp"

#include "caf/raft/storage/storage_error.hpp"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <map>
#include <mutex>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace caf::raft::storage {

namespace fs = std::filesystem;

namespace {

/// Notes which process holds a directory. LMDB must not be opened twice in one
/// process, and the lock on a file does not tell which process holds it. A
/// forked process sees the notes of its parent, but holds none of the
/// directories.
/// @param holder Zero for none.
/// @returns The previous holder.
pid_t set_holder(const file& lock, pid_t holder) {
  static std::mutex mutex;
  static std::map<std::pair<dev_t, ino_t>, pid_t> holders;
  struct stat info;
  if (fstat(lock.descriptor(), &info) != 0)
    throw storage_error::from_errno(errno, "cannot stat " + lock.path());
  std::pair key{info.st_dev, info.st_ino};
  std::lock_guard guard{mutex};
  auto previous = std::exchange(holders[key], holder);
  if (holder == 0)
    holders.erase(key);
  return previous;
}

fs::path create(const std::string& path) {
  std::error_code code;
  if (path.empty())
    throw storage_error{{errc::invalid_argument, "the path is empty"}};
  fs::create_directories(path, code);
  check_code(code, "cannot create it");
  auto result = fs::canonical(path, code);
  check_code(code, "cannot resolve its path");
  return result;
}

dev_t device_of(const fs::path& path) {
  struct stat info;
  return stat(path.c_str(), &info) == 0 ? info.st_dev : dev_t{};
}

} // namespace

directory directory::open(const std::string& path) {
  directory result;
  result.path_ = create(path).string();
  auto lock = file::open(result.path_ + "/LOCK", O_RDWR | O_CREAT);
  if (set_holder(lock, getpid()) == getpid())
    throw damage("it is already in use by this process");
  if (flock(lock.descriptor(), LOCK_EX | LOCK_NB) != 0) {
    auto code = errno;
    set_holder(lock, 0);
    if (code == EWOULDBLOCK)
      throw damage("it is in use by another process");
    throw storage_error::from_errno(code, "cannot lock " + lock.path());
  }
  result.lock_ = std::move(lock);
  return result;
}

directory::~directory() {
  if (lock_.descriptor() == -1)
    return;
  set_holder(lock_, 0);
  // Closing the file is not enough: a forked process may have the descriptor,
  // too.
  flock(lock_.descriptor(), LOCK_UN);
}

void directory::make_durable() const {
  sync_directory(path_);
  // Stops at a mount point: the directory is found without the names above it.
  auto here = fs::path{path_};
  while (here.has_relative_path()
         && device_of(here.parent_path()) == device_of(here)) {
    here = here.parent_path();
    // We did not create anything in a directory that we may not read.
    if (access(here.c_str(), R_OK) != 0)
      break;
    sync_directory(here.string());
  }
}

} // namespace caf::raft::storage

#include "caf/raft/backup/new_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

namespace caf::raft::in_backup {

namespace {

/// One large flush at the end would delay those of a log on the same disk.
constexpr uint64_t max_unflushed = 8 << 20;

constexpr auto own_descriptors = "/proc/self/fd/";

std::string directory_of(const std::string& path) {
  return std::filesystem::path{path}.parent_path() / ".";
}

} // namespace

void flush_name(const std::string& path) {
  auto fd = open(directory_of(path).c_str(),
                 O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  // Some directories cannot be read, and some file systems cannot flush them.
  auto is_ok = fd >= 0 ? fsync(fd) == 0 || errno == EINVAL : errno == EACCES;
  auto code = errno;
  if (fd >= 0)
    close(fd);
  if (!is_ok)
    throw std::system_error{code, std::generic_category(),
                            "cannot write " + path};
}

new_file::new_file(std::string path, file_settings cfg)
  : path_(std::move(path)) {
  struct stat found {};
  if (lstat(path_.c_str(), &found) == 0 && !S_ISREG(found.st_mode)
      && !(cfg.replaces_link && S_ISLNK(found.st_mode)))
    throw std::runtime_error{"cannot write " + path_
                             + ": it is not a regular file"};
  if (access(own_descriptors, X_OK) == 0)
    fd_ = open(directory_of(path_).c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC,
               cfg.mode);
  if (fd_ >= 0)
    return;
  partial_ = path_ + std::string{partial_mark} + "XXXXXX";
  fd_ = mkostemp(partial_.data(), O_CLOEXEC);
  check(fd_ >= 0);
  // Some file systems have no modes.
  fchmod(fd_, cfg.mode);
}

new_file::~new_file() {
  close(fd_);
  if (!partial_.empty())
    unlink(partial_.c_str());
}

void new_file::write(std::string_view bytes) {
  size_ += bytes.size();
  while (!bytes.empty()) {
    auto count = ::write(fd_, bytes.data(), bytes.size());
    check(count >= 0 || errno == EINTR);
    bytes.remove_prefix(count > 0 ? static_cast<size_t>(count) : 0);
  }
  if (size_ - flushed_ < max_unflushed)
    return;
  check(fdatasync(fd_) == 0);
  flushed_ = size_;
}

void new_file::commit() {
  check(fsync(fd_) == 0);
  // A link cannot replace a file, so it needs a free name first.
  auto unnamed = own_descriptors + std::to_string(fd_);
  for (auto number = 100'000; partial_.empty(); ++number) {
    auto name = path_ + std::string{partial_mark} + std::to_string(number);
    if (linkat(AT_FDCWD, unnamed.c_str(), AT_FDCWD, name.c_str(),
               AT_SYMLINK_FOLLOW)
        == 0)
      partial_ = std::move(name);
    else
      check(errno == EEXIST);
  }
  check(std::rename(partial_.c_str(), path_.c_str()) == 0);
  partial_.clear();
  flush_name(path_);
}

void new_file::check(bool is_ok) const {
  if (auto code = errno; !is_ok)
    throw std::system_error{code, std::generic_category(),
                            "cannot write " + path_};
}

} // namespace caf::raft::in_backup

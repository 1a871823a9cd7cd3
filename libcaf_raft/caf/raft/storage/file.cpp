#include "caf/raft/storage/file.hpp"

#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <vector>

namespace caf::raft::storage {

namespace fs = std::filesystem;

namespace {

/// Repeats a system call as long as signals interrupt it.
template <class F>
auto retried(F f) {
  auto result = f();
  while (result == -1 && errno == EINTR)
    result = f();
  return result;
}

int resize(int fd, uint64_t size) {
  return retried([&] { return ftruncate(fd, static_cast<off_t>(size)); });
}

/// Throws if a system call on this path has failed.
void check_call(ssize_t result, const char* attempt, const std::string& path) {
  if (auto code = errno; result < 0)
    throw storage_error::from_errno(code, attempt + path);
}

/// The size that LMDB chooses for its default of 126 readers. Others would do,
/// too.
constexpr size_t lock_file_size = 8192;

/// Other file systems do not copy, or lose data if they are told not to.
bool is_on_btrfs(const file& target) {
  struct statfs info;
  return fstatfs(target.descriptor(), &info) == 0
         && info.f_type == BTRFS_SUPER_MAGIC;
}

/// Returns the attributes that lsattr(1) shows; zero if they cannot be read.
int attributes_of(const file& target) {
  int result = 0;
  return ioctl(target.descriptor(), FS_IOC_GETFLAGS, &result) == 0 ? result : 0;
}

/// Whether another process has the LMDB environment open.
bool is_in_use(const file& lock) {
  struct flock everyone {};
  everyone.l_type = F_WRLCK;
  everyone.l_whence = SEEK_SET;
  everyone.l_len = 1;
  return fcntl(lock.descriptor(), F_GETLK, &everyone) != 0
         || everyone.l_type != F_UNLCK;
}

} // namespace

file file::open(const std::string& path, int flags) {
  auto fd
    = retried([&] { return ::open(path.c_str(), flags | O_CLOEXEC, 0600); });
  check_call(fd, "cannot open ", path);
  file result;
  result.owned_ = detail::owned_descriptor{fd};
  result.path_ = path;
  return result;
}

file file::open_direct(const std::string& path, int flags) {
  try {
    auto result = open(path, flags | O_DIRECT);
    result.is_direct_ = true;
    return result;
  } catch (const storage_error& x) {
    if (x.code() != EINVAL)
      throw;
    return open(path, flags);
  }
}

uint64_t file::size() const {
  struct stat info;
  check_call(fstat(descriptor(), &info), "cannot stat ", path_);
  return static_cast<uint64_t>(info.st_size);
}

uint64_t file::allocated() const {
  struct stat info;
  check_call(fstat(descriptor(), &info), "cannot stat ", path_);
  return static_cast<uint64_t>(std::min(info.st_size, info.st_blocks * 512));
}

size_t file::read_at(uint64_t offset, std::span<std::byte> to) const {
  if (!is_direct_)
    return read_plainly(offset, to);
  struct alignas(4096) block : std::array<std::byte, 4096> {};
  auto before = offset % sizeof(block);
  std::vector<block> blocks((before + to.size() - 1) / sizeof(block) + 1);
  auto all = std::as_writable_bytes(std::span{blocks});
  auto end = std::max<size_t>(read_plainly(offset - before, all), before);
  auto count = std::min<size_t>(end - before, to.size());
  std::ranges::copy(all.subspan(before, count), to.begin());
  return count;
}

size_t file::read_plainly(uint64_t offset, std::span<std::byte> to) const {
  size_t done = 0;
  while (done < to.size()) {
    auto n = retried([&] {
      return pread(descriptor(), to.data() + done, to.size() - done,
                   static_cast<off_t>(offset + done));
    });
    check_call(n, "cannot read ", path_);
    if (n == 0)
      break;
    done += static_cast<size_t>(n);
  }
  return done;
}

void file::write_at(uint64_t offset, std::span<const std::byte> from) {
  while (!from.empty()) {
    auto n = retried([&] {
      return pwrite(descriptor(), from.data(), from.size(),
                    static_cast<off_t>(offset));
    });
    // After a short write, the next attempt reports the reason.
    if (n <= 0)
      throw storage_error::from_errno(n == 0 ? EIO : errno,
                                      "cannot write to " + path_);
    from = from.subspan(static_cast<size_t>(n));
    offset += static_cast<uint64_t>(n);
  }
}

bool file::has_lost_its_name() const {
  struct stat opened = {};
  struct stat named = {};
  if (stat(path().c_str(), &named) != 0)
    return errno == ENOENT;
  return fstat(descriptor(), &opened) == 0 && opened.st_ino != named.st_ino;
}

bool file::has_a_name() const {
  struct stat info = {};
  return fstat(descriptor(), &info) != 0 || info.st_nlink > 0;
}

size_t file::write_zeros(uint64_t offset, size_t count) {
  static const std::array<std::byte, 1 << 16> zeros{};
  size_t done = 0;
  while (done < count) {
    auto n = retried([&] {
      return pwrite(descriptor(), zeros.data(),
                    std::min(zeros.size(), count - done),
                    static_cast<off_t>(offset + done));
    });
    if (n < 0 && !is_no_space(errno))
      throw storage_error::from_errno(errno, "cannot write to " + path_);
    if (n <= 0)
      break;
    done += static_cast<size_t>(n);
  }
  return done;
}

size_t file::reserve(uint64_t offset, size_t count) {
  auto code = posix_fallocate(descriptor(), static_cast<off_t>(offset),
                              static_cast<off_t>(count));
  if (code == 0)
    return count;
  auto is_unsupported = code == EOPNOTSUPP || code == EINVAL;
  if (!is_no_space(code) && !is_unsupported && code != EINTR)
    throw storage_error::from_errno(code, "cannot extend " + path_);
  // If not all of it fits, a part may.
  return write_zeros(offset, count);
}

void file::extend_to(uint64_t size) {
  if (this->size() < size)
    check_call(resize(descriptor(), size), "cannot extend ", path_);
}

void file::shrink_to(uint64_t size) {
  check_call(resize(descriptor(), size), "cannot truncate ", path_);
}

uint64_t file::first_hole(uint64_t offset) const {
  auto place = lseek(descriptor(), static_cast<off_t>(offset), SEEK_HOLE);
  return place < 0 ? offset : static_cast<uint64_t>(place);
}

void file::flush() {
  check_call(fdatasync(descriptor()), "cannot flush ", path_);
}

void file::drop_cache() {
  // Only a hint: a file system without a page cache may refuse it.
  posix_fadvise(descriptor(), 0, 0, POSIX_FADV_DONTNEED);
}

bool is_missing(const std::string& path) {
  return access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

void sync_directory(const std::string& path) {
  auto directory = file::open(path, O_RDONLY | O_DIRECTORY);
  check_call(fsync(directory.descriptor()), "cannot flush the directory ",
             path);
}

void give_name(const std::string& aside, const std::string& path) {
  check_call(std::rename(aside.c_str(), path.c_str()), "cannot create ", path);
}

void overwrite_in_place(const file& target) {
  if (!is_on_btrfs(target))
    return;
  // btrfs does not compress files that it overwrites in place, and refuses a
  // request for both.
  auto wanted = (attributes_of(target) & ~FS_COMPR_FL) | FS_NOCOW_FL;
  (void) ioctl(target.descriptor(), FS_IOC_SETFLAGS, &wanted);
}

std::string read_whole(const std::string& path) {
  if (!fs::exists(path))
    return {};
  auto from = file::open(path, O_RDONLY);
  bytes content(from.size());
  content.resize(from.read_at(0, content));
  return std::string{as_text(content)};
}

void write_whole(const std::string& path, bytes_view content) {
  auto to = file::open(path + ".new", O_WRONLY | O_CREAT | O_TRUNC);
  to.write_at(0, content);
  to.flush();
  give_name(to.path(), path);
}

void create_in_place(const std::string& path, size_t size,
                     const std::function<void(file&)>& fill) {
  auto aside = path + ".new";
  std::error_code ignored;
  fs::remove(aside, ignored);
  auto out = file::open(aside, O_RDWR | O_CREAT);
  overwrite_in_place(out);
  if (out.write_zeros(0, size) < size)
    throw storage_error{
      {errc::no_space,
       fmt::format("there is no space for {}, {} bytes", path, size)}};
  if (fill)
    fill(out);
  // The file gets its blocks only now.
  out.flush();
  give_name(aside, path);
}

void prepare_lock_file(const std::string& directory) {
  auto path = directory + "/lock.mdb";
  if (fs::exists(path)) {
    auto lock = file::open(path, O_RDWR);
    if (!is_on_btrfs(lock) || (attributes_of(lock) & FS_NOCOW_FL) != 0
        || is_in_use(lock))
      return;
  }
  create_in_place(path, lock_file_size);
}

} // namespace caf::raft::storage

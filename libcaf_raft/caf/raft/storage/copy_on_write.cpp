#include "caf/raft/storage/copy_on_write.hpp"

#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <filesystem>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/ioctl.h>
#include <sys/vfs.h>

namespace caf::raft::storage {

namespace fs = std::filesystem;

namespace {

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

bool is_copied_on_write(const file& target) {
  return is_on_btrfs(target) && (attributes_of(target) & FS_NOCOW_FL) == 0;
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

/// Whether there is a lock file that LMDB can use.
bool has_lock_file(const std::string& path) {
  if (!fs::exists(path))
    return false;
  auto lock = file::open(path, O_RDWR);
  return !is_copied_on_write(lock) || is_in_use(lock);
}

} // namespace

void overwrite_in_place(const file& target) {
  if (!is_on_btrfs(target))
    return;
  // btrfs does not compress files that it overwrites in place, and refuses a
  // request for both.
  auto wanted = (attributes_of(target) & ~FS_COMPR_FL) | FS_NOCOW_FL;
  (void) ioctl(target.descriptor(), FS_IOC_SETFLAGS, &wanted);
}

void create_in_place(const std::string& path, size_t size, bytes_view header) {
  auto aside = path + ".new";
  std::error_code ignored;
  fs::remove(aside, ignored);
  auto out = file::open(aside, O_RDWR | O_CREAT);
  overwrite_in_place(out);
  if (out.write_zeros(0, size) < size)
    throw storage_error{
      {errc::no_space,
       fmt::format("there is no space for {}, {} bytes", path, size)}};
  out.write_at(0, header);
  // The file gets its blocks only now.
  out.flush();
  give_name(aside, path);
}

void prepare_lock_file(const std::string& directory) {
  auto path = directory + "/lock.mdb";
  if (!has_lock_file(path))
    create_in_place(path, lock_file_size);
}

} // namespace caf::raft::storage

#include "kvnode/process/directory_watch.hpp"

#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <utility>

// The two helpers return `nullopt` if they cannot tell, as when descriptors have run out.

namespace kvnode {

namespace {

constexpr uint64_t looks_between_reports = 60;

/// Zero if there is no such file.
std::optional<uint64_t> inode_of(const std::string& path) {
  if (struct stat info = {}; stat(path.c_str(), &info) == 0)
    return info.st_ino;
  return errno == ENOENT ? std::optional<uint64_t>{0} : std::nullopt;
}

std::optional<bool> has_snapshot_in(const std::string& directory) {
  std::error_code code;
  for (std::filesystem::directory_iterator i{directory + "/snapshots", code},
       end;
       !code && i != end; i.increment(code))
    if (i->path().extension() == ".snapshot")
      return true;
  if (code && code != std::errc::no_such_file_or_directory)
    return std::nullopt;
  return false;
}

} // namespace

directory_watch::directory_watch(std::string directory)
  : directory_(std::move(directory)),
    log_inode_(inode_of(directory_ + "/log/data.mdb")),
    had_journal_(inode_of(directory_ + "/journal") > 0U),
    had_snapshot_(has_snapshot_in(directory_) == true) {
  // nop
}

lost_files directory_watch::look() {
  if (auto found = inode_of(directory_ + "/log/data.mdb");
      found && log_inode_ && found != log_inode_)
    return lost_files::log;
  auto has_snapshot = has_snapshot_in(directory_);
  had_snapshot_ = had_snapshot_ || has_snapshot == true;
  auto has_loss = (had_snapshot_ && has_snapshot == false)
                  || (had_journal_ && inode_of(directory_ + "/journal") == 0U);
  looks_with_loss_ = has_loss ? looks_with_loss_ + 1 : 0;
  if (looks_with_loss_ % looks_between_reports != 1)
    return lost_files::none;
  std::error_code ignored;
  std::filesystem::create_directory(directory_ + "/snapshots", ignored);
  return lost_files::replaceable;
}

} // namespace kvnode

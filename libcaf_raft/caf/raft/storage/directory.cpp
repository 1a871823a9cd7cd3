#include "caf/raft/storage/directory.hpp"

#include "caf/raft/bytes.hpp"
#include "caf/raft/catalog.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/state_machine.hpp"
#include "caf/raft/storage/member_note.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <map>
#include <mutex>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace caf::raft::storage {

namespace fs = std::filesystem;

namespace {

/// The directories that a process has locked, since the lock on a file does not tell
/// that. A forked process sees the notes of its parent, but holds none of them.
std::map<std::string, pid_t> holders;
std::mutex holders_mutex;

fs::path create(const std::string& path) {
  std::error_code code;
  if (path.empty())
    throw storage_error{{errc::invalid_argument, "the path is empty"}};
  if (fs::create_directories(path, code))
    fs::permissions(path, fs::perms::owner_all, code);
  std::error_code ignored;
  for (fs::path x = path; code && x.has_relative_path(); x = x.parent_path())
    if (is_symlink(x, ignored) && !exists(x, ignored))
      throw link_to_nothing(x);
  check_code(code, "cannot create it");
  auto result = fs::canonical(path, code);
  check_code(code, "cannot resolve its path");
  return result;
}

/// A lock of `fcntl`, since applications may use `flock` on their directory. Fails on some
/// file systems.
/// @returns The type of lock after the call.
short lock_directory(const file& x, int command, short type) {
  struct flock all = {};
  all.l_type = type;
  all.l_whence = SEEK_SET;
  return fcntl(x.descriptor(), command, &all) == 0 ? all.l_type
                                                   : short{F_UNLCK};
}

dev_t device_of(const fs::path& path) {
  struct stat info;
  return stat(path.c_str(), &info) == 0 ? info.st_dev : dev_t{};
}

constexpr auto lock_file = "LOCK";
constexpr auto distrust_file = "DAMAGED";
constexpr auto outdated_file = "OUTDATED";

/// Has the files while they are being set aside.
constexpr auto unfinished_folder = "/damaged.new";

constexpr auto types_extension = ".types";
constexpr auto drop_extension = ".dropping";

std::string file_of_group(const std::string& directory, group_id group,
                          const char* extension) {
  return fmt::format("{}/{}{}", directory, group.value, extension);
}

/// Returns the names of the files that `keep_types` and `mark_drop` have written.
std::vector<std::string> files_of_groups(const std::string& directory) {
  std::vector<std::string> result;
  for (auto& x : fs::directory_iterator{directory})
    if (x.path().extension() == types_extension
        || x.path().extension() == drop_extension)
      result.push_back(x.path().filename());
  return result;
}

/// Returns the names of the files that hold the data of a member. The log is the last
/// one: a member that has lost other parts does not take part.
std::vector<std::string> data_files(const std::string& directory) {
  auto result = files_of_groups(directory);
  if (fs::exists(fs::symlink_status(fs::path{directory} / member_note_name)))
    result.emplace_back(member_note_name);
  for (auto* name : {distrust_file, outdated_file, in_machine::state_folder,
                     "snapshots", "journal", "log"})
    if (fs::exists(fs::path{directory} / name))
      result.emplace_back(name);
  return result;
}

/// The process ends next, so the mark must not depend on a free block, inode or file
/// descriptor. Without these, it lacks the reason.
void write_mark(const std::string& directory, const char* name,
                const std::string& reason) {
  auto path = fs::path{directory} / name;
  auto written = guarded([&] { write_whole(path, as_bytes(reason)); });
  // The directory stays locked without this file.
  if (!written && !fs::exists(path))
    give_name(fs::path{directory} / lock_file, path);
  try {
    sync_directory(directory);
  } catch (const storage_error& why) {
    if (why.code() != EMFILE && why.code() != ENFILE)
      throw;
    // This needs no file descriptor.
    sync();
  }
}

std::optional<std::string> read_mark(const std::string& directory,
                                     const char* name) {
  auto path = fs::path{directory} / name;
  if (!fs::exists(path))
    return std::nullopt;
  auto reason = read_whole(path).substr(0, 4096);
  return path.string()
         + (reason.empty() ? " exists, but its reason could not be written"
                           : " says: " + reason);
}

std::string folder_in(const std::string& directory,
                      const aside_folders& folders, uint64_t number) {
  return fmt::format("{}/{}{}", directory, folders.prefix, number);
}

/// Has the old data while a new cluster is being installed.
fs::path former_data_in(const std::string& directory) {
  return fs::path{directory} / unfinished_cluster / "former";
}

} // namespace

storage_error link_to_nothing(const std::string& path) {
  return unusable(path
                  + " is a link to nothing. Mount its disk, or remove the link "
                    "if that disk is lost");
}

void give_to_owner_of(const std::string& directory, const std::string& path) {
  if (struct stat info = {};
      geteuid() == 0 && stat(directory.c_str(), &info) == 0)
    std::ignore = lchown(path.c_str(), info.st_uid, info.st_gid);
}

bool is_open_elsewhere(const std::string& directory) {
  return lock_directory(file::open(directory, O_RDONLY | O_DIRECTORY),
                        F_OFD_GETLK, F_WRLCK)
         != F_UNLCK;
}

directory directory::open(const std::string& path) {
  directory result;
  result.path_ = create(path).string();
  auto lock = file::open(fs::path{result.path_} / lock_file, O_RDWR | O_CREAT);
  std::lock_guard guard{holders_mutex};
  auto code = flock(lock.descriptor(), LOCK_EX | LOCK_NB) == 0 ? 0 : errno;
  if (code != 0 && code != EWOULDBLOCK)
    throw storage_error::from_errno(code, "cannot lock " + lock.path());
  if (code != 0 || is_open_elsewhere(result.path_))
    throw unusable(holders[result.path_] == getpid()
                     ? "it is already in use by this process"
                     : "it is in use by another process");
  result.itself_ = file::open(result.path_, O_RDONLY | O_DIRECTORY);
  lock_directory(result.itself_, F_OFD_SETLK, F_RDLCK);
  holders[result.path_] = getpid();
  result.lock_ = std::move(lock);
  return result;
}

directory::~directory() {
  if (lock_.descriptor() == -1)
    return;
  std::lock_guard guard{holders_mutex};
  holders.erase(path_);
  // Closing the file is not enough: a forked process may have the descriptor,
  // too.
  lock_directory(itself_, F_OFD_SETLK, F_UNLCK);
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

bool has_unfinished_cluster(const std::string& directory) {
  return fs::exists(fs::path{directory} / unfinished_cluster)
         && !fs::exists(directory + "/log");
}

std::string install_unfinished_cluster(const std::string& directory) {
  auto former = former_data_in(directory);
  auto unfinished = former.parent_path();
  finish_setting_aside(directory, before_recovery);
  fs::create_directory(former);
  give_to_owner_of(directory, former);
  sync_directory(unfinished);
  move_files(data_files(directory), directory, former);
  move_files({"snapshots"}, unfinished, directory);
  move_files(files_of_groups(unfinished), unfinished, directory);
  // The log makes it a member.
  move_files({"log"}, unfinished, directory);
  return settle_unfinished_cluster(directory);
}

bool is_half_installed(const std::string& directory) {
  auto former = former_data_in(directory);
  // If only the empty folders are left, all is in place.
  return fs::exists(former)
         && (fs::exists(former.parent_path() / "log") || !fs::is_empty(former));
}

std::string settle_unfinished_cluster(const std::string& directory) {
  auto former = former_data_in(directory);
  auto unfinished = former.parent_path();
  std::string result;
  if (fs::exists(former) && fs::exists(unfinished / "log")) {
    if (!fs::exists(unfinished / "snapshots")) {
      move_files(files_of_groups(directory), directory, unfinished);
      move_files({"snapshots"}, directory, unfinished);
    }
    move_files(data_files(former), former, directory);
    fs::remove(former);
    sync_directory(unfinished);
  } else if (fs::exists(former) && !fs::is_empty(former)) {
    result = folder_in(directory, before_recovery,
                       finish_setting_aside(directory, before_recovery) + 1);
    give_name(former, result);
    sync_directory(directory);
  }
  // Otherwise the folder keeps a member from taking the directory for an empty one. It
  // does no harm if it stays, as when root has made it.
  if (std::error_code ignored; fs::exists(directory + "/log"))
    fs::remove_all(unfinished, ignored);
  return result;
}

bool has_member_data(const std::string& directory) {
  auto has_files = [&](const char* name) {
    auto folder = fs::path{directory} / name;
    return fs::exists(folder) && !fs::is_empty(folder);
  };
  return fs::exists(directory + "/log") || fs::exists(directory + "/journal")
         || fs::exists(fs::path{directory} / member_note_name)
         || has_files("snapshots") || has_files(in_machine::state_folder);
}

void write_distrust(const std::string& directory, const std::string& reason) {
  write_mark(directory, distrust_file, reason);
}

void explain_damage(const std::string& directory, const std::string& reason) {
  auto path = fs::path{directory} / distrust_file;
  if (fs::exists(path))
    return;
  write_whole(path, as_bytes(reason));
  sync_directory(directory);
}

std::optional<std::string> read_distrust(const std::string& directory) {
  return read_mark(directory, distrust_file);
}

void mark_outdated(const std::string& directory, const std::string& reason) {
  write_mark(directory, outdated_file, reason);
}

std::optional<std::string> why_outdated(const std::string& directory) {
  return read_mark(directory, outdated_file);
}

// The mark is the group's file of types under another name. 0.3.0 ignores marks, but writes
// that file again if it starts a member of the group.

void mark_drop(const std::string& directory, group_id group, bool has_begun) {
  auto types = file_of_group(directory, group, types_extension);
  auto mark = file_of_group(directory, group, drop_extension);
  auto must_rename = has_begun && fs::exists(types);
  // An earlier attempt may have left a mark that is not durable.
  if (!must_rename && !fs::exists(mark))
    return;
  try {
    if (must_rename)
      give_name(types, mark);
    else if (!has_begun)
      fs::remove(mark);
  } catch (const storage_error& x) {
    // Even a name can need a block, and only the deletion makes room.
    if (x.why().code != errc::no_space)
      throw;
  }
  sync_directory(directory);
}

std::set<group_id> half_dropped_groups(const std::string& directory) {
  std::set<group_id> result;
  for (fs::path x : files_of_groups(directory))
    if (group_id group{std::strtoull(x.c_str(), nullptr, 10)};
        group > in_catalog::own_group && x.extension() == drop_extension
        && !fs::exists(file_of_group(directory, group, types_extension)))
      result.insert(group);
  return result;
}

void move_files(const std::vector<std::string>& names, const std::string& from,
                const std::string& to) {
  for (auto& x : names)
    try {
      give_name(fs::path{from} / x, fs::path{to} / x);
    } catch (const storage_error& ex) {
      if (ex.code() != EXDEV && ex.code() != EBUSY)
        throw;
      throw unusable(
        "cannot move " + (fs::path{from} / x).string()
        + ", which is a mount point or comes from a lower layer of overlayfs. "
          "Copy the whole directory to one plain file system, and use the "
          "copy");
    }
  sync_directory(to);
  sync_directory(from);
}

std::string set_aside(const std::string& directory, const aside_folders& to) {
  if (!fs::exists(directory + unfinished_folder)
      && data_files(directory).empty())
    return {};
  fs::create_directory(directory + unfinished_folder);
  give_to_owner_of(directory, directory + unfinished_folder);
  sync_directory(directory);
  return folder_in(directory, to, finish_setting_aside(directory, to));
}

uint64_t finish_setting_aside(const std::string& directory,
                              const aside_folders& to) {
  uint64_t newest = 0;
  for (auto& x : fs::directory_iterator{directory})
    if (std::string name = x.path().filename(); name.starts_with(to.prefix))
      newest = std::max<uint64_t>(newest, std::strtoull(&name[to.prefix.size()],
                                                        nullptr, 10));
  auto aside = directory + unfinished_folder;
  if (!fs::exists(aside))
    return newest;
  move_files(data_files(directory), directory, aside);
  if (++newest > to.kept)
    fs::remove_all(folder_in(directory, to, newest - to.kept));
  give_name(aside, folder_in(directory, to, newest));
  sync_directory(directory);
  return newest;
}

result_of<done> keep_types(const std::string& directory, group_id group,
                           const std::string& types, bool has_data,
                           group_id like) {
  auto is_outdated = false;
  auto result = guarded([&]() -> result_of<done> {
    auto path = file_of_group(directory, group, types_extension);
    auto found = read_whole(path);
    // Beside this file, a mark is outdated.
    if (!found.empty())
      mark_drop(directory, group, false);
    auto stored = has_data && !types.empty() ? found : std::string{};
    auto conflict = detail::type_conflict(types, stored,
                                          detail::types_of::stored_data);
    if (!stored.empty() && detail::parse_versions(stored).empty())
      conflict = "that file is damaged";
    if (!conflict.empty())
      return failure{
        errc::invalid_argument,
        fmt::format("the state machine of group {} does not fit the stored "
                    "data, which {} describes: {}. If it can read all that is "
                    "stored nevertheless, remove the file",
                    group.value, path, conflict)};
    auto wanted = detail::merge_types(stored, types);
    if (wanted == found)
      return done{};
    // Those of the catalog are ours, and a full node must be able to remove groups.
    is_outdated = !stored.empty() && group != in_catalog::own_group;
    auto twin = file_of_group(directory, like, types_extension);
    // The other group may be dropped at this moment, by another thread.
    auto theirs = guarded([&] { return read_whole(twin); });
    if (found.empty() && theirs && *theirs == wanted
        && link(twin.c_str(), path.c_str()) == 0)
      return done{};
    if (wanted.empty())
      fs::remove(path);
    else
      write_whole(path, as_bytes(wanted));
    sync_directory(directory);
    return done{};
  });
  // A full disk must not keep a member from starting, unless its types have changed: the old
  // description would let a later program misread the new data.
  return result || is_outdated || result.error().code != errc::no_space
           ? result
           : done{};
}

} // namespace caf::raft::storage

#include "caf/raft/storage/directory.hpp"

#include "caf/raft/bytes.hpp"
#include "caf/raft/detail/type_tree.hpp"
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

/// Returns a pointer to `part` that also keeps the directory open.
template <class T>
std::shared_ptr<T>
keep_open(std::shared_ptr<log_store> directory, std::shared_ptr<T> part) {
  auto* target = part.get();
  auto release = [directory = std::move(directory),
                  part = std::move(part)](T*) mutable {
    part = nullptr;
    directory = nullptr;
  };
  return {target, std::move(release)};
}

/// @returns Empty if there is no such file.
std::string read_whole(const std::string& path) {
  if (!fs::exists(path))
    return {};
  auto from = file::open(path, O_RDONLY);
  bytes content(from.size());
  content.resize(from.read_at(0, content));
  return std::string{as_text(content)};
}

void replace_whole(const std::string& path, const std::string& text) {
  auto to = file::open(path + ".new", O_WRONLY | O_CREAT | O_TRUNC);
  to.write_at(0, as_bytes(text));
  to.flush();
  fs::rename(to.path(), path);
}

constexpr auto distrust_file = "DAMAGED";
constexpr auto unfinished_folder = "/damaged.new";
constexpr std::string_view folder_prefix = "damaged-";

/// The newest folders stay. The member has got all data again after each older one.
constexpr uint64_t kept_folders = 2;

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

directory_handles share_directory(std::shared_ptr<log_store> log,
                                  std::shared_ptr<snapshot_store> snapshots) {
  directory_handles result;
  result.reader = keep_open(log, std::shared_ptr<log_reader>{log->reader()});
  result.snapshots = keep_open(log, std::move(snapshots));
  result.log = std::move(log);
  return result;
}

void write_distrust(const std::string& directory, const std::string& reason) {
  auto to = file::open(fs::path{directory} / distrust_file,
                       O_WRONLY | O_CREAT | O_TRUNC);
  sync_directory(directory);
  to.write_at(0, as_bytes(reason));
  to.flush();
}

std::optional<std::string> read_distrust(const std::string& directory) {
  auto path = fs::path{directory} / distrust_file;
  if (!fs::exists(path))
    return std::nullopt;
  return path.string() + " says: " + read_whole(path).substr(0, 4096);
}

void begin_setting_aside(const std::string& directory) {
  fs::create_directory(directory + unfinished_folder);
  sync_directory(directory);
}

uint64_t finish_setting_aside(const std::string& directory) {
  uint64_t newest = 0;
  std::vector<std::string> files;
  for (auto& x : fs::directory_iterator{directory}) {
    auto name = x.path().filename().string();
    if (name.starts_with(folder_prefix))
      newest = std::max<uint64_t>(
        newest, std::strtoull(&name[folder_prefix.size()], nullptr, 10));
    else if (name == "log" || name == "journal" || name == "snapshots"
             || name == distrust_file || name.ends_with(".types"))
      files.push_back("/" + name);
  }
  auto aside = directory + unfinished_folder;
  if (!fs::exists(aside))
    return newest;
  auto folder = [&](uint64_t number) {
    return directory + "/" + std::string{folder_prefix}
           + std::to_string(number);
  };
  for (auto& x : files)
    give_name(directory + x, aside + x);
  sync_directory(aside);
  sync_directory(directory);
  if (++newest > kept_folders)
    fs::remove_all(folder(newest - kept_folders));
  give_name(aside, folder(newest));
  sync_directory(directory);
  return newest;
}

result_of<done> keep_types(const std::string& directory, group_id group,
                           const std::string& types, bool has_data,
                           group_id like) {
  auto result = guarded([&]() -> result_of<done> {
    auto path = fmt::format("{}/{}.types", directory, group.value);
    auto found = read_whole(path);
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
    auto twin = fmt::format("{}/{}.types", directory, like.value);
    if (found.empty() && read_whole(twin) == wanted
        && link(twin.c_str(), path.c_str()) == 0)
      return done{};
    if (wanted.empty())
      fs::remove(path);
    else
      replace_whole(path, wanted);
    sync_directory(directory);
    return done{};
  });
  // A full disk must not keep a member from starting. The next start tries again.
  return result || result.error().code != errc::no_space ? result : done{};
}

} // namespace caf::raft::storage

#include "kvnode/values/value_disk.hpp"

#include "kvnode/values/value_store.hpp"

#include <caf/raft/state_machine.hpp>

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>
#include <system_error>
#include <utility>

namespace kvnode {

namespace {

namespace fs = std::filesystem;

[[noreturn]] void throw_errno(const std::string& what) {
  throw std::system_error{errno, std::generic_category(), what};
}

/// Closes a file descriptor.
struct open_descriptor {
  explicit open_descriptor(int opened) : fd(opened) {
    // nop
  }

  ~open_descriptor() {
    if (fd >= 0)
      close(fd);
  }

  open_descriptor(const open_descriptor&) = delete;
  open_descriptor& operator=(const open_descriptor&) = delete;

  int fd;
};

int open_or_throw(const std::string& path, int flags) {
  auto result = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
  if (result < 0)
    throw_errno(((flags & O_CREAT) != 0 ? "cannot create " : "cannot open ")
                + path);
  return result;
}

void flush_folder(const std::string& path) {
  if (fsync(open_descriptor{open_or_throw(path, O_RDONLY | O_DIRECTORY)}.fd)
      != 0)
    throw_errno("cannot flush " + path);
}

bool is_same_file(int fd, const std::string& path) {
  struct stat own {};
  struct stat named {};
  // An error that may pass proves nothing.
  if (stat(path.c_str(), &named) != 0)
    return errno != ENOENT && errno != ENOTDIR;
  return fstat(fd, &own) != 0
         || (own.st_ino == named.st_ino && own.st_dev == named.st_dev);
}

std::string path_of_values(const std::string& data_dir, uint64_t number) {
  return fmt::format("{}/{}.values", values_folder_in(data_dir), number);
}

std::vector<uint64_t> list_values(const std::string& data_dir) {
  std::vector<uint64_t> result;
  if (!fs::exists(values_folder_in(data_dir)))
    return result;
  for (auto& x : fs::directory_iterator{values_folder_in(data_dir)}) {
    auto name = x.path().filename().string();
    uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (name == fmt::format("{}.values", number))
      result.push_back(number);
  }
  return result;
}

/// A bad sector, or damage that the file system has found.
bool means_damage(int code) {
  return code == EIO || code == ENODATA || code == EBADMSG || code == EUCLEAN
         || code == EILSEQ;
}

using cut_counter = std::shared_ptr<std::atomic<uint64_t>>;

class real_file : public value_file {
public:
  /// @param cuts Counts each time that it is shortened. Null: it need not be durable, nor have a name.
  real_file(uint64_t its_number, std::string path, int fd, cut_counter cuts)
    : value_file(its_number),
      path_(std::move(path)),
      file_(fd),
      cuts_(std::move(cuts)),
      first_size_(size_if_known().value_or(0)),
      least_size_(first_size_) {
    // Clients seldom read the neighbors of a value with it.
    if (cuts_)
      posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
  }

  std::string name() const override {
    return path_;
  }

  uint64_t size() const override {
    auto result = size_if_known();
    if (!result && file_.fd >= 0)
      throw_errno("cannot get the size of " + path_);
    return result.value_or(0);
  }

  bool read(uint64_t offset, std::span<std::byte> to,
            source from) const override {
    if (from == source::disk)
      if (auto has_all = read_directly(offset, to))
        return *has_all;
    while (!to.empty()) {
      iovec part{to.data(), to.size()};
      auto n = preadv2(file_.fd, &part, 1, static_cast<off_t>(offset),
                       from == source::cache ? RWF_NOWAIT : 0);
      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0 && from != source::cache)
        on_read_error(errno);
      if (n <= 0)
        return false;
      offset += static_cast<uint64_t>(n);
      to = to.subspan(static_cast<size_t>(n));
    }
    return true;
  }

  void prefetch(uint64_t offset, size_t size) const override {
    posix_fadvise(file_.fd, static_cast<off_t>(offset),
                  static_cast<off_t>(size), POSIX_FADV_WILLNEED);
  }

  void write(uint64_t offset, raft::bytes_view from) override {
    // The write would hide it behind a hole.
    look_for_cut();
    for (auto rest = from; !rest.empty();) {
      auto n = pwrite(file_.fd, rest.data(), rest.size(),
                      static_cast<off_t>(offset + from.size() - rest.size()));
      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0)
        throw_errno("cannot write " + path_);
      rest = rest.subspan(static_cast<size_t>(n));
    }
    if (auto end = offset + from.size(); end > least_size_)
      least_size_ = end;
    // Flushing much at once would hold up the flushes of the log. Only whole stretches are
    // begun, since a page that is being written back may block the next write to it.
    constexpr uint64_t stretch = 1 << 20;
    auto first = offset / stretch * stretch;
    if (auto end = (offset + from.size()) / stretch * stretch; end > first)
      sync_file_range(file_.fd, static_cast<off_t>(first),
                      static_cast<off_t>(end - first), SYNC_FILE_RANGE_WRITE);
  }

  void flush() override {
    // A checkpoint is about to list this file.
    look_for_cut();
    // The kernel reports a failure to only one of the threads that flush.
    std::lock_guard guard{flush_mutex_};
    if (cuts_ && flush_error_ == 0 && fdatasync(file_.fd) != 0)
      flush_error_ = errno;
    if (flush_error_ != 0)
      throw std::system_error{flush_error_, std::generic_category(),
                              "cannot flush " + path_};
  }

  bool is_lost() const override {
    look_for_cut();
    return cuts_ && (is_cut_ || (!has_its_name() && !was_put_back()));
  }

  void note_damage(uint64_t offset, const value_ref& x) const override {
    std::lock_guard guard{damage_mutex_};
    last_damage_ = {offset, x};
  }

  bool has_its_name() const {
    return is_same_file(file_.fd, path_);
  }

private:
  /// A member repairs what it cannot read, whatever the reason is.
  virtual void on_read_error(int) const {
    // nop
  }

  std::optional<uint64_t> size_if_known() const {
    struct stat info {};
    if (fstat(file_.fd, &info) != 0)
      return std::nullopt;
    return static_cast<uint64_t>(info.st_size);
  }

  bool was_put_back() const {
    std::unique_lock guard{damage_mutex_};
    auto [offset, value] = last_damage_;
    guard.unlock();
    if (value.size == 0 || first_size_ == 0)
      return false;
    real_file named{number, path_, ::open(path_.c_str(), O_RDONLY | O_CLOEXEC),
                    nullptr};
    raft::bytes content(value.size);
    return named.first_size_ == first_size_
           && named.read(offset, content, source::any)
           && is_intact(value, content);
  }

  void look_for_cut() const {
    uint64_t least = least_size_;
    if (auto found = cuts_ ? size_if_known().value_or(least) : least;
        found < least && least_size_.compare_exchange_strong(least, found)) {
      is_cut_ = true;
      ++*cuts_;
    }
  }

  /// Bypasses the page cache, which could hide a bad sector.
  /// @returns As `read`; none if the file system cannot do that.
  std::optional<bool> read_directly(uint64_t offset,
                                    std::span<std::byte> to) const {
    constexpr uint64_t page = 4096;
    open_descriptor direct{
      ::open(fmt::format("/proc/self/fd/{}", file_.fd).c_str(),
             O_RDONLY | O_DIRECT | O_CLOEXEC)};
    auto skipped = offset % page;
    auto size = (skipped + to.size() + page - 1) / page * page;
    std::unique_ptr<std::byte, decltype(&std::free)> buffer{
      static_cast<std::byte*>(std::aligned_alloc(page, size)), &std::free};
    if (direct.fd < 0 || !buffer)
      return std::nullopt;
    auto n = pread(direct.fd, buffer.get(), size,
                   static_cast<off_t>(offset - skipped));
    if (n < 0 && !means_damage(errno))
      return std::nullopt;
    if (std::cmp_less(n, skipped + to.size()))
      return false;
    std::copy_n(buffer.get() + skipped, to.size(), to.data());
    return true;
  }

  std::string path_;
  open_descriptor file_;
  cut_counter cuts_;
  mutable std::mutex damage_mutex_;
  mutable std::pair<uint64_t, value_ref> last_damage_{};
  std::mutex flush_mutex_;
  int flush_error_ = 0;
  /// Zero if this process has created the file.
  uint64_t first_size_;
  mutable std::atomic<uint64_t> least_size_;
  mutable std::atomic<bool> is_cut_ = false;
};

/// Tools must not call values damaged, or leave them out, because of an error that may pass.
class file_of_stopped_member final : public real_file {
public:
  file_of_stopped_member(uint64_t its_number, const std::string& path)
    : real_file(its_number, path, open_or_throw(path, O_RDONLY), nullptr) {
    // nop
  }

private:
  void on_read_error(int code) const override {
    if (!means_damage(code))
      throw std::system_error{code, std::generic_category(),
                              "cannot read " + name()};
  }
};

class disk_of_member final : public value_disk {
public:
  explicit disk_of_member(std::string data_dir)
    : data_dir_(fs::absolute(std::move(data_dir))) {
    // nop
  }

  bool is_lasting() const override {
    return true;
  }

  std::vector<uint64_t> list() override {
    check_directory();
    return list_values(data_dir_);
  }

  value_file_ptr open(uint64_t number) override {
    return open(number, O_RDWR);
  }

  value_file_ptr create(uint64_t number) override {
    check_directory();
    auto folder = values_folder_in(data_dir_);
    if (mkdir(folder.c_str(), 0755) != 0 && errno != EEXIST)
      throw_errno("cannot create " + folder);
    return open(number, O_RDWR | O_CREAT | O_EXCL);
  }

  void remove(uint64_t number) override {
    check_directory();
    std::unique_lock guard{mutex_};
    auto known = opened_.extract(number);
    guard.unlock();
    auto own = known ? known.mapped().lock() : nullptr;
    auto path = path_of_values(data_dir_, number);
    if (own && !own->has_its_name() && fs::exists(path))
      fs::rename(path, path + ".foreign");
    else
      fs::remove(path);
  }

  void flush_names() override {
    // If the folder was removed, its files are written again.
    if (fs::exists(values_folder_in(data_dir_)))
      flush_folder(values_folder_in(data_dir_));
    flush_folder(data_dir_);
  }

  std::optional<uint64_t> free_bytes() const override {
    std::error_code code;
    auto found = fs::space(data_dir_, code);
    if (code || found.capacity == 0)
      return std::nullopt;
    return found.available;
  }

  uint64_t cut_files() const override {
    return *cuts_;
  }

private:
  value_file_ptr open(uint64_t number, int flags) {
    auto path = path_of_values(data_dir_, number);
    auto result = std::make_shared<real_file>(
      number, path, open_or_throw(path, flags), cuts_);
    std::lock_guard guard{mutex_};
    opened_[number] = result;
    return result;
  }

  /// Another directory at the same path is somebody else's.
  void check_directory() {
    std::lock_guard guard{mutex_};
    if (directory_.fd < 0)
      directory_.fd = open_or_throw(data_dir_, O_PATH | O_DIRECTORY);
    if (!is_same_file(directory_.fd, data_dir_))
      throw std::system_error{ENOENT, std::generic_category(),
                              data_dir_ + " was removed or replaced"};
  }

  std::string data_dir_;
  std::mutex mutex_;
  open_descriptor directory_{-1};
  std::map<uint64_t, std::weak_ptr<real_file>> opened_;
  cut_counter cuts_ = std::make_shared<std::atomic<uint64_t>>(0);
};

class disk_for_scratch final : public value_disk {
public:
  disk_for_scratch(std::string scratch, std::string data_dir)
    : scratch_(std::move(scratch)),
      data_dir_(std::move(data_dir)) {
    // nop
  }

  bool is_lasting() const override {
    return false;
  }

  std::vector<uint64_t> list() override {
    return data_dir_.empty() ? std::vector<uint64_t>{} : list_values(data_dir_);
  }

  value_file_ptr open(uint64_t number) override {
    auto path = path_of_values(data_dir_, number);
    if (fs::exists(path))
      return std::make_shared<file_of_stopped_member>(number, path);
    // All values of a missing file count as damaged.
    return std::make_shared<real_file>(number, path, -1, nullptr);
  }

  value_file_ptr create(uint64_t number) override {
    auto folder = folder_for_new_files();
    auto name = "a temporary file in " + folder
                + (scratch_.empty() ? " (set TMPDIR for another place)" : "");
    auto path = folder + "/kvnode-XXXXXX";
    auto fd = mkostemp(path.data(), O_CLOEXEC);
    if (fd < 0)
      throw_errno("cannot create " + name);
    unlink(path.c_str());
    return std::make_shared<real_file>(number, name, fd, nullptr);
  }

  void remove(uint64_t) override {
    // nop
  }

  void flush_names() override {
    // nop
  }

private:
  std::string folder_for_new_files() const {
    if (scratch_.empty())
      return temporary_folder();
    auto result = fs::absolute(scratch_);
    while (!fs::is_directory(result) && result.has_relative_path())
      result = result.parent_path();
    return result;
  }

  std::string scratch_;
  std::string data_dir_;
};

} // namespace

std::unique_ptr<value_disk> member_disk(std::string data_dir) {
  return std::make_unique<disk_of_member>(std::move(data_dir));
}

std::unique_ptr<value_disk> scratch_disk(std::string scratch,
                                         std::string data_dir) {
  return std::make_unique<disk_for_scratch>(std::move(scratch),
                                            std::move(data_dir));
}

std::string temporary_folder() {
  const auto* chosen = std::getenv("TMPDIR");
  if (chosen != nullptr && *chosen != '\0')
    return chosen;
  // /tmp is often in memory.
  return access("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

std::string values_folder_in(const std::string& data_dir) {
  return data_dir + "/" + raft::in_machine::state_folder;
}

} // namespace kvnode

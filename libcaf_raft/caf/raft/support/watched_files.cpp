#include "caf/raft/support/watched_files.hpp"

#include "caf/raft/support/plain_text.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <map>
#include <mutex>
#include <optional>
#include <system_error>
#include <utility>

namespace caf::raft {

namespace {

/// Device and inode, since a pipe may have several names.
using pipe_id = std::pair<dev_t, ino_t>;

std::optional<pipe_id> pipe_at(const std::string& name) {
  struct stat found {};
  if (::stat(name.c_str(), &found) != 0 || !S_ISFIFO(found.st_mode))
    return std::nullopt;
  return pipe_id{found.st_dev, found.st_ino};
}

struct drained_pipes {
  std::mutex mutex;
  std::map<pipe_id, std::string> contents;
  std::string last_name;
};

/// Never destroyed, so it works until the process exits.
drained_pipes& pipes_of_process() {
  static auto* result = new drained_pipes;
  return *result;
}

failure cannot_read(const std::string& name, const std::string& reason) {
  return {errc::invalid_argument,
          fmt::format("cannot read {}: {}", name, reason)};
}

result_of<std::string> read_to_end(const std::string& name) {
  // With "e", programs that this process starts meanwhile do not inherit it.
  auto* from = std::fopen(name.c_str(), "re");
  if (from == nullptr)
    return cannot_read(name, std::generic_category().message(errno));
  std::string result;
  for (int c = 0; (c = std::fgetc(from)) != EOF;)
    result += static_cast<char>(c);
  auto code = std::ferror(from) != 0 ? errno : 0;
  std::fclose(from);
  if (code != 0)
    return cannot_read(name, std::generic_category().message(code));
  return result;
}

/// Opening a new pipe could wait without end, and hold up the changes of other files.
result_of<done> refuse_new_pipes(const std::vector<std::string>& names) {
  auto& pipes = pipes_of_process();
  for (auto& x : names)
    if (auto id = pipe_at(x)) {
      std::lock_guard guard{pipes.mutex};
      if (!pipes.contents.contains(*id))
        return cannot_read(x, "a pipe is read only at the start");
    }
  return done{};
}

} // namespace

/// Returns a text that changes whenever somebody writes, replaces or renames a
/// file, or changes who may read it.
std::string watched_files::version() const {
  std::string result;
  for (auto& x : names_) {
    struct stat found {};
    if (::stat(x.c_str(), &found) != 0)
      result += "none ";
    else if (S_ISFIFO(found.st_mode))
      result += fmt::format("pipe {} ", found.st_ino);
    else
      result += fmt::format("{} {} {}.{} ", found.st_ino, found.st_size,
                            found.st_ctim.tv_sec, found.st_ctim.tv_nsec);
  }
  return result;
}

result_of<bool>
watched_files::refresh(const std::function<result_of<done>()>& use) {
  auto present = version();
  if (present == used_) {
    refusals_ = 0;
    return false;
  }
  auto ok = refuse_new_pipes(names_);
  if (ok)
    ok = use();
  if (ok) {
    used_ = present;
    refusals_ = 0;
    return true;
  }
  if (std::exchange(refused_, present) != present)
    refusals_ = 0;
  if (++refusals_ != 2)
    return false;
  return ok.error();
}

result_of<std::string> read_bytes(const std::string& name) {
  auto id = pipe_at(name);
  if (!id)
    return read_to_end(name);
  auto& pipes = pipes_of_process();
  std::lock_guard guard{pipes.mutex};
  if (auto i = pipes.contents.find(*id); i != pipes.contents.end())
    return i->second;
  // Stays open, so that no later pipe gets this inode.
  auto fd = ::open(name.c_str(), O_PATH | O_CLOEXEC);
  if (fd < 0)
    return cannot_read(name, std::generic_category().message(errno));
  auto result = read_to_end(name);
  if (!result) {
    ::close(fd);
    return result;
  }
  pipes.contents.emplace(*id, *result);
  pipes.last_name = name;
  return result;
}

std::string drained_pipe() {
  auto& pipes = pipes_of_process();
  std::lock_guard guard{pipes.mutex};
  return pipes.last_name;
}

result_of<std::string> read_file(const std::string& name) {
  auto saved = read_bytes(name);
  if (!saved)
    return saved;
  auto result = plain_text(*saved);
  if (result.empty())
    return cannot_read(name, "it is empty");
  return result;
}

} // namespace caf::raft

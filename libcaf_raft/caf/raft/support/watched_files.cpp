#include "caf/raft/support/watched_files.hpp"

#include "caf/raft/support/plain_text.hpp"

#include <fmt/format.h>

#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <system_error>
#include <utility>

namespace caf::raft {

/// Returns a text that changes whenever somebody writes, replaces or renames a
/// file, or changes who may read it.
std::string watched_files::version() const {
  std::string result;
  for (auto& x : names_) {
    struct stat found {};
    if (::stat(x.c_str(), &found) != 0)
      result += "none ";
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
  auto ok = use();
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

result_of<std::string> read_file(const std::string& name) {
  errno = 0;
  // With "e", programs that this process starts meanwhile do not inherit it.
  auto* from = std::fopen(name.c_str(), "re");
  std::string saved;
  for (int c = 0; from != nullptr && (c = std::fgetc(from)) != EOF;)
    saved += static_cast<char>(c);
  auto code = errno;
  if (from != nullptr)
    std::fclose(from);
  auto result = plain_text(saved);
  if (!result.empty())
    return result;
  auto reason = code == 0 ? std::string{"it is empty"}
                          : std::generic_category().message(code);
  return failure{errc::invalid_argument,
                 fmt::format("cannot read {}: {}", name, reason)};
}

} // namespace caf::raft

#include "kvctl/system/input.hpp"

#include "kvctl/system/descriptors.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace kvctl {

/// The largest value that any kvnode accepts.
constexpr size_t max_value = 64 << 20;

std::string last_error() {
  return std::generic_category().message(errno);
}

std::optional<std::string> read_all(int fd) {
  std::string result;
  char chunk[64 << 10];
  while (result.size() <= max_value) {
    auto n = read_some(fd, chunk);
    if (n < 0)
      return std::nullopt;
    if (n == 0)
      break;
    result.append(chunk, static_cast<size_t>(n));
  }
  return result;
}

std::optional<std::string> read_file(const std::string& path) {
  auto fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0)
    return std::nullopt;
  auto result = read_all(fd);
  auto error = errno;
  ::close(fd);
  errno = error;
  return result;
}

bool is_piped_stdin(const std::string& path) {
  struct stat named {};
  struct stat input {};
  return ::stat(path.c_str(), &named) == 0 && ::fstat(STDIN_FILENO, &input) == 0
         && S_ISFIFO(input.st_mode) && named.st_dev == input.st_dev
         && named.st_ino == input.st_ino;
}

command_result check_input(const std::string& file, const environment& env) {
  if (env.has_drained_stdin && (file == "-" || is_piped_stdin(file)))
    return {outcome::invalid, "stdin cannot give both the credentials and the "
                              "data. Put one of them into a file"};
  return {};
}

command_result read_body(const std::string& file, const environment& env,
                         request& to) {
  if (auto end = check_input(file, env); end.code != outcome::done)
    return end;
  auto is_stdin = file == "-";
  auto found = is_stdin ? env.read_stdin() : read_file(file);
  if (!found)
    return {outcome::invalid,
            fmt::format("cannot read {}: {}", is_stdin ? "stdin" : file,
                        last_error())};
  if (found->size() > max_value)
    return {outcome::invalid, "the value is larger than 64 MiB, the most "
                              "that kvnode can store"};
  to.body = std::move(*found);
  return {};
}

} // namespace kvctl

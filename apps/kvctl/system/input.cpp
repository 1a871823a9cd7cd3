#include "kvctl/system/input.hpp"

#include <fmt/format.h>

#include <fcntl.h>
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
    auto n = ::read(fd, chunk, sizeof(chunk));
    if (n == 0)
      break;
    if (n > 0)
      result.append(chunk, static_cast<size_t>(n));
    else if (errno != EINTR)
      return std::nullopt;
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

command_result read_body(const std::string& file, const environment& env,
                         request& to) {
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

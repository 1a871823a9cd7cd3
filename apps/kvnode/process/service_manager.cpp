#include "kvnode/process/service_manager.hpp"

#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstddef>

namespace kvnode {

namespace {

std::string_view value_of(const environment& variables, const char* name) {
  auto* found = variables ? variables(name) : nullptr;
  return found == nullptr ? std::string_view{} : std::string_view{found};
}

} // namespace

service_manager::service_manager(const environment& variables, pid_t me)
  : socket_(value_of(variables, "NOTIFY_SOCKET")) {
  auto pid = value_of(variables, "WATCHDOG_PID");
  auto limit = parse_number(value_of(variables, "WATCHDOG_USEC"));
  // The variables may have been meant for the process that started this one.
  auto is_meant = pid.empty() || pid == std::to_string(me);
  if (!socket_.empty() && limit && *limit > 0 && is_meant)
    watchdog_ = std::chrono::microseconds(*limit);
}

void service_manager::notify(std::string_view message) const {
  sockaddr_un to{};
  to.sun_family = AF_UNIX;
  // A path, or @ and an abstract name.
  if (socket_.size() < 2 || socket_.size() >= sizeof(to.sun_path)
      || (socket_.front() != '/' && socket_.front() != '@'))
    return;
  std::copy(socket_.begin(), socket_.end(), to.sun_path);
  if (to.sun_path[0] == '@')
    to.sun_path[0] = '\0';
  auto fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0)
    return;
  timeval limit{0, 100'000};
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
  auto size = offsetof(sockaddr_un, sun_path) + socket_.size();
  // Nothing can be done about an error: systemd notices the silence.
  (void) ::sendto(fd, message.data(), message.size(), MSG_NOSIGNAL,
                  reinterpret_cast<const sockaddr*>(&to),
                  static_cast<socklen_t>(size));
  ::close(fd);
}

std::string_view journal_prefix(const environment& variables, int fd,
                                raft::log_level level) {
  auto journal = value_of(variables, "JOURNAL_STREAM");
  struct stat found {};
  if (journal.empty() || ::fstat(fd, &found) != 0
      || journal != fmt::format("{}:{}", found.st_dev, found.st_ino))
    return {};
  switch (level) {
    case raft::log_level::error:
      return "<3>";
    case raft::log_level::warning:
      return "<4>";
    case raft::log_level::info:
      return "<6>";
    default:
      return "<7>";
  }
}

bool log_makes_progress(const raft::status& from, raft::timespan limit) {
  return !from.trouble.empty()
         || from.symptoms.log_waits.value_or(raft::timespan{}) < limit;
}

} // namespace kvnode

#include "kvnode/process/service_manager.hpp"

#include <doctest/doctest.h>

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

using variables = std::map<std::string, std::string>;

environment environment_of(const variables& xs) {
  return [xs](const char* name) {
    auto i = xs.find(name);
    return i == xs.end() ? nullptr : i->second.c_str();
  };
}

/// A socket as systemd has one. Its address is a path, or @ and a name in the
/// abstract namespace.
struct notify_socket {
  std::string address;
  int fd;

  explicit notify_socket(std::string name)
    : address(std::move(name)),
      fd(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    std::copy(address.begin(), address.end(), at.sun_path);
    if (at.sun_path[0] == '@')
      at.sun_path[0] = '\0';
    auto size = offsetof(sockaddr_un, sun_path) + address.size();
    REQUIRE(
      bind(fd, reinterpret_cast<sockaddr*>(&at), static_cast<socklen_t>(size))
      == 0);
  }

  ~notify_socket() {
    close(fd);
    unlink(address.c_str());
  }

  /// Returns the next message; empty if there is none.
  std::string receive() const {
    char text[1024];
    auto n = recv(fd, text, sizeof(text), MSG_DONTWAIT);
    return n < 0 ? "" : std::string{text, static_cast<size_t>(n)};
  }
};

} // namespace

TEST_CASE("messages arrive at the socket of the service manager") {
  auto name = "kvnode-test-" + std::to_string(getpid());
  for (auto& address : {"/tmp/" + name, "@" + name}) {
    CAPTURE(address);
    notify_socket systemd{address};
    service_manager manager{environment_of({{"NOTIFY_SOCKET", address}}), 1};
    manager.notify("READY=1\nSTATUS=well");
    CHECK(systemd.receive() == "READY=1\nSTATUS=well");
    CHECK(!manager.watchdog());
  }
}

TEST_CASE("without a service manager nothing is sent") {
  service_manager{{}, 1}.notify("READY=1");
  for (auto bad : {"", "/", "relative", "vsock:2:1234"})
    service_manager{environment_of({{"NOTIFY_SOCKET", bad}}), 1}.notify(
      "READY=1");
  std::string long_name(200, 'x');
  service_manager{environment_of({{"NOTIFY_SOCKET", "/" + long_name}}), 1}
    .notify("READY=1");
}

TEST_CASE("the watchdog is meant for one process") {
  auto limit = [](const variables& more) {
    variables all{{"NOTIFY_SOCKET", "/no/such/socket"}};
    all.insert(more.begin(), more.end());
    return service_manager{environment_of(all), 42}.watchdog();
  };
  CHECK(limit({{"WATCHDOG_USEC", "3000000"}}) == 3s);
  CHECK(limit({{"WATCHDOG_USEC", "3000000"}, {"WATCHDOG_PID", "42"}}) == 3s);
  CHECK(!limit({{"WATCHDOG_USEC", "3000000"}, {"WATCHDOG_PID", "41"}}));
  CHECK(!limit({{"WATCHDOG_USEC", "0"}}));
  CHECK(!limit({{"WATCHDOG_USEC", "soon"}}));
  CHECK(!limit({}));
}

TEST_CASE("a log that stores nothing makes no progress, unless it is full") {
  raft::status x;
  CHECK(log_makes_progress(x, 1s));
  x.symptoms.log_waits = 900ms;
  CHECK(log_makes_progress(x, 1s));
  x.symptoms.log_waits = 1s;
  CHECK_FALSE(log_makes_progress(x, 1s));
  x.trouble = "the disk is full";
  CHECK(log_makes_progress(x, 1s));
}

TEST_CASE("only lines for the journal begin with their priority") {
  using enum raft::log_level;
  std::array<int, 2> ends{};
  REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()) == 0);
  struct stat journal {};
  REQUIRE(fstat(ends[0], &journal) == 0);
  auto service
    = environment_of({{"JOURNAL_STREAM", std::to_string(journal.st_dev) + ":"
                                           + std::to_string(journal.st_ino)}});
  CHECK(journal_prefix(service, ends[0], error) == "<3>");
  CHECK(journal_prefix(service, ends[0], warning) == "<4>");
  CHECK(journal_prefix(service, ends[0], info) == "<6>");
  CHECK(journal_prefix(service, ends[0], debug) == "<7>");
  CHECK(journal_prefix(service, ends[1], error).empty());
  CHECK(journal_prefix(environment_of({}), ends[0], error).empty());
  for (auto fd : ends)
    close(fd);
}

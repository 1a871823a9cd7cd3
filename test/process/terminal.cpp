// Signals that do not stop a member, and blocked output.

#include "process/support/testing.hpp"

#include <csignal>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

using namespace harness;

namespace {

/// Waits for a member that was started by the test, not by the cluster.
void await_health(const cluster& servers) {
  await("the member to serve",
        [&] { return servers.client(1).get("/health").status == 200; });
}

} // namespace

TEST_CASE("without a terminal a member survives requests for new log files") {
  // logrotate sends one of these, for example.
  cluster servers{{.members = 1}};
  auto kvnode = servers.command_of(1);
  kvnode.args.insert(kvnode.args.begin(), "/usr/bin/setsid");
  process member{kvnode};
  await_health(servers);
  for (auto signal : {SIGHUP, SIGUSR1, SIGUSR2})
    member.send(signal);
  CHECK(servers.client(1).put("/kv/a", "x").status == 204);
  member.send(SIGTERM);
  auto end = member.wait(seconds(10));
  REQUIRE(end);
  CHECK(end->code == 0);
}

TEST_CASE("a member serves and exits while nobody reads its log") {
  cluster servers{{.members = 1}};
  temporary_directory home;
  auto kvnode = servers.command_of(1);
  kvnode.log = home.path() + "/log";
  REQUIRE(mkfifo(kvnode.log.c_str(), 0600) == 0);
  file_descriptor log{
    open(kvnode.log.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC)};
  process member{kvnode};
  await_health(servers);
  const std::string block(4096, 'x');
  for (auto size : {block.size(), size_t{1}})
    while (write(log.get(), block.data(), size) > 0)
      continue;
  // HTTP at the Raft port makes the member log a line.
  send_raw(servers.raft_port(1), "GET / HTTP/1.1\r\n\r\n", seconds(5));
  CHECK(servers.client(1).put("/kv/a", "x").status == 204);
  member.send(SIGTERM);
  auto end = member.wait(seconds(11));
  REQUIRE(end);
  CHECK(end->code == 0);
}

TEST_CASE("a signal ends a member whose start hangs") {
  cluster servers{{.members = 1}};
  temporary_directory home;
  auto kvnode = servers.command_of(1);
  auto config = home.path() + "/config";
  REQUIRE(mkfifo(config.c_str(), 0600) == 0);
  kvnode.args.insert(kvnode.args.end(), {"--config", config});
  process member{kvnode};
  // This returns when the member reads from the pipe.
  file_descriptor pipe{open(config.c_str(), O_WRONLY | O_CLOEXEC)};
  member.send(SIGINT);
  auto end = member.wait(seconds(60));
  REQUIRE(end);
  CHECK(end->code == 0);
}

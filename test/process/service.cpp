// kvnode as a service: notifications for systemd, variables, logs in JSON.

#include "process/support/service_socket.hpp"
#include "process/support/testing.hpp"
#include "test_file.hpp"

#include <fmt/format.h>

#include <sys/stat.h>

#include <csignal>
#include <fstream>
#include <set>
#include <string>

using namespace harness;

TEST_CASE("systemd hears when a member is ready, alive and stopping") {
  temporary_directory home;
  service_socket systemd{home.path()};
  cluster servers{{.members = 3, .faulty_disks = true}};
  auto kvnode = servers.command_of(1);
  kvnode.environment.push_back("NOTIFY_SOCKET=" + systemd.path());
  kvnode.environment.push_back("WATCHDOG_USEC=1000000");
  process child{kvnode};
  // It does not wait for the other members.
  await("the start", [&] { return systemd.has("READY=1\nSTATUS=member 1"); });
  await("a sign of life", [&] { return systemd.has("WATCHDOG=1"); });
  servers.start(2);
  servers.start(3);
  auto client = servers.client(1);
  await("a leader", [&] { return client.get("/readyz").status == 200; });
  servers.disk(1).set(DISK_HANGS);
  write_until_done(servers, "a", "b", 2);
  // The last sign may still be under way.
  await("silence", [&] {
    systemd.has("WATCHDOG=1");
    return !wait_until([&] { return systemd.has("WATCHDOG=1"); }, seconds(2));
  });
  CHECK(client.get("/livez").status == 200);
  servers.disk(1).set(DISK_WELL);
  await("a sign of life", [&] { return systemd.has("WATCHDOG=1"); });
  child.send(SIGTERM);
  await("the end", [&] { return systemd.has("STOPPING=1"); });
  CHECK(child.wait(seconds(15)).has_value());
}

TEST_CASE("a member is configured by variables and logs in JSON") {
  temporary_directory home;
  auto port = free_port();
  command kvnode;
  kvnode.args = {KVNODE_PATH};
  kvnode.environment
    = {"KVNODE_PORT=" + std::to_string(port),
       "KVNODE_CLUSTER=127.0.0.1:" + std::to_string(free_port()),
       "KVNODE_DATA_DIR=" + home.path() + "/data", "KVNODE_LOG_FORMAT=json",
       "KVNODE_LOG_LEVEL=debug"};
  kvnode.log = home.path() + "/log";
  process child{kvnode};
  http_client client{port};
  await("health", [&] { return client.get("/health").status == 200; });
  child.send(SIGTERM);
  REQUIRE(child.wait(seconds(15)));
  std::ifstream in{kvnode.log};
  size_t count = 0;
  size_t of_group = 0;
  for (std::string line; std::getline(in, line); ++count) {
    auto x = json::parse(line);
    CHECK(x.at("member") == 1);
    CHECK(x.at("time").is_string());
    CHECK(x.at("message").is_string());
    of_group += x.contains("group") ? 1 : 0;
  }
  CHECK(count > 2);
  CHECK(of_group > 0);
}

TEST_CASE("systemd is asked for more time while the log is read") {
  temporary_directory home;
  service_socket systemd{home.path()};
  cluster servers{{.members = 1, .faulty_disks = true}};
  auto kvnode = servers.command_of(1);
  kvnode.environment.push_back("NOTIFY_SOCKET=" + systemd.path());
  servers.disk(1).set(DISK_HANGS);
  process child{kvnode};
  await("the request", [&] { return systemd.has("EXTEND_TIMEOUT_USEC="); });
  servers.disk(1).set(DISK_WELL);
  await("the start", [&] { return systemd.has("READY=1"); });
  // Everything else that it may wait for has a limit.
  auto unit = contents_of(test_file("../packaging/debian/kvnode.service"));
  CHECK(unit.find("\nTimeoutStartSec=30\n") != unit.npos);
}

TEST_CASE("each line for the journal begins with its priority") {
  cluster servers{{.members = 1}};
  auto kvnode = servers.command_of(1);
  // For a warning.
  kvnode.args[4] += fmt::format(",127.0.0.1:{}", free_port());
  servers.start(1);
  servers.await_leader();
  servers.kill(1);
  std::ofstream{kvnode.log, std::ios::trunc}.close();
  struct stat journal {};
  REQUIRE(stat(kvnode.log.c_str(), &journal) == 0);
  kvnode.environment.push_back(
    fmt::format("JOURNAL_STREAM={}:{}", journal.st_dev, journal.st_ino));
  process child{kvnode};
  servers.await_in_log(1, " warning ");
  // For an error: the port is in use.
  REQUIRE(process{kvnode}.wait(seconds(15)));
  child.kill();
  std::ifstream in{kvnode.log};
  std::set<std::string> priorities;
  for (std::string line; std::getline(in, line);)
    priorities.insert(line.substr(0, 3));
  CHECK(priorities == std::set<std::string>{"<3>", "<4>", "<6>"});
}

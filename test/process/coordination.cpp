// Watches, transactions, leases and locks through kvctl, with real members.

#include "process/support/testing.hpp"

#include <csignal>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

using namespace harness;

namespace {

/// A cluster, and a folder in which its clients run.
struct workplace {
  explicit workplace(size_t members) : servers({.members = members}) {
    servers.start_all();
    servers.await_leader();
    for (size_t id = 1; id <= members; ++id)
      endpoints += (id == 1 ? "127.0.0.1:" : ",127.0.0.1:")
                   + std::to_string(servers.http_port(id));
  }

  /// Starts a program that writes to the file with this name.
  process start(const std::string& name, std::vector<std::string> args) const {
    if (args.front() == "kvctl")
      args.front() = KVCTL_PATH;
    return process{{.args = std::move(args),
                    .environment = {"KVCTL_ENDPOINTS=" + endpoints},
                    .directory = home.path(),
                    .log = home.path() + "/" + name}};
  }

  std::string text(const std::string& name) const {
    return contents_of(home.path() + "/" + name);
  }

  void await_text(const std::string& name, const std::string& part) const {
    await(part + " in " + name,
          [&] { return text(name).find(part) != std::string::npos; });
  }

  static int status_of(process& x) {
    auto end = x.wait(seconds(60));
    return end ? end->code.value_or(-1) : -2;
  }

  /// Runs kvctl until it ends with this status.
  /// @returns The first line that it has printed.
  std::string kvctl(std::vector<std::string> args, int status = 0) {
    auto name = "run-" + std::to_string(++runs);
    args.insert(args.begin(), "kvctl");
    auto child = start(name, args);
    auto end = status_of(child);
    auto printed = text(name);
    REQUIRE_MESSAGE(end == status, printed);
    return printed.substr(0, printed.find('\n'));
  }

  /// Waits until this many hold the lock `n` or wait for it.
  void await_contenders(size_t count) const {
    await("contenders", [&] {
      auto answer = servers.client(1).get("/kv?prefix=n/");
      return answer.status == 200
             && json::parse(answer.body)["items"].size() == count;
    });
  }

  cluster servers;
  temporary_directory home;
  std::string endpoints;
  int runs = 0;
};

} // namespace

TEST_CASE("kvctl holds a lock until its job has ended, and leaves other "
          "processes alone") {
  cluster servers{{.members = 1}};
  servers.start_all();
  await_member_records(servers);
  temporary_directory home;
  auto has = [&](const char* name) {
    return std::filesystem::exists(home.path() + "/" + name);
  };
  // The shell of the job ends at once. Its program and the bystander wait for a file.
  std::ofstream{home.path() + "/program"}
    << "trap 'touch $0.signaled' TERM; touch $0.runs\n"
       "until [ -e $0.ends ] || [ ! -e $0 ]; do sleep .05; done\n";
  auto log = home.path() + "/log";
  std::fstream full_pipe;
  SUBCASE("and says so") {
  }
  SUBCASE("although nobody reads its output") {
    REQUIRE(::mkfifo(log.c_str(), 0600) == 0);
    full_pipe.open(log);
    auto fd = ::open(log.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    while (::write(fd, "x", 1) == 1) {
    }
    ::close(fd);
  }
  process holder{{.args = {"/bin/sh", "-c",
                           "cp program bystander; sh bystander & exec \"$0\" "
                           "lock n sh -c 'sh program 2>/dev/null; true'",
                           KVCTL_PATH},
                  .environment = {"KVCTL_ENDPOINTS=127.0.0.1:"
                                  + std::to_string(servers.http_port(1))},
                  .directory = home.path(),
                  .log = log}};
  await("the job",
        [&] { return has("program.runs") && has("bystander.runs"); });
  holder.send(SIGTERM);
  await("kvctl to wait", [&] {
    return has("program.signaled")
           && (full_pipe.is_open()
               || contents_of(log).find("still runs") != std::string::npos);
  });
  CHECK(servers.contents(1).size() == 1);
  std::ofstream{home.path() + "/program.ends"}.close();
  CHECK(holder.wait(seconds(60)).value().code == 128 + SIGTERM);
  CHECK(servers.contents(1).empty());
  CHECK(!has("bystander.signaled"));
}

TEST_CASE("kvctl import takes no error of stdin for its end") {
  workplace x{1};
  auto child
    = x.start("out", {"/bin/sh", "-c", R"(exec "$0" import - <.)", KVCTL_PATH});
  CHECK(workplace::status_of(child) == 2);
  CHECK(x.text("out").find("cannot read further") != std::string::npos);
}

TEST_CASE(
  "a contender that leaves before its key is written does not block the lock") {
  cluster servers{{.members = 1}};
  servers.start_all();
  await_member_records(servers);
  auto client = servers.client(1);
  auto lock = [](int lease) {
    return R"({"name":"bg==","lease":)" + std::to_string(lease) + "}";
  };
  for (auto* body : {R"({"TTL":600,"ID":1})", R"({"TTL":600,"ID":2})"})
    REQUIRE(client.post("/v3/lease/grant", body).status == 200);
  REQUIRE(client.post("/v3/lock/lock", lock(1)).status == 200);
  auto before = servers.status(1).value().at("revision");
  // The member finds the request and the reset of its connection in the same turn.
  servers.pause(1);
  {
    auto socket = connect_to(servers.http_port(1), deadline{seconds(10)});
    send_all(socket.get(),
             "POST /v3/lock/lock HTTP/1.1\r\nHost: x\r\nContent-Length: "
               + std::to_string(lock(2).size()) + "\r\n\r\n" + lock(2),
             deadline{seconds(10)});
    linger at_once{1, 0};
    setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &at_once, sizeof(at_once));
  }
  servers.resume(1);
  await("the key to come and go", [&] {
    return servers.status(1).value().at("revision") > before
           && client.get("/kv/n/2").status == 404;
  });
}

TEST_CASE("a watch sees transactions and the end of a key over a crash") {
  workplace x{3};
  auto watch = x.start("watch", {"kvctl", "watch", "--prefix", "k/", "--from",
                                 x.kvctl({"put", "k/a", "1"}).substr(8),
                                 "--limit", "5", "--timeout", "60s"});
  x.await_text("watch", "k/a");
  // The watch is at the first endpoint.
  x.servers.kill(1);
  x.servers.await_leader();
  std::ofstream{x.home.path() + "/txn.json"} << R"({
    "if": {"key": "k/a", "value": "1"},
    "then": [{"delete": "k/a"}, {"put": {"key": "k/b", "value": "2"}}]})";
  CHECK(x.kvctl({"txn", "txn.json"}).ends_with("then"));
  CHECK(x.kvctl({"txn", "txn.json"}, 1).ends_with("else"));
  x.kvctl({"put", "k/c", "3", "--ttl", "2", "--create"});
  CHECK(x.status_of(watch) == 0);
  auto seen = x.text("watch");
  std::erase_if(seen, [](char c) { return c >= '0' && c <= '9'; });
  CHECK(seen
        == "\tput\tk/a\t\n\tdelete\tk/a\n\tput\tk/b\t\n\tput\tk/c\t\n"
           "\tdelete\tk/c\n");
}

TEST_CASE("a lease takes its keys with it") {
  workplace x{1};
  auto id = x.kvctl({"lease", "grant", "1h"});
  x.kvctl({"put", "a", "v", "--lease", id});
  CHECK(x.kvctl({"lease", "renew", id}) == "renewed for 3600 s");
  CHECK(x.kvctl({"lease", "show", id, "--json"}).ends_with(R"("a"}]})"));
  CHECK(x.kvctl({"lease", "list", "--json"}).find(id) != std::string::npos);
  x.kvctl({"lease", "revoke", id});
  x.kvctl({"get", "a"}, 1);
  x.kvctl({"lease", "renew", id}, 1);
}

TEST_CASE("the holders of a lock follow each other with rising revisions") {
  workplace x{1};
  auto first = x.start("first",
                       {"kvctl", "lock", "n", "--ttl", "1h", "--json"});
  x.await_text("first", "\n");
  auto quitter = x.start("quitter", {"kvctl", "lock", "n", "--ttl", "1h"});
  x.await_contenders(2);
  auto last = x.start("last", {"kvctl", "lock", "n", "--ttl", "1h", "sh", "-c",
                               "echo $KVCTL_LOCK_REVISION; exit 7"});
  x.await_contenders(3);
  quitter.send(SIGINT);
  CHECK(x.status_of(quitter) == 128 + SIGINT);
  x.await_contenders(2);
  CHECK(x.text("last").empty());
  first.send(SIGTERM);
  CHECK(x.status_of(first) == 0);
  CHECK(x.status_of(last) == 7);
  CHECK(json::parse(x.text("last")) > json::parse(x.text("first"))["revision"]);
  x.kvctl({"lock", "n", "--ttl", "1h", "./missing"}, 127);
  x.await_contenders(0);
}

TEST_CASE("the command of a lock ends with its lease, or by a signal") {
  workplace x{1};
  auto script = "echo $KVCTL_LOCK_LEASE; exec tail -f /dev/null";
  auto stopped = x.start("stopped", {"kvctl", "lock", "n", "sh", "-c", script});
  x.await_text("stopped", "\n");
  stopped.send(SIGTERM);
  CHECK(x.status_of(stopped) == 128 + SIGTERM);
  auto lost = x.start("lost", {"kvctl", "lock", "n", "sh", "-c", script});
  x.await_text("lost", "\n");
  x.kvctl({"lease", "revoke", json::parse(x.text("lost")).dump()});
  CHECK(x.status_of(lost) == 4);
  CHECK(x.text("lost").ends_with("stopped: the lease has ended\n"));
}

TEST_CASE("a signal also ends a command that is stopped") {
  workplace x{1};
  auto script = "(until grep -q 'State:.T' /proc/$$/status; do :; done; echo "
                "stopped) & kill -STOP $$";
  auto holder = x.start("holder", {"kvctl", "lock", "n", "sh", "-c", script});
  x.await_text("holder", "stopped");
  holder.send(SIGTERM);
  CHECK(x.status_of(holder) == 128 + SIGTERM);
}

TEST_CASE("the locks of kvctl and of etcdctl exclude each other") {
  if (!installed("/usr/bin/etcdctl"))
    return;
  workplace x{1};
  auto ours = x.start("ours", {"kvctl", "lock", "n", "--ttl", "1h"});
  x.await_text("ours", "\n");
  auto theirs = x.start("theirs", {"/usr/bin/etcdctl", "--endpoints",
                                   x.endpoints, "lock", "n"});
  x.await_contenders(2);
  auto next = x.start("next", {"kvctl", "lock", "n", "--ttl", "1h"});
  x.await_contenders(3);
  CHECK(x.text("theirs").empty());
  ours.send(SIGTERM);
  x.await_text("theirs", "n/");
  CHECK(x.text("next").empty());
  theirs.send(SIGTERM);
  x.await_text("next", "n/");
}

// Members that find each other by name. Each has its own /etc/hosts and no name
// server.

#include "process/support/service_socket.hpp"
#include "process/support/testing.hpp"

#include <arpa/inet.h>
#include <csignal>
#include <fstream>
#include <ifaddrs.h>
#include <net/if.h>

using namespace harness;

namespace {

/// Runs a command in its own mount namespace, with the hosts file in `home`.
command with_hosts(const std::string& home, std::vector<std::string> args) {
  command result;
  result.args = {
    "/usr/bin/unshare",
    "-rm",
    "sh",
    "-c",
    "mount --bind \"$0/hosts\" /etc/hosts"
    " && mount --bind \"$0/nsswitch.conf\" /etc/nsswitch.conf && exec \"$@\"",
    home};
  result.args.insert(result.args.end(), args.begin(), args.end());
  result.directory = home;
  result.log = home + "/log";
  return result;
}

/// Whether this user may create namespaces.
bool can_have_hosts() {
  temporary_directory home;
  std::ofstream{home.path() + "/hosts"}.close();
  std::ofstream{home.path() + "/nsswitch.conf"}.close();
  try {
    process child{with_hosts(home.path(), {"true"})};
    auto end = child.wait(seconds(10));
    if (end && end->code == 0)
      return true;
  } catch (const failure&) {
    // unshare is not installed.
  }
  MESSAGE("skipped: processes cannot have an /etc/hosts of their own here");
  return false;
}

/// A member with its own hosts file.
struct named_member {
  named_member(size_t id, const std::string& list,
               const std::vector<std::string>& hosts,
               const std::vector<std::string>& further_args = {}) {
    std::ofstream{home.path() + "/nsswitch.conf"} << "hosts: files\n";
    for (auto& x : hosts)
      add_host(x);
    std::vector<std::string> args{
      KVNODE_PATH, "--id",   std::to_string(id),   "--cluster",
      list,        "--port", std::to_string(port), "--bootstrap-wait",
      "0"};
    args.insert(args.end(), further_args.begin(), further_args.end());
    auto kvnode = with_hosts(home.path(), args);
    kvnode.environment.push_back("NOTIFY_SOCKET=" + systemd.path());
    member = process{kvnode};
  }

  void add_host(const std::string& line) {
    std::ofstream{home.path() + "/hosts", std::ios::app} << line << "\n";
  }

  bool says(const std::string& part) const {
    auto log = contents_of(home.path() + "/log");
    return log.find(part) != log.npos;
  }

  bool is_healthy() const {
    return http_client{port}.get("/health").status == 200;
  }

  void await_end() {
    member.send(SIGTERM);
    auto end = member.wait(seconds(10));
    REQUIRE(end);
    CHECK(end->code == 0);
  }

  temporary_directory home;
  service_socket systemd{home.path()};
  uint16_t port = free_port();
  process member;
};

/// An address of this machine other than loopback; empty if there is none.
std::string outer_address() {
  std::string result;
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0)
    return result;
  for (auto* x = all; x != nullptr && result.empty(); x = x->ifa_next) {
    if (x->ifa_addr == nullptr || x->ifa_addr->sa_family != AF_INET
        || (x->ifa_flags & IFF_LOOPBACK) != 0 || (x->ifa_flags & IFF_UP) == 0)
      continue;
    char text[INET_ADDRSTRLEN];
    auto* address = reinterpret_cast<sockaddr_in*>(x->ifa_addr);
    if (inet_ntop(AF_INET, &address->sin_addr, text, sizeof(text)) != nullptr)
      result = text;
  }
  freeifaddrs(all);
  return result;
}

} // namespace

TEST_CASE("a member waits until its name has an address") {
  if (!can_have_hosts())
    return;
  auto list = "n1:" + std::to_string(free_port());
  named_member x{1, list, {"127.0.0.1 localhost"}};
  await("the member to log that",
        [&] { return x.says("other members cannot connect yet"); });
  await("the start", [&] { return x.systemd.has("READY=1"); });
  CHECK_FALSE(x.is_healthy());
  SUBCASE("until there is one") {
    x.add_host("127.0.0.1 n1");
    await("the member to serve", [&] { return x.is_healthy(); });
  }
  SUBCASE("until it is stopped") {
    // nop
  }
  x.await_end();
}

TEST_CASE("a member waits until the name in --host has an address") {
  if (!can_have_hosts())
    return;
  auto list = "127.0.0.1:" + std::to_string(free_port());
  named_member x{1, list, {"127.0.0.1 localhost"}, {"--host", "n1"}};
  await("the member to log that",
        [&] { return x.says("kvnode: --host: no address for 'n1'"); });
  await("systemd to be told",
        [&] { return x.systemd.has("STATUS=--host: no address for 'n1'"); });
  SUBCASE("until there is one") {
    x.add_host("127.0.0.1 n1");
    await("the member to serve", [&] { return x.is_healthy(); });
  }
  SUBCASE("until it is stopped") {
    // nop
  }
  x.await_end();
}

TEST_CASE("a name may be listed twice with the same address") {
  if (!can_have_hosts())
    return;
  auto list = "n1:" + std::to_string(free_port());
  named_member x{1,
                 list,
                 {"127.0.0.1 n1", "127.0.0.1 localhost n1"},
                 {"--host", "n1", "--listen", list}};
  await("the member to serve", [&] { return x.is_healthy(); });
  x.await_end();
}

TEST_CASE("a cluster forms if each member's own name resolves to loopback") {
  // As on machines that Debian's installer has set up, but with one address.
  auto address = outer_address();
  if (address.empty()) {
    MESSAGE("skipped: this machine has no address but loopback");
    return;
  }
  if (!can_have_hosts())
    return;
  std::string list;
  for (int i = 1; i <= 3; ++i)
    list += (i > 1 ? ",n" : "n") + std::to_string(i) + ":"
            + std::to_string(free_port());
  std::vector<std::unique_ptr<named_member>> members;
  for (int i = 1; i <= 3; ++i) {
    std::vector<std::string> hosts;
    for (int j = 1; j <= 3; ++j)
      hosts.push_back((i == j ? "127.0.1.1" : address) + " n"
                      + std::to_string(j));
    members.push_back(std::make_unique<named_member>(i, list, hosts));
  }
  for (auto& x : members)
    await("a leader", [&] { return x->is_healthy(); });
  for (auto& x : members)
    await("a line in the log",
          [&] { return x->says("listening for other members at 0.0.0.0:"); });
}

// kvnode and kvctl in namespaces that lack what a usual machine has.

#include "process/support/testing.hpp"

#include <csignal>
#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <sys/stat.h>

using namespace harness;

namespace {

namespace fs = std::filesystem;

using words = std::vector<std::string>;

const words without_proc{"/usr/bin/unshare", "-rm", "sh", "-c",
                         R"(mount -t tmpfs none /proc && exec "$0" "$@")"};

const words as_first_process{"/usr/bin/unshare", "-rpf", "--kill-child"};

command inside(const words& container, command x) {
  x.args.insert(x.args.begin(), container.begin(), container.end());
  return x;
}

/// The sanitizer needs a /proc that fits its process.
bool can_have(const words& container) {
  auto result = !has_sanitizer && installed(container.front())
                && process{inside(container, {{"true"}, {}, {}})}
                       .wait(seconds(60))
                       .value()
                       .code
                     == 0;
  if (!result)
    MESSAGE("skipped: these namespaces are not possible here");
  return result;
}

} // namespace

TEST_CASE("without /proc, kvctl holds a lock until its job has ended") {
  if (!can_have(without_proc))
    return;
  cluster servers{{.members = 1}};
  servers.start_all();
  await_member_records(servers);
  temporary_directory home;
  auto path = home.path() + "/program";
  // The shell of the job ends at once. Its program waits for a file.
  std::ofstream{path}
    << "trap 'touch $0.signaled' TERM; touch $0.runs\n"
       "until [ -e $0.ends ] || [ ! -e $0 ]; do sleep .05; done\n";
  auto log = home.path() + "/log";
  process holder{inside(
    without_proc,
    {{"setsid", KVCTL_PATH, "lock", "n", "sh", "-c", "sh program; true"},
     {"KVCTL_ENDPOINTS=127.0.0.1:" + std::to_string(servers.http_port(1))},
     home.path(),
     log})};
  await("the job", [&] { return fs::exists(path + ".runs"); });
  holder.send(SIGTERM);
  await("kvctl to wait", [&] {
    return fs::exists(path + ".signaled")
           && contents_of(log).find("still runs") != std::string::npos;
  });
  CHECK(servers.contents(1).size() == 1);
  std::ofstream{path + ".ends"}.close();
  CHECK(holder.wait(seconds(60)).value().code == 128 + SIGTERM);
  CHECK(servers.contents(1).empty());
}

TEST_CASE("without /proc, a member can start itself again") {
  if (!can_have(without_proc))
    return;
  cluster servers{{.members = 1}};
  process member{inside(without_proc, servers.command_of(1))};
  // The values fill a block, which is then written.
  auto file = servers.data_dir(1) + "/machine-state/1.values";
  await("a file of values", [&] {
    write_until_done(servers, "a", std::string(500'000, 'x'));
    return fs::exists(file) && fs::file_size(file) > 0;
  });
  fs::resize_file(file, 0);
  await("a second start", [&] {
    auto log = servers.log_of(1);
    return log.find("serves HTTP") != log.rfind("serves HTTP");
  });
  CHECK(read_until_answered(servers, 1, "a").body.size() == 500'000);
}

TEST_CASE("backups and the archive wait for a disk that was unmounted") {
  temporary_directory disk;
  words with_disk{"/usr/bin/unshare",
                  "-rm",
                  "sh",
                  "-c",
                  R"(mount -t tmpfs none "$0" && exec "$@")",
                  disk.path()};
  if (!can_have(with_disk) || !installed("/usr/bin/nsenter"))
    return;
  cluster servers{
    {.members = 1,
     .args = {"--backup-dir", disk.path() + "/backups", "--backup-every",
              "50ms", "--archive-dir", disk.path() + "/archive"}}};
  process member{inside(with_disk, servers.command_of(1))};
  servers.await_in_log(1, "saved a backup");
  auto seen_there = "/proc/" + std::to_string(member.pid()) + "/root"
                    + disk.path();
  await("the archive", [&] { return fs::exists(seen_there + "/archive"); });
  process unmount{
    {{"/usr/bin/nsenter", "-t", std::to_string(member.pid()), "-U", "-m",
      "--preserve-credentials", "umount", "-l", disk.path()},
     {},
     {}}};
  REQUIRE(unmount.wait(seconds(60)).value().code == 0);
  auto gone = "the file system at " + fs::canonical(disk.path()).string();
  await("both complaints", [&] {
    write_until_done(servers, "a", "b");
    auto log = servers.log_of(1);
    return log.find("the archive is not written: " + gone) != log.npos
           && servers.status(1).value_or(json{}).dump().find(gone) != log.npos;
  });
}

TEST_CASE("a signal ends a command that is the first process") {
  if (!can_have(as_first_process))
    return;
  temporary_directory home;
  auto input = home.path() + "/input";
  REQUIRE(mkfifo(input.c_str(), 0600) == 0);
  for (auto& args : {words{KVNODE_PATH, "restore", input, "--data-dir", "new"},
                     words{KVCTL_PATH, "backup", "verify", input}}) {
    CAPTURE(args.front());
    process parent{inside(as_first_process, {args, {}, home.path()})};
    // This returns when the command reads from the pipe.
    file_descriptor pipe{open(input.c_str(), O_WRONLY | O_CLOEXEC)};
    auto id = std::to_string(parent.pid());
    kill(std::stoi(contents_of("/proc/" + id + "/task/" + id + "/children")),
         SIGTERM);
    CHECK(parent.wait(seconds(60)).value().code == 128 + SIGTERM);
  }
}

TEST_CASE("a port for all addresses takes IPv4, even with bindv6only") {
  // This network has only the loopback device.
  words v6_only{"/usr/bin/unshare", "-rn", "sh", "-c",
                "PATH=$PATH:/sbin; ip link set lo up && echo 1 "
                R"(>/proc/sys/net/ipv6/bindv6only && exec "$0" "$@")"};
  if (!can_have(v6_only) || !installed("/usr/bin/nsenter"))
    return;
  cluster servers{{.members = 1, .args = {"--host", "::"}}};
  process member{inside(v6_only, servers.command_of(1))};
  servers.await_in_log(1, "serves HTTP");
  process client{
    {{"/usr/bin/nsenter", "-t", std::to_string(member.pid()), "-U", "-n",
      "--preserve-credentials", KVCTL_PATH, "--timeout", "30s", "put", "a",
      "b"},
     {"KVCTL_ENDPOINTS=127.0.0.1:" + std::to_string(servers.http_port(1))},
     {}}};
  CHECK(client.wait(seconds(60)).value().code == 0);
}

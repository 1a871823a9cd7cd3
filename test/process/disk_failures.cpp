// Disks that are full, fail or hang. kvnode runs unmodified; its system calls
// are made to fail.

#include "process/support/testing.hpp"

#include <sys/resource.h>

#include <csignal>

using namespace harness;

namespace {

/// Writes large values until the member refuses one.
/// @returns The first answer other than 204.
http_answer fill(const cluster& servers, size_t id) {
  auto client = servers.client(id);
  std::string value(512 << 10, 'v');
  for (int i = 0; i < 1000; ++i) {
    auto answer = client.put("/kv/large-" + std::to_string(i % 4), value);
    if (answer.status != 204)
      return answer;
  }
  throw failure{"the disk did not fill up"};
}

/// Whether a member reports a problem with its disk.
bool complains(const cluster& servers, size_t id) {
  auto status = servers.status(id);
  return status && status->at("trouble").is_string();
}

} // namespace

TEST_CASE("a member with a full disk serves reads and recovers by itself") {
  cluster servers{{.members = 1, .faulty_disks = true}};
  servers.start(1);
  servers.await_leader();
  auto client = servers.client(1);
  REQUIRE(client.put("/kv/a", "kept").status == 204);
  servers.disk(1).set(DISK_FULL);
  auto refused = fill(servers, 1);
  CHECK(refused.status == 503);
  CHECK(!refused.header("retry-after").empty());
  CHECK(refused.body.find("no_space") != std::string::npos);
  CHECK(client.get("/kv/a").body == "kept");
  CHECK(complains(servers, 1));
  CHECK(client.get("/health").status == 503);
  CHECK(client.get("/health?live").status == 200);
  CHECK(client.put("/kv/large-0", std::string(512 << 10, 'w')).status == 503);
  servers.disk(1).set(DISK_WELL);
  write_until_done(servers, "a", "new");
  await("health", [&] { return client.get("/health").status == 200; });
  CHECK(!complains(servers, 1));
  servers.lose_power(1, 0);
  servers.start(1);
  servers.await_leader();
  CHECK(read_until_answered(servers, 1, "a").body == "new");
}

TEST_CASE(
  "a leader with a full disk transfers leadership to a member with space") {
  cluster servers{{.faulty_disks = true, .args = quick_timing()}};
  servers.start_all();
  auto leader = servers.await_leader();
  servers.disk(leader).set(DISK_FULL);
  std::string value(512 << 10, 'v');
  auto transferred = [&] {
    for (size_t id = 1; id <= 3; ++id)
      servers.client(id).put("/kv/large", value);
    return servers.leader().value_or(leader) != leader;
  };
  CHECK(wait_until(transferred, seconds(60)));
  auto next = servers.leader().value_or(1);
  for (int i = 0; i < 20; ++i)
    write_until_done(servers, "large", value, next, seconds(10));
  servers.disk(leader).set(DISK_WELL);
  servers.await_equal();
}

TEST_CASE("a member whose disk fails logs the error and exits") {
  for (auto fault : {DISK_SYNC_FAILS, DISK_WRITE_FAILS}) {
    cluster servers{{.faulty_disks = true, .args = quick_timing()}};
    servers.start_all();
    auto leader = servers.await_leader();
    workload clients{servers, {.clients = 4}};
    await("some writes", [&] { return clients.acknowledged() > 20; });
    servers.disk(leader).set(fault);
    auto end = servers.process(leader).wait(seconds(20));
    REQUIRE(end);
    CAPTURE(to_string(*end));
    CHECK((end->code.value_or(1) != 0));
    CHECK(end->signal.value_or(SIGABRT) == SIGABRT);
    CHECK(servers.log_of(leader).find("Input/output error")
          != std::string::npos);
    write_until_done(servers, "a", "b", leader % 3 + 1);
    servers.disk(leader).set(DISK_WELL);
    servers.disk(leader).lose_power(fault);
    servers.start(leader);
    check_all(servers, clients);
  }
}

TEST_CASE("a follower whose disk fails does not disturb the others") {
  cluster servers{{.faulty_disks = true, .args = quick_timing()}};
  servers.start_all();
  auto leader = servers.await_leader();
  auto follower = leader % 3 + 1;
  auto client = servers.client(leader);
  servers.disk(follower).set(DISK_SYNC_FAILS);
  auto ended = [&] {
    CHECK(client.put("/kv/a", "b").status == 204);
    return !servers.process(follower).running();
  };
  CHECK(wait_until(ended, seconds(20)));
  CHECK(servers.leader() == leader);
}

TEST_CASE("a leader whose disk hangs is replaced") {
  cluster servers{{.faulty_disks = true, .args = quick_timing()}};
  servers.start_all();
  auto leader = servers.await_leader();
  write_until_done(servers, "a", "before", leader);
  servers.disk(leader).set(DISK_HANGS);
  CHECK(servers.client(leader).get("/health?live").status == 200);
  CHECK(servers.status(leader));
  auto seconds = write_until_done(servers, "a", "after", leader % 3 + 1);
  MESSAGE("next write after " << seconds << " s");
  servers.disk(leader).set(DISK_WELL);
  servers.await_equal();
  CHECK(read_until_answered(servers, leader, "a").body == "after");
}

TEST_CASE("a follower whose disk hangs does not disturb the others") {
  cluster servers{{.faulty_disks = true, .args = quick_timing()}};
  servers.start_all();
  auto leader = servers.await_leader();
  auto follower = leader % 3 + 1;
  auto term = servers.status(leader)->at("term");
  servers.disk(follower).set(DISK_HANGS);
  auto end = deadline{milliseconds(2000)};
  auto client = servers.client(leader);
  while (!end.passed())
    CHECK(client.put("/kv/a", "b").status == 204);
  CHECK(servers.status(follower)->at("role") == "follower");
  servers.disk(follower).set(DISK_WELL);
  servers.await_equal();
  CHECK(servers.status(leader)->at("term") == term);
}

TEST_CASE("no write is lost when a file reaches its size limit") {
  cluster servers{{.members = 1}};
  servers.start(1);
  write_until_done(servers, "a", "kept");
  // With a limit that is there from the start, checkpoints would keep all files below it.
  rlimit size{1 << 20, 1 << 20};
  REQUIRE(prlimit(servers.process(1).pid(), RLIMIT_FSIZE, &size, nullptr) == 0);
  auto refused = fill(servers, 1);
  CAPTURE(to_string(refused));
  // EFBIG is not ENOSPC: the member may exit, but must not lose a write.
  CHECK(
    (refused.status == 503 || refused.status == 504 || refused.status == 0));
  servers.kill(1);
  servers.start(1);
  servers.await_leader();
  CHECK(read_until_answered(servers, 1, "a").body == "kept");
}

TEST_CASE("no write is lost with checkpoints and a limit for a file's size") {
  cluster servers{{.members = 1}};
  auto kvnode = servers.command_of(1);
  kvnode.max_file_bytes = 48 << 20;
  process child{kvnode};
  auto client = servers.client(1);
  await("health", [&] { return client.get("/health").status == 200; });
  REQUIRE(client.put("/kv/a", "kept").status == 204);
  // The member may refuse, exit, or make room in its log, but must not lose a write.
  std::string value(512 << 10, 'v');
  auto last = 0;
  while (last < 250
         && client.put("/kv/" + std::to_string(last + 1), value).status == 204)
    ++last;
  child.kill();
  servers.start(1);
  servers.await_leader();
  CHECK(read_until_answered(servers, 1, "a").body == "kept");
  CHECK((read_until_answered(servers, 1, std::to_string(last)).body == value));
}

TEST_CASE("certificates and tokens are flushed before anyone relies on them") {
  temporary_directory home;
  auto directory = home.path() + "/certs";
  faulty_disk disk{directory, home.path() + "/disk"};
  auto succeeds = [&](std::vector<std::string> args) {
    args.insert(args.begin(), KVNODE_PATH);
    process child{{args, disk.environment(), home.path()}};
    auto end = child.wait(seconds(20));
    REQUIRE(end);
    return end->code == 0;
  };
  auto key = [&] { return contents_of(directory + "/member-1.key"); };
  REQUIRE(succeeds({"certs"}));
  REQUIRE(succeeds({"token", "a", "--add", "certs/tokens"}));
  CHECK(disk.lose_power(4) == 0);
  auto before = key();
  CHECK(!before.empty());
  disk.set(DISK_SYNC_FAILS);
  CHECK(!succeeds({"certs"}));
  CHECK((key() == before));
  CHECK(!succeeds({"token", "b", "--add", "certs/tokens"}));
}

// Compatibility with the data of all releases, and with members of the previous
// one.

#include "process/support/testing.hpp"
#include "test_file.hpp"

#include <cstdlib>
#include <filesystem>

using namespace harness;

namespace {

/// Unpacks a directory that a release has written.
void unpack(const std::string& name, const std::string& to) {
  std::filesystem::create_directories(to);
  command tar{.args = {"/bin/tar", "-xzf",
                       test_file("released/" + name + ".tar.gz"), "-C", to},
              .environment = {},
              .directory = to};
  auto end = process{tar}.wait(seconds(60));
  if (!end || end->code != 0)
    throw failure{"cannot unpack " + name};
}

/// The lone member of each release was killed after 50 writes to 30 keys, one of
/// which was deleted. It took a snapshot every 20 entries.
void check_contents(const cluster& servers) {
  for (int i = 0; i < 30; ++i) {
    auto key = "key" + std::to_string(i);
    auto answer = read_until_answered(servers, 1, key);
    CAPTURE(key);
    CHECK(answer.status == (i == 7 ? 404 : 200));
    // Keys up to 20 were written twice.
    if (i != 7)
      CHECK(answer.body
            == "value "
                 + std::to_string(i == 0   ? 30
                                  : i > 20 ? i
                                           : i + 30));
  }
}

/// Reads a key by etcd's JSON gateway.
http_answer etcd_range(const cluster& servers, size_t id,
                       const std::string& base64_key, uint64_t revision = 0) {
  json request{{"key", base64_key}, {"revision", revision}};
  return servers.client(id).post("/v3/kv/range", request.dump());
}

/// Returns the key as etcd's clients see it, as soon as the member serves them.
json await_etcd_key(const cluster& servers, size_t id,
                    const std::string& base64_key) {
  http_answer found;
  await("etcd's API", [&] {
    found = etcd_range(servers, id, base64_key);
    return found.status == 200;
  });
  return json::parse(found.body).at("kvs").at(0);
}

/// Checks the further data that scripts/write-released-data gives a store.
void check_lease(const cluster& servers) {
  auto key = await_etcd_key(servers, 1, "bGVhc2Vk"); // "leased"
  json lease{{"ID", key.at("lease")}};
  REQUIRE(servers.client(1).post("/v3/lease/revoke", lease.dump()).status
          == 200);
  CHECK(read_until_answered(servers, 1, "leased").status == 404);
}

void check_directory(const std::string& version) {
  CAPTURE(version);
  cluster servers{{.members = 1}};
  unpack(version + "/store", servers.data_dir(1));
  servers.start(1);
  check_contents(servers);
  write_until_done(servers, "new", "value");
  servers.kill(1);
  servers.start(1);
  check_contents(servers);
  auto created = await_etcd_key(servers, 1, "a2V5MQ==").at("create_revision");
  auto past = etcd_range(servers, 1,
                         "a2V5MQ==", std::stoull(created.get<std::string>()));
  CHECK(json::parse(past.body).at("kvs").at(0).at("value")
        == "dmFsdWUgMQ=="); // "value 1"
  check_lease(servers);
}

void check_restored(const std::string& source) {
  CAPTURE(source);
  temporary_directory home;
  cluster servers{{.members = 1}};
  auto end
    = process{{.args = {KVNODE_PATH, "restore", source, "--data-dir",
                        servers.data_dir(1), "--cluster", servers.list()},
               .environment = {},
               .directory = home.path(),
               .log = home.path() + "/output"}}
        .wait(seconds(60));
  INFO(contents_of(home.path() + "/output"));
  REQUIRE((end && end->code == 0));
  servers.start(1);
  check_contents(servers);
  check_lease(servers);
}

} // namespace

TEST_CASE("a directory of the first release opens with all its data") {
  for (const auto* format : {"format_1", "format_2"})
    for (const auto* journal : {"on", "off"}) {
      CAPTURE(format);
      CAPTURE(journal);
      cluster servers{{.members = 1, .args = {"--journal", journal}}};
      unpack(std::string{"0.1.0/"} + format, servers.data_dir(1));
      servers.start(1);
      check_contents(servers);
      write_until_done(servers, "new", "value");
      servers.kill(1);
      servers.start(1);
      check_contents(servers);
      CHECK(read_until_answered(servers, 1, "new").body == "value");
    }
}

TEST_CASE("etcd's clients see the keys of the first release, without a past") {
  cluster servers{{.members = 1}};
  unpack("0.1.0/format_2", servers.data_dir(1));
  servers.start(1);
  // "key1", which was written twice.
  auto key = await_etcd_key(servers, 1, "a2V5MQ==");
  CHECK(key.at("value") == "dmFsdWUgMzE="); // "value 31"
  CHECK(key.at("version") == "1");
  CHECK(key.at("create_revision") == key.at("mod_revision"));
  auto old = read_until_answered(servers, 1, "key1");
  CHECK(old.header("etag") == key.at("mod_revision").dump());
  CHECK(etcd_range(servers, 1, "a2V5MQ==", 10).body.find("has been compacted")
        != std::string::npos);
  write_until_done(servers, "key1", "new");
  servers.kill(1);
  servers.start(1);
  auto later = await_etcd_key(servers, 1, "a2V5MQ==");
  CHECK(later.at("create_revision") == key.at("create_revision"));
  CHECK(later.at("version") != "1");
}

TEST_CASE("a directory of each release opens with keys, history and leases") {
  for (const auto* version : {"0.2.0", "0.3.0"})
    check_directory(version);
}

TEST_CASE("a migration survives a power failure or a full disk at each flush") {
  auto is_beyond_end = false;
  for (uint64_t flushes = 0; !is_beyond_end; flushes += short_run() ? 4 : 1)
    for (auto fills_disk : {false, true}) {
      CAPTURE(flushes);
      CAPTURE(fills_disk);
      cluster servers{{.members = 1, .faulty_disks = true}};
      unpack("0.3.0/store", servers.data_dir(1));
      servers.start(1);
      await("the flush", [&] {
        if (servers.disk(1).syncs() >= flushes)
          return true;
        auto status = servers.status(1);
        return status && status->at("machine_version").at("running") >= 4
               && servers.client(1).post("/snapshot").status == 200;
      });
      is_beyond_end = servers.disk(1).syncs() < flushes;
      if (fills_disk) {
        servers.disk(1).set(DISK_FULL);
        servers.client(1).post("/snapshot");
      }
      servers.lose_power(1, flushes);
      servers.disk(1).set(DISK_WELL);
      servers.start(1);
      check_contents(servers);
      check_lease(servers);
    }
}

TEST_CASE("the backup and the archive of each release are restored") {
  for (std::string version : {"0.2.0", "0.3.0"}) {
    check_restored(test_file("released/" + version + "/store.backup"));
    temporary_directory archive;
    unpack(version + "/archive", archive.path());
    check_restored(archive.path());
  }
}

TEST_CASE("the users of 0.3.0 keep their passwords and their rights") {
  cluster servers{{.members = 1}};
  unpack("0.3.0/users", servers.data_dir(1));
  servers.start(1);
  http_answer login;
  await("a login", [&] {
    login = servers.client(1).post("/v3/auth/authenticate",
                                   R"({"name":"ann","password":"hers"})");
    return login.status == 200;
  });
  auto token = json::parse(login.body).at("token").get<std::string>();
  auto read = [&](const std::string& key) {
    return servers.client(1).send(
      {.target = "/kv/" + key,
       .headers = {{"Authorization", "Bearer " + token}}});
  };
  CHECK(read("key1").body == "value 1");
  CHECK(read("key2").status == 403);
  CHECK(servers.client(1).get("/kv/key1").status == 401);
}

// scripts/check-update builds the older program and runs this.
TEST_CASE("a cluster is updated member by member while it serves") {
  const auto* older = getenv("CAF_RAFT_OLDER_KVNODE");
  if (older == nullptr) {
    MESSAGE("skipped: CAF_RAFT_OLDER_KVNODE names no program");
    return;
  }
  cluster servers{{.args = quick_timing()}};
  for (size_t id = 1; id <= servers.size(); ++id)
    servers.use_program(id, older);
  servers.start_all();
  servers.await_leader();
  workload clients{servers, {.clients = 3, .rest = milliseconds(2)}};
  auto some_writes = [&] {
    auto goal = clients.acknowledged() + 100;
    await("some writes", [&] { return clients.acknowledged() >= goal; });
  };
  for (size_t id = 1; id <= servers.size(); ++id) {
    some_writes();
    CHECK(servers.stop(id).code == 0);
    servers.use_program(id, {});
    servers.start(id);
    // There is a way back until the last member is updated, even after a snapshot.
    if (id < servers.size())
      for (const auto* program : {older, ""}) {
        some_writes();
        await("a snapshot", [&] {
          return servers.client(id).post("/snapshot").status == 200;
        });
        CHECK(servers.stop(id).code == 0);
        servers.use_program(id, program);
        servers.start(id);
        servers.await_leader();
      }
    // Let members of both versions lead.
    auto leader = servers.await_leader();
    some_writes();
    servers.kill(leader);
    some_writes();
    servers.start(leader);
    servers.await_leader();
  }
  check_all(servers, clients);
}

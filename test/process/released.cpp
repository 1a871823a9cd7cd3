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

TEST_CASE("a directory of 0.2.0 opens with its keys, history and leases") {
  cluster servers{{.members = 1}};
  unpack("0.2.0/store", servers.data_dir(1));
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

TEST_CASE("a backup and an archive of 0.2.0 are restored with all their data") {
  temporary_directory home;
  std::string source = test_file("released/0.2.0/store.backup");
  SUBCASE("the backup") {
    // nop
  }
  SUBCASE("the archive") {
    source = home.path() + "/archive";
    unpack("0.2.0/archive", source);
  }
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

// The files of values: damage, space, crashes and full disks (docs/internals/values.md).

#include "process/support/testing.hpp"

#include <fmt/format.h>

#include <atomic>
#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <thread>

using namespace harness;

namespace {

namespace fs = std::filesystem;

constexpr size_t large_value = 100'000;

std::vector<std::string> value_options(std::vector<std::string> more = {}) {
  for (auto& x : quick_timing())
    more.push_back(x);
  // With this memory, all but the newest 4 MiB are read from the files.
  more.insert(more.end(), {"--shutdown-delay", "0", "--max-memory", "128MiB"});
  return more;
}

bool mentions(const std::string& text, std::string_view part) {
  return text.find(part) != text.npos;
}

std::vector<fs::path> value_files(const cluster& servers, size_t id) {
  return {fs::directory_iterator{servers.data_dir(id) + "/machine-state"}, {}};
}

uint64_t size_of_values(const cluster& servers, size_t id) {
  uint64_t result = 0;
  std::error_code is_gone;
  for (auto& x : value_files(servers, id))
    if (auto size = fs::file_size(x, is_gone); !is_gone)
      result += size;
  return result;
}

/// Flips a bit in each copy of a text.
void spoil_value(const cluster& servers, size_t id, const std::string& text) {
  size_t count = 0;
  for (auto& path : value_files(servers, id)) {
    auto all = contents_of(path);
    std::fstream file{path, std::ios::in | std::ios::out | std::ios::binary};
    for (auto i = all.find(text); i != all.npos; i = all.find(text, i + 1)) {
      file.seekp(i).put(static_cast<char>(all[i] ^ 1));
      ++count;
    }
  }
  REQUIRE(count > 0);
}

/// Waits until the members take checkpoints, and has each take one of its present state.
void checkpoint_all(cluster& servers) {
  for (size_t id = 1; id <= servers.size(); ++id)
    await("version 4", [&] {
      auto status = servers.status(id);
      return status && status->at("machine_version").at("running") >= 4;
    });
  servers.await_equal();
  for (size_t id = 1; id <= servers.size(); ++id)
    await("a checkpoint",
          [&] { return servers.client(id).post("/snapshot").status == 200; });
}

/// Leaves "precious" under the key "a" and "other" under "b", both only in the files.
void store_two_values(cluster& servers) {
  servers.start_all();
  write_until_done(servers, "a", "precious");
  write_until_done(servers, "b", "other");
  checkpoint_all(servers);
  for (auto& x : value_files(servers, 1))
    CHECK(fs::status(x).permissions()
          == (fs::perms::owner_read | fs::perms::owner_write));
}

/// Returns the exit status and the output of kvnode.
std::pair<int, std::string>
offline_command(std::vector<std::string> args,
                std::vector<std::string> environment = {}) {
  temporary_directory home;
  args.insert(args.begin(), KVNODE_PATH);
  command run{args, std::move(environment), {}, home.path() + "/out"};
  auto end = process{run}.wait(seconds(60));
  return {end.value().code.value_or(-1), contents_of(run.log)};
}

/// A value that tells which write it is from, in each of its bytes.
std::string numbered_value(uint64_t write) {
  auto result = fmt::format("{:016}", write);
  result.resize(1000 + write * 7919 % large_value,
                static_cast<char>('a' + write % 26));
  return result;
}

/// Overwrites some keys unevenly, so that the cleaner has to copy values.
class overwriter {
public:
  static constexpr size_t keys = 120;

  explicit overwriter(uint64_t seed) : random_(seed) {
    // nop
  }

  /// @returns Whether the write was acknowledged.
  bool write(http_client& to) {
    auto key = random_() % (random_() % 4 == 0 ? keys : keys / 8);
    auto status
      = to.put(fmt::format("/kv/k{}", key), numbered_value(++last_)).status;
    if (status == 204)
      acknowledged_[key] = last_;
    return status == 204;
  }

  void write_bytes(const cluster& servers, uint64_t bytes) {
    auto client = servers.client(1);
    for (uint64_t i = 0; i < bytes / (large_value / 2); ++i)
      await("a write", [&] { return write(client); });
  }

  /// Each key has a whole value, of its last acknowledged write or of a later one.
  void check(const cluster& servers, size_t id) const {
    for (auto [key, number] : acknowledged_) {
      auto found = read_until_answered(servers, id, fmt::format("k{}", key));
      REQUIRE(found.status == 200);
      auto stored = std::stoull(found.body.substr(0, 16));
      REQUIRE(stored >= number);
      REQUIRE((found.body == numbered_value(stored)));
    }
  }

private:
  std::mt19937_64 random_;
  uint64_t last_ = 0;
  std::map<size_t, uint64_t> acknowledged_;
};

} // namespace

TEST_CASE("a damaged value is never served, and comes from another member") {
  cluster servers{{.args = value_options()}};
  store_two_values(servers);
  servers.stop(3);
  spoil_value(servers, 3, "precious");
  auto [status, text] = offline_command({"log", "verify", servers.data_dir(3)});
  CHECK(status == 2);
  CHECK(mentions(text, "the value of key 'a'"));
  SUBCASE("a read finds it") {
    servers.start(3);
    CHECK(read_until_answered(servers, 3, "a").body == "precious");
  }
  SUBCASE("the scrubber finds it") {
    servers.give_arguments(3, {"--scrub-every", "100"});
    servers.start(3);
  }
  await("the repair", [&] {
    return mentions(servers.client(3).get("/metrics").body,
                    "\nkvnode_repaired_values_total 1\n");
  });
  servers.stop(3);
  CHECK(offline_command({"log", "verify", servers.data_dir(3)}).first == 0);
  CHECK(!fs::exists(servers.data_dir(3) + "/damaged-1"));
}

TEST_CASE("a leader that reads damage for a follower mends it, and leads on") {
  cluster servers{{.args = value_options()}};
  store_two_values(servers);
  servers.kill(3);
  servers.wipe(3);
  servers.kill_all();
  // Either one may lead.
  spoil_value(servers, 1, "precious");
  spoil_value(servers, 2, "other");
  for (size_t id : {1, 2}) {
    servers.give_arguments(id, {"--snapshot-entries", "4"});
    servers.start(id);
  }
  await("a shorter log", [&] {
    write_until_done(servers, "c", "1");
    auto status = servers.status(servers.await_leader());
    return status && status->at("first_index") > 10;
  });
  servers.start(3);
  await(
    "the snapshot",
    [&] { return servers.client(3).get("/kv/b").body == "other"; },
    seconds(120));
  CHECK(read_until_answered(servers, 3, "a").body == "precious");
  for (size_t id : {1, 2})
    CHECK(!fs::exists(servers.data_dir(id) + "/damaged-1"));
}

TEST_CASE("members that cannot apply a command are rebuilt one by one") {
  cluster servers{{.args = value_options()}};
  store_two_values(servers);
  servers.kill_all();
  spoil_value(servers, 1, "precious");
  spoil_value(servers, 2, "other");
  servers.start_all();
  await("the command", [&] {
    return servers.client(3)
             .post("/v3/kv/txn", R"({"compare":[
               {"key":"YQ==","target":"VALUE","result":"GREATER","value":"YQ=="},
               {"key":"Yg==","target":"VALUE","result":"GREATER","value":"YQ=="}],
               "success":[{"request_put":{"key":"Yw=="}}]})")
             .status
           == 200;
  });
  for (size_t id : {1, 2}) {
    CHECK(read_until_answered(servers, id, "a", seconds(180)).body
          == "precious");
    CHECK(fs::exists(servers.data_dir(id) + "/damaged-1"));
  }
}

TEST_CASE("a leader shortens its log while its snapshot for a follower fails") {
  cluster servers{{.members = 2,
                   .joining = 1,
                   .args = value_options({"--snapshot-entries", "4"})}};
  servers.start(1);
  write_until_done(servers, "a", "precious");
  auto reaches = [&](const char* field, uint64_t index) {
    await(field, [&] {
      write_until_done(servers, "b", "1");
      return servers.status(1).value().at(field) > index;
    });
  };
  reaches("first_index", 20);
  servers.kill(1);
  spoil_value(servers, 1, "precious");
  servers.start_all();
  await("a new member", [&] {
    auto address = fmt::format("127.0.0.1:{}", servers.raft_port(2));
    return servers.client(1)
               .post("/members", json{{"id", 2}, {"address", address}}.dump())
               .status
             / 100
           == 2;
  });
  await("the failure", [&] {
    return mentions(servers.client(1).get("/explain").body, "values_damaged");
  });
  reaches("snapshot_index",
          servers.status(1).value().at("applied_index").get<uint64_t>() + 20);
}

TEST_CASE("a member that has the only copy serves all but the damaged value") {
  cluster servers{{.members = 1, .args = value_options()}};
  store_two_values(servers);
  servers.stop(1);
  spoil_value(servers, 1, "precious");
  auto [status, text] = offline_command({"export", servers.data_dir(1)});
  CHECK(status == 2);
  CHECK(mentions(text, R"("value":"other")"));
  CHECK(!mentions(text, "recious"));
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "b").body == "other");
  auto client = servers.client(1);
  CHECK(mentions(client.get("/kv/a").body, "storage_failed"));
  CHECK(client.get("/kv").status == 503);
  CHECK(mentions(client.get("/explain").body, "values_damaged"));
  write_until_done(servers, "a", "new");
  CHECK(client.get("/kv").status == 200);
}

TEST_CASE("errors of a disk that pass are neither fatal nor damage") {
  cluster servers{{.faulty_disks = true, .args = value_options()}};
  auto& disk = servers.disk(1);
  disk.set(DISK_INTERRUPTS);
  store_two_values(servers);
  CHECK(servers.stop(1).code == 0);
  servers.kill_all();
  CHECK(disk.met() > 0);
  disk.set(DISK_IS_STALE);
  auto directory = servers.data_dir(1);
  for (auto& args :
       std::vector<std::vector<std::string>>{{"log", "verify", directory},
                                             {"export", directory},
                                             {"recover", directory, "--yes"}}) {
    auto end = offline_command(args, disk.environment());
    auto& text = end.second;
    CAPTURE(text);
    CHECK(end.first == 1);
    CHECK(mentions(text, "Stale file handle"));
    CHECK(!mentions(text, "is damaged"));
  }
  CHECK(offline_command({"log", "verify", directory}).first == 0);
}

TEST_CASE("a member stays with its directory if a link to it is changed") {
  cluster servers{{.members = 1, .args = value_options()}};
  temporary_directory first;
  temporary_directory second;
  auto point_to = [&](const temporary_directory& x) {
    fs::remove(servers.data_dir(1));
    fs::create_directory_symlink(x.path(), servers.data_dir(1));
  };
  point_to(first);
  servers.start(1);
  servers.await_leader();
  point_to(second);
  write_until_done(servers, "a", "precious");
  checkpoint_all(servers);
  CHECK(servers.client(1).get("/health").status == 200);
  CHECK(servers.stop(1).code == 0);
  CHECK(fs::is_empty(second.path()));
  point_to(first);
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "a").body == "precious");
}

TEST_CASE("one damaged value makes a member check all others") {
  cluster servers{
    {.members = 1, .args = value_options({"--scrub-every", "0"})}};
  store_two_values(servers);
  servers.stop(1);
  spoil_value(servers, 1, "precious");
  spoil_value(servers, 1, "other");
  servers.start(1);
  await("both", [&] {
    servers.client(1).get("/kv/a");
    return mentions(servers.log_of(1), "the value of key 'b'");
  });
}

TEST_CASE("a member with many damaged values fails every check of health") {
  cluster servers{{.members = 1, .args = value_options()}};
  store_two_values(servers);
  constexpr auto count = 300;
  for (auto i = 0; i < count; ++i)
    write_until_done(servers, fmt::format("k{}", i), "precious");
  checkpoint_all(servers);
  servers.stop(1);
  spoil_value(servers, 1, "precious");
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "b").body == "other");
  auto client = servers.client(1);
  for (auto i = 0; i < count; ++i)
    REQUIRE(client.get(fmt::format("/kv/k{}", i)).status == 503);
  auto check_unhealthy = [&] {
    auto probe = servers.client(1);
    for (const auto* path : {"/health", "/readyz", "/readyz/data_corruption"})
      CHECK_MESSAGE(probe.get(path).status == 503, path);
    CHECK(mentions(probe.post("/v3/maintenance/alarm").body, "CORRUPT"));
  };
  check_unhealthy();
  INFO("also after a restart");
  servers.stop(1);
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "b").body == "other");
  check_unhealthy();
  INFO("until the values are intact again");
  spoil_value(servers, 1, "qrecious");
  await("health",
        [&] { return servers.client(1).get("/health").status == 200; });
}

TEST_CASE("a good file that replaces a damaged one is kept") {
  cluster servers{{.members = 1, .args = value_options()}};
  store_two_values(servers);
  servers.stop(1);
  auto file = value_files(servers, 1).at(0);
  auto copy = servers.data_dir(1) + "-copy";
  fs::copy_file(file, copy);
  spoil_value(servers, 1, "precious");
  servers.start(1);
  await("the finding", [&] {
    return mentions(servers.client(1).get("/kv/a").body, "storage_failed");
  });
  fs::rename(copy, file);
  CHECK(servers.stop(1, seconds(90)).code == 0);
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "a").body == "precious");
}

TEST_CASE("a recovery takes each value from a directory that has it") {
  cluster servers{{.members = 5, .args = value_options()}};
  store_two_values(servers);
  servers.kill_all();
  spoil_value(servers, 1, "precious");
  spoil_value(servers, 2, "other");
  fs::create_directory(servers.data_dir(1) + "/damaged-1");
  const auto* unread = "damaged-1 could not be read";
  auto alone = offline_command(
    {"recover", servers.data_dir(1), "--yes", "--lost", "2,3,4,5"});
  CHECK(alone.first == 1);
  CHECK(mentions(alone.second, "no directory has a good copy"));
  CHECK_MESSAGE(mentions(alone.second, unread), alone.second);
  auto rest = offline_command({"recover", servers.data_dir(1), "--dry-run",
                               "--without-damaged", "--lost", "2,3,4,5"});
  CHECK_MESSAGE(mentions(rest.second, "had all 1 keys"), rest.second);
  CHECK_MESSAGE(mentions(rest.second, unread), rest.second);
  auto both
    = offline_command({"recover", servers.data_dir(1), servers.data_dir(2),
                       "--yes", "--lost", "3,4,5"});
  REQUIRE_MESSAGE(both.first == 0, both.second);
  auto [status, text] = offline_command({"export", servers.data_dir(1)});
  CHECK(status == 0);
  CHECK(mentions(text, R"("value":"precious")"));
  CHECK(mentions(text, R"("value":"other")"));
}

TEST_CASE("a member without a file of values is rebuilt, if others can do it") {
  size_t members = 0;
  SUBCASE("alone") {
    members = 1;
  }
  SUBCASE("with two others") {
    members = 3;
  }
  cluster servers{{.members = members, .args = value_options()}};
  store_two_values(servers);
  servers.stop(1);
  for (auto& x : value_files(servers, 1))
    fs::remove(x);
  CHECK(offline_command({"log", "verify", servers.data_dir(1)}).first == 2);
  servers.start(1);
  if (members == 1) {
    CHECK(servers.process(1).wait(seconds(30)).value().code == 1);
    CHECK(mentions(servers.log_of(1), "Put its files back"));
  } else {
    CHECK(read_until_answered(servers, 1, "a").body == "precious");
  }
  CHECK(fs::exists(servers.data_dir(1) + "/damaged-1") == (members > 1));
}

TEST_CASE("a directory that lacks a file of values counts as lost") {
  cluster servers{{.members = 2, .args = value_options()}};
  store_two_values(servers);
  servers.kill_all();
  for (auto& x : value_files(servers, 1))
    fs::remove(x);
  auto recovery = offline_command(
    {"recover", servers.data_dir(1), servers.data_dir(2), "--yes"});
  REQUIRE_MESSAGE(recovery.first == 0, recovery.second);
  CHECK(mentions(offline_command({"export", servers.data_dir(1)}).second,
                 R"("value":"precious")"));
}

TEST_CASE("a running member writes a removed file of values anew") {
  cluster servers{
    {.members = 1, .faulty_disks = true, .args = value_options()}};
  store_two_values(servers);
  overwriter writer{4};
  writer.write_bytes(servers, 16 << 20);
  checkpoint_all(servers);
  auto remove_files = [&] {
    for (auto& x : value_files(servers, 1))
      fs::remove(x);
  };
  SUBCASE("and says when it is done") {
    remove_files();
    servers.await_in_log(1, "all of its files of values again");
    servers.kill(1);
  }
  SUBCASE("before it stops") {
    remove_files();
    CHECK(servers.stop(1, seconds(90)).code == 0);
  }
  SUBCASE("and is not healthy until then") {
    auto client = servers.client(1);
    servers.disk(1).set(DISK_FULL);
    remove_files();
    await("the finding", [&] {
      return mentions(client.get("/explain").body, "values_removed");
    });
    CHECK(client.get("/health").status == 503);
    servers.disk(1).set(DISK_WELL);
    await("health", [&] { return client.get("/health").status == 200; });
    servers.kill(1);
  }
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "a").body == "precious");
  writer.check(servers, 1);
}

TEST_CASE("all values of a shortened file come from the other members") {
  cluster servers{{.args = value_options()}};
  store_two_values(servers);
  servers.stop(1);
  servers.start(1);
  read_until_answered(servers, 1, "a");
  for (auto& x : value_files(servers, 1))
    fs::resize_file(x, 0);
  await(
    "the all-clear",
    [&] {
      return mentions(servers.log_of(1), "all of its files of values again")
             && mentions(servers.log_of(1), "the damaged values are repaired");
    },
    seconds(90));
  servers.kill_all();
  auto [status, text] = offline_command({"export", servers.data_dir(1)});
  CHECK(status == 0);
  CHECK(mentions(text, "precious"));
  CHECK(mentions(text, "other"));
}

TEST_CASE("the values of a shortened new file come from the log") {
  cluster servers{{.members = 1, .args = value_options()}};
  store_two_values(servers);
  servers.stop(1);
  servers.start(1);
  overwriter writer{5};
  writer.write_bytes(servers, 8 << 20);
  fs::resize_file(servers.data_dir(1) + "/machine-state/2.values", 0);
  // Must not make the loss final.
  servers.client(1).post("/snapshot");
  servers.await_in_log(1, "the log still has these values");
  writer.check(servers, 1);
}

TEST_CASE("a stopping member leaves a shortened new file to its next start") {
  cluster servers{{.members = 1, .args = value_options()}};
  store_two_values(servers);
  servers.stop(1);
  auto kvnode = servers.command_of(1);
  *std::next(std::ranges::find(kvnode.args, "--shutdown-delay")) = "600000";
  process child{kvnode};
  overwriter writer{5};
  writer.write_bytes(servers, 8 << 20);
  child.send(SIGTERM);
  auto client = servers.client(1);
  await("the delay", [&] { return client.get("/health").status == 503; });
  auto folder = servers.data_dir(1) + "/machine-state/";
  await("the next file", [&] { return fs::exists(folder + "3.values"); });
  fs::resize_file(folder + "2.values", 0);
  CHECK(client.post("/snapshot").status != 200);
  // For a removed file, checkpoints would go ahead after this.
  await("the cleaner's failure", [&] {
    return mentions(servers.log_of(1), "cannot free the space of old values");
  });
  CHECK(client.post("/snapshot").status != 200);
  child.kill();
  servers.start(1);
  writer.check(servers, 1);
}

TEST_CASE("a signal ends a member that is about to start again") {
  cluster servers{
    {.members = 1, .faulty_disks = true, .args = value_options()}};
  store_two_values(servers);
  servers.stop(1);
  process child{servers.command_of(1)};
  read_until_answered(servers, 1, "a");
  overwriter{5}.write_bytes(servers, 8 << 20);
  auto& disk = servers.disk(1);
  disk.set(DISK_HOLDS_PROGRAMS);
  fs::resize_file(servers.data_dir(1) + "/machine-state/2.values", 0);
  await(
    "the restart", [&] { return disk.met() > 0; }, seconds(90));
  child.send(SIGTERM);
  servers.await_in_log(1, "stops as soon as its restart allows");
  disk.set(DISK_WELL);
  CHECK(child.wait(seconds(90)).value().code == 0);
}

TEST_CASE("a member does not start again without the options from a pipe") {
  cluster servers{{.members = 1, .args = value_options()}};
  store_two_values(servers);
  servers.stop(1);
  auto kvnode = servers.command_of(1);
  kvnode.args.insert(
    kvnode.args.begin(),
    {"/bin/bash", "-c",
     R"(exec "$0" "$@" --config /dev/stdin < <(echo name = a))"});
  process child{kvnode};
  read_until_answered(servers, 1, "a");
  overwriter{5}.write_bytes(servers, 8 << 20);
  fs::resize_file(servers.data_dir(1) + "/machine-state/2.values", 0);
  CHECK(child.wait(seconds(90)).value().code == 1);
  CHECK(mentions(servers.log_of(1), "/dev/stdin can be read only once"));
}

TEST_CASE("a member without a leader replaces a removed file, too") {
  cluster servers{{.members = 2, .args = value_options()}};
  store_two_values(servers);
  servers.kill_all();
  servers.start(1);
  servers.await_in_log(1, "has loaded snapshot");
  for (auto& x : value_files(servers, 1))
    fs::remove(x);
  CHECK(servers.stop(1, seconds(90)).code == 0);
  servers.start_all();
  CHECK(read_until_answered(servers, 1, "a").body == "precious");
}

TEST_CASE("space comes back by itself, and all of it with Defragment") {
  cluster servers{
    {.members = 1, .args = value_options({"--history-bytes", "1MiB"})}};
  servers.start(1);
  checkpoint_all(servers);
  overwriter writer{1};
  writer.write_bytes(servers, 60 << 20);
  await(
    "less garbage", [&] { return size_of_values(servers, 1) < 30 << 20; },
    seconds(120));
  writer.check(servers, 1);
  auto client = servers.client(1, seconds(120));
  client.post("/v3/kv/deleterange", R"({"key":"aw==","range_end":"bA=="})");
  write_until_done(servers, "a", "kept");
  // Not `applied_index`, which may be before or after the store's revision.
  auto header
    = json::parse(client.post("/v3/kv/range", R"({"key":"YQ=="})").body)
        .at("header");
  auto compaction = client.post(
    "/v3/kv/compaction", json{{"revision", header.at("revision")}}.dump());
  REQUIRE((compaction.status == 200
           || mentions(compaction.body, "has been compacted")));
  CHECK(client.post("/v3/maintenance/defragment").status == 200);
  CHECK(size_of_values(servers, 1) < large_value);
  servers.kill(1);
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "a").body == "kept");
}

TEST_CASE("a full disk during cleaning loses nothing, and ends by itself") {
  cluster servers{{.members = 1,
                   .faulty_disks = true,
                   .args = value_options({"--history-bytes", "1MiB"})}};
  servers.start(1);
  checkpoint_all(servers);
  overwriter writer{2};
  for (auto restarts : {false, true}) {
    writer.write_bytes(servers, 12 << 20);
    servers.disk(1).set(DISK_FULL);
    auto client = servers.client(1, seconds(120));
    await(
      "a refusal", [&] { return !writer.write(client); }, seconds(120));
    CHECK(client.remove("/kv/never-written").status == 404);
    CHECK(client.post("/v3/maintenance/defragment").status != 200);
    if (restarts) {
      servers.lose_power(1, 4);
      servers.start(1);
    }
    servers.disk(1).set(DISK_WELL);
    writer.check(servers, 1);
    await("free space", [&] {
      return client.post("/v3/maintenance/defragment").status == 200;
    });
  }
}

TEST_CASE("a member with space refuses values while a majority has none") {
  cluster servers{{.faulty_disks = true, .args = value_options()}};
  store_two_values(servers);
  auto client = servers.client(1, seconds(120));
  auto explains = [&](const char* text) {
    return mentions(client.get("/explain").body, text);
  };
  for (size_t id : {2, 3})
    servers.disk(id).set(DISK_FULL);
  overwriter writer{3};
  writer.write_bytes(servers, large_value / 2);
  // A checkpoint has to write that value.
  await("the news", [&] {
    for (size_t id : {2, 3})
      servers.client(id).post("/snapshot");
    return explains("all members refuse values");
  });
  CHECK(mentions(client.put("/kv/a", "b").body, "no_space"));
  CHECK(client.remove("/kv/never-written").status == 404);
  servers.disk(2).set(DISK_WELL);
  await("a write", [&] { return writer.write(client); });
  await("a warning", [&] { return explains("at 1 of the members"); });
  servers.disk(3).set(DISK_WELL);
  await("the all-clear", [&] { return !explains("members_lack_space"); });
}

// As in a migration, it takes the values from its log, and has more than fit into its memory.
TEST_CASE("a start that writes all values anew outlasts a full disk") {
  cluster servers{
    {.members = 1, .faulty_disks = true, .args = value_options()}};
  servers.start(1);
  overwriter writer{3};
  writer.write_bytes(servers, 24 << 20);
  for (auto restarts : {true, false}) {
    servers.kill(1);
    fs::remove_all(servers.data_dir(1) + "/machine-state");
    auto before = servers.log_of(1).size();
    servers.disk(1).set(DISK_FULL);
    servers.start(1);
    await("a complaint", [&] {
      return mentions(servers.log_of(1).substr(before),
                      "values wait in memory");
    });
    if (restarts)
      servers.lose_power(1, 5);
    servers.disk(1).set(DISK_WELL);
    if (restarts)
      servers.start(1);
    writer.check(servers, 1);
  }
}

TEST_CASE("no value is lost with the power, whenever that fails") {
  cluster servers{{.members = 1,
                   .faulty_disks = true,
                   .args = value_options(
                     {"--history-bytes", "1MiB", "--snapshot-entries", "50"})}};
  auto seed = number_from("CAF_RAFT_SEED", 1);
  std::mt19937_64 random{seed};
  overwriter writer{seed};
  for (auto left = number_from("CAF_RAFT_KILLS", short_run() ? 5 : 40);
       left > 0; --left) {
    servers.start(1);
    if (random() % 4 != 0)
      writer.check(servers, 1);
    // The moment is a number of flushes, so that it may also be during the start.
    auto end = servers.disk(1).syncs() + random() % 150;
    std::atomic<bool> is_over = false;
    std::thread load{[&, client = servers.client(1)]() mutable {
      while (!is_over)
        writer.write(client);
    }};
    auto has_come = wait_until([&] { return servers.disk(1).syncs() >= end; },
                               seconds(60));
    if (random() % 2 == 0)
      servers.kill(1);
    else
      servers.lose_power(1, random());
    is_over = true;
    load.join();
    REQUIRE_MESSAGE(has_come, servers.log_of(1));
  }
  servers.start(1);
  writer.check(servers, 1);
  servers.stop(1);
  CHECK(offline_command({"log", "verify", servers.data_dir(1)}).first == 0);
}

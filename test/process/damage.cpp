// Damaged files of stopped and of running members (docs/operate/damage.md).

#include "process/support/testing.hpp"

#include "caf/raft/offline/found_cluster.hpp"
#include "caf/raft/offline/stopped_member.hpp"
#include "caf/raft/offline/survivors.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <random>

using namespace harness;

namespace {

namespace fs = std::filesystem;
namespace raft = caf::raft;

using raft::offline::stopped_member;

constexpr size_t block = 4096;

struct bit_place {
  std::string path;
  size_t offset = 0;
  unsigned bit = 0;

  void flip() const {
    std::fstream file{path, std::ios::in | std::ios::out | std::ios::binary};
    auto byte = file.seekg(offset).get();
    REQUIRE(file.seekp(offset).put(static_cast<char>(byte ^ (1 << bit))));
  }
};

/// The rest of the files of these tests is zeros.
std::string beginning_of(const std::string& path) {
  std::string result(std::min<size_t>(fs::file_size(path), 4 << 20), '\0');
  std::ifstream{path}.read(result.data(), result.size());
  return result;
}

/// Flips a bit in each copy of a text.
void spoil(const std::string& path, const std::string& text) {
  auto all = beginning_of(path);
  REQUIRE(all.find(text) != all.npos);
  for (auto i = all.find(text); i != all.npos; i = all.find(text, i + 1))
    bit_place{path, i}.flip();
}

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != text.npos;
}

std::string snapshot_in(const std::string& directory) {
  for (auto& x : fs::directory_iterator{directory + "/snapshots"})
    if (x.path().extension() == ".snapshot")
      return x.path();
  throw failure{"there is no snapshot in " + directory};
}

struct printed {
  int status;
  std::string text;
};

printed run_kvnode(const std::vector<std::string>& args) {
  temporary_directory home;
  command run{{KVNODE_PATH}, {}, {}, home.path() + "/out"};
  run.args.insert(run.args.end(), args.begin(), args.end());
  auto end = process{run}.wait(seconds(60));
  return {end.value().code.value_or(-1), contents_of(run.log)};
}

printed kvnode_log(const std::string& action, const std::string& directory,
                   std::vector<std::string> more = {}) {
  more.insert(more.begin(), {"log", action, directory});
  return run_kvnode(more);
}

std::string damage_in(const std::string& directory) {
  auto found = raft::offline::find_damage(directory,
                                          [](size_t) { return true; });
  return found ? *found : found.error().text;
}

std::vector<std::string> arguments(std::vector<std::string> more) {
  for (auto& x : quick_timing())
    more.push_back(x);
  more.insert(more.end(), {"--shutdown-delay", "0"});
  return more;
}

/// The switch of the store's version adds fields to the contents, and discards a
/// snapshot in the making.
void await_newest_version(const cluster& servers) {
  for (size_t id = 1; id <= servers.size(); ++id)
    await("the store's newest version", [&] {
      auto status = servers.status(id);
      return status && status->at("machine_version").at("running") == 4;
    });
}

/// Waits until a member has all data and its vote, in an intact directory. Starts it
/// again if it has ended, as a service manager would.
void await_mended(cluster& servers, size_t id) {
  auto is_mended = [&] {
    if (!servers.process(id).running())
      servers.start(id);
    auto status = servers.status(id);
    if (!status || status->at("members").size() != servers.size())
      return false;
    for (auto& x : status->at("members"))
      if (x["voter"] != true || x.contains("outgoing_voter"))
        return false;
    return servers.client(id).get("/health").status == 200
           && damage_in(servers.data_dir(id)).empty();
  };
  await("a mended member", is_mended, seconds(120));
  servers.await_equal();
}

/// Everything that a directory tells; empty if it has damage or needs a correction.
std::string content_of(const std::string& directory) {
  auto member = stopped_member::open(directory);
  if (!member) {
    CAPTURE(member.error().text);
    REQUIRE(member.error().code == raft::errc::storage_failed);
  }
  if (!member || !(*member)->damage.empty() || !(*member)->remarks.empty())
    return {};
  auto& group = (*member)->groups.at(0);
  auto result = fmt::format("{} {} {} {}", (*member)->incarnation.value,
                            (*member)->cluster.value, group.term.value,
                            group.snapshot.index.value);
  REQUIRE((*member)->read_snapshot(group.group, [&](raft::bytes_view x) {
    result += raft::as_text(x);
  }));
  REQUIRE((*member)->read_log(group.group, group.base.index + 1,
                              [&](const raft::entry& x) {
                                result += raft::as_text(x.record());
                                return true;
                              }));
  return result;
}

/// Draws a bit in a block that is not all zeros; often in its header.
bit_place draw_place(const std::string& path, std::mt19937_64& random) {
  auto all = beginning_of(path);
  std::vector<size_t> used{0};
  for (auto i = block; i + block <= all.size(); i += block)
    if (std::string_view{all}.substr(i, block).find_first_not_of('\0')
        != all.npos)
      used.push_back(i);
  auto within = random() % (random() % 4 == 0 ? 160 : block);
  return {path, used[random() % used.size()] + within,
          static_cast<unsigned>(random() % 8)};
}

} // namespace

TEST_CASE(
  "a damaged member 1 is named, founds no cluster, and gets its data back") {
  cluster servers{{.args = arguments({"--journal", "off"})}};
  servers.start_all();
  await_newest_version(servers);
  write_until_done(servers, "a", "precious");
  auto before = servers.await_equal();
  auto directory = servers.data_dir(1);
  CHECK(has(kvnode_log("verify", directory).text, "in use"));
  servers.kill_all();
  CHECK(kvnode_log("verify", directory).status == 0);
  CHECK(has(kvnode_log("dump", directory).text, R"("key":"a")"));
  CHECK(
    json::parse(kvnode_log("dump", directory, {"--from", "2", "--limit", "1"})
                  .text)["index"]
    == 2);
  spoil(directory + "/log/data.mdb", "precious");
  auto verdict = kvnode_log("verify", directory);
  CHECK(verdict.status == 2);
  CHECK(has(verdict.text, "fails its checksum (not known to be committed)"));
  // Neither another member nor one without --repair may touch the files.
  auto wrong = servers.command_of(2);
  std::ranges::replace(wrong.args, servers.data_dir(2), directory);
  CHECK(process{wrong}.wait(seconds(30)).value().code == 1);
  auto strict = servers.command_of(1);
  strict.args.insert(strict.args.end(), {"--repair", "off"});
  CHECK(process{strict}.wait(seconds(30)).value().code == 1);
  CHECK(!fs::exists(directory + "/damaged-1"));
  servers.start(1);
  await("the repair", [&] { return servers.status(1).has_value(); });
  servers.await_in_log(1, "moved all data of this member to");
  CHECK(kvnode_log("verify", directory + "/damaged-1").status == 2);
  servers.kill(1);
  // With this list, an empty directory would found a cluster before it serves.
  auto alone = servers.command_of(1);
  std::ranges::replace(alone.args, servers.list(),
                       servers.list().substr(0, servers.list().find(',')));
  {
    process member{alone};
    await("the start", [&] { return servers.status(1).has_value(); });
    CHECK(servers.client(1).put("/kv/a", "other").status != 204);
  }
  servers.start_all();
  await_mended(servers, 1);
  CHECK(servers.contents(1) == before);
}

TEST_CASE(
  "a member that has the only copy mends its snapshot, and gives up nothing") {
  cluster servers{{.members = 1, .args = arguments({"--scrub-every", "100"})}};
  servers.start(1);
  write_until_done(servers, "a", "precious");
  auto directory = servers.data_dir(1);
  await_newest_version(servers);
  // A checkpoint has the keys, but not their values.
  write_until_done(servers, "precious", "1");
  await("a snapshot",
        [&] { return servers.client(1).post("/snapshot").status == 200; });
  spoil(snapshot_in(directory), "precious");
  servers.await_in_log(1, "the disk is intact again");
  servers.await_in_log(1, "chunk 0 fails its checksum");
  CHECK(has(servers.client(1).get("/metrics").body,
            "\nkvnode_damage_found_total 1\n"));
  servers.stop(1);
  REQUIRE(kvnode_log("verify", directory).status == 0);
  spoil(snapshot_in(directory), "precious");
  servers.start(1);
  CHECK(servers.process(1).wait(seconds(30)).value().code == 1);
  CHECK(has(servers.log_of(1), "kvnode recover"));
  CHECK(!fs::exists(directory + "/damaged-1"));
}

TEST_CASE("a member that has the only copy mends its log and its journal") {
  for (std::string file : {"log/data.mdb", "journal"}) {
    cluster servers{
      {.members = 1,
       .args = arguments({"--journal", file == "journal" ? "on" : "off",
                          "--scrub-every", "100"})}};
    servers.start(1);
    await_newest_version(servers);
    write_until_done(servers, "a", "precious");
    // One flipped bit in the journal would be corrected.
    spoil(servers.data_dir(1) + "/" + file, "precious");
    if (file == "journal")
      spoil(servers.data_dir(1) + "/" + file, "ious");
    await("a new snapshot", [&] {
      // A write may have copied LMDB's page just before it was spoiled.
      auto path = servers.data_dir(1) + "/" + file;
      if (has(beginning_of(path), "precious")
          && has(servers.client(1).get("/metrics").body,
                 "\nkvnode_damage_found_total 0\n"))
        spoil(path, "precious");
      return has(servers.log_of(1), "the disk is intact again");
    });
    servers.stop(1);
    servers.start(1);
    CHECK(read_until_answered(servers, 1, "a").body == "precious");
  }
}

TEST_CASE("a lone member starts with a snapshot that is ahead of its term") {
  cluster servers{{.members = 1}};
  auto saved = servers.data_dir(1) + "-saved";
  for (std::string value : {"old", "newer", "newest"}) {
    servers.start(1);
    await_newest_version(servers);
    write_until_done(servers, "a", value);
    if (value != "old")
      CHECK(servers.client(1).post("/snapshot", "").status == 200);
    servers.stop(1);
    if (value == "old")
      fs::copy(servers.data_dir(1), saved, fs::copy_options::recursive);
  }
  fs::copy(saved, servers.data_dir(1),
           fs::copy_options::recursive | fs::copy_options::overwrite_existing);
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "a").body == "newest");
}

TEST_CASE("a member that has the only copy starts without covered entries") {
  cluster servers{{.members = 1, .args = arguments({"--journal", "off"})}};
  servers.start(1);
  await_newest_version(servers);
  write_until_done(servers, "a", "precious");
  await("a snapshot",
        [&] { return servers.client(1).post("/snapshot").status == 200; });
  write_until_done(servers, "b", "later");
  servers.kill(1);
  spoil(servers.data_dir(1) + "/log/data.mdb", "precious");
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "a").body == "precious");
  CHECK(read_until_answered(servers, 1, "b").body == "later");
  servers.await_in_log(1, "wrote the log anew");
  servers.stop(1);
  CHECK(kvnode_log("verify", servers.data_dir(1)).status == 0);
}

TEST_CASE(
  "a running member with lasting damage is rebuilt in the same process") {
  cluster servers{{.args = arguments({"--scrub-every", "200"})}};
  servers.start_all();
  await_newest_version(servers);
  write_until_done(servers, "a", "precious");
  auto before = servers.await_equal();
  auto id = servers.await_leader();
  auto pid = servers.process(id).pid();
  // No new snapshot replaces that of another group.
  std::ofstream{servers.data_dir(id) + "/snapshots/2-1-1.snapshot"} << "damage";
  await_mended(servers, id);
  CHECK(fs::exists(servers.data_dir(id) + "/damaged-1/DAMAGED"));
  CHECK(servers.process(id).pid() == pid);
  CHECK(servers.contents(id) == before);
  CHECK(!has(servers.client(id).get("/metrics").body,
             "repair_timestamp_seconds 0\n"));
  CHECK(servers.stop(id).code == 0);
}

TEST_CASE("a file that cannot be read raises the alert, and is not given up") {
  cluster servers{{.members = 1, .args = arguments({"--scrub-every", "100"})}};
  servers.start(1);
  write_until_done(servers, "a", "precious");
  auto says_damaged = [&](char value) {
    return has(servers.client(1).get("/metrics").body,
               fmt::format("\nkvnode_damaged {}\n", value));
  };
  auto unreadable = servers.data_dir(1) + "/snapshots/2-1-1.snapshot";
  fs::create_symlink(unreadable, unreadable);
  await("the alert", [&] { return says_damaged('1'); });
  CHECK(has(servers.client(1).get("/health").body, "disk_damaged"));
  fs::remove(unreadable);
  await("its end", [&] { return says_damaged('0'); });
  CHECK(!has(servers.log_of(1), "gets its data anew"));
}

TEST_CASE(
  "flipped bits in all kinds of files are harmless, or found and mended") {
  constexpr size_t bits_in_a_round = 40;
  auto bits = number_from("CAF_RAFT_BITS",
                          short_run() ? bits_in_a_round : 1000);
  std::mt19937_64 random{number_from("CAF_RAFT_SEED", 1)};
  cluster servers{{.args = arguments(
                     {"--scrub-every", "500", "--snapshot-entries", "1000"})}};
  servers.start_all();
  await_newest_version(servers);
  std::map<std::string, size_t> counts;
  for (size_t round = 0; round * bits_in_a_round < bits; ++round) {
    auto id = round % 3 + 1;
    auto is_running = round % 2 == 1;
    auto directory = servers.data_dir(id);
    for (size_t i = 0; i < 40; ++i) {
      // The last values stay in the journal.
      auto size = i == 30 ? 300'000 : random() % 3000;
      write_until_done(servers, fmt::format("k{}", i),
                       std::string(size, 'a' + round % 26));
      if (i == 20)
        await("a snapshot", [&] {
          return servers.client(id).post("/snapshot").status == 200;
        });
    }
    auto before = servers.await_equal();
    is_running ? servers.pause(id) : servers.kill(id);
    // The same files without their lock.
    temporary_directory view;
    for (auto* name : {"/log", "/journal", "/snapshots"})
      fs::create_symlink(directory + name, view.path() + name);
    auto intact = content_of(view.path());
    REQUIRE(!intact.empty());
    std::vector<std::string> files{directory + "/log/data.mdb",
                                   snapshot_in(directory),
                                   directory + "/journal"};
    // In a running member this file is shared memory.
    if (!is_running)
      files.push_back(directory + "/log/lock.mdb");
    std::vector<bit_place> places;
    for (size_t i = 0; i < bits_in_a_round; ++i) {
      auto& x
        = places.emplace_back(draw_place(files[i % files.size()], random));
      CAPTURE(x.path);
      CAPTURE(x.offset);
      x.flip();
      auto now = content_of(view.path());
      CHECK((now.empty() || now == intact));
      auto verdict = now.empty()     ? "found"
                     : now == intact ? "harmless"
                                     : "missed";
      ++counts[fmt::format("{} {}", is_running ? "running" : "stopped",
                           verdict)];
      x.flip();
    }
    for (auto& x : places)
      x.flip();
    is_running ? servers.resume(id) : servers.start(id);
    await_mended(servers, id);
    REQUIRE(servers.contents(id) == before);
  }
  MESSAGE(fmt::format("flipped bits: {}", counts));
  CHECK(counts["stopped found"] > 0);
}

TEST_CASE("a lone member without its log says so, and is recovered") {
  cluster servers{{.members = 1, .args = arguments({})}};
  servers.start(1);
  await_newest_version(servers);
  write_until_done(servers, "a", "precious");
  await("a snapshot",
        [&] { return servers.client(1).post("/snapshot").status == 200; });
  servers.stop(1);
  auto directory = servers.data_dir(1);
  fs::remove_all(directory + "/log");
  for (const auto* repairs : {"on", "off"}) {
    auto start = servers.command_of(1);
    start.args.insert(start.args.end(), {"--repair", repairs});
    CHECK(process{start}.wait(seconds(30)).value().code == 1);
    CHECK(!fs::exists(directory + "/log"));
  }
  CHECK(has(servers.log_of(1), "is missing"));
  // A longer list does not prove that others have the data.
  auto longer = servers.command_of(1);
  std::ranges::replace(longer.args, servers.list(),
                       fmt::format("{},127.0.0.1:{},127.0.0.1:{}",
                                   servers.list(), free_port(), free_port()));
  CHECK(process{longer}.wait(seconds(30)).value().code == 1);
  CHECK(has(servers.log_of(1), "The list has more members"));
  auto exported = run_kvnode({"export", directory});
  CHECK(exported.status == 2);
  CHECK(has(exported.text, "precious"));
  // As if the lost entries had enabled users.
  std::ofstream{directory + "/has-users"}.flush();
  CHECK(has(run_kvnode({"recover", directory, "--yes", "--lost", "1"}).text,
            "would let everybody in"));
  fs::remove(directory + "/has-users");
  auto recovered = run_kvnode({"recover", directory, "--yes", "--lost", "1"});
  CHECK(has(recovered.text, "Acknowledged writes may be missing"));
  servers.start(1);
  CHECK(read_until_answered(servers, 1, "a").body == "precious");
}

TEST_CASE("a directory that only looks empty begins no store") {
  cluster servers{{.members = 1, .args = arguments({})}};
  auto directory = servers.data_dir(1);
  std::string reason;
  SUBCASE("only the list of members is left") {
    servers.start(1);
    write_until_done(servers, "a", "precious");
    servers.stop(1);
    for (const auto* name : {"/log", "/journal", "/snapshots"})
      fs::remove_all(directory + name);
    reason = "Nothing was changed";
  }
  SUBCASE("only values are left") {
    fs::create_directories(directory + "/machine-state");
    std::ofstream{directory + "/machine-state/1.values"} << "precious";
    reason = "is missing";
  }
  SUBCASE("it belongs to etcd") {
    fs::create_directories(directory + "/member/wal");
    reason = "has the data of etcd";
  }
  CHECK(process{servers.command_of(1)}.wait(seconds(30)).value().code == 1);
  CHECK(has(servers.log_of(1), reason));
}

TEST_CASE("a member whose log is taken away stops") {
  cluster servers{{.members = 1, .args = arguments({})}};
  servers.start(1);
  write_until_done(servers, "a", "precious");
  fs::remove(servers.data_dir(1) + "/log/data.mdb");
  CHECK(servers.process(1).wait(seconds(60)).value().code == 1);
  CHECK(has(servers.log_of(1), "was removed or replaced"));
}

TEST_CASE("a member whose journal or snapshot is taken away writes it anew") {
  cluster servers{{.members = 1, .args = arguments({})}};
  servers.start(1);
  await_newest_version(servers);
  write_until_done(servers, "a", "precious");
  await("a snapshot",
        [&] { return servers.client(1).post("/snapshot").status == 200; });
  for (const auto* name : {"/journal", "/snapshots"}) {
    servers.stop(1);
    servers.start(1);
    write_until_done(servers, "b", name);
    auto path = servers.data_dir(1) + name;
    fs::rename(path, path + ".gone");
    await("new files", [&] {
      return fs::exists(path) && damage_in(servers.data_dir(1)).empty();
    });
    servers.kill(1);
    servers.start(1);
    CHECK(read_until_answered(servers, 1, "b").body == name);
    // Also if it has no time to notice.
    fs::remove_all(path);
    servers.stop(1);
    servers.start(1);
    CHECK(read_until_answered(servers, 1, "a").body == "precious");
  }
}

TEST_CASE("nothing uses a snapshot that was copied from another cluster") {
  cluster ours{{.members = 1, .args = arguments({})}};
  cluster theirs{{.members = 1, .args = arguments({})}};
  auto fill = [](cluster& servers, const std::string& value, int writes) {
    servers.start(1);
    await_newest_version(servers);
    for (auto i = 0; i < writes; ++i)
      write_until_done(servers, "a", value);
    await("a snapshot",
          [&] { return servers.client(1).post("/snapshot").status == 200; });
    servers.stop(1);
  };
  fill(ours, "ours", 1);
  fill(theirs, "theirs", 50);
  auto directory = ours.data_dir(1);
  fs::path original = snapshot_in(theirs.data_dir(1));
  auto copy = fs::path{directory} / "snapshots" / original.filename();
  fs::copy(original, copy);
  auto refuses = [&](const std::vector<std::string>& args) {
    auto end = run_kvnode(args);
    CAPTURE(end.text);
    CHECK(end.status == 1);
    CHECK(has(end.text, copy.filename().string()
                          + " is a snapshot of another cluster ("));
  };
  refuses({"log", "verify", directory});
  refuses({"recover", directory, "--yes"});
  refuses({"export", directory});
  for (const auto* repair : {"on", "off"}) {
    auto args = ours.command_of(1).args;
    args.erase(args.begin());
    args.insert(args.end(), {"--repair", repair});
    refuses(args);
  }
  fs::remove(copy);
  ours.start(1);
  CHECK(read_until_answered(ours, 1, "a").body == "ours");
}

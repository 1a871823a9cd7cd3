// Backups of real members, by kvctl, curl, etcdctl and --backup-dir.
// CAF_RAFT_BACKUPS=N sets the number of backups under load.

#include "backup_file/backup_file.hpp"
#include "kvnode/store/kv_store.hpp"
#include "process/support/testing.hpp"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <random>
#include <set>
#include <tuple>

using namespace harness;

namespace {

namespace fs = std::filesystem;
namespace raft = caf::raft;

using raft::testing::op_kind;
using raft::testing::op_result;

std::string address_of(const cluster& servers, size_t id) {
  return "127.0.0.1:" + std::to_string(servers.http_port(id));
}

/// A directory in which commands run as an operator types them.
class operator_home {
public:
  /// Starts a command; what it prints is in the file `log`.
  process start(const std::string& line) const {
    fs::remove(path("log"));
    auto programs = fs::path{KVCTL_PATH}.parent_path().string();
    return process{
      {.args = {"/bin/bash", "-c", "PATH=$0:$PATH; " + line, programs},
       .environment = {"no_proxy=127.0.0.1"},
       .directory = home_.path(),
       .log = path("log")}};
  }

  static int end_of(process& x) {
    auto end = x.wait(seconds(120));
    REQUIRE(end);
    return end->code.value_or(-1);
  }

  int run(const std::string& line) const {
    auto shell = start(line);
    return end_of(shell);
  }

  /// Runs a command that has to succeed, and returns its output.
  std::string output(const std::string& line) const {
    auto status = run(line);
    REQUIRE_MESSAGE(status == 0, line, ": ", contents_of(path("log")));
    return contents_of(path("log"));
  }

  std::string path(const std::string& name) const {
    return home_.path() + "/" + name;
  }

private:
  temporary_directory home_;
};

/// A backup, loaded into a store.
class loaded_backup {
public:
  explicit loaded_backup(const std::string& path) {
    auto loader = store_.loader();
    about = backup_file::read(path, [&](std::string_view x) {
      loader->write(raft::as_bytes(x));
    });
    loader->finish();
    CHECK(about.keys == store_.size());
  }

  /// Returns a read of the key; `failed` if the revision is compacted.
  operation read(const std::string& key, uint64_t revision = 0) {
    kvnode::read_keys wanted{.keys = {key},
                             .revision = raft::index_t{revision}};
    auto answer = store_.query(
      kvnode::encode_request(kvnode::transaction{.success = {wanted}}));
    auto found = *kvnode::decode_result(answer);
    operation result;
    result.key = key;
    result.result = op_result::failed;
    if (found.error == kvnode::store_error::compacted)
      return result;
    REQUIRE(found.revision.value == about.revision);
    result.result = op_result::absent;
    for (auto& x : found.transaction.parts.at(0).records) {
      result.result = op_result::ok;
      result.value = x.value;
      result.version = x.modified.value;
    }
    return result;
  }

  backup_file::summary about;

private:
  kvnode::kv_store store_;
};

/// Writes values that cannot be compressed. They precede the keys of a `workload`.
void add_ballast(const cluster& servers, size_t megabytes) {
  std::mt19937 random{1};
  std::string value(1'000'000, '\0');
  for (size_t i = 0; i < megabytes; ++i) {
    std::ranges::generate(value, [&] { return static_cast<char>(random()); });
    write_until_done(servers, "ballast" + std::to_string(i), value);
  }
}

void start(cluster& servers) {
  servers.start_all();
  servers.await_leader();
  await_member_records(servers);
}

std::vector<std::string> files_in(const std::string& directory,
                                  std::string_view suffix = ".backup") {
  std::vector<std::string> result;
  std::error_code ignored;
  for (auto& x : fs::directory_iterator{directory, ignored})
    if (x.path().string().ends_with(suffix))
      result.push_back(x.path());
  std::ranges::sort(result);
  return result;
}

/// Begins a backup, and reads only its beginning.
file_descriptor stalled_backup(const cluster& servers, std::string& received) {
  deadline limit{seconds(30)};
  auto result = connect_to(servers.http_port(1), limit);
  REQUIRE(
    send_all(result.get(), "GET /backup HTTP/1.1\r\nHost: x\r\n\r\n", limit));
  REQUIRE(receive_some(result.get(), received, limit) == received::bytes);
  return result;
}

/// Checks that a backup has the last acknowledged puts up to its revision.
/// @param puts By their versions.
void check_puts(loaded_backup& x, const std::map<uint64_t, operation>& puts) {
  constexpr size_t most = 3000;
  auto i = puts.upper_bound(x.about.revision);
  for (size_t count = 0; i != puts.begin() && count < most; ++count) {
    auto& put = (--i)->second;
    auto then = x.read(put.key, put.version);
    if (then.result == op_result::failed)
      return;
    REQUIRE_MESSAGE((then.value == put.value && then.version == put.version),
                    to_string(put));
  }
}

/// Checks that a new cluster has the keys of a backup, at later revisions.
void check_restore(const operator_home& home, const std::string& path,
                   const std::set<std::string>& keys) {
  cluster servers{{.members = 1}};
  home.output("kvnode restore " + path + " --data-dir " + servers.data_dir(1)
              + " --cluster " + servers.list());
  start(servers);
  loaded_backup x{path};
  for (auto& key : keys) {
    auto expected = x.read(key);
    auto found = read_until_answered(servers, 1, key);
    REQUIRE((found.status == 200) == (expected.result == op_result::ok));
    if (found.status != 200)
      continue;
    CHECK(found.body == expected.value);
    CHECK(version_of(found) > x.about.index);
  }
  CHECK(servers.status(1).value()["keys"] == x.about.keys);
}

} // namespace

TEST_CASE("kvctl, curl and etcdctl get the same backup, with TLS and tokens") {
  cluster servers{{.members = 1, .secured = true}};
  start(servers);
  REQUIRE(servers.client(1).put("/kv/%FF", std::string{"\0\xff", 2}).status
          == 204);
  add_ballast(servers, 1);
  operator_home home;
  fs::create_directory_symlink(servers.certificates(), home.path("certs"));
  std::ofstream{home.path("ops.token")} << servers.access().token << '\n';
  home.output(operations_examples("bash").front());
  auto url = "https://" + address_of(servers, 1);
  auto kvctl = "kvctl --tls-ca certs/ca.crt --endpoints " + url;
  auto ours = kvctl + " --token-file ops.token";
  auto piped = "cat ops.token | " + kvctl + " --token-file /dev/stdin ";
  CHECK(home.run(piped + "get ballast0") == 0);
  for (auto* reader : {"put empty -", "import -", "import /dev/stdin"})
    CHECK(home.run(piped + reader) == 2);
  CHECK(home.run("cat certs/ca.crt | KVCTL_TLS_CA=/dev/stdin kvctl --endpoints "
                 + url + " --token-file ops.token put empty -")
        == 2);
  std::vector lines{ours + " backup file", ours + " backup - >file"};
  if (installed("/usr/bin/curl"))
    for (auto& target : {url + "/backup", url + "/_api/backup"})
      lines.push_back("curl -fsS -K ops.curl -o file " + target);
  if (installed("/usr/bin/etcdctl"))
    lines.push_back("etcdctl --cacert certs/ca.crt --user test:$(<ops.token) "
                    "snapshot save file --endpoints "
                    + url);
  auto status = *servers.status(1);
  for (auto& line : lines) {
    CAPTURE(line);
    home.output("rm -f file; " + line);
    auto about = json::parse(home.output("kvctl backup verify - --json <file"));
    for (auto* name : {"revision", "keys", "cluster_id"})
      CHECK(about[name] == status[name]);
    CHECK(loaded_backup{home.path("file")}.read("\xff").value
          == std::string{"\0\xff", 2});
  }
  await("two lines in the audit log for each", [&] {
    auto log = servers.log_of(1);
    size_t count = 0;
    for (size_t at = 0;
         (at = log.find("a backup, token '", at + 1)) != log.npos;)
      ++count;
    return count == 2 * lines.size();
  });
  CHECK(home.run(kvctl + " backup file") == 2);
  home.output("kvctl backup verify file");
  CHECK(home.run("truncate -s -1 file; kvctl backup verify file") == 1);

  auto part = "kvnode token part --role write --prefix b --add certs/tokens";
  home.output(part + std::string{" >part.token"});
  CHECK(home.output("stat -c %a part.token").starts_with("600"));
  CHECK(home.output("umask 22; kvnode token -h >help; stat -c %a help")
          .starts_with("644"));
  await("the new token", [&] {
    return home.run(kvctl + " --token-file part.token get ballast0") == 0;
  });
  CHECK(home.run(kvctl + " --token-file part.token backup other") == 2);
  if (installed("/usr/bin/curl"))
    CHECK(home.output("curl -s --cacert certs/ca.crt -o /dev/null -w "
                      "'%{http_code}' --oauth2-bearer $(<part.token) "
                      + url + "/_api/backup")
          == "403");
  if (installed("/usr/bin/etcdctl"))
    CHECK(home.run("etcdctl --cacert certs/ca.crt --user part:$(<part.token) "
                   "snapshot save other --endpoints "
                   + url)
          != 0);
  CHECK(!fs::exists(home.path("other")));
}

TEST_CASE("a key named backup hides no backup, and a majority is optional") {
  cluster servers{{.members = 2, .args = {"--request-timeout", "1000"}}};
  start(servers);
  write_until_done(servers, "backup", "value");
  CHECK(read_until_answered(servers, 1, "backup").body == "value");
  CHECK(servers.client(1).get("/backup").body == "value");
  servers.kill(2);
  CHECK(servers.client(1).get("/backup?file").status == 503);
  operator_home home;
  if (installed("/usr/bin/etcdctl"))
    CHECK(home.run("(etcdctl snapshot save file --endpoints "
                   + address_of(servers, 1)
                   + " || true) 2>&1 | grep FailedPrecondition")
          == 0);
  home.output("kvctl backup file --consistency local --endpoints "
              + address_of(servers, 1));
  CHECK(loaded_backup{home.path("file")}.read("backup").value == "value");
  // A pipe has no size.
  CHECK(home.run("cat file | kvnode snapshot status -w fields - "
                 "| grep -x '\"Size\" : 0'")
        == 0);
}

TEST_CASE("stalled backups are limited, and a broken one never looks whole") {
  cluster servers{{.members = 1, .args = {"--shutdown-delay", "0"}}};
  start(servers);
  // More than the buffers of a connection hold.
  add_ballast(servers, 16);
  std::vector<file_descriptor> clients;
  std::string received;
  for (int i = 0; i < 4; ++i) {
    received.clear();
    clients.push_back(stalled_backup(servers, received));
    CHECK(received.starts_with("HTTP/1.1 200"));
  }
  CHECK(servers.client(1).get("/backup").status == 429);
  write_until_done(servers, "a", "b");
  clients.front().reset();
  await("a free place", [&] {
    received.clear();
    clients.front() = stalled_backup(servers, received);
    return received.starts_with("HTTP/1.1 200");
  });
  servers.process(1).send(SIGINT);
  await("the shutdown", [&] {
    return !connect_to(servers.http_port(1), deadline{seconds(1)});
  });
  deadline limit{seconds(30)};
  while (receive_some(clients.front().get(), received, limit)
         == received::bytes) {
    // nop
  }
  CHECK(!limit.passed());
  CHECK(!received.ends_with("\r\n0\r\n\r\n"));
  CHECK(operator_home::end_of(servers.process(1)) == 0);
}

TEST_CASE("a member makes backups by itself, and says when it cannot") {
  operator_home home;
  auto directory = home.path("mounted/backups");
  cluster servers{{.members = 1, .args = {"--backup-dir", directory}}};
  servers.give_arguments(1, {"--backup-every=50ms", "--backup-keep=2"});
  start(servers);
  auto report = [&] { return servers.status(1).value_or(json{})["backup"]; };
  await("the failure", [&] { return report()["problem"].is_string(); });
  servers.await_in_log(1, "cannot create " + directory);
  fs::create_directory(home.path("mounted"));
  await("a backup", [&] { return !files_in(directory).empty(); });
  auto first = files_in(directory).front();
  await("its removal", [&] { return !fs::exists(first); });
  servers.kill(1);
  auto kept = files_in(directory);
  CHECK((kept.size() == 2 || kept.size() == 3));

  // The next one is due in an hour.
  servers.give_arguments(1, {});
  start(servers);
  await("the report", [&] { return report()["newest"].is_object(); });
  write_until_done(servers, "a", "b");
  CHECK(report()["newest"]["file"] == kept.back());
  CHECK(files_in(directory) == kept);
  auto metrics = servers.client(1).get("/metrics").body;
  CHECK(metrics.find("\nkvnode_backup_age_seconds ") != metrics.npos);
}

TEST_CASE("backups under load and kills have states that the history allows") {
  operator_home home;
  auto args = quick_timing();
  args.insert(args.end(), {"--backup-dir", home.path("."), "--backup-every=1s",
                           "--backup-keep=100", "--history-age=10000"});
  cluster servers{{.args = args}};
  start(servers);
  add_ballast(servers, 2);
  // The clients count their time from a moment between these two.
  auto earliest = steady::now();
  workload clients{servers, {.clients = 16, .keys = 16, .rest = {}}};
  auto latest = steady::now();
  auto since = [](auto x) { return uint64_t((steady::now() - x).count()); };
  std::map<std::string, std::pair<uint64_t, uint64_t>> times;
  std::mt19937 random{1};
  auto rounds = number_from("CAF_RAFT_BACKUPS", short_run() ? 4 : 30);
  for (size_t round = 0; round < rounds; ++round) {
    clients.await_more(short_run() ? 200 : 1'000'000, seconds(1));
    auto name = std::to_string(round) + ".kvctl";
    size_t asked = 1 + random() % 3;
    auto invoked = since(latest);
    auto kvctl = home.start("kvctl --timeout 60s backup " + name
                            + " --endpoints " + address_of(servers, asked) + ","
                            + address_of(servers, asked % 3 + 1));
    if (size_t victim = random() % 2 == 0 ? asked : 1 + random() % 3;
        round % 3 == 1) {
      clients.await_more(random() % 100, seconds(1));
      servers.kill(victim);
      servers.start(victim);
    }
    REQUIRE_MESSAGE(home.end_of(kvctl) == 0, contents_of(home.path("log")));
    times[home.path(name)] = {invoked, since(earliest)};
  }
  auto all = clients.stop();
  CHECK(clients.surprises().empty());
  servers.kill_all();

  std::map<uint64_t, operation> puts;
  std::set<std::string> keys;
  for (auto& x : all) {
    keys.insert(x.key);
    if (x.kind == op_kind::put && x.result == op_result::ok)
      puts.emplace(x.version, x);
  }
  auto scheduled = files_in(home.path("."));
  REQUIRE(!scheduled.empty());
  for (auto& path : scheduled)
    if (loaded_backup x{path}; x.about.keys > 0)
      check_puts(x, puts);
  // Each backup counts as a read of all keys.
  for (auto& [path, time] : times) {
    loaded_backup x{path};
    check_puts(x, puts);
    for (auto& key : keys) {
      auto& read = all.emplace_back(x.read(key));
      read.client = ~time.first;
      std::tie(read.invoked, read.returned) = time;
    }
  }
  for (size_t round = 1; round < rounds; round += 6)
    check_restore(home, home.path(std::to_string(round) + ".kvctl"), keys);
  auto report = raft::testing::check_linearizability(all);
  CHECK_MESSAGE(report.result == raft::testing::verdict::linearizable,
                report.explanation);
  MESSAGE(times.size(), " backups by kvctl, ", scheduled.size(),
          " by the members, ", puts.size(), " puts");
}

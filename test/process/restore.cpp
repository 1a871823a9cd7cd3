// `kvnode archive`, `export` and `restore`, as docs/operate/restore.md has them.

#include "kvnode/offline/moment.hpp"
#include "process/support/testing.hpp"
#include "test_file.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <map>
#include <regex>
#include <set>

using namespace harness;

namespace {

namespace fs = std::filesystem;

struct ended_command {
  int code = -1;
  std::string output;

  bool says(std::string_view text) const {
    return output.find(text) != std::string::npos;
  }
};

struct archived_store {
  explicit archived_store(size_t members, bool listens_first = false)
    : servers(options_for(members, listens_first)) {
    servers.start_all();
    servers.await_leader();
    await_member_records(servers);
    await("a base", [&] { return run("kvnode archive archive").code == 0; });
  }

  cluster_options options_for(size_t members, bool listens_first) const {
    auto args = quick_timing();
    args.insert(args.end(), {"--archive-dir", home.path() + "/archive",
                             "--shutdown-delay", "0"});
    return {.members = members, .listens_first = listens_first, .args = args};
  }

  /// Runs a line of bash in `home`.
  ended_command run(const std::string& line) const {
    auto log = home.path() + "/output";
    fs::remove(log);
    process shell{{.args = {"/bin/bash", "-c",
                            fmt::format("kvnode() {{ '{}' \"$@\"; }}; {}",
                                        KVNODE_PATH, line)},
                   .environment = {"no_proxy=127.0.0.1"},
                   .directory = home.path(),
                   .log = log}};
    auto end = shell.wait(seconds(120));
    REQUIRE(end);
    return {end->code.value_or(-1), contents_of(log)};
  }

  /// Writes a key, and notes its ETag.
  void put(const std::string& key, const std::string& value) {
    write_until_done(servers, key, value);
    etags.emplace(key, read_until_answered(servers, 1, key).header("etag"));
  }

  /// Deletes all keys below `users/`.
  /// @returns The revision before that, as `kvnode archive` names it.
  std::string have_accident() {
    auto body = R"({"then": {"delete": {"prefix": "users/"}}})";
    REQUIRE(servers.client(1).post("/txn", body).status == 200);
    std::smatch found;
    std::string listed;
    await("the archive to show the delete", [&] {
      listed = run("kvnode archive archive --deletes 3").output;
      return std::regex_search(listed, found, std::regex{"--until ([0-9]+)"});
    });
    return found[1];
  }

  temporary_directory home;
  cluster servers;
  std::multimap<std::string, std::string> etags;
};

} // namespace

TEST_CASE("a deleted prefix is back as of the moment before") {
  archived_store x{3};
  auto& servers = x.servers;
  auto count = short_run() ? 20 : 1000;
  auto user = [](int i) { return fmt::format("users/{}", i); };
  for (int i = 0; i < count; ++i)
    x.put(user(i), "first");
  servers.kill_all();
  servers.start_all();
  for (int i = 0; i < count; i += 2)
    x.put(user(i), "second");
  REQUIRE(servers.client(1).put("/kv/lock?ttl=600", "mine").status == 204);
  auto time = kvnode::exact_time(std::chrono::system_clock::now());
  auto revision = x.have_accident();
  x.put(user(0), "too late");
  x.put("later", "too late");
  auto watched = x.etags.find("later")->second;
  std::erase(watched, '"');
  servers.kill_all();

  auto by_time = x.run("kvnode export archive 2>/dev/null --until " + time);
  CHECK(by_time.says("users/1"));
  CHECK(
    by_time.output
    == x.run("kvnode export archive 2>/dev/null --until " + revision).output);
  auto left = x.run("kvnode export " + servers.data_dir(1));
  CHECK(left.code == 0);
  CHECK(left.says(R"({"key":"later","value":"too late","version":)" + watched));
  CHECK(!left.says("users/1"));
  CHECK(left.says("not known to be committed"));

  for (size_t id = 1; id <= 3; ++id) {
    servers.wipe(id);
    servers.give_arguments(id, {"--join"});
  }
  auto restored = x.run(
    fmt::format("kvnode restore archive --until {} --data-dir {} --cluster {}",
                revision, servers.data_dir(1), servers.list()));
  REQUIRE_MESSAGE(restored.code == 0, restored.output);
  servers.start_all();
  servers.await_leader();
  CHECK(servers.await_equal().size() == count + 1);
  auto client = servers.client(3);
  for (int i = 0; i < count; ++i)
    CHECK(read_until_answered(servers, 3, user(i)).body
          == (i % 2 == 0 ? "second" : "first"));
  write_until_done(servers, "later", "again");
  for (auto& [key, etag] : x.etags)
    CHECK(client.send({"PUT", "/kv/" + key, "x", {{"If-Match", etag}}}).status
          == 412);
  CHECK(client.get("/kv?watch&from=" + watched).status == 410);
  CHECK(json::parse(client.get("/kv?prefix=lock").body)["items"][0].contains(
    "lease"));
  if (installed("/usr/bin/etcdctl")) {
    auto etcdctl = [&](const std::string& args) {
      return x.run(fmt::format("timeout 60 etcdctl --command-timeout 30s "
                               "--dial-timeout 30s --endpoints 127.0.0.1:{} {}",
                               servers.http_port(3), args));
    };
    auto old = x.etags.find(user(1))->second;
    std::erase(old, '"');
    CHECK(etcdctl("get users/1").says("first"));
    CHECK(etcdctl("get users/1 --rev " + old).says("has been compacted"));
    CHECK(etcdctl("watch users/1 --rev " + old).says("has been compacted"));
    CHECK(etcdctl(fmt::format(R"(txn <<<$'mod("users/1") = "{}"\n\n\n')", old))
            .says("FAILURE"));
    CHECK(etcdctl("lock mutex echo held").says("held"));
  }
  await("the archive of the new cluster", [&] {
    return x.run("kvnode export archive").says("several clusters");
  });
}

TEST_CASE("a backup that is restored on every machine gives one cluster") {
  archived_store x{3, true};
  auto& servers = x.servers;
  x.put("saved", "yes");
  await("the key in the archive",
        [&] { return x.run("kvnode export archive").says("saved"); });
  servers.kill_all();
  auto restore_all = [&](const std::string& option) {
    for (size_t id = 1; id <= 3; ++id) {
      servers.wipe(id);
      auto restored = x.run(fmt::format(
        "kvnode restore archive --id {} --data-dir {} --cluster {} {}", id,
        servers.data_dir(id), servers.list(), option));
      REQUIRE_MESSAGE(restored.code == 0, restored.output);
      CHECK(restored.says("use --on-every-member") == option.empty());
      CHECK(restored.says("\n    data-dir = " + servers.data_dir(id) + "\n"));
      if (std::smatch found; std::regex_search(
            restored.output, found, std::regex{"--cluster-id ([0-9a-f]+)"}))
        servers.give_arguments(id, {"--join", "--cluster-id", found[1]});
    }
  };
  auto is_no_survivor = [&](const std::string& directories) {
    return x.run("kvnode recover " + directories)
      .says("none of the writes since");
  };
  size_t keys = 1;
  SUBCASE("a majority begins") {
    restore_all("--on-every-member");
    CHECK(x.run("kvnode --port 0 --data-dir " + servers.data_dir(1))
            .says("was restored for a list of 3, but --cluster has 1"));
    CHECK(is_no_survivor(servers.data_dir(3)));
    servers.start(3);
    await("the reason for waiting", [&] {
      return servers.client(3).get("/status").body.find("to come up")
             != std::string::npos;
    });
    servers.kill_all();
    CHECK(x.run("kvnode export " + servers.data_dir(3)).says("saved"));
    CHECK(is_no_survivor(servers.data_dir(3) + " " + servers.data_dir(3)
                         + "/restored-state"));
    servers.start(3);
    servers.start(2);
    await("a write", [&] {
      return servers.client(3).put("/kv/early", "x").status == 204;
    });
    ++keys;
    servers.start(1);
  }
  SUBCASE("all start together") {
    restore_all("");
    CHECK(is_no_survivor(servers.data_dir(3)));
    servers.start_all();
  }
  SUBCASE("the last one has served alone") {
    restore_all("");
    servers.start(3);
    await("a write", [&] {
      return servers.client(3).put("/kv/early", "x").status == 204;
    });
    ++keys;
    servers.start(1);
    servers.start(2);
  }
  servers.await_leader(seconds(120));
  CHECK(servers.await_equal().size() == keys);
  std::set<std::string> tags;
  for (size_t id = 1; id <= 3; ++id) {
    await("its health", [&] {
      auto body = servers.client(id).get("/health").body;
      std::smatch tag;
      if (!std::regex_search(body, tag, std::regex{R"("cluster_tag":"\w{8}")"}))
        return false;
      tags.insert(tag.str());
      return true;
    });
    await("the removal of its copy", [&] {
      return !fs::exists(servers.data_dir(id) + "/restored-state");
    });
  }
  CHECK(tags.size() == 1);
  // The printed lines still start them.
  servers.kill_all();
  servers.start_all();
  write_until_done(servers, "later", "too");
  CHECK(servers.await_equal().size() == keys + 1);
  servers.kill_all();
  CHECK(x.run("kvnode recover " + servers.data_dir(3)).says("knows most"));
}

TEST_CASE(
  "a restored member names the addresses that differ from its restore") {
  archived_store x{3, true};
  auto& servers = x.servers;
  x.put("saved", "yes");
  await("the key in the archive",
        [&] { return x.run("kvnode export archive").says("saved"); });
  servers.kill_all();
  servers.wipe(1);
  auto list = servers.list();
  list.replace(list.rfind(',') + 1, list.npos, "moved:9021");
  auto restored = x.run(fmt::format(
    "kvnode restore archive --on-every-member --data-dir {} --cluster {}",
    servers.data_dir(1), list));
  REQUIRE_MESSAGE(restored.code == 0, restored.output);
  servers.start(1);
  servers.await_in_log(1, "the restore had member 3 at moved:9021");
  CHECK(servers.log_of(1).find("had member 2") == std::string::npos);
}

TEST_CASE("the manual's script puts any keys back into a running cluster") {
  archived_store x{1};
  std::map<std::string, std::string> keys{
    {"users/line%0Aend", std::string{"\0\1\n", 3}},
    {"users/%FF%FE", "\xff"},
    {"users/100%25%20%22q%5C", ""},
    {"users/large", std::string(900'000, '\xff')},
    {"users/again", "old"}};
  for (auto& [key, value] : keys)
    x.put(key, value);
  auto revision = x.have_accident();
  x.put("users/again", keys["users/again"] = "new");
  CHECK(x.run("kvnode archive archive --prefix ''").says("writes 1"));
  auto page = contents_of(test_file("../docs/operate/restore.md"));
  auto begin = page.find("```sh\n") + 6;
  auto script = page.substr(begin, page.find("```", begin) - begin);
  for (auto [from, to] :
       {std::pair<std::string, std::string>{"/mnt/archive", "archive"},
        {"4710", revision},
        {"kvctl", fmt::format("'{}' --endpoints 127.0.0.1:{}", KVCTL_PATH,
                              x.servers.http_port(1))}})
    script.replace(script.find(from), from.size(), to);
  CHECK(x.run(script).code == 0);
  for (auto& item : keys) {
    auto& [key, value] = item;
    CAPTURE(item.first);
    auto answer = read_until_answered(x.servers, 1, key);
    CHECK((answer.status == 200 && answer.body == value));
  }
  CHECK(x.servers.client(1).get("/metrics").body.find("\nkvnode_archive_bytes")
        != std::string::npos);
}

TEST_CASE("a closed standard output does not spoil a backup") {
  archived_store x{1};
  x.put("key", "saved");
  x.run(fmt::format("'{}' --endpoints 127.0.0.1:{} backup file >&-", KVCTL_PATH,
                    x.servers.http_port(1)));
  CHECK(x.run("kvnode export file").says("saved"));
}

TEST_CASE("a restore that is refused writes nothing") {
  archived_store x{1};
  x.put("last", "before the stop");
  CHECK(x.run("kvnode export " + x.servers.data_dir(1)).code == 1);
  REQUIRE(x.servers.stop(1).code == 0);
  CHECK(x.run("kvnode export archive").says("before the stop"));
  REQUIRE(x.run("cp archive/*/base-* whole; head -c -1 whole >cut").code == 0);
  std::map<std::string, std::string> refusals{
    {"cut", "kvnode: cut: "},
    {"missing", "missing"},
    {"whole --until 3", "needs the directory of an archive"},
    {"archive --until 999999", "the archive ends with entry"},
    {"archive --until 2001-01-01T00:00:00Z", "the archive begins at"},
    {"archive --until 14:05", "a time with its zone"},
    {"archive --id 2", "has no entry in --cluster"},
    {x.servers.data_dir(1), "kvnode recover"}};
  for (auto& [args, reason] : refusals) {
    auto result = x.run("kvnode restore --data-dir new " + args);
    CHECK_MESSAGE((result.code == 1 && result.says(reason)), result.output);
    CHECK(!fs::exists(x.home.path() + "/new"));
  }
  // The disk is too small at first.
  CHECK(
    x.run("trap '' XFSZ; ulimit -f 4; kvnode restore whole --data-dir new").code
    == 1);
  // A member that took the directory would fail later, for its address.
  CHECK(
    x.run("kvnode --data-dir new --cluster " + x.servers.list() + " --port 0")
      .says("has not finished. Repeat that"));
  // It has ended between its last two steps.
  REQUIRE(x.run("kvnode restore whole --data-dir half && cd half && mkdir "
                "unfinished-cluster && mv log unfinished-cluster && find . "
                "-maxdepth 1 -type f -delete")
            .code
          == 0);
  CHECK(x.run("kvnode restore whole --data-dir half").code == 0);
  CHECK(x.run("cat whole | kvnode restore - --data-dir new").code == 0);
  CHECK(x.run("stat -c %a new").output == "700\n");
  CHECK(x.run("kvnode restore whole --data-dir new").says("is not empty"));
  // As after a restore by 0.2.0.
  auto later
    = x.run("kvnode restore whole --data-dir later --above 100000000000000");
  CHECK(std::stoull(later.output.substr(later.output.find("at revision ") + 12))
        > 100'000'000'000'000);
  CHECK(x.run("kvnode export archive >/dev/full").code == 1);
  CHECK(x.run("kvnode token a --role read >/dev/full").says("cannot write"));
  REQUIRE(x.run("truncate -s -1 archive/*/base-*").code == 0);
  auto listed = x.run("kvnode archive archive");
  CHECK((listed.code == 1 && listed.says("Damaged: the base")));
}

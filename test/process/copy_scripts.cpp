// Runs the scripts that copy keys, as docs/operate/copying.md has them.

#include "process/support/testing.hpp"

#include <filesystem>
#include <fstream>
#include <map>

using namespace harness;

namespace {

/// A directory with the scripts. Each runs in a shell of its own.
class operator_home {
public:
  operator_home() {
    auto scripts = operations_examples("sh");
    REQUIRE(scripts.size() == 2);
    write("backup.sh", scripts[0]);
    write("restore.sh", scripts[1]);
    write("access.sh", operations_examples("bash").front());
  }

  /// Makes `ops.curl` for a cluster with TLS and tokens.
  void get_access(const cluster& servers) {
    std::filesystem::create_directory(path("certs"));
    std::filesystem::remove(path("certs/ca.crt"));
    std::filesystem::copy(servers.certificates() + "/ca.crt", path("certs"));
    write("ops.token", servers.access().token + "\n");
    REQUIRE(run({"access.sh"}) == 0);
  }

  /// Runs a script; what it prints is in the file `log`.
  /// @returns Its exit status.
  int run(std::vector<std::string> args) {
    write("log", "");
    args.insert(args.begin(), "/bin/bash");
    process shell{{.args = std::move(args),
                   .environment = {"no_proxy=127.0.0.1"},
                   .directory = home_.path(),
                   .log = path("log")}};
    auto end = shell.wait(seconds(120));
    REQUIRE(end);
    return end->code.value_or(-1);
  }

  void write(const std::string& name, const std::string& text) {
    std::ofstream{path(name)} << text;
  }

  std::string read(const std::string& name) const {
    return contents_of(path(name));
  }

  bool is_private(const std::string& name) const {
    using std::filesystem::perms;
    return std::filesystem::status(path(name)).permissions()
           == (perms::owner_read | perms::owner_write);
  }

private:
  std::string path(const std::string& name) const {
    return home_.path() + "/" + name;
  }

  temporary_directory home_;
};

/// Starts the only member of a cluster.
/// @returns Its address for clients.
std::string serve(cluster& servers) {
  servers.start(1);
  servers.await_leader();
  return "127.0.0.1:" + std::to_string(servers.http_port(1));
}

bool has_tools() {
  return installed("/usr/bin/jq") && installed("/usr/bin/curl");
}

} // namespace

TEST_CASE(
  "the scripts bring all keys to another cluster, with TLS and tokens") {
  if (!has_tools())
    return;
  cluster from{{.members = 1, .secured = true}};
  cluster to{{.members = 1, .secured = true}};
  auto source = "https://" + serve(from);
  auto target = "https://" + serve(to);
  // The large values end the first page, before a key that is not text.
  const std::map<std::string, std::string> values{
    {"%0A", "\n"},
    {"%2E%2E", "@file"},
    {"%20a+b:%22%5C", std::string{"\0\xff\r\n", 4}},
    {"100%25", ""},
    {"large", std::string(600'000, 'x')},
    {"%FE", std::string(600'000, 'y')},
    {"%FF", "last"},
  };
  for (auto& [key, value] : values)
    REQUIRE(from.client(1).put("/kv/" + key, value).status == 204);
  operator_home home;
  home.get_access(from);
  CHECK(home.run({"backup.sh", source + "/", "-K", "ops.curl"}) == 0);
  CHECK(home.is_private("ops.curl"));
  CHECK(home.is_private("backup.json"));
  home.get_access(to);
  CHECK(home.run({"restore.sh", target + "/", "-K", "ops.curl"}) == 0);
  CHECK(home.read("log") == "");
  for (auto& [key, value] : values) {
    auto found = to.client(1).get("/kv/" + key);
    CHECK(found.status == 200);
    CHECK((found.body == value));
  }

  // Without a token.
  auto good = home.read("backup.json");
  CHECK(
    home.run({"backup.sh", source, "--cacert", from.certificates() + "/ca.crt"})
    == 1);
  CHECK(home.read("log").find("401") != std::string::npos);
  CHECK((home.read("backup.json") == good));
}

TEST_CASE("restoring fails unless every key is written") {
  if (!has_tools())
    return;
  cluster servers{{.members = 1, .args = {"--max-value", "1024"}}};
  auto member = serve(servers);
  operator_home home;
  CHECK(home.run({"restore.sh", member}) != 0);
  const std::string first = R"({"items":[{"key":"a","value":""}],"next":"b"})";
  const std::string last = R"({"items":[{"key":"b","value":""}]})";
  const std::string hole = "\n" + std::string(50, '\0') + "\n";
  const auto zeroed = std::string{last}.insert(18, 50, '\0');
  for (const auto& damaged : {std::string{}, first.substr(0, 20), first,
                              hole + last, first + hole + last, zeroed}) {
    home.write("backup.json", damaged);
    CHECK(home.run({"restore.sh", member}) != 0);
  }
  CHECK(servers.client(1).get("/kv/a").status == 404);
  home.write("backup.json", R"({"items":[{"key":"large","value":")"
                              + std::string(4000, 'x')
                              + R"("},{"key":"small","value":"aGk="}]})");
  CHECK(home.run({"restore.sh", member}) == 1);
  auto log = home.read("log");
  CAPTURE(log);
  CHECK(log.find(R"("key":"large")") != log.npos);
  CHECK(log.find("413") != log.npos);
  CHECK(log.find("small") == log.npos);
  // The path would become a part of each key.
  CHECK(home.run({"restore.sh", member + "/kv"}) == 1);
  CHECK(home.read("log") == "the address must have no path\n");
  CHECK(home.run({"backup.sh", member, "-d", "consistency=local"}) == 0);
  CHECK(json::parse(home.read("backup.json"))["items"][0]["value"] == "aGk=");
  servers.kill(1);
  CHECK(home.run({"restore.sh", member}) == 1);
  CHECK(home.run({"backup.sh", member}) != 0);
}

TEST_CASE("a backup that fails does not spoil another one that is under way") {
  if (!has_tools())
    return;
  cluster servers{{.members = 1}};
  auto member = serve(servers);
  // Each fills a page.
  for (const auto* key : {"/kv/a", "/kv/b"})
    REQUIRE(servers.client(1).put(key, std::string(1 << 20, 'x')).status
            == 204);
  operator_home home;
  // The second run begins between two pages of the first one.
  home.write("both.sh", R"(
    curl() {
      [[ $* == *start=%62* ]] && bash backup.sh "$MEMBER" --no-such-option 2>second
      command curl "$@"
    }
    export -f curl
    MEMBER=$1 bash backup.sh "$1")");
  CHECK(home.run({"both.sh", member}) == 0);
  CHECK(home.read("second") != "");
  CHECK(home.read("backup.json").starts_with("{"));
}

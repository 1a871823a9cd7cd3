#include "kvctl/support/command_line.hpp"
#include "kvctl/support/replies.hpp"
#include "kvctl/system/input.hpp"
#include "kvctl/text/output.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>

using namespace kvctl;
using namespace kvctl::testing;

namespace {

namespace fs = std::filesystem;

/// A cluster of the release e2e, the volume of one pod, and `kvnode restore`.
struct release : process_control {
  release() {
    REQUIRE(mkdtemp(volume.data()) != nullptr);
    grow_to(3);
  }

  ~release() override {
    std::error_code ignored;
    fs::remove_all(volume, ignored);
  }

  static std::string address_of(uint64_t pod) {
    return "e2e-" + std::to_string(pod) + ".e2e-peers:9021";
  }

  void grow_to(uint64_t pods) {
    while (members.size() < pods) {
      auto address = address_of(members.size());
      members[++last_id] = address;
    }
  }

  std::string ids() const {
    std::string result;
    for (auto& x : members)
      result += std::to_string(x.first);
    return result;
  }

  void write(const std::string& name, const std::string& text = "") const {
    fs::create_directories(fs::path{volume + "/" + name}.parent_path());
    std::ofstream{volume + "/" + name} << text;
  }

  bool has(const std::string& name) const {
    return fs::exists(volume + "/" + name);
  }

  std::string configuration() const {
    return read_file(volume + "/kvnode.conf").value_or("");
  }

  reply serve(const request& x) {
    if (now < down_until)
      return refusal(503);
    if (x.is_probe)
      return success("{}");
    if (x.target == "/v3/auth/authenticate")
      return x.body == R"({"name":"root","password":"secret"})"
               ? success(R"({"token":"t"})")
               : refusal(400);
    std::map<std::string, std::string> headers{x.headers.begin(),
                                               x.headers.end()};
    if (has_users && headers["Authorization"] != "Bearer t")
      return refusal(status_without_login);
    if (x.target == "/txn")
      return success("{}");
    if (x.method != "GET") {
      REQUIRE(headers["If-Match"] == '"' + std::to_string(index++) + '"');
      if (x.method == "POST")
        members[++last_id] = json::parse(x.body).at("address");
      else
        members.erase(std::stoull(x.target.substr(x.target.rfind('/') + 1)));
      if (std::exchange(loses_answer, false))
        return lost();
    }
    auto all = json::array();
    for (auto& [id, address] : members)
      all.push_back({{"id", id}, {"address", address}});
    auto result = success(json{{"members", all}}.dump(), index);
    if (now < changes_until)
      result.version.reset();
    return result;
  }

  int start(std::vector<std::string> command,
            std::vector<std::string>) override {
    ++restores;
    fs::path to = *(std::ranges::find(command, "--data-dir") + 1);
    REQUIRE(!fs::exists(to));
    fs::create_directories(to / (restore_status == 0 ? "log" : "half"));
    return 0;
  }

  event wait(std::chrono::milliseconds) override {
    return {.status = restore_status};
  }

  void send(int) override {
    // nop
  }

  outcome run(words args, const words& more) {
    environment env;
    env.send = [this](auto&, auto& x, auto&) { return serve(x); };
    env.send_to_all = [this](auto& to, auto& x, auto&) {
      // A probe has no token.
      CHECK(x.is_probe == (x.target == "/health"));
      return x.target == "/status" ? statuses
                                   : std::vector(to.size(), serve(x));
    };
    env.now = [this] { return now; };
    env.pause = [this](auto x) { now += x; };
    env.print = [](auto) { return true; };
    env.warn = [](auto) {};
    env.take_signals = [this]() -> process_control& { return *this; };
    env.has_address = [this](auto& x) { return hosts.contains(x); };
    args.insert(args.end(), more.begin(), more.end());
    auto end = run_line(args, "h:1", env);
    problem = end.problem;
    return end.code;
  }

  outcome shrink(const words& more = {}) {
    return run({"pod", "shrink", "e2e", "--domain", "e2e-peers", "--replicas",
                "3"},
               more);
  }

  outcome prepare(uint64_t pod, const words& more = {}) {
    return run({"pod", "prepare", "e2e-" + std::to_string(pod), "--address",
                address_of(pod), "--cluster", "a:1,b:1,c:1", "--volume",
                volume},
               more);
  }

  void go_down(std::chrono::seconds time = std::chrono::hours{1}) {
    down_until = now + time;
  }

  std::string volume = fs::temp_directory_path() / "kvctl-XXXXXX";
  std::map<uint64_t, std::string> members;
  uint64_t last_id = 0;
  uint64_t index = 1;
  std::set<std::string> hosts;
  const reply empty_pod = success(R"({"cluster_id":null})");
  std::vector<reply> statuses{lost(), empty_pod, empty_pod};
  bool has_users = false;
  int status_without_login = 401;
  bool loses_answer = false;
  int restore_status = 0;
  int restores = 0;
  std::string problem;
  std::chrono::steady_clock::time_point now{};
  std::chrono::steady_clock::time_point down_until{};
  std::chrono::steady_clock::time_point changes_until{};
};

} // namespace

TEST_CASE_FIXTURE(release, "only the members of pods that go are removed") {
  grow_to(12);
  for (auto* other : {"e2e-x-7.e2e-peers:9021", "e2e-7.other:9021", "e2e-7:1",
                      "e2e-07.e2e-peers:9021"})
    members[++last_id] = other;
  CHECK(shrink() == outcome::done);
  CHECK(ids() == "12313141516");
}

TEST_CASE_FIXTURE(release, "an installation waits for the cluster, and removes "
                           "the members of leftover volumes") {
  grow_to(5);
  go_down(std::chrono::seconds{60});
  CHECK(shrink() == outcome::done);
  CHECK(ids() == "123");
  go_down();
  CHECK(shrink() == outcome::not_done);
  CHECK(problem.ends_with("its former number of replicas first"));
}

TEST_CASE_FIXTURE(release,
                  "a cluster that is down may be upgraded, but not shrunk") {
  go_down();
  CHECK(shrink({"--may-be-down"}) == outcome::done);
  hosts = {"e2e-3.e2e-peers"};
  CHECK(shrink({"--may-be-down"}) == outcome::not_done);
}

TEST_CASE_FIXTURE(release, "a login is needed only if a pod has to go") {
  has_users = true;
  CHECK(shrink() == outcome::invalid);
  CHECK(shrink({"--may-be-refused"}) == outcome::done);
  SUBCASE("a pod has to go") {
    hosts = {"e2e-3.e2e-peers"};
  }
  SUBCASE("the refusal has another reason") {
    status_without_login = 400;
  }
  CHECK(shrink({"--may-be-refused"}) == outcome::invalid);
}

TEST_CASE_FIXTURE(release, "a user can resize a cluster") {
  write("login/username", "root");
  write("login/password", "secret\n");
  words login{"--login", volume + "/login"};
  has_users = true;
  CHECK(prepare(3) == outcome::invalid);
  CHECK(problem.ends_with("users.secretName"));
  CHECK(prepare(3, login) == outcome::done);
  CHECK(ids() == "1234");
  CHECK(shrink(login) == outcome::done);
  CHECK(ids() == "123");
  write("login/password", "wrong");
  CHECK(shrink(login) == outcome::invalid);
}

TEST_CASE_FIXTURE(release, "an initial pod needs no cluster") {
  go_down();
  CHECK(prepare(1) == outcome::done);
  CHECK(configuration() == "id = 2\ncluster = a:1,b:1,c:1\njoin = false\n");
  CHECK(prepare(1, {"--restore", "saved"}) == outcome::done);
  CHECK(configuration().ends_with("join = true\n"));
  CHECK(restores == 0);
}

TEST_CASE_FIXTURE(release, "a further pod adds itself once, and anew after "
                           "its removal") {
  loses_answer = true;
  CHECK(prepare(3) == outcome::done);
  CHECK(configuration()
        == "id = 4\ncluster = a:1,b:1,c:1," + address_of(3)
             + "\njoin = true\n");
  write("member/log");
  CHECK(prepare(3) == outcome::done);
  CHECK(ids() == "1234");
  CHECK(has("member/log"));
  CHECK(shrink() == outcome::done);
  // Another pod is adding itself.
  changes_until = now + std::chrono::seconds{5};
  CHECK(prepare(3) == outcome::done);
  CHECK(configuration().starts_with("id = 5\n"));
  CHECK((has("removed/log") && !has("member")));
}

TEST_CASE_FIXTURE(release, "an initial pod joins anew after its removal") {
  write("member/log");
  CHECK(prepare(2) == outcome::done);
  CHECK(configuration().starts_with("id = 3\n"));
  members.erase(3);
  CHECK(prepare(2) == outcome::done);
  CHECK(ids() == "124");
  CHECK((has("removed/log") && !has("member")));
  go_down();
  CHECK(prepare(2) == outcome::done);
  CHECK(configuration().starts_with("id = 4\n"));
}

TEST_CASE_FIXTURE(release, "a wrong number of initial pods changes no id") {
  write("kvnode.conf", "id = 3\n");
  go_down();
  CHECK(prepare(1) == outcome::done);
  CHECK(configuration()
        == "id = 3\ncluster = a:1,b:1," + address_of(1) + "\njoin = true\n");
}

TEST_CASE_FIXTURE(release, "no pod takes the id or the address of another") {
  members = {{1, address_of(0)}};
  last_id = 1;
  CHECK(prepare(2) == outcome::done);
  CHECK(configuration().starts_with("id = 2\ncluster = a:1," + address_of(2)));
  fs::remove(volume + "/kvnode.conf");
  CHECK(prepare(1) == outcome::done);
  CHECK(
    configuration().starts_with("id = 3\ncluster = a:1,b:1," + address_of(1)));
}

TEST_CASE_FIXTURE(release, "a pod that has waited to restore asks for its id") {
  members.erase(1);
  members[++last_id] = address_of(0);
  statuses.back() = lost();
  go_down(std::chrono::seconds{60});
  CHECK(prepare(0, {"--restore", "saved"}) == outcome::done);
  CHECK(configuration().starts_with("id = 4\n"));
}

TEST_CASE_FIXTURE(release, "without a leader, only a known member starts") {
  go_down();
  CHECK(prepare(3) == outcome::not_done);
  CHECK(!has("kvnode.conf"));
  write("kvnode.conf", "id = 7\n");
  CHECK(prepare(3) == outcome::done);
  CHECK(configuration().starts_with("id = 7\n"));
}

TEST_CASE_FIXTURE(release, "a restore is repeated until it is complete") {
  words restore{"--restore", "saved"};
  go_down();
  SUBCASE("after one that kvnode has left unfinished") {
    write("member/unfinished-cluster/LOCK");
  }
  SUBCASE("on an empty volume") {
  }
  restore_status = 1;
  CHECK(prepare(0, restore) == outcome::not_done);
  CHECK((!has("member") && !has("kvnode.conf")));
  restore_status = 0;
  for (auto i = 0; i < 2; ++i)
    CHECK(prepare(0, restore) == outcome::done);
  CHECK(restores == 2);
  CHECK(has("member/log"));
}

TEST_CASE_FIXTURE(release, "nothing is restored beside a running cluster") {
  CHECK(prepare(0, {"--restore", "saved"}) == outcome::done);
  CHECK(restores == 0);
  CHECK(configuration().ends_with("join = true\n"));
}

TEST_CASE_FIXTURE(release,
                  "nothing is restored beside a pod that may have data") {
  for (auto& x : {lost(), refusal(401), success("{}"),
                  success(R"({"cluster_id":"5f1c0de2a9b34e77"})")}) {
    statuses.back() = x;
    go_down();
    CHECK(prepare(0, {"--restore", "saved"}) == outcome::not_done);
    CHECK(!has("kvnode.conf"));
    CHECK(problem.find("empty volumes; pod 2: ") != problem.npos);
  }
  go_down(std::chrono::seconds{60});
  CHECK(prepare(0, {"--restore", "saved"}) == outcome::done);
  CHECK(restores == 0);
}

#include "kvctl/support/command_line.hpp"
#include "kvctl/support/replies.hpp"
#include "kvctl/text/output.hpp"
#include "test_file.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <map>
#include <set>
#include <string>
#include <vector>

using namespace kvctl;
using namespace kvctl::testing;

namespace {

/// Three members whose ids are their ports.
struct support_fixture {
  reply serve(const endpoint& to, const request& x) {
    asked.insert((to.has_tls ? "https://" : "") + to_string(to));
    if (auto i = special.find(fmt::format("{} {}", to.port, x.target));
        i != special.end())
      return i->second;
    if (down.contains(to.port) || (x.is_probe && are_slow))
      return not_sent();
    if (x.target == "/status")
      return success(fmt::format(
        R"({{"id":{},"cluster_id":"{}","role":"follower",)"
        R"("members":[{{"id":1}},{{"id":2}},{{"id":3}}],)"
        R"("last_log":{{"index":9,"command":{{"op":"put","key":"private","value":"private"}}}}}})",
        to.port, strangers.contains(to.port) ? "b" : "a"));
    if (x.target == "/v3/cluster/member/list")
      return success(
        fmt::format(R"({{"members":[{{"ID":"2","clientURLs":["{}"]}},)"
                    R"({{"ID":"3","clientURLs":["{}"]}}]}})",
                    urls[0], urls[1]));
    if (x.target == "/support")
      return success(R"({"options":{"--id":"1"},"log":[{"message":"hello"}]})");
    return success(x.target == "/explain" ? R"({"findings":[]})" : "up 1\n");
  }

  command_result run(const std::string& endpoints,
                     const std::string& file = "-") {
    environment env;
    env.send_to_all = [this](auto& to, auto& x, auto&) {
      std::vector<reply> result;
      for (auto& one : to)
        result.push_back(serve(one, x));
      return result;
    };
    env.now = [] { return std::chrono::steady_clock::time_point{}; };
    env.print = [this](std::string_view text) {
      printed = text;
      return true;
    };
    return run_line({"support", file}, endpoints, env);
  }

  /// Returns the id, the endpoint and the problems of each member.
  std::string overview() const {
    std::string result;
    auto all = json::parse(printed);
    for (auto& x : all["members"])
      result += fmt::format("{} {} {}\n", x["id"].dump(), x["endpoint"].dump(),
                            x["problems"].dump());
    return result;
  }

  std::vector<std::string> urls{"http://h:2", "http://h:3"};
  std::map<std::string, reply> special;
  std::set<uint16_t> down;
  /// They are of another cluster.
  std::set<uint16_t> strangers;
  bool are_slow = false;
  std::set<std::string> asked;
  std::string printed;
};

} // namespace

TEST_CASE_FIXTURE(
  support_fixture,
  "support finds all members from one, and leaves out keys and values") {
  REQUIRE(run("h:1").code == outcome::done);
  CHECK(overview() == "1 \"h:1\" []\n2 \"h:2\" []\n3 \"h:3\" []\n");
  auto last = json::parse(printed)["members"][2];
  CHECK(last["status"]["last_log"].dump()
        == R"({"index":9,"command":{"op":"put"}})");
  CHECK(last["explain"].contains("findings"));
  CHECK(last["metrics"] == "up 1\n");
  CHECK(last["options"]["--id"] == "1");
  CHECK(last["log"][0]["message"] == "hello");
  CHECK(printed.find("private") == printed.npos);
}

TEST_CASE_FIXTURE(support_fixture,
                  "support notes members that are down or old") {
  down = {3};
  auto old = refusal(400);
  old.body
    = R"({"error":"bad_request","message":"POST and DELETE on a bare path expect"})";
  special["2 /support"] = old;
  REQUIRE(run("h:1,h:2").code == outcome::done);
  CHECK(overview()
        == "1 \"h:1\" []\n"
           "2 \"h:2\" [\"log and options: this member runs an older release; "
           "get them from its machine\"]\n"
           "3 \"h:3\" [\"status: refused\"]\n");
}

TEST_CASE_FIXTURE(support_fixture,
                  "support takes no member of another cluster for ours") {
  strangers = {2};
  REQUIRE(run("h:1").code == outcome::done);
  CHECK(overview()
        == "1 \"h:1\" []\n3 \"h:3\" []\n"
           "2 \"h:2\" [\"status: another cluster answers here\"]\n");
  REQUIRE(run("h:1,h:2").code == outcome::done);
  CHECK(overview().find("several clusters, this one of b") != printed.npos);
  special["2 /status"]
    = success(R"({"id":2,"cluster_id":null,"role":"follower","members":[]})");
  REQUIRE(run("h:1").code == outcome::done);
  CHECK(overview().find("has no cluster yet") != printed.npos);
}

TEST_CASE_FIXTURE(support_fixture, "support waits for slow members") {
  are_slow = true;
  REQUIRE(run("h:1,h:2").code == outcome::done);
  CHECK(overview() == "1 \"h:1\" []\n2 \"h:2\" []\n3 \"h:3\" []\n");
}

TEST_CASE_FIXTURE(
  support_fixture,
  "support follows no address without TLS, or to this machine") {
  urls = {"http://h:2", "https://127.0.0.1:3"};
  REQUIRE(run("https://h:1").code == outcome::done);
  CHECK(asked == std::set<std::string>{"https://h:1"});
  CHECK(overview().find("\n2 null [\"no endpoint") != std::string::npos);
  CHECK(overview().find("\n3 null [\"no endpoint") != std::string::npos);
}

TEST_CASE_FIXTURE(
  support_fixture,
  "support fails without a member, a valid token or a place for its file") {
  CHECK(run("h:1", test_file(".")).code == outcome::not_done);
  down = {1};
  CHECK(run("h:1").code == outcome::not_done);
  special["1 /status"] = refusal(401);
  CHECK(run("h:1").code == outcome::invalid);
  CHECK(printed.empty());
}

#include "kvctl/commands.hpp"

#include "kvctl/support/replies.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <set>
#include <string>
#include <vector>

using namespace kvctl;
using namespace kvctl::testing;
using namespace std::chrono_literals;

namespace {

/// Runs commands with given replies, on a virtual clock.
class stage {
public:
  explicit stage(std::vector<reply> replies)
    : replies_(replies.begin(), replies.end()) {
    // nop
  }

  /// @returns The outcome, what is printed, and the problem.
  std::string run(const std::vector<std::string>& args,
                  std::string value = {}) {
    printed_.clear();
    auto end = run_command(parsed(args, "h:1,h:2"), std::move(value), env());
    return std::string{name_of(end.code)} + "|" + printed_ + "|" + end.problem;
  }

  /// The requests so far: `h:1 GET /kv/a`.
  const std::vector<std::string>& asked() const {
    return asked_;
  }

  bool on_terminal = false;
  bool takes_output = true;
  /// How long the endpoints had when all were asked at once.
  std::chrono::milliseconds patience{};
  /// How often endpoints were probed, one or all at once.
  int probes = 0;
  /// The ports of members that never answer, and of those without a leader.
  std::set<uint16_t> silent;
  std::set<uint16_t> leaderless;

  /// The time that has passed.
  std::chrono::steady_clock::duration passed() const {
    return now_.time_since_epoch();
  }

private:
  reply send(const endpoint& to, const request& req) {
    auto is_silent = silent.contains(to.port);
    if (req.is_probe && !is_silent)
      return leaderless.contains(to.port) && req.target == "/health"
               ? refusal(503)
               : success();
    if (is_silent)
      return lost();
    asked_.push_back(to_string(to) + " " + req.method + " " + req.target
                     + (req.body.empty() ? "" : " " + req.body));
    if (replies_.empty())
      return not_sent();
    auto result = replies_.front();
    replies_.pop_front();
    return result;
  }

  environment env() {
    environment result;
    result.send = [this](const endpoint& to, const request& req,
                         const time_limits& limits) {
      if (silent.contains(to.port))
        now_ += std::min(limits.silence, limits.total);
      probes += req.is_probe ? 1 : 0;
      return send(to, req);
    };
    result.send_to_all = [this](const std::vector<endpoint>& to,
                                const request& req, const time_limits& limits) {
      std::vector<reply> all;
      patience = limits.total;
      for (auto& x : to)
        all.push_back(send(x, req));
      probes += req.is_probe ? 1 : 0;
      if (limits.favorite && is_served(all[*limits.favorite]))
        return all;
      now_ += limits.head_start;
      auto is_silent = [this](auto& x) { return silent.contains(x.port); };
      auto is_cut_short = limits.grace
                          && std::any_of(all.begin(), all.end(), &is_served);
      if (std::any_of(to.begin(), to.end(), is_silent))
        now_ += is_cut_short ? *limits.grace : limits.total;
      return all;
    };
    result.now = [this] { return now_; };
    result.pause = [this](std::chrono::milliseconds x) { now_ += x; };
    result.print = [this](std::string_view text) {
      printed_ += takes_output ? text : "";
      return takes_output;
    };
    result.on_terminal = on_terminal;
    return result;
  }

  std::deque<reply> replies_;
  std::vector<std::string> asked_;
  std::string printed_;
  std::chrono::steady_clock::time_point now_{};
};

using words = std::vector<std::string>;

/// What a member says about itself.
reply status(int id, const std::string& role, const std::string& leader) {
  return success(R"({"id":)" + std::to_string(id) + R"(,"role":")" + role
                 + R"(","term":1,"leader":)" + leader
                 + R"(,"members":[{"id":2,"address":"h:12","voter":true}],)"
                   R"("peers":[]})");
}

} // namespace

TEST_CASE("a value is printed as it is, except on a terminal") {
  const std::string value("a\0\x1b\n\xff", 5);
  CHECK(stage{{success(value, 7)}}.run({"get", "k"}) == "done|" + value + "|");
  CHECK(stage{{success(value, 7)}}.run({"get", "k", "--json"})
        == "done|{\"key\":\"k\",\"value\":\"YQAbCv8=\",\"version\":7,"
           "\"encoding\":\"base64\"}\n|");
  CHECK(stage{{success(value, 7)}}.run({"get", "\xff", "--json"})
        == "done|{\"key_base64\":\"/"
           "w==\",\"value\":\"YQAbCv8=\",\"version\":7,\"encoding\":\"base64\"}"
           "\n|");
  stage seen{{success(value, 7)}};
  seen.on_terminal = true;
  CHECK(seen.run({"get", "k"}) == "done|a\\x00\\x1b\n\\xff\n|");
}

TEST_CASE("a write prints its version") {
  stage x{{success({}, 7), success({}, 8), success()}};
  CHECK(x.run({"put", "k", "v"}, "v") == "done|version 7\n|");
  CHECK(x.run({"put", "k", "", "--json"}) == "done|{\"version\":8}\n|");
  CHECK(x.run({"del", "k"}) == "done||");
  CHECK(x.asked()
        == words{"h:1 PUT /kv/k v", "h:1 PUT /kv/k", "h:1 DELETE /kv/k"});
}

TEST_CASE("a write stays done if nobody reads the version") {
  stage x{{success({}, 7), success("v", 7)}};
  x.takes_output = false;
  CHECK(x.run({"put", "k", "v"}, "v") == "done||");
  CHECK(x.run({"get", "k"}) == "not done||");
}

TEST_CASE("a problem says what would help") {
  CHECK(stage{{refusal(404)}}.run({"get", "k"}) == "refused||the reason");
  CHECK(stage{{not_sent(), not_sent()}}.run({"put", "k", "v"})
        == "not done||not done: h:1: refused; h:2: refused. Use --endpoints or "
           "KVCTL_ENDPOINTS to name running members");
  CHECK(stage{{lost()}}.run({"put", "k", "v"})
        == "unknown||it may or may not have been done: h:1: lost. Check "
           "with kvctl get before you repeat it");
  CHECK(stage{{refusal(409)}}.run({"member", "remove", "3"})
        == "not done||not done: h:1: the reason. Repeating it is safe");
}

TEST_CASE("a list is read page by page, up to its limit") {
  auto page = [](const char* key, const char* next) {
    return success(std::string{R"({"items":[{"key":")"} + key
                   + R"(","value":"","version":1}],"next":)" + next + "}");
  };
  stage x{{page("a", R"("b c")"), page("b c", "null")}};
  CHECK(x.run({"list", "--json"})
        == "done|{\"key\":\"a\",\"value\":\"\",\"version\":1,\"encoding\":"
           "\"base64\"}\n"
           "{\"key\":\"b "
           "c\",\"value\":\"\",\"version\":1,\"encoding\":\"base64\"}\n|");
  CHECK(
    x.asked()
    == words{"h:1 GET /kv?limit=1000", "h:1 GET /kv?limit=1000&start=b%20c"});
  stage limited{{page("a", R"("b")"), page("b", R"("c")")}};
  CHECK(limited.run({"list", "--limit", "2", "--json"}).starts_with("done|"));
  CHECK(limited.asked()
        == words{"h:1 GET /kv?limit=2", "h:1 GET /kv?limit=1&start=b"});
}

TEST_CASE("the leader is asked for the members") {
  auto members = R"({"index":4,"members":[]})";
  stage x{
    {status(1, "follower", "2"), status(2, "leader", "2"), success(members)}};
  CHECK(x.run({"member", "list", "--json"})
        == std::string{"done|"} + members + "\n|");
  CHECK(x.asked().back() == "h:2 GET /members");
}

TEST_CASE("the leader is shown as soon as there is one") {
  stage x{{status(1, "follower", "null"), not_sent(),
           status(1, "follower", "2"), not_sent()}};
  CHECK(x.run({"leader", "--json"})
        == "done|{\"id\":2,\"address\":\"h:12\",\"endpoint\":null}\n|");
  CHECK(stage{{}}.run({"leader"}).starts_with("not done||h:1: refused"));
  std::vector<reply> leaderless(1000, status(1, "follower", "null"));
  CHECK(stage{leaderless}.run({"leader"}).starts_with("not done||no member"));
}

TEST_CASE("a change of members is shown, also if it was only tried") {
  auto body = R"({"index":4,"members":[],"losses_survived":1})";
  stage x{{success(body), success(body)}};
  CHECK(x.run({"member", "remove", "3"})
        == "done|ID  ADDRESS  VOTE\n1 of the voters may fail\n|");
  CHECK(x.run({"member", "remove", "3", "--dry-run"})
        == "done|ID  ADDRESS  VOTE\n1 of the voters may fail; nothing was "
           "changed\n|");
}

TEST_CASE("another server than kvnode is recognized") {
  CHECK(stage{{success("<html>")}}
          .run({"list", "--json"})
          .starts_with("not done||the answer is not one of kvnode"));
  CHECK(stage{{success("<html>")}}
          .run({"member", "remove", "3"})
          .starts_with("unknown||the answer is not one of kvnode"));
}

TEST_CASE("the status is shown if any endpoint answers") {
  CHECK(stage{{status(2, "follower", "null"), not_sent()}}
          .run({"status", "--json"})
          .starts_with("done|[{\"endpoint\":\"h:1\",\"status\":{\"id\":2,"));
  CHECK(stage{{}}.run({"status", "--json"})
        == "not done|[{\"endpoint\":\"h:1\",\"error\":\"refused\"},"
           "{\"endpoint\":\"h:2\",\"error\":\"refused\"}]\n|no endpoint "
           "answered. Use --endpoints or KVCTL_ENDPOINTS to name running "
           "members");
}

TEST_CASE("all endpoints explain what they wait for") {
  const std::string body = R"({"id":1,"term":2,"leader":null,"findings":[]})";
  stage x{{success(body), not_sent()}};
  CHECK(x.run({"explain", "--json"})
        == "done|[{\"endpoint\":\"h:1\",\"explanation\":" + body
             + "},{\"endpoint\":\"h:2\",\"error\":\"refused\"}]\n|");
  CHECK(x.asked() == words{"h:1 GET /explain", "h:2 GET /explain"});
  // A busy member may need its whole request timeout.
  CHECK(x.patience > 5s);
  CHECK(stage{{success(body), not_sent()}}
          .run({"explain"})
          .starts_with("done|ENDPOINT  MEMBER  LEVEL  EXPLANATION\n"));
  CHECK(stage{{}}.run({"explain"}).starts_with("not done|"));
}

TEST_CASE("a member that refuses to tell its status is no reason to repeat") {
  for (std::string command : {"status", "leader"}) {
    stage x{{refusal(401), not_sent()}};
    auto end = x.run({command, "--json"});
    CAPTURE(end);
    CHECK(end.starts_with("invalid|"));
    CHECK(end.find("|h:1: the reason") != end.npos);
  }
}

TEST_CASE("a known cause replaces the advice to name other members") {
  auto untrusted = not_sent();
  untrusted.advice = "Trust it";
  for (std::string command : {"list", "status", "leader", "explain"}) {
    auto end = stage{{untrusted, not_sent()}}.run({command});
    CAPTURE(end);
    CHECK(end.starts_with("not done|"));
    CHECK(end.ends_with(". Trust it"));
  }
}

TEST_CASE("a silent endpoint costs no command a second") {
  auto leads = status(2, "leader", "2");
  auto members = success(R"({"members":[],"losses_survived":0})");
  auto page = success(R"({"items":[],"next":"a"})");
  std::vector<reply> pages(20, page);
  pages.push_back(success(R"({"items":[],"next":null})"));
  const std::vector<std::pair<words, std::vector<reply>>> all{
    {{"get", "a"}, {success("v")}},
    {{"put", "a", "v"}, {success()}},
    {{"put", "a", "v"}, {refusal(429), success()}},
    {{"del", "a"}, {success()}},
    {{"list"}, pages},
    {{"member", "list"}, {leads, members}},
    {{"member", "remove", "1"}, {members}},
    {{"leader"}, {leads}},
    {{"leader", "move"}, {success()}},
    {{"status", "--json"}, {leads}},
    {{"explain"}, {success(R"({"id":2,"findings":[]})")}},
  };
  for (auto port : {uint16_t{1}, uint16_t{2}}) {
    for (auto& command : all) {
      CAPTURE(port);
      CAPTURE(command.first.front());
      stage x{command.second};
      x.silent = {port};
      CHECK(x.run(command.first).starts_with("done|"));
      CHECK(x.passed() < 1s);
      // Only a failure needs another probe.
      if (command.second.front().status != 429)
        CHECK(x.probes == 1);
    }
  }
}

TEST_CASE("a member without a leader is asked only if none is better") {
  auto asked = [](std::set<uint16_t> leaderless, const words& args) {
    stage x{{success("v")}};
    x.leaderless = std::move(leaderless);
    x.run(args);
    return x.asked();
  };
  CHECK(asked({1}, {"get", "a"}) == words{"h:2 GET /kv/a"});
  CHECK(asked({1, 2}, {"get", "a"}) == words{"h:1 GET /kv/a"});
  CHECK(asked({1}, {"get", "a", "--consistency", "local"})
        == words{"h:1 GET /kv/a?consistency=local"});
  stage electing{{success()}};
  electing.silent = {1};
  electing.leaderless = {2};
  CHECK(electing.run({"del", "a"}) == "done||");
}

TEST_CASE("a short timeout is left to the request") {
  for (std::string command : {"list", "status", "health"}) {
    stage x{{}};
    x.run({command, "--timeout", "400"});
    CHECK(x.probes == 0);
    CHECK(x.asked().size() == 2);
  }
}

TEST_CASE("probes count towards the timeout") {
  for (std::string command : {"list", "status", "explain"}) {
    stage x{{}};
    x.silent = {1, 2};
    CHECK(x.run({command, "--timeout", "1000"}).starts_with("not done|"));
    CHECK(x.passed() <= 1s);
  }
}

TEST_CASE("get with a prefix prints keys and values, a line for each") {
  stage x{{success(R"({"items":[{"key":"a1","value":"eAp5"},)"
                   R"({"key":"a2","value":""}],"next":null})")}};
  CHECK(x.run({"get", "--prefix", "a"}) == "done|a1\nx\\ny\na2\n\n|");
  CHECK(x.asked() == words{"h:1 GET /kv?limit=1000&prefix=a"});
}

TEST_CASE("health fails unless all endpoints can serve") {
  auto healthy = success(R"({"status":"ok","leader":1})");
  auto of = [](const std::string& tag) {
    return success(R"({"status":"ok","cluster_tag":")" + tag + "\"}");
  };
  CHECK(stage{{healthy, of("a")}}.run({"health"}).starts_with("done|"));
  CHECK(stage{{of("a"), of("a")}}.run({"health"}).starts_with("done|"));
  auto split = stage{{of("a"), of("b")}}.run({"health"});
  CHECK(split.starts_with("not done|"));
  CHECK(split.find("different clusters") != split.npos);
  CHECK(stage{{healthy, refusal(503)}}
          .run({"health"})
          .starts_with("not done|ENDPOINT  HEALTHY  NOTE\n"
                       "h:1       yes\n"
                       "h:2       no       the reason\n|"));
}

TEST_CASE("a failure names a timeout that may be meant as seconds") {
  auto is_named = [](const std::string& timeout, const reply& answer) {
    auto end = stage{{answer}}.run({"del", "a", "--timeout", timeout});
    return end.find("milliseconds") != end.npos;
  };
  CHECK(is_named("5", lost()));
  CHECK(is_named("5", not_sent()));
  CHECK_FALSE(is_named("5", refusal(404)));
  CHECK_FALSE(is_named("5ms", lost()));
  CHECK_FALSE(is_named("400", lost()));
  CHECK_FALSE(is_named("5000", lost()));
}

#include "kvctl/support/stage.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;
using namespace std::chrono_literals;

TEST_CASE("a problem says what would help") {
  CHECK(stage{{refusal(404)}}.run({"get", "k"}) == "refused||the reason");
  CHECK(stage{{not_sent(), not_sent()}}.run({"put", "k", "v"})
        == "not done||not done: h:1: refused; h:2: refused. Use --endpoints or "
           "KVCTL_ENDPOINTS to name running members");
  CHECK(stage{{lost()}}.run({"put", "k", "v"})
        == "unknown||it may or may not have been done: h:1: lost. Check "
           "with kvctl get before you repeat it");
  // The address is right.
  CHECK(stage{{lost(), not_sent()}}
          .run({"get", "k"})
          .ends_with(". Run kvctl explain to see why"));
  CHECK(stage{{refusal(409)}}.run({"member", "remove", "3"})
        == "not done||not done: h:1: the reason. Repeating it is safe");
}

TEST_CASE("a lost answer does not hide an earlier refusal") {
  stage x{{refusal(429), lost()}};
  x.endpoints = "h:1";
  CHECK(x.run({"put", "k", "v"}).find("h:1: the reason, and then lost")
        != std::string::npos);
}

TEST_CASE("another server than kvnode is recognized") {
  CHECK(stage{{success("<html>")}}
          .run({"list", "--json"})
          .starts_with("not done||the answer is not one of kvnode"));
  CHECK(stage{{success("<html>")}}
          .run({"member", "remove", "3"})
          .starts_with("unknown||the answer is not one of kvnode"));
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
  auto leads = status_reply(2, "leader", "2");
  auto members = success(
    R"({"members":[{"id":2,"address":"h:2","voter":true}],)"
    R"("losses_survived":0})");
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

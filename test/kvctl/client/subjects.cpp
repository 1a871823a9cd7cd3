#include "kvctl/support/stage.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;

TEST_CASE("a change goes to an endpoint that runs the group") {
  stage x{{refusal(404), group_status_reply(2, 7), success("{}")}};
  CHECK(x.run({"leader", "move", "3", "--group", "a&b +"})
        == "done|member 3 leads\n|");
  CHECK(x.asked()
        == words{"h:1 GET /status?group=a%26b%20%2B",
                 "h:2 GET /status?group=a%26b%20%2B",
                 R"(h:2 POST /leadership?group=a%26b%20%2B {"to":3})"});
}

TEST_CASE("each command for members names the group") {
  const std::vector<std::pair<words, std::string>> all{
    {{"status"}, "/status?group=7"},
    {{"explain"}, "/explain?group=7"},
    {{"health"}, "/health?group=7"},
    {{"endpoint", "health"}, "/health?group=7"},
    {{"members"}, "/members?group=7"},
    {{"member", "list"}, "/members?group=7"},
    {{"member", "add", "h:9"}, "/members?group=7"},
    {{"member", "promote", "3"}, "/members/3?group=7"},
    {{"member", "remove", "3", "--dry-run"}, "/members/3?dry_run&group=7"},
  };
  for (auto [args, expected] : all) {
    stage x{{group_status_reply(1, 7), refusal(400)}};
    x.endpoints = "h:1";
    args.insert(args.begin(), {"--group", "7"});
    x.run(args);
    CHECK(x.asked().size() == 2);
    CHECK(x.last.target == expected);
  }
}

TEST_CASE("a group that runs at no endpoint is not found") {
  for (const auto* name : {"status", "leader"})
    CHECK(stage{{refusal(404), refusal(404)}}
            .run({name, "--group", "7"})
            .starts_with("refused||the group '7' runs at none"));
  // It may run at the other one.
  CHECK(stage{{refusal(404), not_sent()}}
          .run({"leader", "move", "--group", "7"})
          .starts_with("not done||h:2: refused"));
}

TEST_CASE("an endpoint without the group is not healthy") {
  stage x{{group_status_reply(1, 7), refusal(404),
           success(R"({"status":"ok"})"), refusal(404)}};
  CHECK(x.run({"health", "--group", "7"}).starts_with("not done|"));
}

TEST_CASE("nothing is changed at kvnode if a group is named") {
  stage x{{status_reply(1, "follower", "2"), not_sent()}};
  CHECK(x.run({"member", "remove", "1", "--group", "7"})
          .starts_with("invalid||h:1 is kvnode, which has no groups"));
  CHECK(x.asked().size() == 2);
}

TEST_CASE("the option for the group comes before the variable") {
  auto group_of = [](const words& args) {
    return std::get<invocation>(
             parse_command_line(all_commands(), args, {}, "usual"))
      .opts.group;
  };
  CHECK(group_of({"status"}) == "usual");
  CHECK(group_of({"status", "--group=7"}) == "7");
  CHECK_FALSE(refused({"status", "--group", ""}).empty());
  CHECK(refused({"get", "a", "--group", "7"}).starts_with("--group is only"));
}

TEST_CASE("there is no one leader if the endpoints answer for several groups") {
  const std::vector<reply> replies{group_status_reply(1, 7),
                                   group_status_reply(2, 8)};
  CHECK(stage{replies}
          .run({"leader"})
          .starts_with("invalid||the endpoints answer for different groups"));
  CHECK(printed_by({"status"}, replies).find("--group") != std::string::npos);
}

TEST_CASE("another application's 404 does not pass for a missing key") {
  for (auto& args : std::vector<words>{{"get", "a"},
                                       {"put", "a", "b"},
                                       {"del", "a"},
                                       {"list", "--json"},
                                       {"watch", "a"},
                                       {"lease", "list"},
                                       {"backup", "-"},
                                       {"compare"}}) {
    CAPTURE(args.front());
    auto end = stage{{refusal(404), group_status_reply(1, 7)}}.run(args);
    CHECK(end.starts_with("invalid||h:1 serves the application 'counter', but "
                          "this command needs kvnode"));
  }
}

TEST_CASE("a missing key of kvnode takes one request") {
  auto missing = refusal(404);
  missing.body = R"({"error":"not_found","message":"key not found"})";
  stage x{{missing}};
  CHECK(x.run({"get", "a"}).starts_with("refused|"));
  CHECK(x.asked().size() == 1);
}

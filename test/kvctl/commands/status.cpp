#include "kvctl/support/stage.hpp"
#include "kvctl/text/output.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;
using namespace std::chrono_literals;

namespace {

const auto leader = json::parse(R"({
  "id":1,"role":"leader","term":5,"leader":1,
  "commit_index":9,"applied_index":8,"version":"0.2.0",
  "members":[{"id":1,"address":"h:11","voter":true},
             {"id":2,"address":"h:12","voter":true}],
  "peers":[{"id":2,"match_index":7,"next_index":8,"state":"replicate",
            "last_ack_ms":12}],
  "waiting_for":null,"trouble":"the disk is full"})");

const auto outdated = json::parse(R"({
  "id":2,"role":"follower","term":4,"leader":2,
  "commit_index":3,"applied_index":3,
  "members":[],"waiting_for":null,"trouble":null})");

const auto candidate = json::parse(R"({
  "id":3,"role":"candidate","term":6,"leader":null,
  "commit_index":9,"applied_index":9,
  "members":[],"waiting_for":"a leader","trouble":null})");

const json down;

/// Returns what a command prints if the endpoints give these reports.
std::string shown(const char* name, std::initializer_list<json> reports) {
  std::vector<reply> replies;
  for (auto& x : reports)
    replies.push_back(x.is_null() ? not_sent() : success(x.dump()));
  return printed_by({name}, replies);
}

} // namespace

TEST_CASE("the status is shown if any endpoint answers") {
  CHECK(stage{{status_reply(2, "follower", "null"), not_sent()}}
          .run({"status", "--json"})
          .starts_with("done|[{\"endpoint\":\"h:1\",\"status\":{\"id\":2,"));
  CHECK(stage{{}}.run({"status", "--json"})
        == "not done|[{\"endpoint\":\"h:1\",\"error\":\"refused\"},"
           "{\"endpoint\":\"h:2\",\"error\":\"refused\"}]\n|"
           "no endpoint has told its state. Use --endpoints or "
           "KVCTL_ENDPOINTS to name running members");
}

TEST_CASE("the status notes why a member is unhealthy") {
  auto stuck = outdated;
  stuck["unhealthy"] = "its disk hangs";
  CHECK(shown("status", {stuck}).find("its disk hangs") != std::string::npos);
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

TEST_CASE("explain fails if the endpoints belong to different clusters") {
  auto of = [](const std::string& tag) {
    return success(
      R"({"id":1,"term":1,"leader":1,"findings":[],"cluster_tag":")" + tag
      + "\"}");
  };
  CHECK(stage{{of("a"), of("a")}}.run({"explain"}).starts_with("done|"));
  CHECK(stage{{of("a"), of("b")}}.run({"explain"}).starts_with("not done|"));
}

TEST_CASE("the leader of the highest term counts") {
  CHECK(shown("leader", {down, outdated, candidate, leader})
          .ends_with("\n1   h:11     h:4\n"));
  // Its own endpoint is not in the list.
  CHECK(shown("leader", {outdated}).ends_with("\n2            -\n"));
  stage x{{not_sent(), success(candidate.dump())}};
  CHECK(x.run({"leader", "--timeout", "100ms"})
          .starts_with("not done||no member knows a leader"));
}

TEST_CASE("an explanation has a row for each finding, and what helps below") {
  auto stuck = json::parse(R"({"id":1,"term":5,"leader":2,"findings":[
    {"code":"disk_stuck","level":"error","text":"The disk\nhangs.",
     "advice":"Check it.","members":[]},
    {"code":"applying","level":"info","text":"Reads wait.","advice":null,
     "members":[]}]})");
  auto well = json::parse(R"({"id":2,"term":5,"leader":2,"findings":[]})");
  CHECK(shown("explain", {stuck, well, down})
        == "ENDPOINT  MEMBER  LEVEL  EXPLANATION\n"
           "h:1       1       error  The disk\\nhangs. [disk_stuck]\n"
           "                         Check it.\n"
           "h:1       1       info   Reads wait. [applying]\n"
           "h:2       2       -      nothing waits\n"
           "h:3       -       -      refused\n");
}

TEST_CASE("the status has a row for each endpoint, and the leader's peers") {
  CHECK(shown("status", {leader, candidate, down})
        == "ENDPOINT  MEMBER  ROLE       TERM  LEADER  COMMITTED  APPLIED  "
           "VERSION  NOTE\n"
           "h:1       1       leader     5     1       9          8        "
           "0.2.0    the disk is full\n"
           "h:2       3       candidate  6     -       9          9        "
           "0.1.0    a leader\n"
           "h:3       -       -          -     -       -          -        "
           "-        refused\n"
           "\n"
           "PEER  STORED  STATE      LAST ANSWER\n"
           "2     7       replicate  12 ms ago\n");
}

TEST_CASE("the status says if the endpoints belong to different clusters") {
  auto x = leader;
  auto y = candidate;
  x["cluster_id"] = y["cluster_id"] = "1a";
  CHECK(shown("status", {x, y, down}).find("CLUSTER") == std::string::npos);
  y["cluster_id"] = "2b";
  CHECK(
    shown("status", {x, y, down}).ends_with("h:1       1a\nh:2       2b\n"));
}

TEST_CASE("a peer that has never answered has no last answer") {
  auto x = leader;
  x["peers"][0]["match_index"] = 0;
  CHECK(shown("status", {x}).ends_with(" none yet\n"));
  x["peers"][0]["round_trip_us"] = 200;
  CHECK(shown("status", {x}).ends_with(" 12 ms ago\n"));
}

TEST_CASE("the status names the members that hold up a version") {
  auto x = outdated;
  x["machine_version"] = {{"running", 1}, {"held_up_by", {3}}};
  CHECK(shown("status", {x}).find("stays at version 1 for members [3]")
        != std::string::npos);
}

TEST_CASE("the status of another application names the group") {
  CHECK(printed_by({"status"}, {group_status_reply(1, 7), not_sent()})
        == "ENDPOINT  GROUP  MEMBER  ROLE      TERM  LEADER  COMMITTED  "
           "APPLIED  VERSION  NOTE\n"
           "h:1       7 (a)  1       follower  1     2       9          "
           "8        0.3.0\n"
           "h:2       -      -       -         -     -       -          "
           "-        -        refused\n");
}

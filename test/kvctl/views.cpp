#include "kvctl/views.hpp"

#include <doctest/doctest.h>

using namespace kvctl;

namespace {

member_status answered(std::string endpoint, std::string_view status) {
  return {std::move(endpoint), json::parse(status), {}};
}

const auto leader = answered("h:1", R"({
  "id":1,"role":"leader","term":5,"leader":1,
  "commit_index":9,"applied_index":8,"version":"0.2.0",
  "members":[{"id":1,"address":"h:11","voter":true},
             {"id":2,"address":"h:12","voter":true}],
  "peers":[{"id":2,"match_index":7,"next_index":8,"state":"replicate",
            "last_ack_ms":12}],
  "waiting_for":null,"trouble":"the disk is full"})");

const auto outdated = answered("h:2", R"({
  "id":2,"role":"follower","term":4,"leader":2,
  "commit_index":3,"applied_index":3,
  "members":[],"waiting_for":null,"trouble":null})");

const auto candidate = answered("h:3", R"({
  "id":3,"role":"candidate","term":6,"leader":null,
  "commit_index":9,"applied_index":9,
  "members":[],"waiting_for":"a leader","trouble":null})");

const member_status down{"h:4", nullptr, "Connection refused"};

} // namespace

TEST_CASE("columns are aligned, whatever the cells contain") {
  CHECK(table({{"A", "LONG", "B"}, {"\xc3\xa4\xc3\xa4", "x\n", ""}})
        == "A   LONG  B\n\xc3\xa4\xc3\xa4  x\\n\n");
}

TEST_CASE("JSON is one line of ASCII") {
  json x;
  x["b"] = "\xc2\x9b\n";
  x["a"] = "\xff";
  CHECK(json_line(x) == "{\"b\":\"\\u009b\\n\",\"a\":\"\\ufffd\"}\n");
}

TEST_CASE("a page of keys becomes a row for each") {
  auto page = json::parse(R"({"items":[
    {"key":"a\u001b","value":"","version":7},
    {"key_base64":"/w==","value":"Zm9vYg==","version":12}],"next":"b"})");
  CHECK(list_rows(page)
        == "         7           0  a\\x1b\n"
           "        12           4  \\xff\n");
  CHECK(next_of(page) == "b");
  CHECK(next_of(json::parse(R"({"next_base64":"/w=="})")) == "\xff");
  CHECK_FALSE(next_of(json::parse(R"({"next":null})")));
}

TEST_CASE("members are shown with their vote") {
  auto members = json::parse(R"([
    {"id":1,"address":"h:1","voter":true},
    {"id":2,"address":"h:2","voter":false},
    {"id":3,"address":"h:3","voter":false,"promote":true},
    {"id":4,"address":"h:4","voter":true,"leave":true}])");
  CHECK(members_table(members)
        == "ID  ADDRESS  VOTE\n"
           "1   h:1      voter\n"
           "2   h:2      learner\n"
           "3   h:3      learner, becomes a voter\n"
           "4   h:4      voter, will be removed\n");
  auto joint = json::parse(R"([
    {"id":1,"address":"h:1","voter":true,"outgoing_voter":false},
    {"id":2,"address":"h:2","voter":false,"outgoing_voter":true}])");
  CHECK(members_table(joint)
        == "ID  ADDRESS  VOTE\n"
           "1   h:1      voter\n"
           "2   h:2      voter until the change is complete\n");
}

TEST_CASE("members are shown with their versions, as far as they are known") {
  auto members = json::parse(R"([
    {"id":1,"address":"h:1","voter":true,"version":"0.2.0"},
    {"id":2,"address":"h:2","voter":true}])");
  CHECK(members_table(members)
        == "ID  ADDRESS  VOTE   VERSION\n"
           "1   h:1      voter  0.2.0\n"
           "2   h:2      voter  -\n");
}

TEST_CASE("the leader of the highest term counts") {
  auto found = find_leader({down, outdated, candidate, leader});
  REQUIRE(found);
  CHECK(found->id == 1);
  CHECK(found->address == "h:11");
  CHECK(found->endpoint == 3);
  // Its own endpoint is not in the list.
  found = find_leader({outdated});
  REQUIRE(found);
  CHECK(found->id == 2);
  CHECK(found->address.empty());
  CHECK_FALSE(found->endpoint);
  CHECK_FALSE(find_leader({down, candidate}));
}

TEST_CASE("an explanation has a row for each finding, and what helps below") {
  auto stuck = answered("h:1", R"({"id":1,"term":5,"leader":2,"findings":[
    {"code":"disk_stuck","level":"error","text":"The disk\nhangs.",
     "advice":"Check it.","members":[]},
    {"code":"applying","level":"info","text":"Reads wait.","advice":null,
     "members":[]}]})");
  auto well = answered("h:22", R"({"id":2,"term":5,"leader":2,"findings":[]})");
  CHECK(explanation_text({stuck, well, down})
        == "ENDPOINT  MEMBER  LEVEL  EXPLANATION\n"
           "h:1       1       error  The disk\\nhangs.\n"
           "                         Check it.\n"
           "h:1       1       info   Reads wait.\n"
           "h:22      2       -      nothing waits\n"
           "h:4       -       -      Connection refused\n");
}

TEST_CASE("the status has a row for each endpoint, and the leader's peers") {
  CHECK(status_text({leader, candidate, down})
        == "ENDPOINT  MEMBER  ROLE       TERM  LEADER  COMMITTED  APPLIED  "
           "VERSION  NOTE\n"
           "h:1       1       leader     5     1       9          8        "
           "0.2.0    the disk is full\n"
           "h:3       3       candidate  6     -       9          9        "
           "0.1.0    a leader\n"
           "h:4       -       -          -     -       -          -        "
           "-        Connection refused\n"
           "\n"
           "PEER  STORED  STATE      LAST ANSWER\n"
           "2     7       replicate  12 ms ago\n");
}

TEST_CASE("the status says if the endpoints belong to different clusters") {
  auto x = leader;
  auto y = candidate;
  x.status["cluster_id"] = y.status["cluster_id"] = "1a";
  CHECK(status_text({x, y, down}).find("CLUSTER") == std::string::npos);
  y.status["cluster_id"] = "2b";
  CHECK(status_text({x, y, down}).ends_with("h:1       1a\nh:3       2b\n"));
}

TEST_CASE("a peer that has never answered has no last answer") {
  auto x = leader;
  x.status["peers"][0]["match_index"] = 0;
  CHECK(status_text({x}).ends_with(" none yet\n"));
  x.status["peers"][0]["round_trip_us"] = 200;
  CHECK(status_text({x}).ends_with(" 12 ms ago\n"));
}

TEST_CASE("the status names the members that hold up a version") {
  auto x = outdated;
  x.status["machine_version"] = {{"running", 1}, {"held_up_by", {3}}};
  CHECK(status_text({x}).find("stays at version 1 for members [3]")
        != std::string::npos);
}

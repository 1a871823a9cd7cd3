#include "kvctl/support/stage.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;

namespace {

std::string members_table(const std::string& members) {
  return printed_by({"member", "list"},
                    {success(R"({"members":)" + members + "}", 4)});
}

} // namespace

TEST_CASE("each command for members has its request") {
  const std::vector<std::pair<words, std::string>> all{
    {{"member", "list"}, "GET /members"},
    {{"member", "add", "h:1"},
     R"(POST /members {"address":"h:1","voter":true})"},
    {{"member", "add", "h:1", "--id", "4", "--learner", "--dry-run"},
     R"(POST /members?dry_run {"address":"h:1","id":4,"voter":false})"},
    {{"member", "add", "h:1", "--wait", "--if-index", "9"},
     R"(POST /members?wait=voter If-Match: "9" )"
     R"({"address":"h:1","voter":true})"},
    {{"member", "remove", "3"}, "DELETE /members/3"},
    {{"member", "remove", "h:1", "--dry-run"}, "DELETE /members/h%3A1?dry_run"},
    {{"member", "promote", "3"}, R"(POST /members/3 {"voter":true})"},
  };
  for (auto& [args, expected] : all)
    CHECK(sent_by(args) == expected);
}

TEST_CASE("a dry run or an index makes a repetition harmless") {
  CHECK(request_of({"member", "list"}).effect == effect_t::none);
  CHECK(request_of({"member", "remove", "3", "--dry-run"}).effect
        == effect_t::none);
  CHECK(request_of({"member", "remove", "3", "--if-index", "9"}).effect
        == effect_t::once);
  CHECK(request_of({"member", "remove", "3"}).effect == effect_t::each);
}

TEST_CASE("the leader is asked for the members") {
  auto members = R"({"index":4,"members":[{"id":2}]})";
  stage x{{status_reply(1, "follower", "2"), status_reply(2, "leader", "2"),
           success(members, 4)}};
  CHECK(x.run({"member", "list", "--json"})
        == std::string{"done|"} + members + "\n|");
  CHECK(x.asked().back() == "h:2 GET /members");
  CHECK(x.warnings.empty());
}

TEST_CASE("a list of members without an ETag comes with a warning") {
  stage x{{success(R"({"index":4,"members":[{"id":2}]})")}};
  x.endpoints = "h:1";
  x.run({"member", "list", "--json"});
  CHECK(x.warnings.at(0).starts_with("this list is not known to be"));
}

TEST_CASE("a member without a cluster gives no list of members") {
  auto none = success(R"({"members":[]})");
  CHECK(stage{{none}}.run({"member", "list"}).starts_with("not done|"));
  stage x{{status_reply(1, "follower", "null"),
           status_reply(2, "follower", "3"), none}};
  x.run({"member", "list", "--endpoints", "h:1,h:2"});
  CHECK(x.asked().back() == "h:2 GET /members");
}

TEST_CASE("a change of members is shown, also if it was only tried") {
  auto body = R"({"index":4,"members":[],"losses_survived":1})";
  stage x{{success(body), success(body)}};
  CHECK(x.run({"member", "remove", "3"})
        == "done|ID  ADDRESS  VOTE\n1 of the voters may fail, counting any "
           "that are down\n|");
  CHECK(x.run({"member", "remove", "3", "--dry-run"})
        == "done|ID  ADDRESS  VOTE\n1 of the voters may fail, counting any "
           "that are down; nothing was "
           "changed\n|");
}

TEST_CASE("members are shown with their vote") {
  auto members = R"([
    {"id":1,"address":"h:1","voter":true},
    {"id":2,"address":"h:2","voter":false},
    {"id":3,"address":"h:3","voter":false,"promote":true},
    {"id":4,"address":"h:4","voter":true,"leave":true}])";
  CHECK(members_table(members)
        == "ID  ADDRESS  VOTE\n"
           "1   h:1      voter\n"
           "2   h:2      learner\n"
           "3   h:3      learner, becomes a voter\n"
           "4   h:4      voter, will be removed\n");
  auto joint = R"([
    {"id":1,"address":"h:1","voter":true,"outgoing_voter":false},
    {"id":2,"address":"h:2","voter":false,"outgoing_voter":true}])";
  CHECK(members_table(joint)
        == "ID  ADDRESS  VOTE\n"
           "1   h:1      voter\n"
           "2   h:2      voter until the change is complete\n");
}

TEST_CASE("members are shown with their versions, as far as they are known") {
  auto members = R"([
    {"id":1,"address":"h:1","voter":true,"version":"0.2.0"},
    {"id":2,"address":"h:2","voter":true}])";
  CHECK(members_table(members)
        == "ID  ADDRESS  VOTE   VERSION\n"
           "1   h:1      voter  0.2.0\n"
           "2   h:2      voter  -\n");
}

TEST_CASE("waiting for a voter succeeds only if it has become one") {
  auto body = R"({"index":4,"losses_survived":0,"members":[
    {"id":1,"address":"h:1","voter":true},
    {"id":2,"address":"h:2","voter":false,"promote":true},
    {"id":3,"address":"h:3","voter":false}]})";
  auto run = [&](const words& args) {
    return stage{{success(body)}}.run(args);
  };
  CHECK(run({"member", "promote", "1", "--wait"}).starts_with("done|"));
  CHECK(run({"member", "promote", "2"}).starts_with("done|"));
  CHECK(run({"member", "promote", "2", "--wait"}).starts_with("unknown|"));
  CHECK(run({"member", "add", "http://h:2", "--wait"}).starts_with("unknown|"));
  CHECK(run({"member", "add", "h:2", "--wait"}).starts_with("unknown|"));
  CHECK(run({"member", "add", "http://H:1", "--wait"}).starts_with("done|"));
  // Somebody has demoted or removed it meanwhile.
  for (std::string id : {"3", "4"}) {
    CHECK(run({"member", "promote", id, "--wait"}).starts_with("unknown|"));
    CHECK(run({"member", "add", "h:" + id, "--wait"}).starts_with("unknown|"));
  }
  CHECK(
    run({"member", "add", "h:3", "--learner", "--wait"}).starts_with("done|"));
}

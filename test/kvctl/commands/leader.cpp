#include "kvctl/support/stage.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;

TEST_CASE("each command for the leader has its request") {
  const std::vector<std::pair<words, std::string>> all{
    {{"leader"}, "GET /status"},
    {{"leader", "move"}, "POST /leadership {}"},
    {{"leader", "move", "2"}, R"(POST /leadership {"to":2})"},
  };
  for (auto& [args, expected] : all)
    CHECK(sent_by(args) == expected);
}

TEST_CASE("a move of the leader is not repeated") {
  CHECK(request_of({"leader", "move", "2"}).effect == effect_t::each);
}

TEST_CASE("the leader is shown as soon as there is one") {
  stage x{{status_reply(1, "follower", "null"), not_sent(),
           status_reply(1, "follower", "2"), not_sent()}};
  CHECK(x.run({"leader", "--json"})
        == "done|{\"id\":2,\"address\":\"h:12\",\"endpoint\":null}\n|");
  CHECK(stage{{}}.run({"leader"}).starts_with("not done||h:1: refused"));
  std::vector<reply> leaderless(1000, status_reply(1, "follower", "null"));
  CHECK(stage{leaderless}.run({"leader"}).starts_with("not done||no member"));
}

#include "kvctl/support/played_store.hpp"
#include "kvctl/support/stage.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;

TEST_CASE("the times and ids of leases are checked") {
  CHECK(sent_by({"lease", "grant", "90"}) == R"(POST /leases {"ttl":90})");
  CHECK(sent_by({"put", "a", "v", "--ttl", "2h"}) == "PUT /kv/a?ttl=7200 v");
  CHECK(sent_by({"lease", "show", "--", "-7"}) == "GET /kv?lease=-7");
  for (auto& args :
       std::vector<words>{{"lease"},
                          {"lease", "grant"},
                          {"lease", "grant", "0"},
                          {"lease", "grant", "500ms"},
                          {"lease", "renew", "694d5765fc71500b"},
                          {"lock", ""},
                          {"lock", "n", "--ttl", "25h"},
                          {"put", "a", "v", "--lease", "0"},
                          {"put", "a", "v", "--lease", "1", "--ttl", "5"},
                          {"watch"},
                          {"watch", "a", "--from", "0"}})
    CHECK_FALSE(refused(args).empty());
}

TEST_CASE("an older member gets no parameter that it would ignore") {
  for (auto& args :
       std::vector<std::vector<std::string>>{{"put", "a", "v", "--ttl", "5"},
                                             {"put", "a", "v", "--lease", "5"},
                                             {"watch", "a"},
                                             {"lease", "list"},
                                             {"lease", "show", "5"}}) {
    played_store x;
    x.serve = [](const request&) {
      auto result = refusal(400);
      result.body = R"({"error":"bad_request","message":"POST and DELETE on a )"
                    R"(bare path expect the id of a member"})";
      return result;
    };
    CHECK(x.run(args).ends_with("Update all members"));
    CHECK(x.asked == std::vector<std::string>{"1 POST /txn"});
  }
}

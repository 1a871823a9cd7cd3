#include "kvctl/support/stage.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;

namespace {

const std::string follows
  = R"({"id":1,"name":null,"role":"follower","term":3,"leader":2,)"
    R"("commit_index":8,"voters":[1,2],"problem":"It lags."})";

const std::string leads
  = R"({"id":1,"name":null,"role":"leader","term":3,"leader":2,)"
    R"("commit_index":9,"voters":[1,2],"problem":null})";

const std::string hangs
  = R"({"id":1000000000000,"name":"a\nb","problem":"No answer."})";

reply page_of(const std::string& groups, const std::string& next = "null") {
  return success(R"({"groups":[)" + groups + R"(],"next":)" + next + "}");
}

} // namespace

TEST_CASE("each group has one row, from its leader, with all problems") {
  CHECK(printed_by({"groups"}, {page_of(follows + "," + hangs), page_of(leads)})
        == "GROUP          NAME  TERM  LEADER  COMMITTED  VOTERS  NOTE\n"
           "1              -     3     2       9          1,2     "
           "h:1: It lags.\n"
           "1000000000000  a\\nb  -     -       -          -       "
           "h:1: No answer.\n");
}

TEST_CASE("all pages of groups are read, each from the same node") {
  stage x{{not_sent(), page_of(leads, "1000000000000"), page_of(hangs)}};
  CHECK(x.run({"groups", "a&", "--json"})
        == R"(done|[{"endpoint":"h:1","error":"refused"},)"
           R"({"endpoint":"h:2","groups":[)"
             + leads + "," + hangs + "]}]\n|");
  CHECK(x.asked().back()
        == "h:2 GET /_api/groups?limit=1000&prefix=a%26&from=1000000000000");
}

TEST_CASE("a list of groups that may be incomplete says so") {
  stage x{{page_of(leads), not_sent()}};
  CHECK(x.run({"groups"}).starts_with("done|GROUP"));
  CHECK(x.warnings == words{"groups may be missing: h:2: refused"});
  CHECK(stage{{page_of(leads, "2")}}
          .run({"groups"})
          .starts_with("not done||h:1: refused"));
}

TEST_CASE("kvnode has no list of groups") {
  CHECK(
    stage{{not_sent(), refusal(404)}}.run({"groups"})
    == "invalid||h:2: kvnode has no groups. kvctl status shows its members");
}

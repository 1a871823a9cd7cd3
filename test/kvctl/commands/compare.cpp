#include "kvctl/support/played_store.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace kvctl;
using namespace kvctl::testing;

namespace {

std::string compared(std::string_view result, std::string_view rebuilt) {
  played_store store;
  store.serve = [&](const request& x) {
    if (x.target != "/compare")
      return success(R"({"revision":4})");
    return success(
      fmt::format(R"({{"result":"{}","rebuilt":{},"text":"why","members":[)"
                  R"({{"id":1,"hash":"0a","diverged":false}},)"
                  R"({{"id":2,"hash":null,"diverged":false}}]}})",
                  result, rebuilt));
  };
  return store.run({"compare"});
}

} // namespace

TEST_CASE("compare succeeds only if the states are equal") {
  CHECK(compared("equal", "null")
        == "done|ID  HASH  STATE\n1   0a    equal\n2   -     no report\n|");
  CHECK(compared("diverged", "2")
        == "refused|ID  HASH  STATE\n1   0a    equal\n"
           "2   -     diverged, being rebuilt\n|why");
  CHECK(compared("split", "null").starts_with("refused|"));
  CHECK(compared("incomplete", "null").starts_with("not done|"));
}

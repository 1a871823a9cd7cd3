#include "kvctl/support/played_store.hpp"

#include <doctest/doctest.h>

using namespace kvctl;
using namespace kvctl::testing;

TEST_CASE("a transaction tells its branch, and is not repeated") {
  played_store x;
  x.serve = [](const request&) {
    return success(R"({"succeeded":false,"revision":9,"results":[
      {"put":{"version":9}},{"txn":{"succeeded":true,"results":[
        {"get":{"count":3,"more":true,
                "items":[{"key":"a","value":"1\n"},
                                   {"key":"b","value_base64":"/w=="}]}}]}},
      {"delete":{"count":1}}]})");
  };
  CHECK(x.run({"txn"}, "{}")
          .starts_with("refused|revision 9: else\n  put: version 9\n"
                       "  txn: then\n    get: 3 keys, 2 shown\n      a\t1\\n\n"
                       "      b\t\\xff\n  delete: 1 key\n|"));
  x.asked.clear();
  x.serve = [](const request&) { return lost(); };
  CHECK(x.run({"txn"}, "{}").starts_with("unknown|"));
  CHECK(x.asked.size() == 1);
}

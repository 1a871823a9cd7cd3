#include "kvctl/text/output.hpp"

#include <doctest/doctest.h>

using namespace kvctl;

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

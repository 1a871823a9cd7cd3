#include "caf/raft/support/plain_text.hpp"

#include <doctest/doctest.h>

#include <string>

using caf::raft::plain_text;
using namespace std::string_literals;

TEST_CASE("text beyond ASCII survives UTF-16") {
  CHECK(plain_text("\xff\xfe\xfc\x00\xac\x20\x3d\xd8\x00\xde"s)
        == "\u00fc\u20ac\U0001f600");
  CHECK(plain_text("caf\xe9") == "caf\xe9");
  CHECK(plain_text("").empty());
  CHECK(plain_text("x") == "x");
}

TEST_CASE("line ends of all systems become line feeds") {
  CHECK(plain_text("a\r\nb\rc\n\r\n\r") == "a\nb\nc\n\n\n");
  CHECK(plain_text("a\xc2\xa0"
                   "b\x1a")
        == "a b");
}

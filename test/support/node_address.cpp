#include "caf/raft/node_address.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace caf::raft;
using namespace std::string_literals;

TEST_CASE("an address is a host to which one can connect, and a port") {
  for (auto text :
       {"db1:1", "a_b-c.example.com.:65535", "10.0.0.1:1", "0:1", "12345:1",
        "[::1]:1", "[fe80::1%eth0]:1", "[::ffff:10.0.0.1]:1", "[10.0.0.1]:1"}) {
    CAPTURE(text);
    auto parsed = parse_address(text);
    REQUIRE(parsed);
    CHECK(*parsed == text);
  }
  CHECK(*parse_address("http://db1:1/") == "db1:1");
  CHECK(*parse_address("*:1") == "0.0.0.0:1");
  for (auto& text : {""s,       "a"s,        ":1"s,           "a:"s,
                     "a:x"s,    "a:65536"s,  "my!host:1"s,    "a b:1"s,
                     "a/b:1"s,  "*.a:1"s,    "\u201ca:1"s,    "\u00e4:1"s,
                     "a\0:1"s,  "::1:1"s,    "10.0.0.256:1"s, "10.0.0.1.2:1"s,
                     "[]:1"s,   "[:1"s,      "[::1:1"s,       "[::g]:1"s,
                     "[a!]:1"s, "[::1%]:1"s, "[::1%a b]:1"s,  "[::1\0]:1"s}) {
    CAPTURE(text);
    CHECK(!parse_address(text));
  }
}

TEST_CASE("an address of all interfaces is recognized however it is written") {
  for (auto text : {"0.0.0.0:1", "0:1", "0.0:1", "[::]:1", "[::0]:1",
                    "[0:0:0:0:0:0:0:0]:1", "[::ffff:0.0.0.0]:1", "*:1"}) {
    CAPTURE(text);
    CHECK(is_wildcard(text));
  }
  for (auto text : {"", "a:1", "10.0.0.0:1", "[::1]:1", "0.0.0.0.a:1"}) {
    CAPTURE(text);
    CHECK(!is_wildcard(text));
  }
}

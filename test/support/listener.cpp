#include "fixtures/net_sockets.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace caf::raft;
using namespace net;

TEST_CASE("connections are refused until the listener listens") {
  auto listener = free_port();
  auto& address = listener.addresses().front();
  CHECK(address == "127.0.0.1:" + listener.port());
  CHECK_FALSE(accepts(address));
  REQUIRE(listener.listen(1));
  CHECK(accepts(address));
}

TEST_CASE("an address in use is refused") {
  auto first = free_port();
  REQUIRE(first.listen(1));
  auto second = tcp_listener::bind(first.addresses());
  REQUIRE_FALSE(second);
  CHECK(second.error() == failure{errc::rejected, "Address already in use"});
}

TEST_CASE("a listener accepts connections at all of its addresses") {
  for (;;) {
    // A port that is free at one of them may be taken at the other.
    auto port = free_port().port();
    auto listener
      = tcp_listener::bind({"127.0.0.2:" + port, "127.0.0.3:" + port});
    if (!listener)
      continue;
    REQUIRE(listener->listen(1));
    REQUIRE(listener->addresses().size() == 2);
    CHECK(listener->addresses()[1] == "127.0.0.3:" + port);
    CHECK(accepts("127.0.0.2:" + port));
    CHECK(accepts("127.0.0.3:" + port));
    break;
  }
}

TEST_CASE("a listener skips addresses that this machine does not have") {
  // No interface has 192.0.2.1.
  auto some = tcp_listener::bind({"192.0.2.1:0", "127.0.0.1:0", "127.0.0.2:0"});
  REQUIRE(some);
  CHECK(some->addresses().size() == 1);
  auto none = tcp_listener::bind({"192.0.2.1:0"});
  REQUIRE_FALSE(none);
  CHECK(none.error().text
        == "this machine does not have the address 192.0.2.1:0");
  CHECK_FALSE(
    tcp_listener::bind({"192.0.2.1:0", "127.0.0.1:0"}, {"192.0.2.1:0"}));
}

TEST_CASE("the interface of an address may be written as in a URL") {
  CHECK(numeric_address("[fe80::1%25lo]:1") == "[fe80::1%lo]:1");
  CHECK(numeric_address("[fe80::1%lo]:1") == "[fe80::1%lo]:1");
}

TEST_CASE("the wildcard of IPv4 stands for both families") {
  using list = std::vector<std::string>;
  for (const auto& [given, bound] : std::vector<std::pair<list, list>>{
         {{"0.0.0.0:1"}, {"0.0.0.0:1", "[::]:1"}},
         {{"0.0.0.0:1", "[::1]:1"}, {"0.0.0.0:1", "[::1]:1"}},
         {{"127.0.0.1:1", "0.0.0.0:1"}, {"0.0.0.0:1", "[::]:1"}},
         {{"127.0.0.1:1", "127.0.0.1:1", "[::1]:2"},
          {"127.0.0.1:1", "[::1]:2"}}})
    CHECK(with_both_families(given) == bound);
  // It does not listen, so nobody can connect.
  auto both = tcp_listener::bind(with_both_families({"0.0.0.0:0"})).value();
  CHECK(both.addresses().back().ends_with(":" + both.port()));
}

TEST_CASE("of several addresses to listen at, only the first may be a name") {
  CHECK(parse_listen_addresses("a:1,http://[::1]:2").value()
        == std::vector<std::string>{"a:1", "[::1]:2"});
  for (const auto* x : {"", "a:1,", "127.0.0.1:1,a:1"})
    CHECK(!parse_listen_addresses(x));
}

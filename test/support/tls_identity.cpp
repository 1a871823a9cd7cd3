#include "caf/raft/support/tls_identity.hpp"

#include "caf/raft/support/pem.hpp"
#include "fixtures/tls_support.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace caf::raft;
using namespace net;

namespace {

certificate_names of_members(std::vector<uint64_t> ids) {
  certificate_names result;
  for (auto id : ids)
    result.members.push_back(server_id{id});
  return result;
}

struct row {
  certificate_names names;
  std::string address;
  bool belongs_to_2;
};

} // namespace

TEST_CASE("a certificate that names members belongs to these at any address") {
  for (auto& x : std::vector<row>{
         {of_members({2}), "db2:1", true},
         {of_members({1, 2}), "db2:1", true},
         {of_members({1}), "db2:1", false},
         {of_members({0}), "db2:1", false},
         // The host does not help a certificate that names another member.
         {{{server_id{1}}, {"db2"}, {}, true}, "db2:1", false},
       }) {
    CAPTURE(x.names.members.size());
    CHECK(identity_problem(x.names, server_id{2}, x.address).empty()
          == x.belongs_to_2);
  }
}

TEST_CASE("a certificate without a member belongs to those at its hosts") {
  auto hosts = [](std::vector<std::string> xs) {
    return certificate_names{{}, std::move(xs), {}, true};
  };
  auto addresses = [](std::vector<std::string> xs) {
    return certificate_names{{}, {}, std::move(xs), true};
  };
  for (auto& x : std::vector<row>{
         {hosts({"db2"}), "db2:1", true},
         {hosts({"db1", "db2"}), "db2:1", true},
         {hosts({"db2"}), "DB2.:1", true},
         {hosts({"db2."}), "db2.:1", true},
         {hosts({"db2"}), "db3:1", false},
         {hosts({"*.example.com"}), "db2.example.com:1", true},
         {hosts({"*.example.com"}), "a.db2.example.com:1", false},
         {hosts({"*.example.com"}), "example.com:1", false},
         {hosts({"*.example.com"}), ".example.com:1", false},
         {hosts({"*"}), "db2:1", false},
         // A name is not an address, even if it looks like one.
         {hosts({"10.0.0.2"}), "10.0.0.2:1", false},
         {addresses({"10.0.0.2"}), "10.0.0.2:1", true},
         {addresses({"10.0.0.2"}), "10.0.0.21:1", false},
         {addresses({"::1"}), "[::1]:1", true},
         {addresses({"::1"}), "[0:0:0:0:0:0:0:1]:1", true},
         {addresses({"::1"}), "[::2]:1", false},
         {hosts({}), "db2:1", false},
         {hosts({}), ":1", false},
       }) {
    CAPTURE(x.address);
    CHECK(identity_problem(x.names, server_id{2}, x.address).empty()
          == x.belongs_to_2);
  }
}

TEST_CASE("a name in the wrong field of a certificate is pointed out") {
  auto hosts = [](std::vector<std::string> xs) {
    return certificate_names{.hosts = std::move(xs)};
  };
  auto says = [](const certificate_names& names, const std::string& address,
                 std::string_view part) {
    return identity_problem(names, server_id{2}, address).find(part)
           != std::string::npos;
  };
  CHECK(says(hosts({"10.0.0.2"}), "10.0.0.2:1", "as a DNS name"));
  CHECK(says(hosts({"db2", "0:0:0:0:0:0:0:1"}), "[::1]:1", "Expected IP:::1"));
  CHECK(!says(hosts({"10.0.0.3"}), "10.0.0.2:1", "DNS"));
  CHECK(!says(hosts({"db3"}), "db2:1", "DNS"));
  CHECK(says(hosts({}), "db2:1", "common name"));
}

TEST_CASE("the certificate of a member is good for clients and for servers") {
  auto problem_with = [](bool is_for_servers, bool is_for_clients) {
    auto names = of_members({2});
    names.is_for_servers = is_for_servers;
    names.is_for_clients = is_for_clients;
    return identity_problem(names, server_id{2}, "db2:1");
  };
  CHECK(problem_with(true, true).empty());
  CHECK(problem_with(false, true).find("that of a client")
        != std::string::npos);
  CHECK(problem_with(true, false).find("for servers only")
        != std::string::npos);
}

TEST_CASE("the names of a certificate are read") {
  test_authority authority;
  auto names_of = [&](uint64_t member, std::vector<std::string> hosts) {
    auto made = authority.certificate(member, std::move(hosts));
    auto all = certificates_in(made.certificate, "certificate");
    REQUIRE(all);
    return names_in(all->front().get());
  };
  CHECK(names_of(2, {"DB2", "10.0.0.2", "*.example.com", "::1"})
        == certificate_names{
          {server_id{2}}, {"db2", "*.example.com"}, {"10.0.0.2", "::1"}, true});
  CHECK(names_of(0, {}) == certificate_names{.is_for_servers = false});
}

#include "caf/raft/cluster/listening.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;

namespace {

using list = std::vector<std::string>;

} // namespace

TEST_CASE("is_loopback recognizes numeric loopback addresses") {
  for (auto* x : {"127.0.0.1:9021", "127.0.1.1:1", "[::1]:9021",
                  "[::ffff:127.0.0.1]:9021"})
    CHECK_MESSAGE(is_loopback(x), x);
  for (auto* x : {"10.0.0.127:9021", "0.0.0.0:1", "12.7.0.0:1", "[::]:9021",
                  "[fe80::1%eth0]:9021", "[::1:2]:9021"})
    CHECK_FALSE_MESSAGE(is_loopback(x), x);
}

TEST_CASE(
  "a name that is loopback here means all interfaces if peers are remote") {
  const list everywhere{"0.0.0.0:9021", "[::]:9021"};
  struct row {
    std::string host;
    list found;
    bool is_explicit;
    /// Where to listen if some member is on another machine, and if not.
    list with_others;
    list alone;
  };
  const list debian{"127.0.1.1:9021"};
  const list real{"10.0.0.1:9021"};
  const list both{"127.0.1.1:9021", "10.0.0.1:9021"};
  const list local{"[::1]:9021", "127.0.0.1:9021"};
  for (auto& x : {
         row{"n1", debian, false, everywhere, debian},
         row{"n1.example.org", local, false, everywhere, local},
         row{"n1", real, false, real, real},
         // The other members know the address that is not loopback.
         row{"n1", both, false, both, both},
         // The operator has chosen the address.
         row{"n1", debian, true, debian, debian},
         row{"127.0.1.1", debian, false, debian, debian},
         row{"::1", {"[::1]:9021"}, false, {"[::1]:9021"}, {"[::1]:9021"}},
         // On every machine these names mean that machine.
         row{"localhost", local, false, local, local},
         row{"localhost.localdomain", local, false, local, local},
         row{"n1.localhost", local, false, local, local},
         row{"n1", {}, false, {}, {}},
       }) {
    CAPTURE(x.host);
    own_address own{x.host, "9021", x.found, x.is_explicit};
    CHECK(where_to_listen(own, true) == x.with_others);
    CHECK(where_to_listen(own, false) == x.alone);
    CHECK(is_name_on_loopback(own) == (x.with_others != x.alone));
  }
}

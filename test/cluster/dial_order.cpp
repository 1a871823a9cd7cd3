#include "caf/raft/cluster/name_table.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

using list = std::vector<std::string>;

constexpr auto answered = true;
constexpr auto failed = false;

dial_order found(const list& addresses) {
  dial_order result;
  result.on_found(addresses);
  return result;
}

} // namespace

TEST_CASE("untried addresses keep the order of the name server") {
  CHECK(dial_order{}.addresses().empty());
  CHECK(found({"a", "b", "c"}).addresses() == list{"a", "b", "c"});
  CHECK(found({"a", "b", "a"}).addresses() == list{"a", "b"});
}

TEST_CASE("the address that answered last is tried first") {
  auto x = found({"a", "b", "c"});
  x.on_tried("c", answered);
  CHECK(x.addresses() == list{"c", "a", "b"});
  x.on_tried("b", answered);
  CHECK(x.addresses() == list{"b", "c", "a"});
  x.on_tried("somewhere else", answered);
  CHECK(x.addresses() == list{"b", "c", "a"});
}

TEST_CASE("an address that failed is tried after all others") {
  auto x = found({"a", "b", "c"});
  x.on_tried("a", failed);
  CHECK(x.addresses() == list{"b", "c", "a"});
  x.on_tried("b", failed);
  CHECK(x.addresses() == list{"c", "a", "b"});
  // All have failed: the one that failed first is next.
  x.on_tried("c", failed);
  x.on_tried("a", failed);
  CHECK(x.addresses() == list{"b", "c", "a"});
  x.on_tried("c", answered);
  x.on_tried("b", failed);
  CHECK(x.addresses() == list{"c", "a", "b"});
  x.on_tried("somewhere else", failed);
  CHECK(x.addresses() == list{"c", "a", "b"});
}

TEST_CASE("a new look-up keeps the order of known addresses") {
  auto x = found({"a", "b", "c", "d"});
  x.on_tried("c", answered);
  x.on_tried("a", failed);
  x.on_tried("d", failed);
  CHECK(x.addresses() == list{"c", "b", "a", "d"});
  // An untried address comes before those that failed.
  x.on_found({"a", "e", "c", "d"});
  CHECK(x.addresses() == list{"c", "e", "a", "d"});
  x.on_found({"f"});
  CHECK(x.addresses() == list{"f"});
}

TEST_CASE(
  "an address gets a short time to answer at first, and the whole time later") {
  auto x = found({"a", "b", "c"});
  CHECK(x.time_to_connect(0, 2s) == 250ms);
  CHECK(x.time_to_connect(1, 2s) == 250ms);
  // The last address delays no other one.
  CHECK(x.time_to_connect(2, 2s) == 2s);
  CHECK(x.time_to_connect(0, 50ms) == 50ms);
  CHECK(found({"a"}).time_to_connect(0, 2s) == 2s);
  // A distant one may need more.
  x.on_tried("a", failed);
  x.on_tried("b", failed);
  CHECK(x.addresses() == list{"c", "a", "b"});
  CHECK(x.time_to_connect(0, 2s) == 250ms);
  CHECK(x.time_to_connect(1, 2s) == 2s);
}

#include "caf/raft/cluster/name_table.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;

namespace {

using list = std::vector<std::string>;

const failure not_found{errc::invalid_argument, "no address for 'a'"};

/// Looks up a name with this result.
void look_up(name_table& names, const std::string& name,
             const result_of<list>& result) {
  names.want(name);
  REQUIRE(names.next_lookup() == name);
  names.on_result(name, result);
}

} // namespace

TEST_CASE("a name is looked up for each request, but only once at a time") {
  name_table names;
  CHECK_FALSE(names.next_lookup());
  names.want("a:1");
  names.want("a:1");
  CHECK(names.next_lookup() == "a:1");
  names.want("a:1");
  CHECK_FALSE(names.next_lookup());
  names.on_result("a:1", list{"10.0.0.1:1"});
  CHECK_FALSE(names.next_lookup());
  names.want("a:1");
  CHECK(names.next_lookup() == "a:1");
}

TEST_CASE("look-ups run in parallel") {
  name_table names;
  names.want("dead:1");
  names.want("a:1");
  CHECK(names.next_lookup() == "dead:1");
  CHECK(names.next_lookup() == "a:1");
  names.on_result("a:1", list{"10.0.0.1:1"});
  CHECK(names.order_of("a:1").addresses() == list{"10.0.0.1:1"});
  CHECK(names.order_of("dead:1").addresses().empty());
  CHECK(names.problem_with("dead:1")
        == "no address for 'dead': its name server has not answered");
}

TEST_CASE("the number of parallel look-ups is limited") {
  name_table names;
  auto name = [](size_t i) { return "n" + std::to_string(i) + ":1"; };
  for (size_t i = 0; i <= name_table::max_lookups; ++i)
    names.want(name(i));
  for (size_t i = 0; i < name_table::max_lookups; ++i)
    CHECK(names.next_lookup() == name(i));
  CHECK_FALSE(names.next_lookup());
  names.on_result(name(7), not_found);
  CHECK(names.next_lookup() == name(name_table::max_lookups));
}

TEST_CASE("a failed look-up keeps the addresses of the last successful one") {
  name_table names;
  look_up(names, "a:1", list{"10.0.0.1:1", "10.0.0.2:1"});
  CHECK(names.problem_with("a:1").empty());
  names.on_tried("a:1", "10.0.0.2:1", true);
  look_up(names, "a:1", not_found);
  CHECK(names.order_of("a:1").addresses() == list{"10.0.0.2:1", "10.0.0.1:1"});
  CHECK(names.problem_with("a:1") == not_found.text);
  names.on_tried("a:1", "10.0.0.2:1", false);
  CHECK(names.order_of("a:1").addresses() == list{"10.0.0.1:1", "10.0.0.2:1"});
  look_up(names, "a:1", list{"10.0.0.3:1"});
  CHECK(names.order_of("a:1").addresses() == list{"10.0.0.3:1"});
  CHECK(names.problem_with("a:1").empty());
}

TEST_CASE("a joining member keeps the names of all ids below its own") {
  name_table names;
  auto name = [](uint64_t id) { return "n" + std::to_string(id) + ":1"; };
  for (uint64_t id = 1; id < max_member_id; ++id)
    look_up(names, name(id), list{"10.0.0.1:1"});
  CHECK(names.order_of(name(1)).addresses().size() == 1);
}

TEST_CASE("the names that were not requested for longest are forgotten") {
  name_table names;
  auto name = [](size_t i) { return "n" + std::to_string(i) + ":1"; };
  names.want("under way:1");
  CHECK(names.next_lookup() == "under way:1");
  for (size_t i = 0; i < name_table::max_names - 1; ++i)
    look_up(names, name(i), list{"10.0.0.1:1"});
  look_up(names, name(0), list{"10.0.0.1:1"});
  look_up(names, "new:1", list{"10.0.0.1:1"});
  CHECK(names.order_of(name(1)).addresses().empty());
  CHECK(names.order_of(name(0)).addresses().size() == 1);
  CHECK(names.order_of(name(2)).addresses().size() == 1);
  names.on_result("under way:1", list{"10.0.0.1:1"});
  CHECK(names.order_of("under way:1").addresses().size() == 1);
  // Results for a forgotten name are ignored.
  names.on_tried(name(1), "10.0.0.1:1", true);
  names.on_result(name(1), list{"10.0.0.1:1"});
  CHECK(names.order_of(name(1)).addresses().empty());
}

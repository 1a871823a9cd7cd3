#include "caf/raft/cluster/catalog_table.hpp"

#include "caf/raft/fields.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using in_catalog::add_record;
using in_catalog::own_group;
using in_catalog::record;

namespace {

using numbers = std::vector<uint64_t>;

configuration nodes(const numbers& xs) {
  std::vector<member> result;
  for (auto x : xs)
    result.push_back(
      {server_id{x}, "node-" + std::to_string(x), incarnation_t{100 + x}});
  return core::bootstrap_configuration(result);
}

std::vector<server_id> ids(const numbers& xs) {
  return {xs.begin(), xs.end()};
}

struct fixture {
  in_catalog::group_info create(const std::string& name) {
    return apply(add_record{name, nodes({1, 2, 3, 4, 5}).members, 3});
  }

  template <class Command>
  in_catalog::group_info apply(const Command& x) {
    return state.apply(++last, x);
  }

  std::vector<std::string> names(const std::string& prefix) const {
    std::vector<std::string> result;
    for (auto& x : state.query(in_catalog::list{prefix}))
      result.push_back(x.name);
    return result;
  }

  in_catalog::table state;
  index_t last;
};

} // namespace

TEST_CASE_FIXTURE(fixture,
                  "new groups go to the nodes with the fewest groups") {
  CHECK(create("a").nodes == ids({1, 2, 3}));
  auto b = create("b");
  CHECK(b.nodes == ids({1, 4, 5}));
  CHECK(create("c").nodes == ids({2, 3, 4}));
  apply(in_catalog::remove{"c"});
  apply(record{"b", b.id, nodes({1, 2, 3}), index_t{9}});
  CHECK(create("d").nodes == ids({1, 4, 5}));
  CHECK(apply(add_record{"e", nodes({2}).members, 3}).nodes == ids({2}));
}

TEST_CASE_FIXTURE(fixture, "a name keeps its group, and an id is used once") {
  auto first = create("a");
  CHECK(first.id == own_group + 1);
  CHECK(create("a").id == first.id);
  CHECK(create("a").nodes == first.nodes);
  auto gone = apply(in_catalog::remove{"a"});
  CHECK(gone.id == first.id);
  CHECK(gone.nodes.empty());
  CHECK(!apply(in_catalog::remove{"a"}).id);
  CHECK(create("a").id > first.id);
  CHECK(state.query(in_catalog::last_command{}) == last.value);
}

TEST_CASE_FIXTURE(fixture, "the catalog ignores late reports of members") {
  auto id = create("a").id;
  auto report = [&](uint64_t index, const numbers& xs) {
    return apply(record{"a", id, nodes(xs), index_t{index}}).nodes;
  };
  CHECK(report(7, {2, 3, 4}) == ids({2, 3, 4}));
  CHECK(report(5, {1, 2, 3, 4}) == ids({2, 3, 4}));
  CHECK(state.at("a").initial == nodes({1, 2, 3}));
  apply(in_catalog::remove{"a"});
  CHECK(report(8, {3, 4, 5}).empty());
  CHECK(names("").empty());
  create("a");
  CHECK(report(9, {3, 4, 5}) == ids({1, 2, 3}));
}

TEST_CASE_FIXTURE(fixture, "the catalog lists the names with a prefix") {
  for (auto* name : {"b/2", "c", "b/1", "a"})
    create(name);
  using texts = std::vector<std::string>;
  CHECK(names("") == texts{"a", "b/1", "b/2", "c"});
  CHECK(names("b") == texts{"b/1", "b/2"});
  CHECK(names("d").empty());
}

TEST_CASE_FIXTURE(fixture, "a snapshot of the catalog has all of its state") {
  create("a");
  in_catalog::table loaded;
  REQUIRE(from_fields(to_fields(state), loaded));
  state = loaded;
  CHECK(state.last == last);
  CHECK(state.at("a").initial == nodes({1, 2, 3}));
  CHECK(create("b").nodes == ids({1, 4, 5}));
}

TEST_CASE("a new group has a name, and only nodes that have joined") {
  auto all = nodes({1, 2, 3, 4});
  all.members.push_back({server_id{5}, "node-5", incarnation_t{}});
  auto any = *in_catalog::plan({"a"}, all, 3);
  CHECK(any.candidates == nodes({1, 2, 3, 4}).members);
  CHECK(any.count == 3);
  auto named = *in_catalog::plan({"a", ids({4, 2})}, all, 1);
  CHECK(named.candidates == nodes({2, 4}).members);
  CHECK(named.count == 2);
  auto code_for = [&](const in_catalog::create& x) {
    auto result = in_catalog::plan(x, all, 3);
    return result ? errc::none : result.error().code;
  };
  for (auto& wanted : {numbers{5}, {2, 6}, {2, 2}})
    CHECK(code_for({"a", ids(wanted)}) == errc::rejected);
  CHECK(code_for({""}) == errc::invalid_argument);
  CHECK(code_for({std::string(255, 'x')}) == errc::none);
  CHECK(code_for({std::string(256, 'x')}) == errc::invalid_argument);
}

TEST_CASE("the copy of a catalog applies the commands of version 2 as that "
          "version does") {
  in_catalog::table_v1 first;
  in_catalog::table_v2 old;
  old.upgrade({}, first);
  old.apply(index_t{1}, add_record{"a", nodes({1, 2, 3}).members, 3});
  auto members = nodes({1, 2, 3});
  members.voters.pop_back();
  members.members.back().promote = members.members.back().returns = true;
  old.apply(index_t{2}, record{"a", old.at("a").id, members, index_t{5}});
  in_catalog::table copy;
  REQUIRE(from_fields(to_fields(old), copy));
  in_catalog::begin_moves command{old.plans,
                                  {{"a", ids({1, 2, 3}), ids({1, 2, 4})}}};
  old.apply(index_t{3}, command);
  copy.apply(index_t{3}, command);
  CHECK(copy.details_of("a").wanted == ids({1, 2, 4}));
  CHECK(to_fields(copy.inherited()) == to_fields(old));
}

TEST_CASE("a restore ends only for the groups that were checked") {
  in_catalog::table state;
  state.apply(index_t{1}, in_catalog::begin_restore{{"a", "b", "c"}});
  state.records["a"].id = group_id{7};
  state.records["b"].id = group_id{8};
  state.apply(index_t{2},
              in_catalog::end_restore{
                .checked = {{"a", group_id{7}}, {"b", {}}, {"c", {}}}});
  CHECK(!state.awaits_restore("a"));
  CHECK(state.awaits_restore("b"));
  CHECK(state.awaits_restore("c"));
  state.records["c"].id = group_id{9};
  CHECK(!state.awaits_restore("c"));
}

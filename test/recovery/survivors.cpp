#include "caf/raft/offline/survivors.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::offline;

namespace {

using numbers = std::vector<uint64_t>;

std::vector<server_id> ids(const numbers& xs) {
  return {xs.begin(), xs.end()};
}

/// Has the members 1 to 5. The incarnation of each is its id.
configuration_ptr voters(const numbers& incoming,
                         const numbers& outgoing = {}) {
  configuration result{{}, ids(incoming), ids(outgoing)};
  for (uint64_t id = 1; id <= 5; ++id)
    result.members.push_back(
      {server_id{id}, "host:" + std::to_string(id), incarnation_t{id}});
  return std::make_shared<configuration>(result);
}

struct left {
  uint64_t id = 1;
  uint64_t index = 10;
  uint64_t term = 2;
  /// Null: those of the case.
  configuration_ptr members{};
  bool is_damaged = false;
  uint64_t incarnation = id;
  uint64_t cluster = 7;
};

struct plain_survivor : stopped_member {
  result_of<done> read_log(group_id, index_t,
                           const std::function<bool(const entry&)>&) override {
    return done{};
  }

  result_of<done>
  read_snapshot(group_id, const std::function<void(bytes_view)>&) override {
    return done{};
  }
};

survivor_list survivors_of(const configuration_ptr& members,
                           const std::vector<left>& xs) {
  survivor_list result;
  for (auto& x : xs) {
    auto& y = *result.emplace_back(std::make_unique<plain_survivor>());
    y.id = server_id{x.id};
    y.incarnation = incarnation_t{x.incarnation};
    y.cluster = cluster_id{x.cluster};
    auto& group = y.groups.emplace_back();
    group.group = group_id{1};
    group.term = term_t{x.term + 1};
    group.last = {term_t{x.term}, index_t{x.index}};
    group.members = x.members ? x.members : members;
    if (x.is_damaged)
      group.damage = {"an entry is damaged"};
  }
  return result;
}

findings compared(const configuration_ptr& members,
                  const std::vector<left>& xs) {
  return compare_survivors(survivors_of(members, xs)).value();
}

const auto five = voters({1, 2, 3, 4, 5});
const auto three = voters({1, 2, 3});

} // namespace

TEST_CASE("the survivor with the highest term knows most, then the longest") {
  auto best = [](const std::vector<left>& xs) {
    return compared(five, xs).groups.at(0).best;
  };
  CHECK(best({{1, 10, 2}, {2, 11, 2}}) == 1);
  CHECK(best({{1, 50, 2}, {2, 11, 3}}) == 1);
  CHECK(best({{1, 10, 2}, {2, 10, 2}}) == 0);
  CHECK(best({{.id = 1, .is_damaged = true}, {2}}) == 1);
  CHECK(best({{1}, {.id = 2, .index = 11, .is_damaged = true}}) == 1);
}

TEST_CASE("recovery is refused if the survivors can elect a leader, and loses "
          "nothing if the lost voters could not commit") {
  enum verdict { lives, complete, incomplete };
  struct row {
    const char* name;
    configuration_ptr members;
    std::vector<left> survivors;
    verdict expected;
  };
  auto joint = voters({1, 4, 5}, {1, 2, 3});
  std::vector<row> rows{
    {"three of five", five, {{1}, {2, 3}, {5}}, lives},
    {"two of five", five, {{1}, {2}}, incomplete},
    {"two of four", voters({1, 2, 3, 4}), {{1}, {2}}, complete},
    {"one of two", voters({1, 2}), {{2}}, complete},
    {"the only voter", voters({1}), {{1}}, lives},
    {"a learner alone", voters({1}), {{2}}, incomplete},
    {"learners do not count", three, {{1}, {4, 11}, {5}}, incomplete},
    {"a learner is ahead of a majority", three, {{1}, {2}, {4, 11}}, lives},
    {"two copies of one member", three, {{1}, {1, 9}}, incomplete},
    {"another incarnation",
     three,
     {{1}, {.id = 2, .incarnation = 9}},
     incomplete},
    {"a damaged voter",
     three,
     {{1}, {.id = 2, .is_damaged = true}},
     incomplete},
    {"both majorities", joint, {{1}, {2}, {4}}, lives},
    {"the outgoing voters are lost", joint, {{1}, {4}}, incomplete},
    {"the incoming voters are lost", joint, {{1}, {2}}, incomplete},
    {"the former voters outvote a change",
     three,
     {{1, 11, 2, joint}, {2}, {3}},
     lives},
    {"a change keeps its owner from voting for the others",
     three,
     {{1, 11, 2, joint}, {2}},
     incomplete},
  };
  for (auto& x : rows) {
    INFO(std::string{x.name});
    auto found = compared(x.members, x.survivors);
    CHECK(found.refusal.empty() == (x.expected != lives));
    if (x.expected != lives)
      CHECK(found.groups.at(0).is_complete == (x.expected == complete));
  }
}

TEST_CASE("the findings name the lost voters, the survivors' addresses and the "
          "highest numbers") {
  auto found = compared(voters({1, 2, 3, 4}), {{2, 50, 2}, {5, 11, 3}});
  CHECK(found.groups.at(0).lost == ids({1, 3, 4}));
  CHECK(found.members
        == std::vector<std::string>{"", "host:2", "", "", "host:5"});
  CHECK(found.known == entry_id{term_t{4}, index_t{50}});
}

TEST_CASE("directories of different clusters, or of none, are refused") {
  CHECK(!compare_survivors(survivors_of(five, {{1}, {.id = 2, .cluster = 8}})));
  CHECK(!compare_survivors(survivors_of(five, {{.id = 1, .cluster = 0}})));
  CHECK(compared(three, {{.id = 1, .cluster = 0}, {2}}).groups.at(0).best == 1);
}

TEST_CASE("a log without the snapshot before it is not used") {
  auto xs = survivors_of(five, {{1, 20}, {2}});
  xs[0]->groups[0].lacks_snapshot = true;
  CHECK(compare_survivors(xs)->groups.at(0).best == 1);
  xs[1]->groups[0].lacks_snapshot = true;
  CHECK(!compare_survivors(xs));
}

TEST_CASE("each group has its own best survivor, and one without a majority is "
          "enough to recover") {
  auto xs = survivors_of(three, {{1, 20}, {2}});
  for (auto& x : survivors_of(five, {{1}, {2, 20}})) {
    x->groups[0].group = group_id{2};
    xs[x->id.value - 1]->groups.push_back(x->groups[0]);
  }
  auto found = compare_survivors(xs).value();
  CHECK(found.refusal.empty());
  CHECK(found.groups.at(0).best == 0);
  CHECK(found.groups.at(1).best == 1);
}

TEST_CASE("a log that ends before its owner's admission may lack members") {
  auto newcomer = [](const configuration_ptr& members,
                     const std::vector<left>& xs) {
    auto all = survivors_of(members, xs);
    auto found = compare_survivors(all)->groups.at(0);
    auto& best = *all[found.best];
    return is_newcomer(best, found.kept) ? best.id.value : 0;
  };
  CHECK(newcomer(three, {{1}}) == 0);
  CHECK(newcomer(three, {{4}}) == 0);
  CHECK(newcomer(three, {{6}}) == 6);
  CHECK(newcomer(three, {{.id = 1, .incarnation = 9}}) == 1);
  CHECK(newcomer(three, {{.id = 1, .incarnation = 9}, {2, 11}}) == 0);
  auto later = *three;
  later.removed = ids({6});
  CHECK(newcomer(std::make_shared<configuration>(later), {{6}}) == 0);
}

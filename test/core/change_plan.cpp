#include "caf/raft/core/change_plan.hpp"
#include "caf/raft/core/membership.hpp"

#include "core/fixture.hpp"

#include <fmt/format.h>

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

wanted_member named(uint64_t id, bool voter = true) {
  return {server_id{id}, id > 0 ? make_member(id).address : "", voter};
}

/// A configuration as text: `1 2 3~ 4? 5! -6`, where ~ marks a learner, ? a
/// learner to be promoted, ! a member that leaves, and - a removed id.
std::string text_of(const configuration& conf) {
  std::string result;
  for (auto& x : conf.members) {
    auto mark = x.promote ? "?" : is_learner(conf, x.id) ? "~" : "";
    result += fmt::format("{}{}{}{}", result.empty() ? "" : " ", x.id.value,
                          mark, x.leave ? "!" : "");
  }
  for (auto x : conf.removed)
    result += fmt::format(" -{}", x.value);
  return result;
}

/// Three voters and a learner; member 9 was removed.
configuration before() {
  auto result = conf({1, 2, 3}, {}, {4});
  result.removed = ids({9});
  return result;
}

} // namespace

TEST_CASE("a change leads to these members or is refused") {
  struct row {
    const char* name;
    change wanted;
    /// The members after the change, or the error code.
    std::string result;
  };
  using kind = change_kind;
  row rows[]{
    {"a new voter begins as a learner",
     {kind::add, {named(5)}},
     "1 2 3 4~ 5? -9"},
    {"a new learner", {kind::add, {named(5, false)}}, "1 2 3 4~ 5~ -9"},
    {"a new id is above all removed ones",
     {kind::add, {{server_id{}, "new:1"}}},
     "1 2 3 4~ 10? -9"},
    {"a member that exists stays as it is",
     {kind::add, {named(2)}},
     "1 2 3 4~ -9"},
    {"a member that exists, by its address",
     {kind::add, {{server_id{}, "host2:9021"}}},
     "1 2 3 4~ -9"},
    {"a learner is added as a voter", {kind::add, {named(4)}}, "1 2 3 4? -9"},
    {"a voter is added as a learner",
     {kind::add, {named(3, false)}},
     "rejected"},
    {"a learner is added again", {kind::add, {named(4, false)}}, "1 2 3 4~ -9"},
    {"a removed id cannot be added again", {kind::add, {named(9)}}, "rejected"},
    {"an existing id with another address",
     {kind::add, {{server_id{2}, "new:1"}}},
     "rejected"},
    {"the address of another member",
     {kind::add, {{server_id{5}, "host2:9021"}}},
     "rejected"},
    {"a new member without an address",
     {kind::add, {{server_id{5}, ""}}},
     "invalid_argument"},
    {"no member to add", {kind::add, {}}, "invalid_argument"},
    {"two members to remove",
     {kind::remove, {named(1), named(2)}},
     "invalid_argument"},
    {"a voter is removed", {kind::remove, {named(2)}}, "1 3 4~ -2 -9"},
    {"a learner is removed", {kind::remove, {named(4)}}, "1 2 3 -4 -9"},
    {"a member that was removed before",
     {kind::remove, {named(9)}},
     "1 2 3 4~ -9"},
    {"a voter is removed by its address",
     {kind::remove, {{server_id{}, "host3:9021"}}},
     "1 2 4~ -3 -9"},
    {"an unknown member to remove", {kind::remove, {named(7)}}, "rejected"},
    {"an unknown address to remove",
     {kind::remove, {{server_id{}, "new:1"}}},
     "rejected"},
    {"a learner is promoted", {kind::promote, {named(4)}}, "1 2 3 4? -9"},
    {"a voter is promoted", {kind::promote, {named(1)}}, "1 2 3 4~ -9"},
    {"an unknown member to promote", {kind::promote, {named(7)}}, "rejected"},
    {"a voter is demoted", {kind::demote, {named(3)}}, "1 2 3~ 4~ -9"},
    {"a new address",
     {kind::address, {{server_id{2}, "new:1"}}},
     "1 2 3 4~ -9"},
    {"a new address that another member has",
     {kind::address, {{server_id{2}, "host3:9021"}}},
     "rejected"},
    {"a new address without an id",
     {kind::address, {{server_id{}, "new:1"}}},
     "invalid_argument"},
    {"fewer voters", {kind::set, {named(1), named(2)}}, "1 2 -3 -4 -9"},
    {"the same members",
     {kind::set, {named(1), named(2), named(3), named(4, false)}},
     "1 2 3 4~ -9"},
    {"voters leave together with the promotion of their successors",
     {kind::set, {named(1), named(5), named(6)}},
     "1 2! 3! 5? 6? -4 -9"},
    {"new members by their addresses",
     {kind::set,
      {{server_id{}, "host1:9021"},
       {server_id{}, "new:1"},
       {server_id{}, "new:2"}}},
     "1 2! 3! 10? 11? -4 -9"},
    {"only new members",
     {kind::set, {named(5), named(6)}},
     "1! 2! 3! 5? 6? -4 -9"},
    {"a voter becomes a learner",
     {kind::set, {named(1), named(2, false)}},
     "1 2~ -3 -4 -9"},
    {"no members", {kind::set, {}}, "rejected"},
    {"only learners", {kind::set, {named(1, false)}}, "rejected"},
    {"a member twice", {kind::set, {named(1), named(1)}}, "invalid_argument"},
  };
  for (auto& row : rows) {
    CAPTURE(row.name);
    auto from = before();
    auto target = target_of(from, row.wanted);
    if (!target) {
      CHECK(to_string(target.error().code) == row.result);
      CHECK_FALSE(target.error().text.empty());
      continue;
    }
    auto step = step_towards(from, *target);
    CHECK(validate(step));
    CHECK(is_joint(step) == (target->voters != from.voters));
    CHECK(text_of(is_joint(step) ? leave_joint(step) : step) == row.result);
  }
}

TEST_CASE("the last voter cannot be removed or demoted") {
  auto from = conf({1}, {}, {2});
  CHECK_FALSE(target_of(from, {change_kind::remove, {named(1)}}));
  CHECK_FALSE(target_of(from, {change_kind::demote, {named(1)}}));
}

TEST_CASE("a change of an address needs no joint configuration") {
  auto from = conf({1, 2, 3});
  auto target = target_of(from,
                          {change_kind::address, {{server_id{2}, "new:1"}}});
  REQUIRE(target);
  auto step = step_towards(from, *target);
  CHECK_FALSE(is_joint(step));
  CHECK(find_member(step, server_id{2})->address == "new:1");
}

TEST_CASE(
  "a change keeps a quorum if both sets of voters have a live majority") {
  struct row {
    configuration conf;
    std::vector<uint64_t> alive;
    bool ok;
  };
  row rows[]{
    {conf({1, 2}, {1, 2, 3}), {1, 2}, true},
    {conf({1, 3}, {1, 2, 3}), {1, 2}, false},
    {conf({1, 2, 3, 4}, {1, 2, 3}), {1, 2}, false},
    {conf({1, 2, 3}, {1, 2, 3, 4}), {1, 2, 3}, true},
    {conf({1}, {1, 2}), {1}, false},
  };
  for (auto& row : rows) {
    CAPTURE(text_of(row.conf));
    auto verdict = keeps_quorum(row.conf, [&](server_id id) {
      return std::find(row.alive.begin(), row.alive.end(), id.value)
             != row.alive.end();
    });
    CHECK(static_cast<bool>(verdict) == row.ok);
  }
}

TEST_CASE("a cluster survives the loss of any minority of its voters") {
  CHECK(losses_survived(conf({1})) == 0);
  CHECK(losses_survived(conf({1, 2})) == 0);
  CHECK(losses_survived(conf({1, 2, 3}, {}, {4, 5})) == 1);
  CHECK(losses_survived(conf({1, 2, 3, 4, 5})) == 2);
  CHECK(losses_survived(conf({1, 2, 3, 4, 5}, {1, 2, 3})) == 1);
  auto shrinks = conf({1, 2, 3}, {}, {4});
  find_member(shrinks, server_id{4})->promote = true;
  CHECK(losses_survived(shrinks) == 1);
  for (uint64_t id : {2, 3})
    find_member(shrinks, server_id{id})->leave = true;
  CHECK(losses_survived(shrinks) == 0);
}

TEST_CASE(
  "ready learners are promoted; if voters leave, all learners at once") {
  auto ready = [](std::initializer_list<uint64_t> xs) {
    return [ready = std::vector<uint64_t>(xs)](server_id id) {
      return std::find(ready.begin(), ready.end(), id.value) != ready.end();
    };
  };
  auto from = conf({1, 2, 3}, {}, {4, 5});
  from.members[3].promote = true;
  from.members[4].promote = true;
  CHECK(promoted(from, ready({})) == from);
  CHECK(text_of(promoted(from, ready({4}))) == "1 2 3 4 5?");
  CHECK(text_of(promoted(from, ready({4, 5}))) == "1 2 3 4 5");
  from.members[0].leave = true;
  CHECK(promoted(from, ready({4})) == from);
  CHECK(text_of(promoted(from, ready({4, 5}))) == "2 3 4 5");
  // Its successor was removed in the meantime.
  auto alone = conf({1, 2, 3});
  alone.members[2].leave = true;
  CHECK(promoted(alone, ready({})) == alone);
}

TEST_CASE("a voter that lost its directory becomes a learner to be promoted") {
  auto from = conf({1, 2, 3});
  auto to = demoted_for_loss(from, server_id{3});
  CHECK(text_of(to) == "1 2 3?");
  auto after = leave_joint(step_towards(from, to));
  CHECK(text_of(after) == "1 2 3?");
  // The configuration names the old incarnation until it may name the new one.
  CHECK(names(after, member_sender(3)));
}

TEST_CASE("no voter leaves for one that returns, unless the plan says so") {
  auto all = [](server_id) { return true; };
  auto third = [](server_id id) { return id == server_id{3}; };
  change plan{change_kind::set, {named(1), named(3), named(4)}};
  auto lost = demoted_for_loss(conf({1, 2, 3}), server_id{3});
  SUBCASE("the directory is lost before the plan") {
  }
  SUBCASE("the plan is repeated after the loss") {
    lost = demoted_for_loss(*target_of(conf({1, 2, 3}), plan), server_id{3});
  }
  auto planned = *target_of(lost, plan);
  CHECK(text_of(promoted(planned, third)) == "1 2! 3 4?");
  CHECK(text_of(promoted(planned, all)) == "1 3 4");
  auto given_up = *target_of(planned, {change_kind::remove, {named(4)}});
  CHECK(text_of(promoted(given_up, all)) == "1 2 3");
  auto smaller = *target_of(lost, {change_kind::set, {named(1), named(3)}});
  CHECK(text_of(smaller) == "1 2! 3?");
  CHECK(text_of(promoted(smaller, all)) == "1 3");
}

TEST_CASE("voters that were to leave stay if one of their successors goes") {
  auto from = conf({1, 2, 3}, {}, {4, 5});
  for (auto id : {3, 4})
    from.members[static_cast<size_t>(id)].promote = true;
  for (auto id : {1, 2})
    from.members[static_cast<size_t>(id)].leave = true;
  CHECK(text_of(from) == "1 2! 3! 4? 5?");
  auto after = [&](const change& x) { return text_of(*target_of(from, x)); };
  CHECK(after({change_kind::remove, {named(4)}}) == "1 2 3 5?");
  CHECK(after({change_kind::demote, {named(4)}}) == "1 2 3 4~ 5?");
  CHECK(after({change_kind::remove, {named(2)}}) == "1 3! 4? 5?");
  CHECK(after({change_kind::add, {named(6)}}) == "1 2! 3! 4? 5? 6?");
  CHECK(after({change_kind::set, {named(1), named(5)}}) == "1 2! 3! 5?");
}

TEST_CASE("the number of members and the length of addresses are limited") {
  change request{change_kind::set, {}};
  for (uint64_t i = 1; i <= max_members; ++i)
    request.members.push_back(named(i));
  CHECK(check_request(request));
  CHECK(target_of(conf({1, 2, 3}), request));
  auto full = *target_of(conf({1, 2, 3}), request);
  CHECK_FALSE(target_of(full, {change_kind::add, {named(1000)}}));
  request.members.push_back(named(max_members + 1));
  CHECK_FALSE(check_request(request));
  request = {change_kind::add, {{server_id{4}, std::string(256, 'a')}}};
  CHECK_FALSE(check_request(request));
}

TEST_CASE(
  "adding a voter that is to leave keeps it; losing its directory does not") {
  auto from = conf({1, 2, 3}, {}, {4});
  from.members[1].leave = true;
  from.members[3].promote = true;
  CHECK(text_of(from) == "1 2! 3 4?");
  auto stays = *target_of(from, {change_kind::add, {named(2)}});
  CHECK(text_of(stays) == "1 2 3 4?");
  CHECK(text_of(demoted_for_loss(from, server_id{2})) == "1 2~! 3 4?");
}

TEST_CASE(
  "a voter that lost its directory during a replacement stays a voter") {
  auto plan = *target_of(conf({1, 2, 3}),
                         {change_kind::set, {named(1), named(2), named(4)}});
  REQUIRE(text_of(plan) == "1 2 3! 4?");
  change give_up{change_kind::remove, {named(4)}};
  auto all_ready = [](server_id) { return true; };
  auto all_but_4 = [](server_id id) { return id != server_id{4}; };
  SUBCASE("it was to leave, and the plan is given up") {
    auto lost = demoted_for_loss(plan, server_id{3});
    CHECK(text_of(*target_of(lost, give_up)) == "1 2 3?");
    CHECK(text_of(*target_of(lost, {change_kind::demote, {named(4)}}))
          == "1 2 3? 4~");
  }
  SUBCASE("it was to leave, and is promoted") {
    auto lost = demoted_for_loss(plan, server_id{3});
    auto kept = *target_of(lost, {change_kind::promote, {named(3)}});
    CHECK(text_of(promoted(kept, all_ready)) == "1 2 3 4");
  }
  SUBCASE("it was to stay, and does not wait for the new member") {
    auto lost = demoted_for_loss(plan, server_id{2});
    CHECK(text_of(promoted(lost, all_but_4)) == "1 2 3! 4?");
    CHECK(text_of(promoted(lost, all_ready)) == "1 2 4");
  }
  SUBCASE("it was to stay, and does not replace the one that was to leave") {
    auto lost = demoted_for_loss(plan, server_id{2});
    CHECK(text_of(promoted(*target_of(lost, give_up), all_ready)) == "1 2 3");
  }
  SUBCASE("a later plan waits for it") {
    auto lost = demoted_for_loss(plan, server_id{2});
    auto next = *target_of(lost, {change_kind::set, {named(1), named(2)}});
    CHECK(text_of(next) == "1 2? 3!");
    CHECK(text_of(promoted(next, all_ready)) == "1 2");
  }
}

TEST_CASE("a future voter is not added again as a learner, but demoted") {
  auto added = target_of(before(), {change_kind::add, {named(5)}}).value();
  auto again = target_of(added, {change_kind::add, {named(5, false)}});
  REQUIRE_FALSE(again);
  CHECK(again.error().text
        == "member 5 was added as a voter: demote it instead");
  CHECK(text_of(target_of(added, {change_kind::demote, {named(5)}}).value())
        == "1 2 3 4~ 5~ -9");
}

#include "caf/raft/core/ledger/versions.hpp"

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::core;

namespace {

constexpr index_t here{10};

entry entry_of(entry_kind kind, bytes_view payload = {}) {
  return entry::make(here, term_t{1}, kind, payload);
}

entry entry_of(const operation& x) {
  return entry_of(entry_kind::operation, encode_operation(x));
}

member_identity identity(uint64_t id) {
  return {server_id{id}, incarnation_t{id}};
}

/// Two voters and a learner.
configuration three_members() {
  configuration result;
  for (uint64_t id = 1; id <= 3; ++id)
    result.members.push_back({server_id{id}, "", incarnation_t{id}});
  result.voters = {server_id{1}, server_id{2}};
  return result;
}

} // namespace

TEST_CASE("only the switch to the next version takes effect") {
  CHECK(takes_effect({.version = 2, .from = 1}, 1));
  CHECK_FALSE(takes_effect({.version = 2, .from = 1}, 2));
  CHECK_FALSE(takes_effect({.version = 2, .from = 1}, 3));
  CHECK_FALSE(takes_effect({.version = 3, .from = 2}, 1));
  CHECK_FALSE(takes_effect({.version = 3, .from = 1}, 1));
  // A new group begins with any version, but only once.
  CHECK(takes_effect({.version = 5, .from = 0}, 1));
  CHECK_FALSE(takes_effect({.version = 5, .from = 0}, 4));
}

TEST_CASE("a member waits at the first entry whose version it lacks") {
  struct row {
    const char* name;
    in_machine::versions own;
    entry next;
    index_t in_machine;
    uint64_t missing;
  };
  auto command = entry_of(entry_kind::command);
  auto noop = entry_of(entry_kind::noop);
  auto upgrade = entry_of({op::switch_version{.version = 2, .from = 1}});
  auto begin = entry_of({op::switch_version{.version = 2, .from = 0}});
  auto stale = entry_of({op::switch_version{.version = 3, .from = 2}});
  auto once = entry_of({op::once{}, as_bytes("command")});
  for (auto& x : std::vector<row>{
         {"a command", {1, 1}, command, {}, 0},
         {"an upgrade", {1, 2}, upgrade, {}, 0},
         {"an upgrade beyond the program", {1, 1}, upgrade, {}, 2},
         {"the same, on the machine's disk", {1, 1}, upgrade, here, 2},
         {"a void switch", {1, 1}, stale, {}, 0},
         {"an upgrade from a dropped version", {2, 2}, upgrade, {}, 1},
         {"the same, done before", {2, 2}, upgrade, here, 0},
         {"a command of a dropped version", {2, 2}, command, {}, 1},
         {"the same, in an operation", {2, 2}, once, {}, 1},
         {"the same, done before", {2, 2}, command, here, 0},
         {"a no-op of a new group", {2, 2}, noop, {}, 0},
         {"a no-op after a state of a dropped version",
          {2, 2},
          noop,
          here - 1,
          1},
         {"the beginning", {2, 2}, begin, {}, 0},
         {"a beginning below the program", {3, 3}, begin, {}, 2},
       }) {
    CAPTURE(std::string{x.name});
    CHECK(missing_version(x.own, 1, x.next, x.in_machine) == x.missing);
  }
}

TEST_CASE("a leader switches only when all voters and learners can") {
  in_machine::versions own{1, 3};
  auto members = three_members();
  announced_versions known{{identity(1), own}, {identity(2), {1, 2}}};
  auto unable = [&] {
    return unable_to_run(2, members, known, unheard::unable);
  };
  CHECK(unable() == std::vector{server_id{3}});
  CHECK_FALSE(next_switch(own, 1, members, known));
  known[{server_id{3}, incarnation_t{99}}] = own;
  CHECK_FALSE(next_switch(own, 1, members, known));
  known[identity(3)] = {1, 1};
  CHECK_FALSE(next_switch(own, 1, members, known));
  known[identity(3)] = own;
  CHECK(unable().empty());
  auto next = next_switch(own, 1, members, known);
  REQUIRE(next);
  CHECK(next->version == 2);
  CHECK(next->from == 1);
  CHECK_FALSE(next_switch(own, 2, members, known));
}

TEST_CASE("a new group begins with the oldest version of its leader, unless a "
          "member is known to lack it") {
  in_machine::versions own{4, 5};
  announced_versions known{{identity(1), own}};
  auto next = next_switch(own, 1, three_members(), known);
  REQUIRE(next);
  CHECK(next->version == 4);
  CHECK(next->from == 0);
  known[identity(2)] = {1, 3};
  CHECK_FALSE(next_switch(own, 1, three_members(), known));
}

TEST_CASE("a member that has missed the bootstrap holds up a switch only if it "
          "is heard") {
  auto members = three_members();
  members.members[2].incarnation = absent_incarnation;
  announced_versions known{{identity(1), {1, 2}}, {identity(2), {1, 2}}};
  CHECK(next_switch({1, 2}, 1, members, known));
  known[identity(3)] = {1, 1};
  CHECK_FALSE(next_switch({1, 2}, 1, members, known));
}

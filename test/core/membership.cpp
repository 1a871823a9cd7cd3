#include "caf/raft/core/membership.hpp"

#include "core/death.hpp"
#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

/// A configuration with these voters and learners, and the removed ids of
/// `from`.
configuration changed(const configuration& from,
                      std::initializer_list<uint64_t> voters,
                      std::initializer_list<uint64_t> learners = {}) {
  auto result = conf(voters, {}, learners);
  result.removed = from.removed;
  return result;
}

} // namespace

TEST_CASE("voters of both sets, learners and other ids are distinguished") {
  auto x = conf({3, 4}, {1, 2, 3}, {5});
  for (uint64_t id : {1, 2, 3, 4}) {
    CHECK(is_voter(x, server_id{id}));
    CHECK_FALSE(is_learner(x, server_id{id}));
  }
  CHECK_FALSE(is_voter(x, server_id{5}));
  CHECK(is_learner(x, server_id{5}));
  CHECK_FALSE(is_voter(x, server_id{6}));
  CHECK_FALSE(is_learner(x, server_id{6}));
  CHECK(find_member(x, server_id{5})->address == "host5:9021");
  CHECK(find_member(x, server_id{6}) == nullptr);
  CHECK(find_member(x, server_id{}) == nullptr);
  CHECK(is_joint(x));
  CHECK_FALSE(is_joint(conf({1, 2, 3}, {}, {4})));
  CHECK(others(x, server_id{3}) == ids({1, 2, 4, 5}));
  CHECK(others(x, server_id{9}) == ids({1, 2, 3, 4, 5}));
}

TEST_CASE("a configuration names one incarnation of a member") {
  auto x = conf({1, 2}, {}, {3});
  x.members[2].incarnation = incarnation_t{};
  CHECK(names(x, member_sender(1)));
  CHECK_FALSE(names(x, {server_id{1}, incarnation_t{9}}));
  CHECK_FALSE(names(x, {server_id{1}, incarnation_t{}}));
  // A learner that was never started has no incarnation to match.
  CHECK_FALSE(names(x, {server_id{3}, incarnation_t{}}));
  CHECK_FALSE(names(x, member_sender(3)));
  CHECK_FALSE(names(x, member_sender(4)));
}

TEST_CASE(
  "in the initial configuration all members are voters, in order of id") {
  auto x
    = bootstrap_configuration({make_member(3), make_member(1), make_member(2)});
  CHECK(x == conf({1, 2, 3}));
  CHECK(validate(x));
}

TEST_CASE("a change of voters goes through a joint configuration, §4.3") {
  auto from = conf({1, 2, 3});
  auto to = changed(from, {3, 4, 5});
  auto both = joint(from, to);
  CHECK(both.voters == ids({3, 4, 5}));
  CHECK(both.outgoing == ids({1, 2, 3}));
  CHECK(others(both, server_id{}) == ids({1, 2, 3, 4, 5}));
  CHECK(validate(both));
  // A leaving voter is still a member.
  CHECK_FALSE(is_removed(both, server_id{1}));
  auto after = leave_joint(both);
  CHECK(after.voters == ids({3, 4, 5}));
  CHECK(after.outgoing.empty());
  CHECK(others(after, server_id{}) == ids({3, 4, 5}));
  CHECK(after.removed == ids({1, 2}));
  CHECK(is_removed(after, server_id{1}));
  CHECK_FALSE(is_removed(after, server_id{3}));
  CHECK_FALSE(is_removed(after, server_id{9}));
  CHECK(validate(after));
  // The next change keeps the removed ids.
  auto later = leave_joint(joint(after, changed(after, {3, 4})));
  CHECK(later.removed == ids({1, 2, 5}));
}

TEST_CASE("a voter that becomes a learner stays a member") {
  auto from = conf({1, 2, 3}, {}, {4});
  auto after = leave_joint(joint(from, changed(from, {1, 2}, {3, 4})));
  CHECK(after == conf({1, 2}, {}, {3, 4}));
}

TEST_CASE("a learner that is left out is removed") {
  auto from = conf({1, 2}, {}, {3, 4});
  auto after = leave_joint(joint(from, changed(from, {1, 2, 3})));
  CHECK(after.members.size() == 3);
  CHECK(after.voters == ids({1, 2, 3}));
  CHECK(after.removed == ids({4}));
}

TEST_CASE("a new incarnation of an outgoing voter does not vote in its place") {
  // Member 3 lost its directory and returns as a learner.
  auto from = conf({1, 2, 3});
  auto to = changed(from, {1, 2}, {3});
  to.members[2].incarnation = incarnation_t{999};
  to.members[2].address = "elsewhere:1";
  auto both = joint(from, to);
  CHECK(is_voter(both, server_id{3}));
  CHECK(names(both, member_sender(3)));
  CHECK_FALSE(names(both, {server_id{3}, incarnation_t{999}}));
  // The new address applies to both incarnations.
  CHECK(find_member(both, server_id{3})->address == "elsewhere:1");
}

TEST_CASE(
  "a joint configuration cannot be joined again, nor a simple one left") {
  auto x = conf({3, 4}, {1, 2});
  CHECK(dies([&] { joint(x, conf({3})); }));
  CHECK(dies([&] { joint(conf({3}), x); }));
  CHECK(dies([&] { leave_joint(conf({1, 2})); }));
}

TEST_CASE("validate refuses configurations that break an invariant") {
  struct row {
    std::string name;
    bool valid;
    void (*spoil)(configuration&);
  };
  row rows[]{
    {"unchanged", true, [](configuration&) {}},
    {"ids out of order", false,
     [](configuration& x) { std::swap(x.members[0], x.members[1]); }},
    {"an id twice", false,
     [](configuration& x) { x.members[1].id = x.members[0].id; }},
    {"an id of zero", false,
     [](configuration& x) { x.members[0].id = server_id{}; }},
    {"no voter", false, [](configuration& x) { x.voters.clear(); }},
    {"voters out of order", false,
     [](configuration& x) { std::swap(x.voters[0], x.voters[1]); }},
    {"a voter twice", false,
     [](configuration& x) { x.voters[1] = x.voters[0]; }},
    {"a voter that is no member", false,
     [](configuration& x) { x.voters.push_back(server_id{9}); }},
    {"a voter that was never started", false,
     [](configuration& x) { x.members[0].incarnation = incarnation_t{}; }},
    {"a learner that was never started", true,
     [](configuration& x) { x.members[3].incarnation = incarnation_t{}; }},
    {"an outgoing voter that is no member", false,
     [](configuration& x) { x.outgoing = ids({9}); }},
    {"outgoing voters out of order", false,
     [](configuration& x) {
       x.outgoing = ids({2, 1});
     }},
    {"a voter with a removed id", false,
     [](configuration& x) { x.removed = ids({2}); }},
    {"a learner with a removed id", false,
     [](configuration& x) { x.removed = ids({4}); }},
    {"a removed id that is no member", true,
     [](configuration& x) { x.removed = ids({9}); }},
    {"removed ids out of order", false,
     [](configuration& x) {
       x.removed = ids({9, 8});
     }},
    {"an outgoing voter that is about to leave", true,
     [](configuration& x) {
       x.outgoing = ids({1, 2, 4});
       x.removed = ids({4});
     }},
    {"an incoming voter that is about to leave", false,
     [](configuration& x) {
       x.outgoing = ids({1, 2, 4});
       x.removed = ids({1});
     }},
  };
  for (auto& row : rows) {
    CAPTURE(row.name);
    auto x = conf({1, 2, 3}, {}, {4});
    row.spoil(x);
    auto verdict = validate(x);
    CHECK(static_cast<bool>(verdict) == row.valid);
    if (!verdict) {
      CHECK(verdict.error().code == errc::invalid_argument);
      CHECK_FALSE(verdict.error().text.empty());
    }
  }
}

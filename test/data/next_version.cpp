#include "caf/raft/next_version.hpp"

#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/outbox.hpp"
#include "caf/raft/timers.hpp"
#include "caf/raft/typed_machine.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;

namespace {

struct add {
  int64_t amount = 0;
};

struct reset {};

struct count_resets {};

struct first {
  using commands = list<add>;
  using queries = list<>;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, add x) {
    return sum += x.amount;
  }

  int64_t sum = 0;
};

struct second : in_machine::next_version<first, list<reset>> {
  using first::apply;

  int64_t apply(index_t, reset) {
    return std::exchange(sum, 0);
  }
};

struct third : in_machine::next_version<second, list<>, list<count_resets>> {
  using second::apply;

  int64_t apply(index_t index, reset x) {
    ++resets;
    return second::apply(index, x);
  }

  int64_t query(count_resets) const {
    return resets;
  }

  template <class Archive>
  friend void fields(Archive& ar, third& x) {
    ar(x.inherited(), x.resets);
  }

  int64_t resets = 0;
};

} // namespace

TEST_CASE(
  "a next version has the requests and the state of the one before it") {
  using machine = typed_machine<third>;
  machine it;
  CHECK(machine::runnable().oldest == 1);
  CHECK(machine::runnable().of_command(machine::encode_command(reset{})) == 2);
  CHECK(machine::runnable().of_query(machine::encode_query(count_resets{}))
        == 3);
  CHECK(detail::type_conflict(it.describe_types(),
                              typed_machine<second>{}.describe_types(),
                              detail::types_of::stored_data)
        == "");
  it.apply(index_t{1}, machine::encode_command(add{5}));
  for (uint64_t version : {2, 3}) {
    entry_info entry;
    entry.version = version;
    it.upgrade_state(entry);
    it.enter_version(version);
  }
  CHECK(it.machine().sum == 5);
  it.apply(index_t{4}, machine::encode_command(reset{}));
  it.apply(index_t{5}, machine::encode_command(add{2}));
  third loaded;
  REQUIRE(from_fields(to_fields(it.machine()), loaded));
  CHECK(loaded.sum == 2);
  CHECK(loaded.resets == 1);
}

namespace {

struct add_with_bonus {
  int64_t amount = 0;
  int64_t bonus = 5;
};

struct with_bonus {
  using version = in_machine::version<2, first>;
  using commands = list<add_with_bonus>;
  using queries = list<>;
  static constexpr bool snapshots = true;

  void upgrade(const entry_info&, first&) {
    // nop
  }

  int64_t apply(index_t, const add_with_bonus& x) {
    return sum += x.amount + x.bonus;
  }

  int64_t sum = 0;
};

} // namespace

TEST_CASE("a command needs the new version if it sets a new field") {
  using program = typed_machine<with_bonus>;
  auto needed = program::runnable().of_command;
  CHECK(needed(typed_machine<first>::encode_command(add{1})) == 1);
  CHECK(needed(program::encode_command(add_with_bonus{1})) == 1);
  CHECK(needed(program::encode_command(add_with_bonus{1, 0})) == 2);
}

TEST_CASE("a number in the answer of a later version is never cut off") {
  auto received = [](int64_t sent) {
    in_machine::answered<add, std::vector<int64_t>> wide{};
    wide.answer = std::vector{sent};
    in_machine::answered<add, std::vector<int32_t>> narrow{};
    REQUIRE(codec<decltype(narrow)>::decode(codec<decltype(wide)>::encode(wide),
                                            narrow));
    return narrow.answer;
  };
  CHECK(received(-7) == std::vector<int32_t>{-7});
  CHECK_FALSE(received(5'000'000'000));
  CHECK_FALSE(received(-5'000'000'000));
}

namespace {

struct reminder_v1 {
  using commands = list<add>;
  using queries = list<>;
  static constexpr bool snapshots = true;

  bool apply(const entry_info& entry, add x) {
    timers.at(entry.time, x);
    return true;
  }

  in_machine::timers<reminder_v1> timers;
};

struct reminder : in_machine::next_version<reminder_v1, list<reset>> {
  using reminder_v1::apply;

  bool apply(const entry_info& entry, reset x) {
    timers.at<reminder>(entry.time, x);
    return true;
  }
};

} // namespace

TEST_CASE("inherited and new commands share the timers of a next version") {
  using machine = typed_machine<reminder>;
  machine it;
  entry_info entry;
  it.apply_entry(entry, machine::encode_command(add{}));
  entry.version = 2;
  it.upgrade_state(entry);
  it.enter_version(2);
  it.apply_entry(entry, machine::encode_command(add{}));
  it.apply_entry(entry, machine::encode_command(reset{}));
  CHECK(it.table_of_timers()->size() == 3);
}

TEST_CASE("a program may have two drafts of a next version") {
  struct with_reset : in_machine::next_version<first, list<reset>> {};
  struct with_query
    : in_machine::next_version<first, list<>, list<count_resets>> {};
  with_reset one;
  with_query other;
  one.sum = 5;
  REQUIRE(from_fields(to_fields(one), other));
  CHECK(other.sum == 5);
}

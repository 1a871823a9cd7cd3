// Queries that are not const.

#include "caf/raft/typed_machine.hpp"

#include <doctest/doctest.h>

#include <map>
#include <stdexcept>
#include <string>

using namespace caf::raft;

namespace {

struct put {
  std::string key;
};

/// Inserts the key if it is missing, and throws afterwards if it is empty.
struct get {
  std::string key;
};

struct size {};

struct table {
  using commands = list<put>;
  using queries = list<get, size>;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, const put& x) {
    return ++counts[x.key];
  }

  int64_t query(const get& x) {
    auto result = counts[x.key];
    if (x.key.empty())
      throw std::invalid_argument("no key");
    return result;
  }

  size_t query(const size&) const {
    return counts.size();
  }

  std::map<std::string, int64_t> counts;
};

struct saved_table : table {
  bytes save() const {
    ++saves;
    return to_fields(counts);
  }

  void load(bytes_view from) {
    counts.clear();
    from_fields(from, counts);
  }

  mutable size_t saves = 0;
};

struct overloaded_table : table {
  using table::query;

  int64_t query(const get&) const {
    return -1;
  }
};

template <class Machine>
struct guarded {
  guarded() {
    it.guard_queries(
      logger{[this](log_level, std::string_view) { ++reports; }, {}});
  }

  template <class Query>
  int64_t ask(const Query& x) {
    int64_t result = 0;
    auto answer = it.query(it.encode_query(x));
    REQUIRE(from_fields(answer, result));
    return result;
  }

  void write(const std::string& key) {
    it.apply(index_t{1}, it.encode_command(put{key}));
  }

  typed_machine<Machine> it;
  int reports = 0;
};

} // namespace

TEST_CASE_TEMPLATE("what a query changes is undone, and reported once", Machine,
                   table, saved_table) {
  guarded<Machine> x;
  x.write("a");
  CHECK(x.ask(get{"a"}) == 1);
  CHECK(x.reports == 0);
  CHECK(x.ask(get{"b"}) == 0);
  CHECK_THROWS_AS(x.ask(get{}), std::invalid_argument);
  CHECK(x.ask(size{}) == 1);
  CHECK(x.reports == 1);
}

TEST_CASE("of two functions for a query, the const one is used") {
  static_assert(!detail::fit<table>::all_constant);
  static_assert(detail::fit<overloaded_table>::all_constant);
  CHECK(guarded<overloaded_table>{}.ask(get{"a"}) == -1);
}

TEST_CASE("a const query is not checked") {
  guarded<saved_table> x;
  x.ask(size{});
  CHECK(x.it.machine().saves == 0);
}

TEST_CASE("few queries of a large state are checked, until one changes it") {
  guarded<saved_table> x;
  x.write(std::string(1 << 20, 'x'));
  x.write("a");
  auto is_caught = false;
  SUBCASE("none does") {
    // nop
  }
  SUBCASE("one does") {
    x.ask(get{"b"});
    is_caught = true;
  }
  for (auto i = 0; i < 40; ++i)
    x.ask(get{"a"});
  CHECK((x.it.machine().saves >= 80) == is_caught);
}

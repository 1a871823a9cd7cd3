#include "caf/raft/error.hpp"

#include "caf/raft/fields.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

using namespace caf::raft;

TEST_CASE("every error code has its own name") {
  std::set<std::string_view> names;
  auto last = static_cast<int>(errc::machine_failed);
  for (int i = 0; i <= last; ++i)
    names.insert(to_string(static_cast<errc>(i)));
  CHECK(names.size() == static_cast<size_t>(last) + 1);
  CHECK(names.count("unknown") == 0);
  CHECK(to_string(errc::no_leader) == "no_leader");
  CHECK(to_string(static_cast<errc>(last + 1)) == "unknown");
}

TEST_CASE("a result holds a value") {
  result_of<std::string> x{"abc"};
  REQUIRE(x);
  CHECK(*x == "abc");
  CHECK(x->size() == 3);
  *x += "d";
  CHECK(*std::as_const(x) == "abcd");
}

TEST_CASE("a result without a value holds the error") {
  result_of<std::string> x{failure{errc::no_space, "the disk is full"}};
  REQUIRE_FALSE(x);
  CHECK(x.error() == failure{errc::no_space, "the disk is full"});
}

TEST_CASE("using the missing value of a result throws the text of its error") {
  result_of<std::string> x{failure{errc::no_space, "the disk is full"}};
  CHECK_THROWS_WITH_AS(static_cast<void>(*x), "the disk is full",
                       std::runtime_error);
  CHECK_THROWS_WITH_AS(static_cast<void>(std::as_const(x)->size()),
                       "the disk is full", std::runtime_error);
  x = failure{errc::no_leader, ""};
  CHECK_THROWS_WITH_AS(static_cast<void>(*x), "no_leader", std::runtime_error);
}

TEST_CASE("a value that cannot be copied can be moved out of a result") {
  result_of<std::unique_ptr<int>> x{std::make_unique<int>(5)};
  auto taken = std::move(*x);
  CHECK(*taken == 5);
  auto taken_at_once = result_of{std::make_unique<int>(6)}.value();
  CHECK(*taken_at_once == 6);
  // Clang would warn if this moved a temporary.
  auto moved = std::move(*result_of{std::make_unique<int>(7)});
  CHECK(*moved == 7);
}

TEST_CASE("what is taken from a temporary result outlives it") {
  using result = result_of<std::vector<int>>;
  static_assert(!std::is_reference_v<decltype(*std::declval<result>())>);
  static_assert(!std::is_reference_v<decltype(std::declval<result>().value())>);
  static_assert(!std::is_reference_v<decltype(std::declval<result>().error())>);
  auto sum = 0;
  for (auto& x : *result{std::vector{1, 2, 3}})
    sum += x;
  CHECK(sum == 6);
  const auto& text = result{failure{errc::rejected, "not now"}}.error().text;
  CHECK(text == "not now");
}

TEST_CASE("a failure is bound by its released members, and stored with all") {
  failure x{errc::outcome_unknown, "late", {as_client::session_id{7}, 2}};
  auto& [code, text] = x;
  CHECK(code == errc::outcome_unknown);
  CHECK(&text == &x.text);
  failure copy;
  REQUIRE(from_fields(to_fields(x), copy));
  CHECK(copy == x);
}

// Compiled alone: it specializes a template.

#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/outbox.hpp"
#include "caf/raft/typed_machine.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <cstdlib>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <variant>
#include <vector>

using namespace caf::raft;
using detail::types_of;

namespace {

struct total {};

struct own_notice {
  using is_notice = void;

  int64_t id = 0;
};

template <class Commands, class State = int64_t, class Answer = int64_t>
struct counter {
  using commands = Commands;
  using queries = list<total>;
  static constexpr bool snapshots = true;

  template <class T>
  bool apply(index_t, const T&) {
    return true;
  }

  Answer query(const total&) const {
    return {};
  }

  State sum{};
};

template <class Machine>
std::string types_in() {
  return typed_machine<Machine>{}.describe_types();
}

/// Without the state, which saves compiling a whole machine for each list.
template <class... Commands>
std::string with() {
  return typed_machine<counter<list<Commands...>>>::describe_requests();
}

/// The first sentence of the conflict between an earlier and a later version.
std::string conflict(const std::string& earlier, const std::string& later,
                     types_of source = types_of::stored_data) {
  auto result = detail::type_conflict(later, earlier, source);
  return result.substr(0, result.find(". "));
}

struct add {
  int64_t amount = 0;
  int64_t limit = 0;
};

struct subtract {
  int64_t amount = 0;
  int64_t limit = 0;
};

struct longer {
  int64_t amount = 0;
  int64_t limit = 0;
  std::string who;
};

struct swapped {
  int64_t limit = 0;
  int64_t amount = 0;
};

struct inserted {
  int64_t amount = 0;
  int64_t factor = 0;
  int64_t limit = 0;
};

struct renamed {
  int32_t by = 0;
  index_t most;
};

template <class T>
struct box {
  T content{};
};

template <class Before, class After>
std::string change() {
  return conflict(with<box<Before>>(), with<box<After>>());
}

struct tree {
  std::vector<tree> children;
};

class account {
  template <class Archive>
  friend void fields(Archive& ar, account& x) {
    ar(x.owner_, x.balance_);
  }

  std::string owner_;
  double balance_ = 0;
};

/// Lists its elements itself.
struct counted {
  std::vector<int64_t> xs;
};

template <class Archive>
void fields(Archive& ar, counted& x) {
  uint64_t count = 1'000'000'000'000;
  ar(count);
  x.xs.resize(count);
}

/// Relies on values that were read.
struct checked {
  int64_t amount = 0;
};

template <class Archive>
void fields(Archive& ar, checked& x) {
  ar(x.amount);
  if (x.amount == 0)
    std::abort();
}

struct encoded {
  void* content = nullptr;
};

struct look {};

struct cell {
  using commands = list<subtract>;
  using queries = list<look>;

  bool apply(index_t, const subtract&) {
    return true;
  }

  int64_t query(const look&) const {
    return 0;
  }
};

} // namespace

template <>
struct caf::raft::codec<encoded> {
  static bytes encode(const encoded&) {
    return {};
  }

  static bool decode(bytes_view, encoded&) {
    return true;
  }
};

namespace {

/// Its codec ignores further bytes, and takes missing ones for zeros.
template <size_t Size>
struct lenient {
  bytes content;
};

struct only_read {};

} // namespace

template <size_t Size>
struct caf::raft::codec<lenient<Size>> {
  static bytes encode(const lenient<Size>& x) {
    return x.content;
  }

  static bool decode(bytes_view from, lenient<Size>& to) {
    to.content.assign(from.begin(), from.end());
    to.content.resize(Size);
    return true;
  }
};

template <>
struct caf::raft::codec<only_read> {
  static bool decode(bytes_view from, only_read&) {
    return from.size() == 1;
  }
};

TEST_CASE("the codec of an older type needs no encoder") {
  auto fits = caf::raft::detail::fits_into<only_read, lenient<2>>;
  CHECK(fits(bytes(1)));
  CHECK(!fits(bytes(2)));
}

TEST_CASE("a new field is noticed in a type with its own codec") {
  auto fits = caf::raft::detail::fits_into<lenient<1>, lenient<2>>;
  CHECK(fits(bytes{std::byte{1}}));
  CHECK(fits(bytes{std::byte{1}, std::byte{0}}));
  CHECK(!fits(bytes{std::byte{1}, std::byte{2}}));
}

TEST_CASE("the description of a machine does not change") {
  using state = std::map<std::string, std::optional<std::chrono::seconds>>;
  using command = box<std::variant<std::monostate, add, bool>>;
  auto text
    = types_in<counter<list<command, tree, account, encoded>, state, float>>();
  CHECK(text
        == "machine counter\n"
           " commands\n"
           "  struct box\n"
           "   variant content\n"
           "    nothing monostate\n"
           "    struct add\n"
           "     integer amount\n"
           "     integer limit\n"
           "    bool\n"
           "  struct tree\n"
           "   list children\n"
           "    any\n"
           "  struct account\n"
           "   string\n"
           "   double\n"
           "  any encoded\n"
           " state\n"
           "  struct\n"
           "   list sum\n"
           "    struct\n"
           "     string\n"
           "     optional\n"
           "      integer\n"
           "       1s_by_1\n"
           " queries\n"
           "  struct total\n"
           " results\n"
           "  bool box\n"
           "  bool tree\n"
           "  bool account\n"
           "  bool encoded\n"
           " answers\n"
           "  float total\n");
  CHECK(to_string(detail::parse_versions(text).at(1)) == text);
}

TEST_CASE("a `fields` runs only until it calls its archive") {
  CHECK(change<counted, double>().empty());
  CHECK(change<checked, box<int>>().empty());
  CHECK_FALSE(change<checked, box<double>>().empty());
}

TEST_CASE("what the manual allows is no conflict") {
  using namespace std::chrono;
  CHECK(conflict(with<add>(), with<add>()).empty());
  CHECK(conflict(with<add>(), with<add, subtract>()).empty());
  CHECK(conflict(with<add>(), with<longer>()).empty());
  CHECK(conflict(with<add>(), with<renamed>()).empty());
  CHECK(conflict(with<box<int>>(), with<box<int>, box<add>>()).empty());
  CHECK(
    conflict(with<box<int>, box<add>>(), with<checked, box<add>>()).empty());
  CHECK(change<std::vector<add>, std::vector<longer>>().empty());
  CHECK(change<std::variant<add>, std::variant<add, bool>>().empty());
  CHECK(change<std::array<int, 2>, std::array<int, 3>>().empty());
  CHECK(change<std::map<int, int>, std::vector<add>>().empty());
  CHECK(change<std::pair<int, int>, add>().empty());
  CHECK(change<int64_t, milliseconds>().empty());
}

TEST_CASE("a conflict says which type has changed") {
  using namespace std::chrono;
  CHECK(change<int64_t, double>()
        == "field 1 (`content`) of command 1 (`box`) is `integer` there, but "
           "`double` in this program");
  CHECK(conflict(types_in<counter<list<add>, std::vector<float>>>(),
                 types_in<counter<list<add>, std::vector<double>>>())
        == "each element of field 1 (`sum`) of the state is `float` there, but "
           "`double` in this program");
  CHECK(change<seconds, milliseconds>().starts_with("the unit of field 1"));
  CHECK_FALSE(change<int64_t, std::optional<int64_t>>().empty());
  CHECK_FALSE(change<int64_t, box<int64_t>>().empty());
  CHECK_FALSE(change<bool, uint8_t>().empty());
  CHECK_FALSE(change<std::string, std::vector<char>>().empty());
  CHECK_FALSE(change<account, add>().empty());
}

TEST_CASE("a new order is a conflict, also among equal types") {
  CHECK(conflict(with<add>(), with<subtract, add>())
        == "the order differs: this program has `subtract` in place of command "
           "1 (`add`)");
  CHECK_FALSE(conflict(with<add, subtract>(), with<subtract>()).empty());
  CHECK_FALSE(
    conflict(with<box<add>, box<subtract>>(), with<box<subtract>, box<add>>())
      .empty());
  CHECK_FALSE(
    change<std::pair<add, subtract>, std::pair<subtract, add>>().empty());
  CHECK_FALSE(change<add, swapped>().empty());
  CHECK_FALSE(change<add, inserted>().empty());
  CHECK_FALSE(
    change<std::variant<add, subtract>, std::variant<subtract, add>>().empty());
}

TEST_CASE("notices keep their places, and the types of their messages") {
  using in_machine::answered;
  using in_machine::undelivered;
  CHECK(with<own_notice>().find("integer id") != std::string::npos);
  auto before = with<add, undelivered<add>, answered<add, box<bool>>>();
  CHECK(
    conflict(before, with<add, undelivered<add>, answered<add, box<bool>>,
                          undelivered<subtract>, answered<subtract, bool>>())
    == "");
  CHECK(conflict(before, with<add, undelivered<subtract>,
                              answered<add, box<bool>>, undelivered<add>>())
          .starts_with("the order differs"));
  CHECK(
    conflict(before, with<add, undelivered<add>, answered<subtract, box<bool>>,
                          answered<add, box<bool>>>())
      .starts_with("the order differs"));
  CHECK(conflict(before,
                 with<add, undelivered<account>, answered<add, box<bool>>>())
        != "");
}

TEST_CASE("another machine is a conflict, also with equal types") {
  CHECK(conflict(with<add>(), types_in<cell>())
        == "the state machine is `counter` there, but `cell` in this program");
}

TEST_CASE("a stored field must not be missing, but members may lack new ones") {
  CHECK(conflict(with<longer>(), with<add>())
        == "this program lacks field 3 (`who`) of command 1 (`longer`)");
  for (auto source : {types_of::member, types_of::published_group})
    CHECK(conflict(with<longer>(), with<add>(), source).empty());
}

TEST_CASE("answers concern only clients, and the state everybody else") {
  auto usual = types_in<counter<list<add>>>();
  auto other_state = types_in<counter<list<add>, double>>();
  auto other_answer = types_in<counter<list<add>, int64_t, double>>();
  for (auto source :
       {types_of::stored_data, types_of::member, types_of::published_group}) {
    auto is_client = source == types_of::published_group;
    CHECK(conflict(usual, other_state, source).empty() == is_client);
    CHECK(conflict(usual, other_answer, source).empty() != is_client);
  }
}

TEST_CASE("a command that was dropped keeps its place") {
  CHECK(conflict(with<add, subtract>(), with<add>()).empty());
  auto stored = detail::merge_types(with<add, subtract>(), with<add>());
  CHECK(conflict(stored, with<add, subtract>()).empty());
  CHECK_FALSE(conflict(stored, with<add, box<double>>()).empty());
}

TEST_CASE("texts that are no description are not parsed") {
  std::string deep = "machine m\n";
  for (size_t i = 1; i < 1000; ++i)
    deep += std::string(i, ' ') + "list\n";
  for (std::string text :
       {"", "\n", "machine m", "list m\n", "machine m\n  state\n",
        "machine m\nmachine n\n", "machine m\nversion 2\n", "machine \x1b[0m\n",
        deep.c_str()}) {
    CHECK(detail::parse_versions(text).empty());
    CHECK(conflict(text, with<add>()).empty());
  }
}

#include "caf/raft/typed_machine.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <memory>
#include <numeric>
#include <stdexcept>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace std::string_literals;

namespace {

struct add {
  int64_t amount = 0;
};

struct total {};

template <class Archive>
void fields(Archive& ar, add& x) {
  ar(x.amount);
}

template <class Archive>
void fields(Archive&, total&) {
}

/// A machine without snapshots.
class counter {
public:
  using commands = list<add>;
  using queries = list<total>;

  int64_t apply(index_t, const add& x) {
    return sum_ += x.amount;
  }

  int64_t query(const total&) {
    return sum_;
  }

protected:
  int64_t sum_ = 0;
};

class saved_counter : public counter {
public:
  bytes save() const {
    return codec<int64_t>::encode(sum_);
  }

  void load(bytes_view from) {
    int64_t sum = 0;
    if (from.size() != 8 || !codec<int64_t>::decode(from, sum))
      throw std::invalid_argument("no counter");
    sum_ = sum;
  }
};

class listed_counter : public counter {
public:
  template <class Archive>
  friend void fields(Archive& ar, listed_counter& x) {
    ar(x.sum_);
  }
};

/// A machine whose members are its state.
struct plain_counter {
  using commands = list<add>;
  using queries = list<total>;
  static constexpr bool snapshots = true;

  int64_t apply(index_t, const add& x) {
    return sum += x.amount;
  }

  int64_t query(const total&) {
    return sum;
  }

  int64_t sum = 0;
};

/// A machine with an argument that is not part of its state.
class limited_counter {
public:
  using commands = list<add>;
  using queries = list<total>;

  explicit limited_counter(int64_t limit) : limit_(limit) {
    // nop
  }

  int64_t apply(index_t, const add& x) {
    return sum_ = std::min(limit_, sum_ + x.amount);
  }

  int64_t query(const total&) {
    return sum_;
  }

  template <class Archive>
  friend void fields(Archive& ar, limited_counter& x) {
    ar(x.sum_);
  }

private:
  int64_t limit_;
  int64_t sum_ = 0;
};

/// A machine that saves its state in parts and has its own disk.
class viewed_counter : public counter {
public:
  std::unique_ptr<state_view> view() {
    return std::make_unique<whole_view>(codec<int64_t>::encode(sum_), 1);
  }

  std::unique_ptr<state_loader> loader() {
    return std::make_unique<whole_loader>(
      [this](bytes_view from) { codec<int64_t>::decode(from, sum_); });
  }

  index_t applied_index() const {
    return index_t{7};
  }
};

struct task {
  std::string name;
  int64_t priority = 1;
};

template <class Archive>
void fields(Archive& ar, task& x) {
  ar(x.name, x.priority);
}

/// A machine whose state has nested types.
class todo_list {
public:
  using commands = list<task>;
  using queries = list<total>;

  bool apply(index_t, const task& x) {
    tasks_.push_back(x);
    last_ = x;
    return true;
  }

  int64_t query(const total&) {
    return static_cast<int64_t>(tasks_.size()) * 100 + last_.priority;
  }

  template <class Archive>
  friend void fields(Archive& ar, todo_list& x) {
    ar(x.tasks_, x.last_);
  }

private:
  std::vector<task> tasks_;
  task last_;
};

/// The tasks "buy milk" (3) and "sleep" (1) as the first release wrote them.
const auto first_release = "\2\0\0\0\0\0\0\0"
                           "\10\0\0\0\0\0\0\0buy milk\3\0\0\0\0\0\0\0"
                           "\5\0\0\0\0\0\0\0sleep\1\0\0\0\0\0\0\0"
                           "\5\0\0\0\0\0\0\0sleep\1\0\0\0\0\0\0\0"s;

template <class Machine>
int64_t total_of(typed_machine<Machine>& x) {
  int64_t result = 0;
  codec<int64_t>::decode(x.query(typed_machine<Machine>::encode_query(total{})),
                         result);
  return result;
}

template <class Machine>
void add_to(typed_machine<Machine>& x, int64_t amount) {
  x.apply(index_t{1}, typed_machine<Machine>::encode_command(add{amount}));
}

bytes rest_of(state_view& from) {
  bytes result;
  while (from.read(result, 3)) {
    // nop
  }
  return result;
}

} // namespace

TEST_CASE_TEMPLATE("a typed machine can be saved and loaded", Machine,
                   saved_counter, listed_counter, plain_counter,
                   viewed_counter) {
  typed_machine<Machine> from;
  add_to(from, 300);
  auto view = from.view();
  REQUIRE(view);
  add_to(from, 5);
  auto all = rest_of(*view);
  typed_machine<Machine> to;
  add_to(to, 1);
  auto loader = to.loader();
  REQUIRE(loader);
  loader->write(bytes_view{all}.first(2));
  loader->write(bytes_view{all}.subspan(2));
  CHECK(total_of(to) == 1);
  loader->finish();
  CHECK(total_of(to) == 300);
  add_to(to, 5);
  CHECK(total_of(to) == total_of(from));
}

TEST_CASE_TEMPLATE("loading an invalid snapshot throws and keeps the state",
                   Machine, saved_counter, listed_counter, plain_counter) {
  typed_machine<Machine> x;
  add_to(x, 7);
  for (size_t size : {7, 9}) {
    auto loader = x.loader();
    loader->write(bytes(size));
    CHECK_THROWS_AS(loader->finish(), std::invalid_argument);
    CHECK(total_of(x) == 7);
  }
}

TEST_CASE("loading a snapshot keeps the arguments of the constructor") {
  typed_machine<limited_counter> from{[] { return limited_counter{10}; }};
  add_to(from, 20);
  CHECK(total_of(from) == 10);
  typed_machine<limited_counter> to{[] { return limited_counter{15}; }};
  auto loader = to.loader();
  loader->write(rest_of(*from.view()));
  loader->finish();
  CHECK(total_of(to) == 10);
  add_to(to, 20);
  CHECK(total_of(to) == 15);
}

TEST_CASE("a state begins with the bytes that the first release wrote") {
  typed_machine<todo_list> from;
  for (auto& x : {task{"buy milk", 3}, task{"sleep", 1}})
    from.apply(index_t{1}, typed_machine<todo_list>::encode_command(x));
  auto view = from.view();
  auto all = rest_of(*view);
  // The bounds of nested types follow.
  REQUIRE(all.size() > first_release.size());
  all.resize(first_release.size());
  CHECK(all == to_bytes(first_release));
}

TEST_CASE("a state with nested types of the first release can be read") {
  typed_machine<todo_list> x;
  auto loader = x.loader();
  loader->write(to_bytes(first_release));
  loader->finish();
  CHECK(total_of(x) == 201);
}

namespace {

template <class T, size_t Size>
struct row {
  std::array<T, Size> cells; // NOLINT: without an initializer on purpose.
};

template <class T, size_t CommandSize = 1, size_t StateSize = CommandSize>
struct sheet {
  using commands = list<row<T, CommandSize>>;
  using queries = list<total>;
  static constexpr bool snapshots = true;

  bool apply(index_t, const row<T, CommandSize>& x) {
    std::ranges::copy(x.cells, cells.begin());
    return true;
  }

  int64_t query(total) const {
    return std::accumulate(cells.begin(), cells.end(), int64_t{0});
  }

  std::array<T, StateSize> cells{};
};

template <class Machine>
int64_t sum_in(Machine& x) {
  int64_t result = -1;
  from_fields(x.query(Machine::encode_query(total{})), result);
  return result;
}

void copy_state(state_machine& from, state_machine& to) {
  bytes all;
  for (auto view = from.view(); view->read(all, 1 << 20);)
    continue;
  auto loader = to.loader();
  loader->write(all);
  loader->finish();
}

} // namespace

TEST_CASE("a snapshot is refused if one of its numbers would be cut off") {
  typed_machine<sheet<int64_t>> wide;
  typed_machine<sheet<int32_t>> narrow;
  wide.apply(index_t{1}, wide.encode_command(row<int64_t, 1>{-5}));
  copy_state(wide, narrow);
  wide.apply(index_t{2}, wide.encode_command(row<int64_t, 1>{5'000'000'000}));
  CHECK_THROWS_AS(copy_state(wide, narrow), std::invalid_argument);
  CHECK(sum_in(narrow) == -5);
}

TEST_CASE("the new elements of a longer array in a command are zero") {
  typed_machine<sheet<int64_t, 4>> longer;
  auto newer = longer.encode_command(row<int64_t, 4>{1, 2, 3, 4});
  auto older
    = typed_machine<sheet<int64_t>>::encode_command(row<int64_t, 1>{7});
  longer.apply(index_t{1}, newer);
  longer.apply(index_t{2}, older);
  CHECK(sum_in(longer) == 7);
}

TEST_CASE("a state may be larger than the stack") {
  using large = typed_machine<sheet<int64_t, 1, (9 << 20) / 8>>;
  auto from = std::make_unique<large>();
  auto to = std::make_unique<large>();
  from->apply(index_t{1}, large::encode_command(row<int64_t, 1>{7}));
  copy_state(*from, *to);
  CHECK(sum_in(*to) == 7);
}

TEST_CASE("a machine that cannot be saved has no snapshots") {
  typed_machine<counter> x;
  CHECK(x.view() == nullptr);
  CHECK(x.loader() == nullptr);
  CHECK_FALSE(x.applied_index());
}

TEST_CASE(
  "a typed machine returns the applied index of a machine with its own disk") {
  CHECK(typed_machine<viewed_counter>{}.applied_index() == index_t{7});
}

TEST_CASE("a stored command can be visited in its own type") {
  using machine = typed_machine<counter>;
  int64_t amount = 0;
  auto note = [&](const add& x) { amount = x.amount; };
  CHECK(machine::visit_command(machine::encode_command(add{7}), note));
  CHECK(amount == 7);
  // A later version has written it.
  CHECK_FALSE(machine::visit_command(bytes{std::byte{9}}, note));
}

TEST_CASE("commands and queries of a later version are recognized") {
  typed_machine<counter> x;
  bytes unknown{std::byte{9}};
  CHECK(x.can_decode_command(x.encode_command(add{7})));
  CHECK_FALSE(x.can_decode_command(unknown));
  CHECK_FALSE(x.can_decode_command({}));
  CHECK_THROWS_AS(x.query(unknown), std::invalid_argument);
}

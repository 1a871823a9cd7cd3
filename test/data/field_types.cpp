// Compiled alone: it specializes `stored_as`.

#include "caf/raft/fields.hpp"

#include "data/field_bytes.hpp"

#include <doctest/doctest.h>

#include <array>
#include <bit>
#include <chrono>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

using namespace caf::raft;
using namespace std::chrono_literals;

namespace {

/// A percentage, whose member is not accessible.
class percentage {
public:
  percentage() = default;

  explicit percentage(int64_t value) : value_(value) {
    // nop
  }

  int64_t value() const {
    return value_;
  }

  bool operator==(const percentage&) const = default;

private:
  int64_t value_ = 100;
};

} // namespace

template <>
struct caf::raft::stored_as<percentage> {
  using type = int64_t;

  static type write(const percentage& x) {
    return x.value();
  }

  static bool read(type from, percentage& to) {
    to = percentage{from};
    return from >= 0 && from <= 100;
  }
};

namespace caf::raft {

/// Written by an application for the first release, which did not know any
/// times: stores weeks as days.
template <class Archive>
void fields(Archive& ar, std::chrono::weeks& x) {
  int64_t days = 7 * x.count();
  ar(days);
  x = std::chrono::weeks{days / 7};
}

} // namespace caf::raft

namespace {

// The same types in two versions of a program, `before` and `after`.

namespace before {

struct idle {
  bool operator==(const idle&) const = default;
};

struct job {
  int64_t id = 0;

  bool operator==(const job&) const = default;
};

struct state {
  std::map<std::string, job> by_name;
  std::unordered_map<int64_t, job> by_id;
  std::set<int32_t> numbers;
  std::deque<job> waiting;
  std::optional<job> last;
  std::variant<std::monostate, idle, job> now;
  std::vector<std::variant<idle, job>> all;
  std::pair<job, bool> checked;
  std::tuple<job, std::string> named;
  std::array<job, 2> best;

  bool operator==(const state&) const = default;
};

} // namespace before

namespace after {

struct idle {
  std::chrono::seconds since = 5s;

  bool operator==(const idle&) const = default;
};

struct job {
  int64_t id = 0;
  int64_t priority = 7;
  std::optional<std::string> owner = "nobody";

  bool operator==(const job&) const = default;
};

struct state {
  std::map<std::string, job> by_name;
  std::unordered_map<int64_t, job> by_id;
  std::set<int32_t> numbers;
  std::deque<job> waiting;
  std::optional<job> last;
  std::variant<std::monostate, idle, job> now;
  std::vector<std::variant<idle, job>> all;
  std::pair<job, bool> checked;
  std::tuple<job, std::string, double> named{{}, {}, 0.5};
  std::array<job, 3> best;
  std::map<int32_t, int32_t> further{{1, 2}};

  bool operator==(const state&) const = default;
};

} // namespace after

template <class Job>
Job job_of(int64_t id) {
  Job result;
  result.id = id;
  return result;
}

/// The same state in both versions.
template <class State, class Job, class Idle>
State sample() {
  State x;
  x.by_name = {{"a", job_of<Job>(1)}, {"b", job_of<Job>(2)}};
  x.by_id = {{3, job_of<Job>(3)}, {4, job_of<Job>(4)}};
  x.numbers = {5, -6};
  x.waiting = {job_of<Job>(7), job_of<Job>(8)};
  x.last = job_of<Job>(9);
  x.now = Idle{};
  x.all = {job_of<Job>(10), Idle{}};
  x.checked = {job_of<Job>(11), true};
  std::get<0>(x.named) = job_of<Job>(12);
  std::get<1>(x.named) = "c";
  x.best[0] = job_of<Job>(13);
  x.best[1] = job_of<Job>(14);
  return x;
}

template <class T>
T read_back(const T& x) {
  T result{};
  CHECK(from_fields(to_fields(x), result));
  return result;
}

/// Returns whether a value is refused after one of its bytes was replaced.
template <class T>
bool refuses(const T& value, size_t place, uint8_t by) {
  auto stored = to_fields(value);
  stored.at(place) = std::byte{by};
  T result{};
  return !from_fields(stored, result);
}

/// Returns whether a length far beyond the end of the data is refused.
template <class T>
bool refuses_length() {
  auto stored = to_fields(uint64_t{1} << 40);
  stored.resize(64);
  T result{};
  return !from_fields(stored, result);
}

double nan_with(uint64_t payload) {
  return std::bit_cast<double>(0xfff0000000000000 | payload);
}

const auto old_state = sample<before::state, before::job, before::idle>();

} // namespace

TEST_CASE("containers, variants, tuples and arrays can be read back") {
  CHECK(read_back(old_state) == old_state);
  before::state x;
  CHECK(from_fields(first_release_fields(old_state), x));
  CHECK(x == old_state);
}

TEST_CASE("times, numbers of the library and converted types can be read "
          "back") {
  CHECK(read_back(-3ms) == -3ms);
  auto now = std::chrono::system_clock::now();
  CHECK(read_back(now) == now);
  CHECK(read_back(index_t{7}) == index_t{7});
  CHECK(read_back(percentage{30}) == percentage{30});
}

TEST_CASE("the `fields` of an application for a standard type are used") {
  CHECK(hex(to_fields(std::chrono::weeks{2})) == "0e00000000000000");
  CHECK(read_back(std::chrono::weeks{2}) == std::chrono::weeks{2});
}

TEST_CASE("the stored format of each type does not change") {
  auto stored = [](const auto& x) { return hex(first_release_fields(x)); };
  CHECK(stored(1.5) == "000000000000f83f");
  CHECK(stored(1.5f) == "0000c03f00000000");
  CHECK(stored(5s) == "0500000000000000");
  CHECK(stored(std::optional<bool>{}) == "00");
  CHECK(stored(std::optional<bool>{true}) == "0101");
  CHECK(stored(std::variant<std::monostate, bool>{}) == "00");
  CHECK(stored(std::variant<std::monostate, bool>{true}) == "0101");
  CHECK(stored(std::pair{true, int64_t{2}}) == "010200000000000000");
  CHECK(stored(std::array{true, false}) == "02000000000000000100");
  CHECK(stored(std::array{std::byte{7}, std::byte{8}})
        == "02000000000000000708");
  CHECK(stored(std::set<bool>{true, false}) == "02000000000000000001");
  CHECK(stored(std::map<bool, bool>{{true, false}}) == "01000000000000000100");
}

TEST_CASE("new members of types in containers, variants and tuples get their "
          "defaults") {
  after::state x;
  CHECK(from_fields(to_fields(old_state), x));
  CHECK(x == sample<after::state, after::job, after::idle>());
}

TEST_CASE("hash tables with the same elements are stored as the same bytes") {
  std::unordered_map<std::string, int32_t> up;
  std::unordered_map<std::string, int32_t> down(1000);
  std::unordered_set<int32_t> few;
  std::unordered_set<int32_t> many(1000);
  for (auto i = 0; i < 100; ++i) {
    up.emplace(std::to_string(i), i);
    down.emplace(std::to_string(99 - i), 99 - i);
    few.insert(i);
    many.insert(99 - i);
  }
  CHECK(to_fields(up) == to_fields(down));
  CHECK(to_fields(few) == to_fields(many));
  CHECK(read_back(up) == up);
}

TEST_CASE("floating point numbers keep their bits, but there is only one NaN") {
  using limits = std::numeric_limits<double>;
  for (auto x : {-0.0, 0.1, limits::denorm_min(), limits::infinity()})
    CHECK(std::bit_cast<uint64_t>(read_back(x)) == std::bit_cast<uint64_t>(x));
  CHECK(to_fields(nan_with(1)) == to_fields(nan_with(2)));
  CHECK(hex(to_fields(nan_with(1))) == "000000000000f87f");
  double x = 0;
  CHECK(from_fields(to_fields(std::bit_cast<uint64_t>(nan_with(1))), x));
  CHECK(std::bit_cast<uint64_t>(x) == 0x7ff8000000000000);
}

TEST_CASE("a vector of structs can become a map") {
  struct row {
    std::string name;
    before::job value;
  };
  std::map<std::string, before::job> x;
  CHECK(from_fields(to_fields(std::vector<row>{{"a", {1}}, {"b", {2}}}), x));
  CHECK(x == std::map<std::string, before::job>{{"a", {1}}, {"b", {2}}});
  CHECK_FALSE(
    from_fields(to_fields(std::vector<row>{{"a", {1}}, {"a", {2}}}), x));
}

TEST_CASE("invalid values are refused") {
  CHECK(refuses(std::optional<bool>{true}, 0, 2));
  CHECK(refuses(std::variant<bool, int32_t>{true}, 0, 2));
  CHECK(refuses(std::array{true, false}, 0, 3));
  CHECK(refuses(std::set<bool>{false, true}, 8, 1));
  CHECK(refuses(percentage{30}, 0, 101));
  CHECK(refuses(1.5f, 7, 1));
  // A value that must be there is missing.
  std::optional<int32_t> x;
  CHECK_FALSE(from_fields(bytes{std::byte{1}}, x));
}

TEST_CASE("an impossible length is refused before memory is allocated") {
  CHECK(refuses_length<std::vector<bytes>>());
  CHECK(refuses_length<std::deque<int32_t>>());
  CHECK(refuses_length<std::set<int32_t>>());
  CHECK(refuses_length<std::unordered_map<int32_t, before::job>>());
  CHECK(refuses_length<std::array<int32_t, 4>>());
  CHECK(refuses_length<std::array<std::byte, 4>>());
}

TEST_CASE("damaged containers, variants and tuples are never read beyond their "
          "end") {
  auto stored = to_fields(old_state);
  for (size_t i = 0; i < stored.size(); ++i) {
    after::state x;
    from_fields(bytes_view{stored}.first(i), x);
    for (auto by : {0x00, 0x01, 0x7f, 0xff}) {
      auto damaged = stored;
      damaged[i] = static_cast<std::byte>(by);
      from_fields(damaged, x);
    }
  }
}

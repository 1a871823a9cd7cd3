#include "caf/raft/fields.hpp"

#include "data/field_bytes.hpp"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

using namespace caf::raft;

namespace {

enum class kind : uint8_t { a, b };

// The same types in two versions of a program, `before` and `after`.

namespace before {

struct job {
  int64_t id = 0;
  std::string name;

  bool operator==(const job&) const = default;
};

struct queue {
  std::vector<job> jobs;
  job last;
  bool open = false;
  kind mode = kind::a;
  bytes raw;
  std::vector<int32_t> numbers;

  bool operator==(const queue&) const = default;
};

template <class Archive>
void fields(Archive& ar, job& x) {
  ar(x.id, x.name);
}

template <class Archive>
void fields(Archive& ar, queue& x) {
  ar(x.jobs, x.last, x.open, x.mode, x.raw, x.numbers);
}

} // namespace before

namespace after {

struct owner {
  std::string name = "nobody";

  bool operator==(const owner&) const = default;
};

struct job {
  int64_t id = 0;
  std::string name;
  int64_t priority = 7;
  std::vector<owner> owners;
  owner creator;

  bool operator==(const job&) const = default;
};

struct queue {
  std::vector<job> jobs;
  job last;
  bool open = false;
  kind mode = kind::a;
  bytes raw;
  std::vector<int32_t> numbers;
  owner keeper;

  bool operator==(const queue&) const = default;
};

template <class Archive>
void fields(Archive& ar, owner& x) {
  ar(x.name);
}

template <class Archive>
void fields(Archive& ar, job& x) {
  ar(x.id, x.name, x.priority, x.owners, x.creator);
}

template <class Archive>
void fields(Archive& ar, queue& x) {
  ar(x.jobs, x.last, x.open, x.mode, x.raw, x.numbers, x.keeper);
}

} // namespace after

/// Lists its elements itself, as applications of the first release had to.
struct prices {
  std::map<int64_t, int64_t> by_item;
};

void fields(field_writer& ar, prices& x) {
  auto size = x.by_item.size();
  ar(size);
  for (auto& [item, price] : x.by_item)
    ar(item, price);
}

void fields(field_reader& ar, prices& x) {
  size_t size = 0;
  ar(size);
  for (size_t i = 0; i < size && ar.ok(); ++i) {
    int64_t item = 0;
    int64_t price = 0;
    ar(item, price);
    x.by_item[item] = price;
  }
}

struct nothing {};

template <class Archive>
void fields(Archive&, nothing&) {
}

before::queue sample() {
  return {{{1, "a"}, {-2, "bc"}}, {3, ""}, true, kind::b,
          {std::byte{9}},         {-1, 5}};
}

/// `sample` as the first release wrote it, without bounds.
const auto unbounded = from_hex("0200000000000000"
                                "0100000000000000"
                                "010000000000000061"
                                "feffffffffffffff"
                                "02000000000000006263"
                                "0300000000000000"
                                "0000000000000000"
                                "01"
                                "0100000000000000"
                                "010000000000000009"
                                "0200000000000000"
                                "ffffffffffffffff"
                                "0500000000000000");

} // namespace

TEST_CASE("decoding returns the encoded value and reads all bytes") {
  CHECK(read_whole<before::queue>(to_fields(sample())) == sample());
}

TEST_CASE("values of the first release, without bounds, can be read") {
  CHECK(read_whole<before::queue>(unbounded) == sample());
}

TEST_CASE("the bounds follow the content as the first release wrote it") {
  auto stored = to_fields(sample());
  REQUIRE(stored.size() > unbounded.size());
  CHECK(bytes(stored.begin(), stored.begin() + unbounded.size()) == unbounded);
  // The bounds of four records, their size, and the marker.
  CHECK(hex(bytes_view{stored}.subspan(unbounded.size()))
        == "cb0103222420"
           "0600000000000000"
           "b76361661e72f592");
  // There are no bounds if no type is nested.
  CHECK(to_fields(before::job{1, "a"})
        == from_hex("0100000000000000010000000000000061"));
  CHECK(to_fields(int64_t{1}) == from_hex("0100000000000000"));
}

TEST_CASE("new members of nested types get their defaults") {
  after::queue expected{{{1, "a", 7, {}, {}}, {-2, "bc", 7, {}, {}}},
                        {3, "", 7, {}, {}},
                        true,
                        kind::b,
                        {std::byte{9}},
                        {-1, 5},
                        {}};
  CHECK(read_whole<after::queue>(to_fields(sample())) == expected);
}

TEST_CASE(
  "an older version reads the fields it knows and detects additional ones") {
  after::queue newer{{{1, "a", 8, {{"x"}, {"y"}}, {"z"}},
                      {-2, "bc", 9, {}, {}}},
                     {3, "", 7, {{"x"}}, {}},
                     true,
                     kind::b,
                     {std::byte{9}},
                     {-1, 5},
                     {"k"}};
  auto stored = to_fields(newer);
  before::queue x;
  field_reader in{stored};
  in(x);
  CHECK(in.ok());
  CHECK_FALSE(in.at_end());
  CHECK(in.nothing_left());
  CHECK(x == sample());
  // Also if only a nested type has additional fields.
  std::vector<before::job> jobs;
  auto stored_jobs = to_fields(newer.jobs);
  field_reader again{stored_jobs};
  again(jobs);
  CHECK(again.ok());
  CHECK_FALSE(again.at_end());
  CHECK(jobs == sample().jobs);
}

TEST_CASE("missing list elements are an error and get no defaults") {
  auto jobs = to_fields(std::vector<int64_t>{1, 2, 3});
  jobs.resize(16);
  std::vector<int64_t> x;
  CHECK_FALSE(from_fields(jobs, x));
  // Without bounds, the new member reads bytes of the next element.
  std::vector<after::job> y;
  CHECK_FALSE(from_fields(bytes_view{unbounded}.first(43), y));
}

TEST_CASE("types without members can be nested") {
  std::vector<nothing> x;
  CHECK(from_fields(to_fields(std::vector<nothing>(3)), x));
  CHECK(x.size() == 3);
}

TEST_CASE("a monostate does not shift the bounds of later records") {
  using value
    = std::tuple<std::optional<std::monostate>,
                 std::variant<std::monostate, bool>, std::pair<int, int>>;
  value written{std::monostate{}, std::monostate{}, {1, 2}};
  value read;
  REQUIRE(from_fields(to_fields(written), read));
  CHECK(read == written);
}

TEST_CASE("an enum of char fits, whichever sign the processor gives to char") {
  enum class side : char {};
  for (int64_t written : {-1, 255}) {
    auto encoded = to_fields(written);
    field_reader in{encoded};
    side read{};
    in(read);
    CHECK_FALSE(in.has_narrowed());
  }
}

TEST_CASE("an application can write the elements of a map itself") {
  prices x{{{1, 20}, {-3, 40}}};
  auto stored = first_release_fields(x);
  CHECK(stored
        == from_hex("0200000000000000"
                    "fdffffffffffffff"
                    "2800000000000000"
                    "0100000000000000"
                    "1400000000000000"));
  prices y;
  CHECK(from_fields(stored, y));
  CHECK(y.by_item == x.by_item);
}

TEST_CASE("a text that ends like a list of bounds is read correctly") {
  auto stored = to_fields(sample());
  std::string text(as_text(stored));
  for (int i = 0; i < 3; ++i) {
    std::string x;
    CHECK(from_fields(to_fields(text), x));
    CHECK(x == text);
    auto again = to_fields(text);
    text = as_text(again);
  }
}

TEST_CASE("a value of the first release that ends like a list of bounds is "
          "read correctly") {
  auto listed = to_fields(sample());
  auto mark = std::string(as_text(listed)).substr(listed.size() - 8);
  for (auto& text : {std::string(as_text(listed)), std::string(8, '\0') + mark,
                     std::string("\2\1\0\0\0\0\0\0\0", 9) + mark}) {
    before::job x{1, text};
    before::job y;
    CHECK(from_fields(first_release_fields(x), y));
    CHECK(y == x);
    CHECK(from_fields(to_fields(x), y));
    CHECK(y == x);
  }
}

TEST_CASE("damaged values are never read beyond their end") {
  auto stored = to_fields(sample());
  for (size_t size = 0; size < stored.size(); ++size) {
    after::queue x;
    from_fields(bytes(stored.begin(), stored.begin() + size), x);
  }
  for (size_t i = 0; i < stored.size(); ++i)
    for (auto with : {0x00, 0x01, 0x7f, 0xff}) {
      auto damaged = stored;
      damaged[i] = static_cast<std::byte>(with);
      after::queue x;
      from_fields(damaged, x);
    }
}

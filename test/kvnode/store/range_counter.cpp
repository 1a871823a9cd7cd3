// Lists in pages, each with the count of the keys that are left.

#include "kvnode/store/kv_transaction.hpp"
#include "kvnode/support/store_fixture.hpp"

#include <array>
#include <map>
#include <random>
#include <string>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

/// Names have the order of their numbers. The first is the least of all names.
std::string name_of(uint64_t number) {
  return number == 0 ? std::string{all_keys.key}
                     : std::to_string(1'000'000 + number);
}

/// A store, and beside it a plain model of its history.
struct random_history {
  struct list {
    std::string from;
    std::string end;
    version_t revision;
  };

  explicit random_history(uint64_t seed)
    : random(seed),
      names(seed % 3 == 0 ? 4000 : 400) {
    for (uint64_t i = 0; i < names; ++i)
      put(name_of(i));
  }

  uint64_t below(uint64_t end) {
    return random() % end;
  }

  version_t some_revision() {
    auto bounds = kv.shared->present();
    auto span = bounds.newest - std::max(bounds.compacted, version_t{1});
    return bounds.newest - (below(span + 1) >> below(8));
  }

  void put(const std::string& key) {
    kv.put(key);
    exists[key][kv.last] = true;
  }

  void change() {
    auto first = below(names);
    auto key = name_of(first);
    if (below(8) != 0)
      return put(key);
    auto end = name_of(first + 1 + below(5));
    kv.one(delete_keys{{key, end}});
    for (auto i = exists.find(key); i != exists.lower_bound(end); ++i)
      i->second[kv.last] = false;
  }

  /// Reads the next page, and compares it with the model.
  void go_on(list& x) {
    if (x.from.empty()
        || (x.revision && x.revision < kv.shared->present().compacted))
      x = {name_of(below(2) * below(names)), name_of(below(3) * names / 3),
           below(4) == 0 ? version_t{} : some_revision()};
    read_keys asked{.keys = {x.from, x.end},
                    .revision = x.revision,
                    .limit = 1 + below(60),
                    .count_only = below(8) == 0,
                    .min_modified = below(8) == 0 ? some_revision()
                                                  : version_t{}};
    std::string keys;
    uint64_t count = 0;
    uint64_t wanted = 0;
    for (auto& [key, since] : exists) {
      auto i = since.upper_bound(x.revision ? x.revision : kv.last);
      if (!asked.keys.contains(key) || i == since.begin() || !(--i)->second)
        continue;
      ++count;
      if (!asked.count_only && i->first >= asked.min_modified
          && ++wanted <= asked.limit)
        keys += key;
    }
    auto page = kv.one(asked);
    REQUIRE(page.count == count);
    REQUIRE(keys_in(page) == keys);
    REQUIRE(page.more == (wanted > asked.limit));
    x.from = page.more ? std::string{page.records.back().key} + '\0' : "";
  }

  std::mt19937_64 random;
  uint64_t names;
  store_fixture kv;
  std::map<std::string, std::map<version_t, bool>> exists;
};

} // namespace

TEST_CASE("pages and their counts are those of a plain model") {
  for (uint64_t seed = 0; seed < 12; ++seed) {
    CAPTURE(seed);
    random_history x{seed};
    std::array<random_history::list, 5> lists;
    for (auto round = 0; round < 600; ++round) {
      for (auto left = x.below(x.below(30) == 0 ? 300 : 3); left > 0; --left)
        x.change();
      if (x.below(60) == 0)
        x.kv.ask(compact_history{x.some_revision()});
      if (x.below(200) == 0)
        load(x.kv.store, bytes_of(x.kv.store));
      x.go_on(lists[x.below(lists.size())]);
    }
  }
}

TEST_CASE("a page costs what it returns, however many keys are left") {
  constexpr uint64_t keys = 20'000;
  constexpr uint64_t limit = 20;
  store_fixture kv;
  for (uint64_t i = 0; i < keys; ++i)
    kv.put(name_of(i));
  auto revision = kv.last;
  auto stride = limit;
  kv.one(read_keys{.keys = all_keys, .limit = limit});
  SUBCASE("at the newest revision") {
    revision = {};
  }
  SUBCASE("after few writes") {
    // nop
  }
  SUBCASE("after all keys were deleted") {
    kv.one(delete_keys{all_keys});
  }
  SUBCASE("if other members serve two of three pages") {
    kv.one(delete_keys{all_keys});
    stride = 3 * limit;
  }
  for (auto first = stride; first < keys; first += stride) {
    kv.put(name_of(1));
    auto from = name_of(first);
    value_reader reader;
    auto page = run_with(
      reader, *kv.shared,
      {.success = {read_keys{{from, all_keys.end}, revision, limit}}}, {},
      {.steps = 15 * limit});
    REQUIRE(page.error == store_error::none);
    REQUIRE(page.transaction.parts.at(0).count == keys - first);
  }
}

TEST_CASE("the steps of a command do not depend on earlier queries") {
  store_fixture kv;
  for (uint64_t i = 0; i < 3200; ++i)
    kv.put(name_of(i));
  auto past = kv.last;
  kv.put(name_of(1));
  auto fits = [&](version_t revision, uint64_t steps) {
    read_keys asked{all_keys, revision, 1};
    kv.one(asked);
    value_reader reader;
    return run_with(reader, *kv.shared, {.success = {asked}}, kv.last + 1,
                    {.steps = steps})
             .error
           == store_error::none;
  };
  // The numbers of 0.3.0.
  CHECK(!fits(past, 3200));
  CHECK(fits(past, 3201));
  CHECK(!fits({}, 102));
  CHECK(fits({}, 103));
}

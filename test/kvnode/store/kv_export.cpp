#include "kvnode/store/kv_export.hpp"

#include "kvnode/support/store_fixture.hpp"

#include <string>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

constexpr size_t value_size = 50'000;
constexpr size_t num_keys = 10;

struct export_fixture : store_fixture {
  explicit export_fixture(bool switches) : store_fixture(switches) {
    for (size_t i = 0; i < num_keys; ++i)
      overwrite();
  }

  /// Gives the next key a new value, and compacts the history.
  void overwrite() {
    auto key = std::to_string(writes++ % num_keys);
    std::string value(value_size, static_cast<char>(writes));
    apply(encode(command{.key = key, .value = as_bytes(value)}));
    if (shared->present().has_history)
      ask(compact_history{last});
  }

  raft::result_of<kv_export::piece> next(kv_export& from) {
    store.query(from.query());
    return from.take();
  }

  size_t writes = 0;
};

} // namespace

TEST_CASE("an export has the state of its first query, in small pieces") {
  for (auto switches : {false, true}) {
    export_fixture x{switches};
    kv_export from{x.shared->exports};
    x.overwrite();
    auto expected = bytes_of(x.store);
    auto revision = x.shared->present().newest;
    bytes found;
    for (auto is_last = false; !is_last; x.overwrite()) {
      // A repeated query copies nothing more.
      x.store.query(from.query());
      auto piece = *x.next(from);
      CHECK(piece.content.size() < export_limits{}.piece_bytes + 100);
      CHECK(piece.revision == revision);
      CHECK(piece.keys == num_keys);
      found.insert(found.end(), piece.content.begin(), piece.content.end());
      is_last = piece.is_last;
    }
    CHECK((found == expected));
  }
}

TEST_CASE("an export that is not read cannot keep more than its limit") {
  for (auto switches : {false, true}) {
    // The size of the store is the least limit.
    for (size_t values : {size_t{0}, 3 * num_keys}) {
      export_fixture x{switches};
      kv_export from{x.shared->exports, {.pinned_bytes = values * value_size}};
      REQUIRE(x.next(from));
      auto limit = std::max(values, num_keys);
      for (size_t i = 0; i + 1 < limit; ++i)
        x.overwrite();
      CHECK(from.take());
      for (size_t i = 0; i < 5; ++i)
        x.overwrite();
      CHECK(!from.take());
      CHECK(!x.next(from));
    }
  }
}

TEST_CASE("an export ends when the store gets another version or state") {
  export_fixture x{false};
  kv_export begun{x.shared->exports};
  kv_export waiting{x.shared->exports};
  REQUIRE(x.next(begun));
  SUBCASE("version") {
    x.upgrade();
  }
  SUBCASE("state") {
    load(x.store, bytes_of(x.store));
  }
  CHECK(!x.next(begun));
  CHECK(x.next(waiting));
}

TEST_CASE("a late query of an export that has ended does nothing") {
  export_fixture x{false};
  auto late = kv_export{x.shared->exports}.query();
  kv_export other{x.shared->exports};
  x.store.query(late);
  CHECK(other.take()->content.empty());
}

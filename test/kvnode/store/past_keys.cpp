#include "kvnode/store/past_keys.hpp"

#include "kvnode/store/history_limits.hpp"
#include "kvnode/support/store_fixture.hpp"

#include <fmt/format.h>

#include <random>

using namespace kvnode;
using namespace kvnode::testing;

namespace {

constexpr uint64_t key_count = 600;

std::string name_of(uint64_t number) {
  return fmt::format("k{:04}", number);
}

/// All keys but every 300th were deleted, and that is compacted.
struct compacted_store : store_fixture {
  explicit compacted_store(uint64_t kept_garbage)
    : store_fixture(true, std::make_shared<value_folder>(), kept_garbage) {
    for (uint64_t i = 0; i < key_count; ++i)
      put(name_of(i));
    for (uint64_t i = 0; i < key_count; i += 300)
      one(delete_keys{{name_of(i + 1), name_of(i + 300)}});
    put("z");
    past = last;
    ask(compact_history{past});
    put("z");
  }

  version_t past;
};

} // namespace

TEST_CASE("a request walks over compacted deletes about once") {
  compacted_store kv{kept_for_watches};
  auto& state = *kv.shared->state();
  REQUIRE(state.deleted().size() > 590);
  past_keys keys{state};
  constexpr uint64_t reads = 290;
  for (auto first = reads; first > 0; --first) {
    auto at = state.all_from(name_of(first));
    keys.skip_gone(at, all_keys);
    REQUIRE(at.get()->name() == name_of(300));
  }
  CHECK(keys.walked() < 300 + reads * 20);
}

TEST_CASE(
  "results and steps do not depend on the compacted deletes that are left") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    compacted_store with{kept_for_watches};
    compacted_store without{0};
    REQUIRE(without.shared->state()->deleted().size() == 0);
    std::mt19937_64 rng{seed};
    std::deque<std::string> names;
    auto name = [&](uint64_t x) -> std::string_view {
      return names.emplace_back(name_of(x));
    };
    transaction x;
    for (uint64_t i = 0; i < 20; ++i) {
      auto first = rng() % key_count;
      x.success.emplace_back(
        read_keys{{name(first), name(first + rng() % key_count)}, with.past});
      // Each key only once.
      auto key = name(i * 7 % 20 * 30 + rng() % 30);
      if (rng() % 3 == 0)
        x.success.emplace_back(delete_keys{{key}});
      else
        x.success.emplace_back(put_key{key});
    }
    // Only the last attempt takes effect.
    auto run = [&](compacted_store& kv) {
      for (uint64_t steps = 0;; ++steps) {
        value_reader reader;
        auto result = run_with(reader, *kv.shared, x, kv.last + 1,
                               {.steps = steps});
        if (result.error == store_error::too_much)
          continue;
        REQUIRE(result.error == store_error::none);
        ++kv.last;
        auto text = std::to_string(steps);
        for (auto& part : result.transaction.parts)
          text += " " + keys_in(part);
        return text;
      }
    };
    CHECK(run(with) == run(without));
  }
}

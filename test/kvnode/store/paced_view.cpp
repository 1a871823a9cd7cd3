#include "kvnode/store/paced_view.hpp"

#include "kvnode/support/store_fixture.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace kvnode;
using namespace kvnode::testing;

TEST_CASE_FIXTURE(store_fixture,
                  "a snapshot that stalls pins little, and stays whole") {
  const std::string value(256 << 10, 'v');
  for (auto i = 0; i < 16; ++i)
    put(std::to_string(i), value);
  raft::bytes wanted;
  for (auto view = store.view(); view->read(wanted, 100'000);)
    ; // nop
  auto view = store.view();
  raft::bytes got;
  REQUIRE(view->read(got, 1000));
  // Each of these frees a replaced value, unless the view has pinned it.
  auto oldest_kept = [&] {
    put("0", value);
    ask(compact_history{last});
    return shared
      ->read(
        version_t{1}, [](auto&) {}, [] { return true; })
      .compacted;
  };
  auto pinned = oldest_kept();
  size_t written = 0;
  while (oldest_kept() == pinned)
    REQUIRE((written += value.size()) <= paced_view::slack + wanted.size() / 8);
  CHECK(written > paced_view::slack / 2);
  while (view->read(got, 50'000))
    ; // nop
  CHECK(got == wanted);
}

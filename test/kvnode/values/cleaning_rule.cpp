#include "kvnode/values/cleaning_rule.hpp"

#include "kvnode/values/extents.hpp"

#include <doctest/doctest.h>

#include <vector>

using namespace kvnode;

TEST_CASE("a tight disk tolerates little garbage, and a shrink hardly any") {
  CHECK_FALSE(must_replace({800, 100}, false, false));
  CHECK_FALSE(must_replace({800, 700}, true, false));
  CHECK(must_replace({800, 699}, true, false));
  CHECK_FALSE(must_replace({800, 775}, true, true));
  CHECK(must_replace({800, 774}, false, true));
  CHECK(must_replace({800, 800, true}, false, false));
}

TEST_CASE("the last file ends early if it holds on to much garbage") {
  CHECK_FALSE(must_end_tail({400, 300}, 300, 400, true));
  CHECK(must_end_tail({400, 299}, 299, 400, true));
  CHECK_FALSE(must_end_tail({800, 0}, 0, 400, false));
  CHECK(must_end_tail({801, 0}, 0, 400, false));
  // In a large store, that is the usual size of a file.
  CHECK_FALSE(must_end_tail({801, 0}, 64'000, 400, false));
  CHECK(must_end_tail({400, 400, true}, 400, 400, false));
}

TEST_CASE("the cleaner takes the files that free the most for the least") {
  struct row {
    const char* claim;
    std::vector<file_usage> files;
    file_run wanted;
  };
  file_usage full{800, 800};
  std::vector<row> rows{
    {"a file without living values goes by itself",
     {full, {800, 0}, {800, 10}},
     {1, 2}},
    {"some garbage may stay", {full, {800, 300}, full, {800, 300}}, {}},
    {"beyond that, the emptiest goes",
     {{800, 410}, {800, 405}, {1600, 400}, {800, 410}, {800, 410}},
     {2, 3}},
    {"with neighbors that are mostly garbage",
     {{800, 500}, {800, 200}, {800, 150}, {800, 300}},
     {1, 4}},
    {"as far as they fit into one file",
     {{800, 390}, {800, 380}, {800, 385}, {800, 390}},
     {0, 2}},
    {"a file that must go does, however full",
     {full, {800, 800, true}, full},
     {1, 2}},
    {"a few small files may stay", std::vector<file_usage>(100, {10, 10}), {}},
    {"many are joined", std::vector<file_usage>(200, {10, 10}), {0, 80}},
    {"no files need nothing", {}, {}},
  };
  for (auto& x : rows) {
    INFO(x.claim);
    auto found = next_to_clean(x.files, 800);
    CHECK(found.first == x.wanted.first);
    CHECK(found.end == x.wanted.end);
  }
}

TEST_CASE("files grow with the store, within limits") {
  constexpr uint64_t mib = 1 << 20;
  CHECK(full_file_size(0, 4 * mib) == 4 * mib);
  CHECK(full_file_size(6400 * mib, 4 * mib) == 100 * mib);
  CHECK(full_file_size(uint64_t{1} << 50, 4 * mib) == 256 * mib);
}

TEST_CASE("extents are joined only if they touch in the stream and the file") {
  extent_list xs;
  for (auto x : {extent{0, 0, 10}, {10, 10, 5}, {15, 4096, 5}, {30, 4101, 5}})
    append(xs, x);
  CHECK(xs == extent_list{{0, 0, 15}, {15, 4096, 5}, {30, 4101, 5}});
  CHECK(offset_of(xs, {12, 3}) == 12u);
  CHECK(offset_of(xs, {31, 4}) == 4102u);
  CHECK_FALSE(offset_of(xs, {20, 1}));
  CHECK_FALSE(offset_of(xs, {12, 4}));
  CHECK_FALSE(offset_of(xs, {35, 1}));
  std::vector<value_range> dead{{0, 2}, {5, 3}, {8, 2}, {15, 5}, {34, 1}};
  CHECK(without(xs, dead)
        == extent_list{{2, 2, 3}, {10, 10, 5}, {30, 4101, 4}});
}

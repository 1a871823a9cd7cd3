#include "kvnode/values/value_store.hpp"

#include <doctest/doctest.h>

#include <utility>
#include <vector>

using namespace kvnode;

// Checkpoints have these numbers, and members compare them.
TEST_CASE("a checksum is the same on each processor and at each address") {
  // From XXH3_64bits of libxxhash 0.8.1.
  const std::pair<uint32_t, uint32_t> rows[]
    = {{0, 0x00000000},    {1, 0x074eecdb},    {240, 0x957fe865},
       {241, 0x421c6d02},  {1023, 0xac495685}, {1024, 0xa45b2aa5},
       {1025, 0x8f28186e}, {4096, 0x04f1bc71}, {100003, 0xcf61e369}};
  for (const auto& row : rows)
    for (size_t offset : {0U, 1U, 7U}) {
      CAPTURE(row.first);
      std::vector<std::byte> all(offset);
      for (size_t i = 0; i < row.first; ++i)
        all.push_back(static_cast<std::byte>(i % 251));
      CHECK(
        is_intact({0, row.first, row.second}, std::span{all}.subspan(offset)));
    }
}

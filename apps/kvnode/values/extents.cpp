#include "kvnode/values/extents.hpp"

#include <caf/raft/assert.hpp>

#include <algorithm>

namespace kvnode {

void append(extent_list& to, const extent& x) {
  if (x.size == 0)
    return;
  if (!to.empty() && to.back().end() == x.position
      && to.back().offset + to.back().size == x.offset)
    to.back().size += x.size;
  else
    to.push_back(x);
}

std::optional<uint32_t> offset_of(const extent_list& xs, value_range wanted) {
  auto found = std::ranges::partition_point(xs, [&](const extent& x) {
    return x.end() <= wanted.position;
  });
  if (found == xs.end() || found->position > wanted.position
      || found->end() < wanted.end())
    return std::nullopt;
  return found->offset
         + static_cast<uint32_t>(wanted.position - found->position);
}

uint64_t bytes_in(const extent_list& xs) {
  uint64_t result = 0;
  for (auto& x : xs)
    result += x.size;
  return result;
}

extent_list without(const extent_list& xs, std::span<const value_range> dead) {
  extent_list result;
  for (auto rest : xs) {
    for (; !dead.empty() && dead.front().position < rest.end();
         dead = dead.subspan(1)) {
      auto gap = dead.front();
      // Otherwise a value was released twice, and a living one may have been taken for it.
      CAF_RAFT_ASSERT(gap.position >= rest.position && gap.end() <= rest.end());
      auto before = static_cast<uint32_t>(gap.position - rest.position);
      auto used = before + static_cast<uint32_t>(gap.size);
      append(result, {rest.position, rest.offset, before});
      rest = {gap.end(), rest.offset + used, rest.size - used};
    }
    append(result, rest);
  }
  CAF_RAFT_ASSERT(dead.empty());
  result.shrink_to_fit();
  return result;
}

} // namespace kvnode

#include "kvnode/values/checksum.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace kvnode {

uint32_t checksum_of(std::span<const std::byte> x) {
  // An empty value has no place, and its `value_ref` is all zeros.
  if (x.empty())
    return 0;
#ifdef __x86_64__
  // Vectors do not help with less.
  if (x.size() >= 1024 && __builtin_cpu_supports("avx2"))
    return static_cast<uint32_t>(xxh3_with_avx2(x.data(), x.size()));
#endif
  return static_cast<uint32_t>(XXH3_64bits(x.data(), x.size()));
}

} // namespace kvnode

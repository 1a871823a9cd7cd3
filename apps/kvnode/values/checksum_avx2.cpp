// Is compiled for AVX2. So it must not use an inline function that other files have, too:
// the linker might take this copy for all.

#include "kvnode/values/checksum.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace kvnode {

uint64_t xxh3_with_avx2(const void* first, size_t size) {
  return XXH3_64bits(first, size);
}

} // namespace kvnode

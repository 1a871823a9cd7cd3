#pragma once

#include "caf/raft/bytes.hpp"

#include <algorithm>
#include <cstdint>

extern "C" {
#include <isa-l/crc.h>
}

namespace caf::raft {

#ifdef __x86_64__
namespace detail {

/// ISA-L 2.30 leaves data in the upper halves of the vector registers. Until they are
/// cleared, Intel's processors stall at each change between SSE and AVX instructions,
/// anywhere in the thread: at every small `memcpy`, for example.
[[gnu::target("avx")]] inline void clear_upper_registers() {
  __builtin_ia32_vzeroupper();
}

} // namespace detail
#endif

/// CRC-32C (Castagnoli). `crc32c(0, "123456789") == 0xe3069283`.
/// @param seed Zero, or the result for the preceding bytes.
inline uint32_t crc32c(uint32_t seed, bytes_view xs) {
  auto state = ~seed;
  while (!xs.empty()) {
    auto n = std::min(xs.size(), size_t{1} << 30);
    // The library does not write to its argument.
    auto* data
      = reinterpret_cast<unsigned char*>(const_cast<std::byte*>(xs.data()));
    state = crc32_iscsi(data, static_cast<int>(n), state);
    xs = xs.subspan(n);
  }
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx"))
    detail::clear_upper_registers();
#endif
  return ~state;
}

} // namespace caf::raft

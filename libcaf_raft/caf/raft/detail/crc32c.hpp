#pragma once

#include "caf/raft/bytes.hpp"

#include <algorithm>
#include <cstdint>

extern "C" {
#include <isa-l/crc.h>
}

namespace caf::raft {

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
  return ~state;
}

} // namespace caf::raft

#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace kvnode {

/// Returns the lower half of the XXH3 hash of a value, or zero if it is empty.
///
/// Not a CRC: all values of one size that end with their own CRC have the same one, and the
/// checksum stands for its value in comparisons.
uint32_t checksum_of(std::span<const std::byte> x);

/// The whole hash, for `checksum_of`.
/// @pre If the processor is an x86-64, it has AVX2.
uint64_t xxh3_with_avx2(const void* first, size_t size);

} // namespace kvnode

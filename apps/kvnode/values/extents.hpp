#pragma once

// Which values a file has, and where. Pure functions.

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace kvnode {

/// Whole values with consecutive positions (`value_ref`).
struct value_range {
  uint64_t position = 0;
  uint64_t size = 0;

  uint64_t end() const {
    return position + size;
  }

  auto operator<=>(const value_range&) const = default;
};

/// Such a range, and its place in a file.
struct extent {
  uint64_t position = 0;
  uint32_t offset = 0;
  uint32_t size = 0;

  uint64_t end() const {
    return position + size;
  }

  bool operator==(const extent&) const = default;
};

/// Ascending by position and by offset, and without overlap.
using extent_list = std::vector<extent>;

/// Appends an extent, or joins it with the last one.
void append(extent_list& to, const extent& x);

/// Returns the offset of a range in the file; none if it is not there.
std::optional<uint32_t> offset_of(const extent_list& xs, value_range wanted);

uint64_t bytes_in(const extent_list& xs);

/// Takes ranges out.
/// @param dead Ascending, and each within one of the extents.
extent_list without(const extent_list& xs, std::span<const value_range> dead);

} // namespace kvnode

#pragma once

#include <cstdint>

namespace kvnode {

/// Names a value in a `value_store`. It stays the same when the value moves to another file.
struct value_ref {
  /// How many bytes the store had got before this value. Members differ in this.
  uint64_t position = 0;
  uint32_t size = 0;
  /// The lower half of its XXH3 hash.
  uint32_t checksum = 0;

  bool operator==(const value_ref&) const = default;
};

} // namespace kvnode

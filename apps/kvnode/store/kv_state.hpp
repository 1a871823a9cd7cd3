#pragma once

#include "kvnode/store/kv_codec.hpp"

#include <array>
#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

namespace kvnode {

class kv_view;

struct kv_record {
  version_t version;
  raft::bytes value;
};

/// The contents of a kv_store.
///
/// Hash maps find keys (with 100,000 keys five times as fast as a tree), and an
/// ordered index beside them serves lists. No answer depends on the order of a
/// hash map.
struct kv_state {
  struct hash {
    using is_transparent = void;

    // Not noexcept: this makes libstdc++ store the hash of each key, and it
    // compares fewer keys.
    size_t operator()(std::string_view key) const {
      return std::hash<std::string_view>{}(key);
    }
  };

  using map = std::unordered_map<std::string, kv_record, hash, std::equal_to<>>;

  /// The records are divided by key, so that threads can lock a part of them
  /// (`kv_content`).
  static constexpr size_t num_parts = 32;

  static size_t part_of(std::string_view key) {
    return hash{}(key) % num_parts;
  }

  /// Returns the part that has the record of a key, if there is one.
  map& part_with(std::string_view key) {
    return parts[part_of(key)];
  }

  std::array<map, num_parts> parts;
  /// All keys, in order of their bytes.
  std::set<std::string_view> order;
  /// The open view, which must be told before a write; null if there is none.
  kv_view* open_view = nullptr;
};

} // namespace kvnode

#pragma once

#include "kvnode/store/stored_key.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory_resource>
#include <string_view>
#include <vector>

namespace kvnode {

/// SipHash-2-4 (Aumasson and Bernstein, 2012).
uint64_t sip_hash(const std::array<uint64_t, 2>& secret, std::string_view text);

/// The keys are divided by their hashes, so that threads can lock a part of them.
constexpr size_t num_key_parts = 32;

/// A name and its hash. The hash has a secret of this process, so that clients
/// cannot choose names that collide. No answer may depend on it.
struct hashed_name {
  explicit hashed_name(std::string_view name);

  std::string_view text;
  uint32_t hash;
  /// Below `num_key_parts`.
  uint32_t part;
};

/// Finds keys by name: a hash table with linear probing, which takes 15 to 20
/// bytes for a key. It does not own the keys.
class key_table {
public:
  key_table();

  /// @returns Null if there is no such key.
  stored_key* find(const hashed_name& name) const;

  /// @pre It has no key of this name.
  void insert(const hashed_name& name, stored_key* key);

  /// @pre It has a key of this name.
  void erase(const hashed_name& name);

private:
  struct [[gnu::packed]] slot {
    stored_key* key;
    uint32_t hash;
  };

  static constexpr size_t min_slots = 8;

  size_t home_of(uint32_t hash) const {
    return static_cast<size_t>((uint64_t{hash} * slots_.size()) >> 32);
  }

  size_t after(size_t place) const {
    return place + 1 == slots_.size() ? 0 : place + 1;
  }

  size_t place_of(const hashed_name& name) const;
  void fill_free_slot(slot x);
  void resize();

  std::pmr::vector<slot> slots_;
  size_t size_ = 0;
};

} // namespace kvnode

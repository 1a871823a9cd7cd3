#pragma once

// The two allocations of a key: its name, and its newest version. Their sizes
// decide how much memory a store needs (docs/store/model.md).

#include "kvnode/store/change_source.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kvnode {

/// A key as one entry has left it. In a running store, only `older` ever changes.
class stored_version {
public:
  /// @param x Its `key` is ignored; zero `writes` make the mark of a delete.
  static stored_version* make(const stored_record& x, stored_version* older);

  static void destroy(stored_version* x);

  version_t modified() const {
    return modified_;
  }

  bool is_delete() const {
    return writes_ == 0;
  }

  lease_id lease() const {
    return has_extras_ ? extras().lease : 0;
  }

  value_ref value() const {
    return {position_, size_, checksum_};
  }

  /// For the first state of a new cluster.
  void set_modified(version_t x) {
    modified_ = x;
  }

  /// For a recovery, which has stored a good copy of a damaged value.
  void move_value(uint64_t position) {
    position_ = position;
  }

  /// For the copy of a damaged value, which a repair fills later.
  void set_checksum(uint32_t x) {
    checksum_ = x;
  }

  stored_record record(std::string_view key) const {
    return {key,
            value(),
            created_,
            modified_,
            has_extras_ ? extras().writes : writes_,
            lease()};
  }

  /// The version before; null if there was none, or history has forgotten it.
  stored_version* older = nullptr;

private:
  /// Follows in the same allocation if there is a lease, or `writes_` is too narrow.
  struct rare_fields {
    lease_id lease;
    uint64_t writes;
  };

  const rare_fields& extras() const {
    return *reinterpret_cast<const rare_fields*>(this + 1);
  }

  version_t modified_;
  version_t created_;
  uint64_t position_ = 0;
  uint32_t checksum_ = 0;
  uint32_t writes_ = 0;
  uint32_t size_ : 31 = 0;
  bool has_extras_ : 1 = false;
};

/// Returns whether there is a version, and it is not the mark of a delete.
inline bool is_live(const stored_version* x) {
  return x != nullptr && !x->is_delete();
}

/// A key that exists, or whose delete is still in the history. The name follows in
/// the same allocation.
class stored_key {
public:
  static stored_key* make(std::string_view name);

  /// Also destroys the newest version.
  static void destroy(stored_key* x);

  std::string_view name() const {
    return {reinterpret_cast<const char*>(this) + name_offset, size_};
  }

  stored_version* newest = nullptr;

private:
  /// The name begins in the padding.
  static constexpr size_t name_offset = sizeof(void*) + sizeof(uint32_t);

  uint32_t size_ = 0;
};

/// Returns the version of a key at a revision; null if it did not exist then.
/// @param steps Is raised by the number of later versions.
inline const stored_version* version_at(const stored_key& key,
                                        version_t revision, uint64_t& steps) {
  auto* result = key.newest;
  for (; result != nullptr && result->modified() > revision; ++steps)
    result = result->older;
  return is_live(result) ? result : nullptr;
}

} // namespace kvnode

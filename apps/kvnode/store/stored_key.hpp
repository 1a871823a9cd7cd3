#pragma once

// The two allocations of a key: its name, and its newest version. Their sizes
// decide how much memory a store needs (docs/store/model.md).

#include "kvnode/store/change_source.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kvnode {

/// A key as one entry has left it. In a running store, only `older` ever changes.
///
/// The mark of a delete is only this object. It must be small: a full store cannot refuse a
/// delete, and keeps the deleted keys in its history for a while.
class stored_version {
public:
  static constexpr version_t max_revision{INT64_MAX};

  /// The memory of a version that is not a delete and has no lease.
  static constexpr size_t usual_size = 48;

  /// @param x Its `key` is ignored; zero `writes` make the mark of a delete.
  static stored_version* make(const stored_record& x, stored_version* older);

  static void destroy(stored_version* x);

  version_t modified() const {
    return version_t{modified_};
  }

  bool is_delete() const {
    return is_delete_;
  }

  lease_id lease() const {
    return !is_delete_ && fields().has_lease
             ? *reinterpret_cast<const lease_id*>(&fields() + 1)
             : 0;
  }

  value_ref value() const {
    if (is_delete_)
      return {};
    return {fields().position, fields().size, fields().checksum};
  }

  /// For the first state of a new cluster.
  void set_modified(version_t x);

  /// For a recovery, which has stored a good copy of a damaged value.
  void move_value(uint64_t position) {
    fields_to_change().position = position;
  }

  /// For the copy of a damaged value, which a repair fills later.
  void set_checksum(uint32_t x) {
    fields_to_change().checksum = x;
  }

  stored_record record(std::string_view key) const {
    if (is_delete_)
      return {.key = key, .modified = modified()};
    return {key,        value(),         fields().created,
            modified(), fields().writes, lease()};
  }

  /// The version before; null if there was none, or history has forgotten it.
  stored_version* older = nullptr;

private:
  /// Follows in the same allocation, unless this is a delete. Then comes the lease, if any.
  struct live_fields {
    version_t created;
    uint64_t writes;
    uint64_t position;
    uint32_t checksum;
    uint32_t size : 31;
    bool has_lease : 1;
  };

  const live_fields& fields() const {
    return *reinterpret_cast<const live_fields*>(this + 1);
  }

  live_fields& fields_to_change();

  uint64_t modified_ : 63 = 0;
  bool is_delete_ : 1 = false;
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

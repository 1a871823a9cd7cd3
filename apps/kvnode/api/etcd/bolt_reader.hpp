#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>

namespace kvnode::etcd::bolt {

/// Says if these are the first bytes of a file of bbolt.
bool has_signature(std::string_view file);

/// Reads a file of bbolt in memory. Whatever it contains, the work is bounded by its
/// size. All functions throw `std::runtime_error` if it is damaged.
class reader {
public:
  /// The arguments point into the file.
  using visitor
    = std::function<void(std::string_view key, std::string_view value)>;

  explicit reader(std::string_view file);

  bool has(std::string_view bucket) const {
    return buckets_.contains(bucket);
  }

  /// Visits the keys of a bucket in order. A missing bucket has none.
  void for_each(std::string_view bucket, const visitor& visit) const;

private:
  struct walk;

  std::string_view page_at(uint64_t number) const;
  void visit_page(std::string_view page, size_t depth, walk& state) const;

  std::string_view file_;
  size_t page_size_ = 0;
  std::map<std::string_view, std::string_view> buckets_;
};

} // namespace kvnode::etcd::bolt

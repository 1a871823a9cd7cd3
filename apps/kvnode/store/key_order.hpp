#pragma once

#include "kvnode/store/stored_key.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace kvnode {

/// Keys in the order of their bytes: sorted blocks of pointers, which take about
/// 12 bytes for a key. It does not own the keys.
class key_order {
  using block = std::vector<stored_key*>;
  /// Each by the least name that it may have. Only the first may be empty.
  using block_map = std::map<std::string, block, std::less<>>;

public:
  /// Valid until the next change.
  class cursor {
  public:
    /// @returns Null after the last key.
    stored_key* get() const {
      return block_ == end_ ? nullptr : block_->second[place_];
    }

    void next();

    /// As `next`, but faster for a caller who reads older versions.
    void next_in_history();

  private:
    friend class key_order;

    void leave_finished_block();

    block_map::const_iterator block_{};
    block_map::const_iterator end_{};
    size_t place_ = 0;
  };

  size_t size() const {
    return size_;
  }

  /// Returns the greatest name; the empty one if there are no keys.
  std::string_view last() const;

  /// Returns a cursor at the first key that is not before `name`.
  cursor from(std::string_view name) const;

  /// Costs a step for each block in the range.
  /// @param most If there are more keys, the result is any number above this one.
  /// @pre `keys.end` is not empty.
  size_t count(const key_range& keys, size_t most = SIZE_MAX) const;

  /// @pre It has no key of this name.
  void insert(stored_key* key);

  /// @pre It has this key.
  void erase(const stored_key* key);

private:
  void split(block_map::iterator full, size_t at);

  block_map blocks_{{"", {}}};
  size_t size_ = 0;
};

} // namespace kvnode

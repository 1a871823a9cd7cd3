#pragma once

#include "kvnode/store/kv_state.hpp"

#include <memory>

namespace kvnode {

/// Lets the reads of one request pass over deleted keys whose deletes are compacted.
///
/// Members differ in how many of these they still have, so they cannot count as steps. Instead,
/// this class remembers long runs of them, and a request walks over each run only once.
class past_keys {
public:
  explicit past_keys(const kv_state& state);
  ~past_keys();

  /// Returns whether no revision that can still be read has this key.
  bool is_gone(const stored_key& key) const {
    return key.newest->is_delete() && key.newest->modified() < compacted_;
  }

  /// Moves a cursor on to the next key that is not gone, or out of the range.
  void skip_gone(kv_state::cursor& at, const key_range& keys);

  /// Must be called for each put of the request.
  void note_put(std::string_view name);

  /// How many keys `skip_gone` has walked over.
  uint64_t walked() const {
    return walked_;
  }

private:
  struct runs;

  const kv_state& state_;
  version_t compacted_;
  /// Null until the first one is found.
  std::unique_ptr<runs> runs_;
  uint64_t walked_ = 0;
};

} // namespace kvnode

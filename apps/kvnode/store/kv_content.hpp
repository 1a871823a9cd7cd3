#pragma once

#include "kvnode/store/change_source.hpp"
#include "kvnode/store/kv_state.hpp"

#include <array>
#include <cstddef>
#include <memory>
#include <mutex>
#include <string_view>

namespace kvnode {

/// The state of a kv_store, in which other threads look up keys while the store
/// changes it.
///
/// Only the store's thread writes, so it reads without a lock. It locks a part
/// of the keys while it changes one of them, as others do while they read one.
/// So a write rarely has to wait, even if the kernel interrupts a reader.
class kv_content final : public change_source {
public:
  // -- for the store's thread -------------------------------------------------

  const std::shared_ptr<kv_state>& state() const {
    return state_;
  }

  /// Locks a part of the state. Hold this while one of its records changes.
  std::unique_lock<std::mutex> lock(size_t part);

  /// Exchanges the whole state.
  void swap(std::shared_ptr<kv_state>& other);

  // -- for all threads --------------------------------------------------------

  /// Returns the encoded answer to a `get`.
  raft::bytes get(std::string_view key) const;

  /// Copies the value of a key.
  /// @returns Its version; zero: there is no such key.
  version_t find(std::string_view key, raft::bytes& value) const;

  // Version 1 of the store has no history.

  bounds present() const override {
    return {.newest = version_t{1}};
  }

  progress read(version_t first, const std::function<void(const key_change&)>&,
                const std::function<bool()>&) const override {
    return {.next = first};
  }

  void wake_after(const void*, version_t, std::function<void()>) override {
    // nop
  }

private:
  /// On a cache line of its own, since several threads lock at the same time.
  struct alignas(64) part_lock {
    std::mutex mutex;
  };

  mutable std::array<part_lock, kv_state::num_parts> locks_;
  std::shared_ptr<kv_state> state_ = std::make_shared<kv_state>();
};

} // namespace kvnode

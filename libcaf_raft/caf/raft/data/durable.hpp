#pragma once

#include <utility>

namespace caf::raft {

/// The only type that can create a `durable<T>`. The log actor defines it in
/// its source file; tests of the rules define their own.
struct durability_witness;

/// A value that is on disk. Only the log actor can create one. Functions that
/// build promises to other members take a `durable<T>`, so a promise cannot be
/// sent before it is durable (docs/internals/storage.md, rule 1).
template <class T>
class durable {
public:
  /// Constructs an empty value: CAF requires messages to be default
  /// constructible.
  durable() = default;

  const T& operator*() const {
    return value_;
  }

  const T* operator->() const {
    return &value_;
  }

private:
  friend durability_witness;

  explicit durable(T value) : value_(std::move(value)) {
    // nop
  }

  T value_{};
};

} // namespace caf::raft

#pragma once

#include "caf/raft/state_machine.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <optional>
#include <utility>

// Snapshots of machines whose whole state can be copied at once.

namespace caf::raft {

/// A view of bytes that were created together with it.
class whole_view final : public state_view {
public:
  static constexpr auto no_limit = std::numeric_limits<size_t>::max();

  /// @param most The most bytes that one `read` returns.
  explicit whole_view(bytes all, size_t most = no_limit)
    : all_(std::move(all)),
      most_(most) {
    // nop
  }

  bool read(bytes& to, size_t wanted) override {
    auto rest = bytes_view{all_}.subspan(given_);
    auto piece = rest.first(std::min({rest.size(), wanted, most_}));
    to.insert(to.end(), piece.begin(), piece.end());
    given_ += piece.size();
    return given_ < all_.size();
  }

private:
  bytes all_;
  size_t most_;
  size_t given_ = 0;
};

/// Collects all bytes, and passes them to a function at the end.
class whole_loader final : public state_loader {
public:
  /// @param load Replaces the state. If it throws, the state is unchanged.
  explicit whole_loader(std::function<void(bytes_view)> load)
    : load_(std::move(load)) {
    // nop
  }

  void write(bytes_view from) override {
    all_.insert(all_.end(), from.begin(), from.end());
  }

  void finish() override {
    load_(all_);
  }

private:
  std::function<void(bytes_view)> load_;
  bytes all_;
};

} // namespace caf::raft

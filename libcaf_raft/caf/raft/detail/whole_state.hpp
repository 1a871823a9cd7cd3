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
  explicit whole_view(bytes all, size_t most = no_limit);

  bool read(bytes& to, size_t wanted) override;

private:
  bytes all_;
  size_t most_;
  size_t given_ = 0;
};

/// Collects all bytes, and passes them to a function at the end.
class whole_loader final : public state_loader {
public:
  /// @param load Replaces the state. If it throws, the state is unchanged.
  explicit whole_loader(std::function<void(bytes_view)> load);

  void write(bytes_view from) override;

  void finish() override;

private:
  std::function<void(bytes_view)> load_;
  bytes all_;
};

namespace detail {

std::unique_ptr<state_view> view_of_whole(bytes all);

std::unique_ptr<state_loader>
loader_of_whole(std::function<void(bytes_view)> load);

} // namespace detail

} // namespace caf::raft

#pragma once

#include <caf/raft/state_machine.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

namespace kvnode {

/// Bounds the memory that the view of a snapshot pins, however slow the disk is.
///
/// While a view is open, the store frees no value that is replaced. So when clients
/// have written much, this reads the view ahead of the disk, several times as fast as
/// they write. It then takes the size of the snapshot at most, and an eighth of it more.
class paced_view {
public:
  /// So many bytes may be written before it reads ahead.
  static constexpr uint64_t slack = 8 << 20;

  /// @returns The view for the snapshot, which owns `pace`.
  static std::unique_ptr<caf::raft::state_view>
  wrap(std::unique_ptr<caf::raft::state_view> view,
       std::weak_ptr<paced_view>& pace);

  /// Call it for each command.
  void keep_pace(size_t command_size);

private:
  class handle;

  bool read(caf::raft::bytes& to, size_t wanted);

  /// Null when all is read.
  std::unique_ptr<caf::raft::state_view> view_;
  std::deque<caf::raft::bytes> ahead_;
  /// How much of the first piece was given.
  size_t given_ = 0;
  uint64_t written_ = 0;
  uint64_t read_ = 0;
};

} // namespace kvnode

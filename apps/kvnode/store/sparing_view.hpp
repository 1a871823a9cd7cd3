#pragma once

#include "kvnode/store/kv_view.hpp"

#include <cstdint>
#include <memory>

namespace kvnode {

/// A whole snapshot that leaves the reserve of the disk alone (`value_folder`). It is postponed
/// before its first byte if it would not fit, and later if new values have taken its room.
class sparing_view final : public raft::state_view {
public:
  explicit sparing_view(const std::shared_ptr<kv_state>& of);

  bool read(raft::bytes& to, size_t wanted) override;

private:
  value_folder& folder_;
  /// About the size of the snapshot; zero once it has begun.
  uint64_t needed_;
  /// Keeps the folder alive.
  kv_view keys_;
};

} // namespace kvnode

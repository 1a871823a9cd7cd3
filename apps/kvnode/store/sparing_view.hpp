#pragma once

#include "kvnode/store/comparison_table.hpp"
#include "kvnode/store/kv_view.hpp"

#include <cstdint>
#include <memory>

namespace kvnode {

/// A whole snapshot that leaves the reserve of the disk alone (`value_folder`). It is postponed
/// before its first byte if it would not fit, and later if new values have taken its room.
/// It is also postponed while the state is known to be wrong.
class sparing_view final : public raft::state_view {
public:
  /// @param comparisons Must outlive this object.
  sparing_view(const std::shared_ptr<kv_state>& of,
               const comparison_table& comparisons);

  bool read(raft::bytes& to, size_t wanted) override;

private:
  const comparison_table& comparisons_;
  value_folder& folder_;
  /// About the size of the snapshot; zero once it has begun.
  uint64_t needed_;
  /// Keeps the folder alive.
  kv_view keys_;
};

} // namespace kvnode

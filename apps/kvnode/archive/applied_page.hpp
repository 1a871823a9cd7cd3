#pragma once

#include <caf/raft/client.hpp>

#include <functional>

namespace kvnode::archive {

namespace raft = caf::raft;

/// Entries that a member has applied, so they are committed and on its disk.
struct applied_page {
  /// None until the member belongs to a cluster.
  raft::cluster_id cluster{};
  raft::index_t applied{};
  /// The oldest entry that is still in its log.
  raft::index_t oldest{};
  /// Begins with the entry that was asked for. May be empty although there are more.
  raft::entries content{};
  /// The member does not follow a leader, so others may apply entries without it.
  bool is_cut_off = false;
};

/// Asks a member for the entries from `first` on; for none if that is zero.
/// @param then Is called on any thread; never if the member stops first.
void fetch_page(const raft::group_actor& group, raft::index_t first,
                std::function<void(applied_page)> then);

} // namespace kvnode::archive

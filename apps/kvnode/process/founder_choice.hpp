#pragma once

// If one backup is restored on several machines, each directory is a cluster of its
// own. These rules choose the one that begins; the other members join it.

#include <caf/raft/time.hpp>
#include <caf/raft/types.hpp>

#include <cstdint>
#include <map>

namespace kvnode {

namespace raft = caf::raft;

/// Returns the id for a restored cluster. It has 20 bits of a hash of the source, 20 of
/// one that includes the revision, and 24 random ones.
raft::cluster_id restored_id(raft::cluster_id source, raft::index_t revision,
                             uint64_t random);

/// A member, and the cluster that its directory belongs to.
struct restored_member {
  raft::server_id id;
  raft::cluster_id cluster;
};

/// What a restored member does before its first start. Members of other clusters tell
/// it of themselves by trying to connect, again and again.
///
/// It joins a cluster that has begun with the same state, and waits while a lower member
/// waits with that state. Otherwise it begins, once it has listened for a while. So two
/// begin only if they cannot reach each other.
class founder_choice {
public:
  enum class step {
    wait,
    begin,
    join,
    /// Wait for the operator: the other has the same source, but another revision.
    conflict,
  };

  struct decision {
    step next = step::wait;
    /// For `join` and `conflict`.
    restored_member other{};
  };

  /// @param silence More than the time between two attempts to connect.
  /// @param company How many others must wait with the same state before it begins.
  founder_choice(restored_member self, raft::time_point now,
                 raft::timespan silence, size_t company = 0)
    : self_(self),
      silence_(silence),
      company_(company),
      started_(now) {
    // nop
  }

  void hear(restored_member other, bool has_begun, raft::time_point now);

  decision decide(raft::time_point now) const;

private:
  struct news {
    raft::cluster_id cluster;
    bool has_begun = false;
    raft::time_point valid_until;
  };

  restored_member self_;
  raft::timespan silence_;
  size_t company_;
  raft::time_point started_;
  std::map<raft::server_id, news> others_;
};

} // namespace kvnode

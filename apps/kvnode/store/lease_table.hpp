#pragma once

#include "kvnode/store/kv_requests.hpp"

#include <caf/raft/time.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kvnode {

/// A member's monotonic clock.
using store_clock = std::function<raft::time_point()>;

struct stored_lease {
  int64_t seconds = 0;
  /// The entry of the grant or the last renewal.
  raft::index_t renewed{};
  /// Made by a put, and ends when its last key leaves it.
  bool ends_with_keys = false;
  /// The prefix of the client that has made it.
  std::string owner{};
  /// Point into the stored keys.
  std::set<std::string_view> keys{};
  /// By this member's clock, and so not part of the replicated state. Nanoseconds
  /// could overflow.
  std::chrono::microseconds deadline{};
};

/// Returns whether a client with this prefix may renew a lease, and learn its time:
/// its keys are among those of the owner, or the reverse.
bool may_see(const stored_lease& x, std::string_view prefix);

/// Returns whether it may also put keys on the lease, and revoke it. The owner always
/// may. A client with fewer keys may as long as the lease has no others.
bool may_attach(const stored_lease& x, std::string_view prefix);

/// The leases of a store.
class lease_table {
public:
  const std::map<lease_id, stored_lease>& all() const {
    return leases_;
  }

  /// @returns Null if there is no such lease.
  stored_lease* find(lease_id id);

  /// Adds a lease and starts its time.
  /// @param id Not in use. For zero, it chooses one that depends only on the
  ///           replicated state, `x.renewed` and `salt`, and that a double holds exactly.
  lease_id grant(lease_id id, stored_lease x, raft::time_point now,
                 uint64_t salt = 0);

  bool has_owners() const;

  /// @pre There is such a lease.
  void renew(lease_id id, raft::index_t entry, raft::time_point now);

  /// Does nothing if there is no such lease.
  void erase(lease_id id);

  /// Gives all leases their full time again. O(n log n).
  void restart_all(raft::time_point now);

  /// Returns how long the leases have run, too little by at most a quarter of a second or
  /// a thousandth. At least one item. O(n log n).
  std::vector<lease_age> ages(raft::time_point now) const;

  /// Shortens the leases that have run longer at the leader. No effect there.
  void take_ages(const std::vector<lease_age>& xs, raft::time_point now);

  /// Calls `f` with the id of each lease and the lease, the one that ends first at first.
  template <class F>
  void by_end(F f) const {
    for (auto& [deadline, id] : by_deadline_)
      f(id, leases_.at(id));
  }

  /// Returns the first leases whose time is over. O(log n) for each.
  std::vector<expire_lease> due(const due_leases& asked,
                                raft::time_point now) const;

  /// Rounds down.
  static int64_t seconds_left(const stored_lease& x, raft::time_point now);

  /// Set by the loader of a snapshot, which does not have the times.
  bool is_loaded = false;

private:
  void restart(lease_id id, stored_lease& x, raft::time_point now);

  std::map<lease_id, stored_lease> leases_;
  std::set<std::pair<std::chrono::microseconds, lease_id>> by_deadline_;
};

} // namespace kvnode

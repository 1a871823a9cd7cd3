#pragma once

// How full a member is, and the ways to say it. Pure functions.

#include "kvnode/capacity/machine.hpp"
#include "kvnode/store/data_limit.hpp"

#include <caf/raft/explain.hpp>
#include <caf/raft/metrics.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace kvnode {

/// Per second, over the last minutes.
struct growth_rates {
  double keys = 0;
  double data = 0;
  double memory = 0;
  /// Of all that is on the file system.
  double disk = 0;
};

struct capacity_report {
  store_usage store{};
  member_limits own{};
  uint64_t used_memory = 0;
  uint64_t usable_memory = 0;
  disk_usage disk{};
  growth_rates growth{};

  /// Returns the limit of the cluster, or this member's while there is none.
  uint64_t limit() const {
    return store.limit == UINT64_MAX ? own.max_data : store.limit;
  }

  /// The same for `store_usage::memory_bytes`; zero if there is none.
  uint64_t key_memory_limit() const {
    return store.memory_limit == UINT64_MAX ? own.by_memory
                                            : store.memory_limit;
  }

  /// Returns whether the store refuses writes of the size that clients send.
  bool is_full() const;
};

/// Returns a size for people, such as "1.5 MiB".
std::string size_for_people(uint64_t bytes);

/// For `/explain`, the console and the log.
std::vector<caf::raft::finding> findings_of(const capacity_report& x);

void add_metrics(std::vector<caf::raft::metric>& to, const capacity_report& x);

} // namespace kvnode

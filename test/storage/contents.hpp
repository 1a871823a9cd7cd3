#pragma once

#include "storage/fixture.hpp"

#include <map>
#include <span>
#include <vector>

namespace caf::raft::test {

/// What a store contains, or should contain: the model with which the tests
/// compare it.
struct contents {
  struct log {
    hard_state state;
    log_base base;
    /// The entries after the base.
    entries xs;

    index_t last() const {
      return base.id.index + xs.size();
    }

    void begin_after(const log_base& new_base);
  };

  cluster_id cluster;
  std::map<group_id, log> groups;

  void apply(std::span<const log_write> batch);
};

bool same(const contents& x, const contents& y);

/// How many groups a model has.
constexpr uint64_t max_group = 3;

/// Reads everything that a store contains.
result_of<contents> contents_of(storage::log_store& store);

/// Returns a random batch that servers might write next: new entries for
/// several groups, new terms and votes, other entries in place of conflicting
/// ones, new bases, which the log has or does not have, and ends of groups.
std::vector<log_write> random_batch(const contents& now, generator& numbers,
                                    uint64_t groups = max_group);

} // namespace caf::raft::test

#pragma once

#include "caf/raft/testing/swarm_plan.hpp"

#include <cstddef>
#include <initializer_list>

// Plans for what hardly ever happens by chance, and what all plans need to draw.

namespace caf::raft::testing {

bool chance(random_source& rng, unsigned percent);

bool has(const fault_plan& faults, fault_kind kind);

void add(fault_plan& faults, std::initializer_list<fault_kind> kinds);

/// The rate at which so many bytes take this time.
size_t bytes_per_second(size_t bytes, timespan time);

/// Replaces parts of the plan, if its seed is one of those with a special plan.
void draw_special(random_source& rng, swarm_plan& to);

} // namespace caf::raft::testing

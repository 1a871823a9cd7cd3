#pragma once

#include "caf/raft/node.hpp"

// The state machine of doors.cpp, which cannot register it itself: programs are compiled
// in a namespace.

namespace bench {

struct add_amount {
  int64_t amount = 0;
};

struct door_counter {
  using commands = caf::raft::list<add_amount>;
  using queries = caf::raft::list<>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  int64_t apply(caf::raft::index_t, const add_amount& x) {
    return sum += x.amount;
  }

  int64_t sum = 0;
};

} // namespace bench

CAF_RAFT_REGISTER_FROM(raft::first_application_type_id + 1000,
                       bench::door_counter)

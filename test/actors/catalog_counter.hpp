#pragma once

#include "caf/raft/all.hpp"

#include <stdexcept>

/// The state machine of the groups in the tests of the catalog.
namespace catalog_test {

struct add {
  int64_t amount = 0;
};

struct counter {
  using commands = caf::raft::list<add>;
  using queries = caf::raft::list<>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  int64_t apply(caf::raft::index_t, const add& x) {
    // A machine that is made with a negative sum fails by itself.
    if (x.amount < 0 || sum < 0)
      throw std::domain_error{"negative"};
    return sum += x.amount;
  }

  int64_t sum = 0;
};

} // namespace catalog_test

CAF_RAFT_REGISTER_FROM(raft::first_application_type_id + 1000,
                       catalog_test::counter)

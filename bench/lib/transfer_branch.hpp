#pragma once

#include "caf/raft/node.hpp"
#include "caf/raft/outbox.hpp"

// The state machine of transfers.cpp.

namespace bench::transfers {

namespace raft = caf::raft;

struct credit {
  int64_t amount = 1;
};

struct transfer {
  std::string to;
};

struct balance {};

struct branch {
  using returned = raft::in_machine::undelivered<credit>;
  using commands = raft::list<credit, transfer, returned>;
  using queries = raft::list<balance>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  int64_t apply(raft::index_t, credit x) {
    return money += x.amount;
  }

  int64_t apply(raft::index_t, const transfer& x) {
    outbox.send(x.to, credit{});
    return money;
  }

  int64_t apply(raft::index_t, const returned&) const {
    return money;
  }

  int64_t query(balance) const {
    return money;
  }

  int64_t money = 0;
  raft::in_machine::outbox<branch> outbox;
};

} // namespace bench::transfers

CAF_RAFT_REGISTER_FROM(raft::first_application_type_id + 1100,
                       bench::transfers::branch)

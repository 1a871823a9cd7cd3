// The state machine of one branch of a bank. Nodes and clients share it.

#pragma once

#include "caf/raft/all.hpp"

#include <map>
#include <string>

namespace raft = caf::raft;

struct deposit {
  std::string account;
  uint32_t amount = 0;
};

/// Returns false if the account has too little.
struct transfer {
  std::string account;
  std::string to_branch;
  std::string to_account;
  uint32_t amount = 0;
};

/// The second half of a transfer, from one branch to another.
struct credit {
  transfer of;
};

/// Returns the money in all accounts of the branch.
struct total {};

struct branch {
  using returned = raft::in_machine::undelivered<credit>;
  using commands = raft::list<deposit, transfer, credit, returned>;
  using queries = raft::list<total>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  uint64_t apply(raft::index_t, const deposit& x) {
    return accounts[x.account] += x.amount;
  }

  bool apply(raft::index_t, const transfer& x) {
    auto from = accounts.find(x.account);
    if (from == accounts.end() || from->second < x.amount)
      return false;
    from->second -= x.amount;
    outbox.send(x.to_branch, credit{x});
    return true;
  }

  uint64_t apply(raft::index_t, const credit& x) {
    return accounts[x.of.to_account] += x.of.amount;
  }

  uint64_t apply(raft::index_t, const returned& x) {
    return accounts[x.message.of.account] += x.message.of.amount;
  }

  uint64_t query(total) const {
    uint64_t sum = 0;
    for (auto& [name, amount] : accounts)
      sum += amount;
    return sum;
  }

  std::map<std::string, uint64_t> accounts;
  raft::in_machine::outbox<branch> outbox;
};

/// An update with a new rule: large transfers are refused.
struct branch_v2 : raft::in_machine::next_version<branch> {
  using branch::apply;

  bool apply(raft::index_t index, const transfer& x) {
    return x.amount <= 10'000 && branch::apply(index, x);
  }
};

CAF_RAFT_REGISTER(branch)

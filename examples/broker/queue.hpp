// The state machine of one queue. Nodes and clients share it.

#pragma once

#include "caf/raft/all.hpp"

#include <deque>
#include <optional>
#include <string>

struct push {
  std::string text;
};

struct pop {};

struct length {};

struct queue {
  using commands = caf::raft::list<push, pop>;
  using queries = caf::raft::list<length>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  uint64_t apply(caf::raft::index_t, const push& x) {
    texts.push_back(x.text);
    return texts.size();
  }

  std::optional<std::string> apply(caf::raft::index_t, pop) {
    if (texts.empty())
      return std::nullopt;
    auto first = std::move(texts.front());
    texts.pop_front();
    return first;
  }

  uint64_t query(length) const {
    return texts.size();
  }

  std::deque<std::string> texts;
};

CAF_RAFT_REGISTER(queue)

#pragma once

#include "caf/raft/client.hpp"

#include <utility>

namespace caf::raft {

/// Where the outcomes of requests go: one by one, or several in a message.
struct reply_address {
  client_actor alone{};
  /// Used if there is no `alone`.
  batch_client_actor batch{};
};

/// Sends a single outcome.
inline void send_outcome(scheduled_actor* self, const reply_address& to,
                         outcome result) {
  if (to.alone)
    return post(self, to.alone, std::move(result));
  outcome_batch all;
  all.outcomes.push_back(std::move(result));
  post(self, to.batch, std::move(all));
}

} // namespace caf::raft

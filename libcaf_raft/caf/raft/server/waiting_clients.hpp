#pragma once

#include "caf/raft/client.hpp"
#include "caf/raft/core/requests/open_requests.hpp"

#include <utility>
#include <vector>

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

/// The reason of `errc::removed`, for people.
inline constexpr auto removed_text
  = "this member was removed from its group; ask another member";

/// The clients of the open requests (core/requests/open_requests), which knows
/// them by their positions here. Turns ended requests into their answers.
class waiting_clients {
public:
  struct client {
    /// The id that it has chosen.
    request_id id;
    reply_address to{};
    /// Instead of `to`, for a change of the members.
    change_listener listener{};
  };

  explicit waiting_clients(scheduled_actor* self) : self_(self) {
    // nop
  }

  /// @returns Its position, which is used again after the answer.
  size_t add(client x);

  /// Answers the clients of these requests: with one message for each client that
  /// takes batches.
  /// @param committed The newest committed configuration.
  void answer(std::vector<core::ended_request> requests,
              const placed_configuration& committed);

  /// Returns how long the stages of all answered requests took.
  std::vector<stage_status> stages() const;

private:
  outcome_batch& batch_for(const batch_client_actor& to);

  scheduled_actor* self_;
  std::vector<client> clients_;
  std::vector<size_t> free_positions_;
  std::vector<std::pair<batch_client_actor, outcome_batch>> batches_;
  core::stage_account writes_;
  core::stage_account reads_;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/client.hpp"
#include "caf/raft/core/requests/open_requests.hpp"

#include <vector>

namespace caf::raft {

/// The reason of `errc::removed`, for people.
inline constexpr auto removed_text
  = "this member was removed from its group; ask another member";

/// The clients of a table of requests (core/requests), which knows them by their
/// positions here. Turns ended requests into their answers.
class waiting_clients {
public:
  struct client {
    /// The id that it has chosen.
    request_id id;
    /// One of these gets the answer: by itself, with others in one message, or for a
    /// change of the members.
    client_actor alone{};
    batch_client_actor batch{};
    change_listener listener{};
  };

  explicit waiting_clients(scheduled_actor* self) : self_(self) {
    // nop
  }

  /// @returns Its position, which is used again after the answer.
  size_t add(client x);

  const client& at(size_t position) const {
    return clients_[position];
  }

  /// Answers the clients of these requests: with one message for each client that
  /// takes batches.
  /// @param committed The newest committed configuration.
  void answer(std::vector<core::ended_request> requests,
              const placed_configuration& committed);

  /// Returns how long the stages of all answered requests took.
  std::vector<stage_status> stages() const;

  /// Requests then time out in several ways, whose texts name this cause.
  bool is_disk_full = false;

private:
  scheduled_actor* self_;
  std::vector<client> clients_;
  std::vector<size_t> free_positions_;
  core::stage_account writes_;
  core::stage_account reads_;
};

} // namespace caf::raft

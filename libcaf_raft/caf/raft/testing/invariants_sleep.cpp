#include "caf/raft/core/messages.hpp"
#include "caf/raft/testing/invariants.hpp"

#include <fmt/format.h>

// The invariants of groups that sleep.

namespace caf::raft::testing {

namespace {

/// Returns whether no leader sends this message.
bool shows_no_leader(const message& msg) {
  auto* vote = std::get_if<vote_result>(&msg);
  auto* answer = std::get_if<append_result>(&msg);
  return core::is_one_of<request_vote, shutdown_notice>(msg)
         || (vote != nullptr && vote->granted)
         || (answer != nullptr && answer->success);
}

} // namespace

void invariants::check_sleep(uint64_t connection, server_id to,
                             const envelope& msg) {
  auto& seen = groups_[msg.group].connections[connection];
  auto from = core::sender_of(msg.body).id;
  if (auto* append = std::get_if<append_entries>(&msg.body)) {
    entry_id last{append->term, append->prev.index + append->entries.size()};
    seen = {.sent = std::max(seen.sent, last), .sleeps = false};
  } else if (auto* beat = std::get_if<heartbeat>(&msg.body)) {
    seen.sleeps = beat->sleeps;
    if (beat->sleeps
        && (beat->commit != beat->acknowledged
            || entry_id{beat->term, beat->commit} < seen.sent))
      complain(fmt::format("member {} lets member {} sleep in group {} before "
                           "its entries are acknowledged and committed",
                           from.value, to.value, msg.group.value));
  } else if (seen.sleeps && shows_no_leader(msg.body)) {
    complain(fmt::format("member {} has given up the leadership of group {} "
                         "and left member {} asleep",
                         from.value, msg.group.value, to.value));
  }
}

} // namespace caf::raft::testing

#include "caf/raft/core/messages.hpp"
#include "caf/raft/testing/invariants.hpp"

#include <fmt/format.h>

// The invariants of groups that sleep, and of nodes that drain.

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
    // The leader forgets a member that it removes.
    for (auto& x : append->entries)
      seen.sleeps = seen.sleeps && x.kind() != entry_kind::configuration;
  } else if (std::holds_alternative<removal_notice>(msg.body)) {
    // A member that lags may never get the entry of its removal.
    seen.sleeps = false;
  } else if (auto* beat = std::get_if<heartbeat>(&msg.body)) {
    seen.sleeps = beat->sleeps;
  } else if (seen.sleeps && shows_no_leader(msg.body)) {
    complain(fmt::format("member {} has given up the leadership of group {} "
                         "and left member {} asleep",
                         from.value, msg.group.value, to.value));
  }
}

/// A leader hands over only when it has the acknowledgement of its last entry. So it
/// has also read all answers that the follower sent before on that connection.
void invariants::check_drain(uint64_t connection, server_id to,
                             const envelope& msg) {
  auto& group = groups_[msg.group];
  auto& drains_in = group.connections[connection].drains_in;
  auto from = core::sender_of(msg.body).id;
  if (auto* answer = std::get_if<heartbeat_result>(&msg.body)) {
    drains_in = answer->drains ? answer->term : term_t{};
    group.acknowledged_by[from].drains &= answer->drains;
  } else if (auto* stored = std::get_if<append_result>(&msg.body)) {
    auto& seen = group.acknowledged_by[from];
    entry_id last{stored->term, stored->index};
    if (stored->success && last >= seen.newest)
      seen = {last,
              (last > seen.newest || seen.drains) && drains_in == last.term};
  } else if (auto* request = std::get_if<timeout_now>(&msg.body)) {
    auto& seen = group.acknowledged_by[to];
    if (seen.drains && seen.newest.term == request->term)
      complain(
        fmt::format("member {} hands group {} over to member {}, which drains",
                    from.value, msg.group.value, to.value));
  }
}

} // namespace caf::raft::testing

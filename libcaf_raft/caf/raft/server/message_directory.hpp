#pragma once

#include "caf/raft/interfaces/actors.hpp"
#include "caf/raft/server/marked_groups.hpp"

#include <map>
#include <mutex>

namespace caf::raft {

/// What the couriers of one node share: where they find receivers, and which of them have
/// messages that wait. Any thread may use it. It keeps no actor alive.
class message_directory {
public:
  /// Lists this node's member of a group that is in no catalog.
  void add(message_receiver x);

  /// Returns the listed groups whose members still run.
  std::vector<message_receiver> all() const;

  /// Fails if no member of the group runs here.
  result_of<message_receiver> find(group_id id) const;

  void set_catalog(const receiver_of<find_receiver>& x);

  /// None if the node has no catalog, or not yet.
  receiver_of<find_receiver> catalog() const;

  /// The groups with stalled messages.
  marked_groups stalled;
  /// A state machine of this node has an outbox.
  std::atomic<bool> has_senders{false};
  /// Numbers the requests of all couriers.
  std::atomic<uint64_t> last_request_id{0};

private:
  mutable std::mutex mutex_;
  /// Each without its `member`, which is beside it.
  std::map<group_id, std::pair<message_receiver, weak_actor_ptr>> groups_;
  weak_actor_ptr catalog_;
};

/// Returns whether the actor of a receiver would still answer.
inline bool is_reachable(const message_receiver& x) {
  return x.member && !x.member->getf(abstract_actor::is_terminated_flag);
}

} // namespace caf::raft

#pragma once

#include "caf/raft/catalog/application_calls.hpp"
#include "caf/raft/catalog/catalog_requests.hpp"

#include <map>

namespace caf::raft::in_catalog {

/// A node's copy of the catalog, which all parts of its actor share.
///
/// It begins with a linearizable read and only moves forward. So it is never older than one
/// by which an earlier run has dropped a member, and that member is not started again:
/// without its votes and entries, it must not count.
class catalog_copy : public catalog_requests {
public:
  catalog_copy(scheduled_actor* owner, group_of<table> group,
               const std::shared_ptr<const host>& of)
    : catalog_requests(owner, std::move(group), of->cfg.members),
      application(owner, of),
      node(*of) {
    // nop
  }

  /// Waits until the copy has all commands that were committed before the call.
  task<result_of<done>> catch_up();

  /// Commits and logs this command. A failure is left to the caller's next look.
  task<> avoid(avoid_nodes x);

  /// Takes the directories of the nodes from the catalog's configuration, as long as the
  /// table has none of its own.
  /// @returns Whether that has changed the copy.
  bool note_directories(const configuration& nodes);

  server_id me() const {
    return node.actors.me.id;
  }

  /// Suspends a task until `resume` gets the same id, a `new_request_id` of the actor. Tasks
  /// resume only by responses.
  static detail::response_of<done> suspend(message_id id) {
    return detail::response_of<done>{{.id = id}};
  }

  void resume(message_id id);

  application_calls application;
  /// `application` keeps it alive.
  const host& node;
  table state;

protected:
  /// Call it when `state` has changed.
  void wake_waiting();

private:
  /// The suspended tasks, by the index that the copy must reach.
  std::multimap<uint64_t, message_id> waiting_;
};

} // namespace caf::raft::in_catalog

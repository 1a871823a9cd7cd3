#pragma once

#include "caf/raft/catalog/local_members.hpp"

namespace caf::raft::in_catalog {

/// Tells the couriers of this node where their messages go. While groups are restored, it
/// gives them no routes, and afterwards it finds the messages that are in doubt.
class message_routing {
public:
  message_routing(catalog_copy& catalog, local_members& members);

  task<> find(find_receiver request);

  /// Returns whether a group has sent messages, or a state machine of this node can.
  bool may_have_senders() const;

  /// Sets `table::has_senders`, and waits until the copy has it.
  task<result_of<done>> note_senders();

  /// Catches up, and tells the catalog if a state machine of this node has an outbox.
  task<result_of<done>> prepare_restore();

  task<result_of<done>> begin(begin_restore request);

  /// @returns A line for each doubt.
  task<result_of<std::string>> end(end_restore request);

  scheduled_actor* self;

private:
  result_of<message_receiver> receiver_for(const find_receiver& request);
  task<result_of<std::string>> record_doubts(std::set<std::string> restored,
                                             bool is_whole_backup);
  task<result_of<std::vector<std::string>>>
  find_doubts(std::set<std::string> restored, bool is_whole_backup);

  catalog_copy& catalog_;
  local_members& members_;
  message_directory& directory_ = *catalog_.node.actors.directory;
  /// Those of the catalog's groups; null until they are needed.
  std::shared_ptr<const std::string> types_;
};

} // namespace caf::raft::in_catalog

#pragma once

#include "caf/raft/data/message_operations.hpp"
#include "caf/raft/task.hpp"

#include <map>

namespace caf::raft::in_backup {

/// Keeps groups from taking messages and acknowledgments until each is saved. If all are
/// held before the first is saved, their snapshots are one consistent cut.
///
/// A hold ends by itself unless it is renewed, so a backup that dies stops no messages.
class message_holds {
public:
  explicit message_holds(scheduled_actor* owner);

  ~message_holds();

  message_holds(const message_holds&) = delete;
  message_holds& operator=(const message_holds&) = delete;

  /// @returns Whether the group has ever exchanged messages.
  in_actor::task<result_of<bool>> hold(group_id id, group_actor member);

  /// Fails unless the group was held without a break until now.
  in_actor::task<result_of<done>> confirm(group_id id);

  void release(group_id id);

  void release_all();

  scheduled_actor* self;

private:
  struct held {
    group_actor member;
    as_client::session_id session;
  };

  in_actor::task<> keep_renewing();

  cut_id cut_;
  std::map<group_id, held> all_;
  bool is_renewing_ = false;
};

} // namespace caf::raft::in_backup

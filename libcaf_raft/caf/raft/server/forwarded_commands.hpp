#pragma once

#include "caf/raft/core/requests/command_window.hpp"
#include "caf/raft/server/member_connections.hpp"
#include "caf/raft/server/role_host.hpp"

#include <list>

namespace caf::raft {

/// The commands that other members have forwarded to this leader, until there is
/// room for them. Each member has a window of its own, but all of them together
/// may be too much, and members of the last release measure only the link.
class forwarded_commands {
public:
  /// @param env Like `roles` and `others`, must outlive this object.
  forwarded_commands(const server_setup& env, const role_host& roles,
                     const member_connections& others)
    : env_(env),
      roles_(roles),
      others_(others),
      window_(env.cfg.request_timeout) {
    // nop
  }

  void add(propose& msg, time_point now);

  bool has_waiting() const {
    return !waiting_.empty();
  }

  /// Gives the role the commands for which there is room, in order. Refuses the
  /// next ones if they cannot wait any longer.
  void pass_on(time_point now);

  /// When to call `pass_on` at the latest.
  time_point next_deadline() const {
    return waiting_.empty() ? time_point::max() : refuse_at(waiting_.front());
  }

  /// Passes on the answer of a role, which may have ended since.
  void answer(const commands_appended& msg);

  void committed(index_t last, time_point now) {
    window_.done(last, now);
  }

  /// Refuses the commands that still wait: this member does not lead any more.
  void refuse_all();

private:
  struct command {
    server_id origin;
    proposal content;
    time_point since;
  };

  time_point refuse_at(const command& x) const;
  void refuse_first(errc code);

  const server_setup& env_;
  const role_host& roles_;
  const member_connections& others_;
  std::list<command> waiting_;
  core::command_window window_;
  /// Counts the commands for the window: their own ids are those of others.
  request_id last_;
  /// The entry of the last `await_commit`.
  index_t awaited_;
};

} // namespace caf::raft

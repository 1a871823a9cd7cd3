#pragma once

#include "caf/raft/client.hpp"
#include "caf/raft/once.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>

// The part of the typed handle that deals with sessions. Not for applications.

namespace caf::raft::detail {

struct session_options {
  /// The time of a request that names none.
  timespan request_timeout = std::chrono::seconds(5);
  /// Sends commands without `once` in a session, too, if the group can take them.
  bool covers_all_commands = false;
  /// The time to live of the handle's own sessions.
  timespan time_to_live = std::chrono::minutes(5);
  /// The handle may outlive its member, and go on with a restored group.
  bool may_change_group = false;
};

/// Opens and renews sessions, numbers commands and repeats them. Lives in an
/// actor, its *host*, which passes on the messages of `host_actor`.
class session_client {
public:
  using host_actor
    = receiver_of<outcome, as_client::close_session, sessions_due>;

  struct setup {
    scheduled_actor* host;
    group_actor member;
    session_options options;
    /// The host's counter of request ids; both take theirs from it.
    request_id* last_id;
    /// Gets the outcome of each request, and others whose id it does not know.
    /// Must not call the client.
    std::function<void(outcome&)> finish;
  };

  static std::unique_ptr<session_client> make(setup env);

  virtual ~session_client() = default;

  /// @param how Empty for a command without `once`. It fails with the codes of a
  ///            plain command, and is sent as one if no session can be had.
  virtual void
  command(request_id id, std::optional<as_client::once> how, bytes encoded)
    = 0;

  virtual void request(request_id id, const as_client::open_session& x) = 0;
  virtual void request(request_id id, const as_client::close_session& x) = 0;
  virtual void request(request_id id, const as_client::fate_of& x) = 0;

  /// @returns Whether the outcome was for this client; otherwise the host's.
  virtual bool take(outcome& x) = 0;

  virtual void on(sessions_due msg) = 0;

  /// Returns whether this request is open here.
  virtual bool has(request_id id) const = 0;

  /// Another group has replaced that of the member. All sessions end, and no command goes
  /// to the new group unless the former one has certainly not applied it.
  virtual void change_group(group_actor next) = 0;

  /// The members of all former groups have sent their last answers.
  virtual void forget_former_groups() = 0;

  /// The member is about to be stopped.
  virtual void leave() = 0;

  /// The member has sent its last answer. Ends all requests.
  virtual void stop() = 0;
};

/// Returns the command that a request would give the state machine, if any.
std::optional<bytes_view> command_in(const submit& x);

} // namespace caf::raft::detail

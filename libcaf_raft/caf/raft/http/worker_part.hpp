#pragma once

#include "caf/raft/http/call.hpp"
#include "caf/raft/requests.hpp"
#include "caf/raft/time.hpp"

namespace caf::raft::admin {

/// What an application adds to each thread of the server: state that the calls of this
/// thread share, and work in each of its turns. Calls find it in `server_view::part`.
class worker_part {
public:
  /// What the thread does for its part.
  class host {
  public:
    virtual server_view server() = 0;

    /// Gives a reply of the state machine to its call.
    virtual void deliver(const outcome& x) = 0;

    /// Sends a request to the main group again, in place of its reply.
    virtual void repeat(batched_request x) = 0;

    /// Whether a call still wants this reply, and can wait for it without holding on
    /// to the memory of other answers.
    virtual bool may_wait(request_id id) = 0;

    /// Causes a turn. For any thread.
    virtual void wake() = 0;

  protected:
    ~host() = default;
  };

  virtual ~worker_part() = default;

  /// Sees each command and query for the main group.
  virtual void sent(const batched_request& x, time_point now) = 0;

  /// Gets each reply of a state machine, and has to deliver it or repeat its request.
  virtual void receive(outcome&& x) = 0;

  /// Is called before the answers of a turn are sent.
  /// @returns The latest time for the next turn.
  virtual time_point turn(time_point now) = 0;
};

} // namespace caf::raft::admin

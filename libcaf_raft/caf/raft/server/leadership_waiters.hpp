#pragma once

#include "caf/raft/interfaces/actors.hpp"

#include <optional>
#include <vector>

namespace caf::raft {

/// Keeps the clients that wait for a leader: for the end of an election, or for
/// a transfer of leadership.
class leadership_waiters {
public:
  /// @param first A random number, so that answers to an earlier process match
  ///              nothing.
  leadership_waiters(scheduled_actor* self, uint64_t first)
    : self_(self),
      // (The transfers of other members are numbered from the highest number
      // down.)
      last_{first / 2} {
    // nop
  }

  void add(const ask_is_leader& msg, time_point deadline);

  void add(const transfer_leadership& msg, time_point deadline);

  /// A leader can be reached: returns the transfers that it must be asked for.
  std::vector<request_transfer> take_waiting();

  /// A transfer was refused: answers its client.
  void refuse(request_id id, const failure& reason);

  /// A transfer to this member has begun.
  /// @param leader The present leader. If it is that member, its election was
  ///               noticed before this call.
  void begun(request_id id, server_id to, server_id leader);

  /// A leader at another member has answered.
  void settled(request_id id, errc code, server_id to, server_id leader);

  /// A leader is known: answers all clients that wait for it.
  void leader_is(server_id leader, server_id self);

  /// Whether a client waits for the end of a transfer that it has asked for.
  bool awaits_successor() const;

  std::optional<time_point> next_deadline() const;

  void expire(time_point now);

  /// Answers all clients: the member stops.
  void close();

private:
  struct waiter {
    /// The id that the client chose.
    request_id client_id;
    client_actor reply_to;
    time_point deadline;
    /// Our number for a transfer; none for `ask_is_leader`.
    request_id id;
    server_id to;
    /// Whether a leader was asked for the transfer.
    bool is_asked = false;
  };

  /// Finds the transfer with this number. Zero matches none.
  std::vector<waiter>::iterator find(request_id id);

  void give_up(const waiter& x, std::string text);

  void answer(const waiter& x, errc code, bytes content, std::string text);

  scheduled_actor* self_;
  std::vector<waiter> waiters_;
  request_id last_;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/server/member_connections.hpp"
#include "caf/raft/server/role_host.hpp"

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

namespace caf::raft {

/// A shutdown of a group's member that has begun. It decides when the member may stop.
///
/// Forwarded requests and their answers use two connections. A member that loses
/// one of them does not know what the other one would have delivered. So before a
/// member stops, it sends a shutdown notice after its last answer, and waits until
/// the notice is acknowledged. A leader first transfers leadership, or steps down if
/// no other member can lead.
class member_shutdown {
public:
  /// @param env   Like `roles` and `others`, must outlive this object.
  /// @param limit When the member stops at the latest, unless a client asks for it.
  member_shutdown(const server_setup& env, role_host& roles,
                  const member_connections& others, time_point limit)
    : env_(env),
      roles_(roles),
      others_(others),
      limit_(limit) {
    // nop
  }

  /// A client asks for the shutdown. The shortest limit of all clients applies.
  void add_listener(const stop_listener& who, time_point limit);

  /// The clients to tell at the end; empty if the member was only removed.
  const std::vector<stop_listener>& listeners() const {
    return listeners_;
  }

  /// Asks the role, which leads, to find a successor.
  void transfer_leadership();

  /// The role has found no successor, so it steps down without one.
  void transfer_failed() {
    has_no_successor_ = true;
  }

  void tenure_begins() {
    has_no_successor_ = false;
  }

  /// That member has acknowledged our notice, or has disconnected.
  void stop_waiting_for(server_id id);

  /// Takes the next step.
  /// @param clients_wait Whether requests are open that delay a shutdown.
  /// @param stored_term  The newest durable term.
  /// @returns Whether the member may stop.
  bool advance(time_point now, bool clients_wait, term_t stored_term);

  /// When to call `advance` at the latest.
  time_point deadline() const {
    return std::min(limit_, notice_limit_);
  }

private:
  bool announce(time_point now, term_t stored_term);
  term_t newest_term_left(term_t stored_term) const;
  void limit_notice(time_point now);

  const server_setup& env_;
  role_host& roles_;
  const member_connections& others_;
  /// When it stops at the latest, as requested.
  time_point limit_;
  /// The same for the wait for acknowledgements; void if it leads again.
  time_point notice_limit_ = time_point::max();
  std::vector<stop_listener> listeners_;
  int transfers_ = 0;
  bool has_no_successor_ = false;
  /// Set once the notice is sent.
  std::optional<std::set<server_id>> unacknowledged_;
};

} // namespace caf::raft

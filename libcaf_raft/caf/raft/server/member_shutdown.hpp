#pragma once

#include "caf/raft/client.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <map>
#include <optional>
#include <set>
#include <vector>

namespace caf::raft {

/// How far the shutdown of a member has come, and which other members have shut
/// down. The server acts on it (server_shutdown.cpp).
///
/// Forwarded requests and their answers use two connections. A member that
/// loses one of them does not know what the other one would have delivered. So
/// before a member stops, it sends a shutdown notice after its last answer, and
/// waits until the notice is acknowledged.
class member_shutdown {
public:
  // -- requests ---------------------------------------------------------------

  /// A client wants this member to stop. All of them are told at the end. The
  /// shortest time limit applies to all.
  /// @returns Whether this is the first such request.
  bool request(const stop_group& msg, time_point now);

  /// This member was removed from its group, and stops by itself.
  /// @pre `!is_under_way()`
  void begin_as_removed(time_point deadline);

  bool is_under_way() const {
    return deadline_.has_value();
  }

  /// When the member stops at the latest; empty if it does not stop.
  std::optional<time_point> deadline() const {
    return deadline_;
  }

  /// Shortens the time that is left, unless this member leads again.
  /// @pre `is_under_way()`
  void end_by(time_point limit);

  /// The shutdown is over.
  /// @returns Who is told; nobody if the member was only removed.
  std::vector<stop_listener> finish();

  // -- leadership -------------------------------------------------------------

  void tenure_begins() {
    has_no_successor_ = false;
  }

  /// This member leads. It must transfer leadership before it stops. A shutdown
  /// notice that it has sent as a follower is void: it accepts the waiting
  /// requests and commits them first.
  /// @pre `is_under_way()`
  void leads();

  /// No other member can take over: this leader steps down without a transfer.
  void nobody_takes_over() {
    has_no_successor_ = true;
  }

  bool has_no_successor() const {
    return has_no_successor_;
  }

  // -- notices ----------------------------------------------------------------

  /// Whether to send shutdown notices. Then the members in `to` must
  /// acknowledge them, until `deadline` at the latest: a suspended member does
  /// not answer.
  /// @pre `is_under_way()`
  /// @returns True only once, unless this member leads in between.
  bool announce(const std::set<server_id>& to, time_point deadline);

  /// That member has acknowledged the notice, or has disconnected.
  void acknowledged(server_id by) {
    unacknowledged_.erase(by);
  }

  bool is_acknowledged() const {
    return unacknowledged_.empty();
  }

  /// Another member has sent a shutdown notice: it does not lead this term or
  /// an earlier one.
  void left(server_id id, term_t term);

  /// That member speaks on a new connection. It may have started again, and may
  /// lead a term that it had given up: the first release sends notices for terms
  /// that are not on its disk yet.
  void returned(server_id id) {
    left_in_.erase(id);
  }

  /// Whether that member has sent a notice for this term or a later one.
  bool has_left(server_id id, term_t term) const;

private:
  std::vector<stop_listener> listeners_;
  std::optional<time_point> deadline_;
  /// The deadline as requested, without the shorter limit for notices.
  time_point last_deadline_;

  bool has_no_successor_ = false;

  bool is_announced_ = false;
  std::set<server_id> unacknowledged_;
  /// The newest term that each member has given up since it connected.
  std::map<server_id, term_t> left_in_;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace caf::raft {

/// Keeps a member without a cluster from helping to found one while it hears of a running
/// one (docs/library/membership.md). It may only have lost its directory, and its list of
/// initial members may be out of date. But members that know its address keep connecting to
/// it, so it listens first.
class bootstrap_guard {
public:
  /// Returns how long to listen at an address. A connection attempt that began
  /// while this machine did not respond, for example because it was off, ends
  /// only with its time-out, and the next one follows after a pause. At a
  /// loopback address, attempts are refused at once. And nobody can know a port
  /// that is yet to be chosen (`HOST:0`).
  /// @param pause The time from the settings. Zero: nobody can know this
  ///              member.
  /// @param one_attempt The time-out of a connection attempt.
  static timespan listening_time(std::string_view address, timespan pause,
                                 timespan one_attempt);

  /// @param listening_since Since when others can connect to us; `nullopt`:
  ///                        they cannot yet.
  /// @param wait For how long no member of a running cluster must have been
  ///             connected.
  bootstrap_guard(std::optional<time_point> listening_since, timespan wait)
    : quiet_since_(listening_since),
      wait_(wait) {
    // nop
  }

  /// Others can connect to us from now on.
  void on_listening(time_point now);

  /// A member of a running cluster has connected, and expects us at this
  /// address.
  /// @param may_join False if we have a restored state, and its cluster began with another.
  void on_member(const hello& msg, bool may_join = true);

  /// A member without a cluster has connected.
  void on_unformed(server_id id, time_point now);

  /// That member has disconnected.
  void on_gone(server_id id, time_point now);

  /// A member of a running cluster has tried to connect, and expects another member at this
  /// address.
  void on_wrong_id(const hello& msg, time_point now);

  /// A member of etcd has tried to connect.
  /// @param is_restored Whether we have a restored state. If not, we must not begin even
  ///                    when etcd has stopped: its clients would find their keys gone.
  /// @param is_certain  False if only its certificate was like those that etcd makes itself.
  void on_etcd(bool is_restored, time_point now, bool is_certain = true);

  /// Our attempt to reach a member has ended.
  /// @param objection What runs at its address, if that keeps us from founding a cluster.
  void on_reached(server_id id, std::string objection, time_point now);

  /// A connection has ended before its sender could say who it is, perhaps a
  /// member of a running cluster that uses TLS in another way, or another
  /// version. Such a member tries again before the wait is over.
  void on_misunderstood(time_point now);

  /// A member of a running cluster has answered our introduction.
  /// @param is_listed Whether our list has that member. Its cluster then objects even if
  ///                  it does not know us, and also while that member restarts.
  void on_answer(const introduction_answer& msg, bool is_listed = false);

  /// Returns when the cluster may be bootstrapped; empty while that depends on
  /// others.
  std::optional<time_point> may_bootstrap_at() const;

  /// Returns what we have heard of a running cluster, as a sentence for the operator; empty
  /// if nothing.
  std::string objection(time_point now) const;

  bool has_heard_etcd() const {
    return !of_etcd_.empty();
  }

  /// Returns why the cluster may not be bootstrapped yet if there is no `objection`.
  std::string waiting_for() const;

private:
  /// Objects for a while, since the caller will try again.
  void on_caller(std::string objection, time_point now);

  void start_anew(time_point now);

  /// Since when no such member is connected; empty until others can connect to
  /// us.
  std::optional<time_point> quiet_since_;
  timespan wait_;
  /// The answers of members whose cluster knows this one. Each holds until that member has
  /// lost its cluster, too.
  std::map<server_id, std::string> answers_;
  /// An objection that holds until this member is started again.
  std::string of_etcd_;
  /// An objection for each member that is connected to us, and for each that we reach.
  std::map<server_id, std::string> connected_;
  std::map<server_id, std::string> reached_;
  /// The objection to the last caller that was refused, and when it ends.
  std::string caller_;
  time_point caller_until_{};
  bool misunderstands_ = false;
};

} // namespace caf::raft

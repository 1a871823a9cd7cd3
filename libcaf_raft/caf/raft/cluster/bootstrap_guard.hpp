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
/// one (docs/internals/bootstrap.md). It may only have lost its directory, and its list of
/// initial members may be out of date. But members that know its address keep connecting to
/// it, so it listens first.
///
/// Silence takes no objection back, since the cluster may only be restarting. An objection
/// ends when its address shows itself without a cluster, or with this process. The exception
/// is the cluster that a restored state replaces: the member waits for just its end.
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

  /// A member without a cluster has called from this address.
  void on_unformed(const std::string& address, time_point now);

  /// All members in our list have introduced themselves, so none of them has a cluster.
  void on_all_unformed(time_point now);

  /// The last connection of a running cluster's member at this address has ended.
  void on_gone(const std::string& address, time_point now);

  /// A member has tried to connect, and expects another member at this address. It belongs
  /// to a running cluster, or is about to found one from a list that differs from ours.
  /// @param lasts False if the objection is to end when the caller has stopped trying.
  void on_wrong_id(const hello& msg, time_point now, bool lasts = true);

  /// A member of etcd has tried to connect.
  /// @param is_restored Whether we have a restored state. If not, we must not begin even
  ///                    when etcd has stopped: its clients would find their keys gone.
  /// @param is_certain  False if only its certificate was like those that etcd makes itself.
  void on_etcd(bool is_restored, time_point now, bool is_certain = true);

  /// Our attempt to reach a member at the address in our list has ended.
  /// @param objection What runs at its address, if that keeps us from founding a cluster.
  void on_reached(server_id id, std::string objection, time_point now);

  /// A connection has ended before its sender could say who it is, perhaps a
  /// member of a running cluster that uses TLS in another way, or another
  /// version. Such a member tries again before the wait is over.
  /// @param is_alone Whether we would begin an empty cluster without asking anybody. A
  ///                 caller that tries twice then counts as an objection.
  void on_misunderstood(time_point now, bool is_alone = false);

  /// The member of a running cluster at this address has answered our introduction.
  void on_answer(const std::string& address, std::string text);

  /// This process runs. If the call is late, the process was paused and may have missed
  /// callers. A short pause does not count for a wait, and a long one begins that wait again.
  /// @returns When to call it again.
  time_point on_tick(time_point now);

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
  /// A member of a running cluster that has called us.
  struct caller {
    std::string objection;
    bool is_connected = false;
    /// Whether the objection outlasts the connection.
    bool lasts = true;
    /// The objection is its own answer, which says more than ours.
    bool has_answered = false;
  };

  /// Objects for a while to a refused caller, such as one of the cluster that a restored state
  /// replaces. It has no connection that could end, but tries again as long as it runs.
  void on_former(std::string objection, time_point now);

  void start_anew(time_point now);

  /// Since when no such member is connected; empty until others can connect to
  /// us.
  std::optional<time_point> quiet_since_;
  timespan wait_;
  /// By their addresses, since two processes may claim one id.
  std::map<std::string, caller> callers_;
  /// The objections of listed members to our own calls.
  std::map<server_id, std::string> reached_;
  /// An objection that holds until this member is started again.
  std::string of_etcd_;
  /// The objection to a caller that could not say who it is.
  std::string doubt_;
  /// The last objection of `on_former`, and when it ends.
  std::string of_former_;
  time_point former_until_{};
  time_point last_tick_ = quiet_since_.value_or(time_point{});
  bool misunderstands_ = false;
};

} // namespace caf::raft

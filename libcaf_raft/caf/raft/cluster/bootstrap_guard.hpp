#pragma once

#include "caf/raft/data/message.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace caf::raft {

/// Keeps a bootstrap member that lost its directory from bootstrapping a second
/// cluster (docs/membership.md). Its list of initial members may be out of
/// date, because the cluster has grown. But members that know its address keep
/// connecting to it. So it listens first, and bootstraps nothing while one of
/// them is connected, or after one has said that the cluster knows this member.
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
  void on_member(const hello& msg);

  /// That member has disconnected.
  void on_gone(server_id id, time_point now);

  /// A connection has ended before its sender could say who it is, perhaps a
  /// member of a running cluster that uses TLS in another way, or another
  /// version. Such a member tries again before the wait is over.
  void on_misunderstood(time_point now);

  /// A member of a running cluster has answered our introduction.
  void on_answer(const introduction_answer& msg);

  /// Returns when the cluster may be bootstrapped; empty while that depends on
  /// others.
  std::optional<time_point> may_bootstrap_at() const;

  /// Returns why the cluster may not be bootstrapped yet, as a sentence for the
  /// operator.
  std::string waiting_for() const;

private:
  /// Since when no such member is connected; empty until others can connect to
  /// us.
  std::optional<time_point> quiet_since_;
  timespan wait_;
  /// The connected members of a running cluster, each with its text for the
  /// operator.
  std::map<server_id, std::string> members_;
  bool misunderstands_ = false;
  /// The answer of a cluster that knows this member.
  std::string known_;
};

} // namespace caf::raft

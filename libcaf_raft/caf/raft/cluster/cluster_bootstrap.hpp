#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace caf::raft {

/// How a member with an empty directory gets the initial configuration
/// (docs/library/membership.md). The initial member with the lowest id is the bootstrap
/// member. When all other initial members have introduced themselves to it, it
/// stores the initial configuration, once and for ever, and sends it to them.
///
/// By majority, every member is a bootstrap member, but defers to lower ones. The absent
/// members are voters, too. Since a directory stores only one cluster, at most one cluster
/// gets a majority, even if two members create one.
class cluster_bootstrap {
public:
  /// The id of the bootstrap member: the lowest one.
  static constexpr server_id bootstrap_member{1};

  /// @param initial_members The addresses of the initial members in order of
  ///                        id. The first one has id 1.
  /// @param joining Whether this member joins a running cluster. It bootstraps
  ///                nothing then, and its list may differ from the others'.
  /// @pre `self.id` is in the list.
  cluster_bootstrap(member_identity self,
                    std::vector<std::string> initial_members,
                    bool joining = false, bool by_majority = false);

  bool is_bootstrap_member() const;

  // -- the bootstrap member ---------------------------------------------------

  /// An unformed member, which has no configuration yet, introduces itself. The
  /// introduction counts if it is for our current incarnation, has the same
  /// list of initial members as ours, and has the id and the address of one of
  /// them. A member that introduces itself again in another incarnation
  /// replaces its earlier introduction. Members other than the bootstrap member
  /// compare the lists, too, but record no introductions.
  /// @returns What differs, or which members are missing; both sides log it.
  introduction_answer on_introduce(const introduce& msg);

  /// The member disconnected before the cluster was bootstrapped. Its
  /// introduction counts no more. Its answer is forgotten, too, unless it said
  /// that our directory was lost.
  void on_gone(server_id id);

  /// Returns the initial configuration, once every initial member has
  /// introduced itself: all are voters, each in the incarnation of its
  /// introduction. Always empty for members other than the bootstrap member.
  /// By majority, it is empty while a lower member is present.
  /// @param reached The members to which we have a connection.
  std::optional<configuration>
  complete(const std::set<server_id>& reached = {}) const;

  /// Returns how long `complete` must have had a result before it is used. The absent members
  /// get some time, and two that cannot reach each other do not act at once.
  timespan patience(timespan wait) const;

  // -- the other members ------------------------------------------------------

  /// Returns our introduction to another initial member. After an introduction
  /// to the bootstrap member, we take an initial configuration only from that
  /// incarnation of it. Its earlier incarnations are ruled out until we
  /// restart: one of them may have bootstrapped a cluster with us, and the
  /// current one another.
  /// @returns Empty if `other` is such an earlier incarnation.
  std::optional<introduce> introduction_to(member_identity other);

  void on_answer(const introduction_answer& msg);

  /// Checks whether to accept an initial configuration. It, or the later
  /// configuration that came with it, must name our current incarnation, with
  /// our id and address. Any formed member may send it. If the bootstrap member
  /// sends it without a later one, both the sender and the bootstrap member
  /// that it names must be in the incarnation to which we introduced ourselves
  /// last.
  /// @returns `rejected` with the reason.
  result_of<done> check(const bootstrapped& msg) const;

  // -- all members ------------------------------------------------------------

  /// Returns what we are waiting for, as a sentence for the operator: our
  /// directory was lost, the lists of the members differ, or members are
  /// missing.
  std::string waiting_for() const;

private:
  /// Returns why an introduction does not count; empty if it does.
  std::string objection_to(const introduce& msg) const;

  bool are_all_present() const;

  /// Whether the list of initial members has this id.
  bool is_initial(server_id id) const;

  /// "member 2 at HOST:PORT", as in the list of initial members.
  std::string describe(server_id id) const;

  member_identity self_;
  std::vector<std::string> initial_members_;
  bool joining_;
  bool by_majority_;
  std::map<server_id, introduce> introductions_;
  std::map<server_id, std::string> objections_;
  std::map<server_id, introduction_answer> answers_;
  std::optional<member_identity> introduced_to_;
  /// Earlier incarnations of the bootstrap member to which we introduced
  /// ourselves.
  std::set<incarnation_t> left_;
};

/// Returns a formed member's answer to an unformed one that introduces itself:
/// - empty if the initial configuration, or a later committed one, names its
///   incarnation: send it the initial configuration instead;
/// - `lost_directory` if the members know its id in another incarnation;
/// - `not_a_member` if its id was removed, or is unknown;
/// - `differs` if the members know its id at another address;
/// - `waiting` if the leader has yet to admit it.
/// @param initial The initial configuration of our cluster.
/// @param members The newest committed configuration that we know.
std::optional<introduction_answer>
answer_unformed(member_identity self, const configuration& initial,
                const configuration& members, const introduce& msg);

/// Compares the list that a member was started with to the members that it has
/// stored. A list may well be outdated, since members come, go and move. But if
/// it goes on beyond all ids that the cluster has ever had, it was meant for
/// another cluster, or names members that nobody has added.
/// @returns That and what helps, for the operator; otherwise nothing.
std::string list_problem(const std::vector<std::string>& list,
                         const configuration& members);

/// Checks whether to accept a connection (docs/library/membership.md, "Who is let in").
/// The sender's release must not be too old. The protocol versions must match,
/// so must the id that the sender expects here, and the cluster ids, if both
/// have one. The sender need not be in our
/// configuration. Its incarnation is wrong only if a committed configuration
/// names another one, and is newer than any that the sender has stored:
/// configurations have an order, incarnations have none. An unformed sender is
/// always accepted, so that it can be answered.
/// @param self Our own hello.
/// @param committed The newest committed configuration that we know, with its
///                  index; null while unformed.
/// @returns Empty if the connection is accepted. Otherwise the refusal, with a
///          text that names both sides and says what to do.
std::optional<refusal> check_hello(const hello& self,
                                   const placed_configuration& committed,
                                   const hello& msg);

/// Keeps a bootstrap member that lost its directory from bootstrapping a second
/// cluster (docs/library/membership.md). Its list of initial members may be out of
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
  /// Why no cluster may be bootstrapped, for the operator: a text for each connected
  /// member of a running cluster. The answer of a cluster that knows this member is
  /// under no id, so it comes first and stays.
  std::map<server_id, std::string> objections_;
  bool misunderstands_ = false;
};

} // namespace caf::raft

#pragma once

#include "caf/raft/configuration.hpp"
#include "caf/raft/data/message.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/types.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caf::raft {

/// What a member without a cluster knows of the other initial members
/// (docs/internals/bootstrap.md): which of them have introduced themselves with the same list,
/// and what is wrong with the rest. Those that are present agree on a cluster by `founding`.
class cluster_bootstrap {
public:
  /// @param initial_members The addresses of the initial members in order of
  ///                        id. The first one has id 1.
  /// @param joining Whether this member joins a running cluster. Its list may
  ///                differ from the others' then.
  /// @pre `self.id` is in the list.
  cluster_bootstrap(member_identity self,
                    std::vector<std::string> initial_members,
                    bool joining = false);

  // -- the introductions of others --------------------------------------------

  /// An unformed member, which has no configuration yet, introduces itself. The
  /// introduction counts if it is for our current incarnation, has the same
  /// list of initial members as ours, and has the id and the address of one of
  /// them. A member that introduces itself again in another incarnation
  /// replaces its earlier introduction.
  /// @returns What differs, or which members are missing; both sides log it.
  introduction_answer on_introduce(const introduce& msg);

  /// The member disconnected before the cluster was bootstrapped. Its
  /// introduction counts no more. Its answer is forgotten, too, unless it said
  /// that our directory was lost.
  void on_gone(server_id id);

  /// Whether an introduction of this member counts.
  bool is_present(server_id id) const {
    return introductions_.contains(id);
  }

  /// We have refused a connection whose sender may have been a member.
  /// @param problem Why; empty once a member has been admitted.
  void on_caller(std::string problem) {
    refused_caller_ = std::move(problem);
  }

  // -- our own introduction ---------------------------------------------------

  /// An attempt to reach a member has ended.
  /// @param problem Why it has failed; empty if it has not.
  void on_link(server_id id, std::string problem);

  /// Whether we have looked for each member that is not present. Until then, a cluster may
  /// be running at its address.
  bool has_tried_all() const;

  introduce introduction_to(member_identity other) const;

  void on_answer(const introduction_answer& msg);

  /// Checks whether to accept an initial configuration, which any formed member
  /// may send. It, or the later committed configuration that came with it, must
  /// name our current incarnation, with our id and address.
  /// @returns `rejected` with the reason.
  result_of<done> check(const bootstrapped& msg) const;

  /// Returns what we are waiting for, as a sentence for the operator: our
  /// directory was lost, the lists of the members differ, or members are
  /// missing.
  /// @param obstacle If set, the reason to give when no member is missing.
  std::string waiting_for(const std::string& obstacle = {}) const;

  /// Returns the end of that sentence: what is wrong with each member, after semicolons.
  std::string problems() const;

private:
  /// Returns why an introduction does not count; empty if it does.
  std::string objection_to(const introduce& msg) const;

  /// Whether the list of initial members has this id.
  bool is_initial(server_id id) const;

  /// "member 2 at HOST:PORT", as in the list of initial members.
  std::string describe(server_id id) const;

  member_identity self_;
  std::vector<std::string> initial_members_;
  bool joining_;
  std::map<server_id, incarnation_t> introductions_;
  std::map<server_id, std::string> objections_;
  std::map<server_id, introduction_answer> answers_;
  /// The result of our last attempt to reach each member.
  std::map<server_id, std::string> links_;
  std::string refused_caller_;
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

/// Checks whether a member that may bootstrap by majority should follow a running cluster
/// that knows its address. It must not if most of its list is strange to that cluster:
/// those members can begin another one, and clients would take both for one.
result_of<done> check_same_members(const std::vector<std::string>& list,
                                   const bootstrapped& msg);

/// Checks whether a joining member should follow a cluster that knows its address. Another
/// cluster may have lost a member there, so it must also know, or have begun with, one of the
/// others that the member was told of, if there are any.
result_of<done> check_joined_members(const std::set<std::string>& others,
                                     const bootstrapped& msg);

/// Checks whether to accept a connection (docs/internals/bootstrap.md, "Who is let in").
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

/// Names the members that a list has at other addresses than the cluster had when it began.
/// That is no mistake if they have moved or were replaced.
/// @returns A sentence for the operator; empty if there are none.
std::string changed_list(const std::vector<std::string>& list, server_id self,
                         const configuration& initial);

/// Replaces the options in a message, as `node_settings::option_names` says.
std::string with_option_names(std::string text,
                              const std::map<std::string, std::string>& names);

} // namespace caf::raft

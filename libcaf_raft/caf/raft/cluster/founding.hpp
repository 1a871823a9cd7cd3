#pragma once

#include "caf/raft/data/founding.hpp"
#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/time.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace caf::raft {

/// What an initial member was started with.
struct founder {
  member_identity self;
  /// The addresses of the initial members in order of id.
  std::vector<std::string> list;
  /// Whether a majority may begin an empty cluster. Otherwise that needs all members.
  bool by_majority = false;
  /// How long a majority waits for the other members.
  timespan patience{};
  // As in `restored_state`; none for an empty state.
  cluster_id restored{};
  entry_id first{};
  bool may_begin_alone = false;
};

/// How the initial members agree on one cluster: its id, its voters and its first state
/// (docs/internals/bootstrap.md). This is single-decree Paxos (Lamport, "Paxos Made Simple")
/// with one kind of message: each member repeats to all others what it has stored.
///
/// - A member promises the highest ballot that it hears of.
/// - The owner of a ballot proposes a cluster once enough members have promised it. That is
///   the newest proposal that any of them has accepted, or else a new one.
/// - A member accepts a proposal unless it has promised a higher ballot.
/// - A proposal is chosen when a majority of its voters has accepted it.
///
/// Time only decides when a member begins a ballot. So no pause, crash or late message
/// leads to a second cluster.
class founding {
public:
  /// What the member must do. At most one of these is set.
  struct step {
    /// Store this cluster, and leave it to Raft.
    std::optional<proposed_cluster> chosen{};
    /// Store this, call `on_stored` when it is durable, and send the new `report`.
    std::optional<founding_record> to_store{};
    /// Ask again at this time, or when there is news.
    std::optional<time_point> ask_at{};
  };

  /// @pre `cfg.self.id` is in the list.
  founding(founder cfg, founding_record stored);

  /// Returns what to tell the others. It has only what is durable.
  founding_report report() const;

  /// Notes the report of another member with the same list.
  /// @param report Empty for a member with 0.3.0, which takes any cluster that names it.
  void hear(const member_identity& from, std::optional<founding_report> report);

  /// Notes the report of a member whose list differs. It does not count, but it may have
  /// a restored state that this member must not pass over.
  void hear_stranger(server_id id,
                     const std::optional<founding_report>& report);

  /// The member has disconnected.
  void forget(server_id id);

  /// @param free_at From when on the member may help to found a cluster; empty if it may
  ///                not (`bootstrap_guard`).
  /// @param random  For the id of a new cluster.
  step next(time_point now, std::optional<time_point> free_at, uint64_t random);

  void on_stored();

  /// Whether enough members with our state are present to begin a ballot.
  bool has_quorum() const;

  /// Says how many members with our restored state are present and needed, as the beginning
  /// of a sentence. Empty if they are enough, or if we have no such state.
  std::string lack_of_restored() const;

  /// Names a member whose first state keeps this one waiting, and says what to do. Empty if
  /// there is none.
  std::string other_state() const;

private:
  struct other {
    incarnation_t incarnation;
    std::optional<founding_report> report;
  };

  using others = std::map<server_id, other>;

  first_state_id state() const;

  /// Whether the proposal is for our list and our state.
  bool fits(const proposed_cluster& x) const;

  /// Null if we have accepted none that fits.
  const proposed_cluster* accepted() const;

  /// Returns the other members that have our state.
  others allies() const;

  size_t quorum() const;
  bool begins_alone() const;
  bool is_chosen(const proposed_cluster& x) const;
  bool can_elect(const proposed_cluster& x) const;

  /// Returns our record after a promise to another member, or after accepting its proposal.
  std::optional<founding_record> follow_others() const;

  /// Returns our record with a proposal, if our own ballot has enough promises.
  std::optional<founding_record> propose(uint64_t random) const;

  proposed_cluster new_cluster(uint64_t random) const;
  cluster_id new_id(uint64_t random) const;

  /// Returns how long to wait for progress before we begin a ballot; empty if we must not.
  std::optional<timespan> pause_before_ballot() const;

  founding_record begin_ballot() const;
  founding_record accepting(const proposed_cluster& x) const;

  founder cfg_;
  founding_record stored_;
  std::optional<founding_record> storing_;
  others others_;
  /// The members with a restored state and another list.
  std::set<server_id> restored_strangers_;
  /// Another member has had our restored state since we started.
  bool has_met_ally_ = false;
  /// Since when we could have begun a ballot, and nothing has happened.
  std::optional<time_point> idle_since_;
};

/// Returns the entry of the restored state that a member must store before it takes part in
/// this cluster: others may have counted on its copy. Empty if it begins with an empty log.
std::optional<entry_id> promised_first_entry(const founding_record& stored,
                                             cluster_id cluster);

} // namespace caf::raft

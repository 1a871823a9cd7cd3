#pragma once

// The rules by which members compare their states (docs/operate/comparing.md).

#include "kvnode/store/kv_requests.hpp"

#include <caf/raft/configuration.hpp>

#include <map>
#include <set>
#include <string_view>
#include <vector>

namespace kvnode {

/// The facts on which a leader decides a comparison.
struct comparison_facts {
  /// The entry at which the states were hashed.
  raft::index_t entry{};
  /// The newest report of each member.
  std::map<raft::server_id, report_hash> reports{};
  raft::configuration members{};
  bool are_members_committed = true;
  raft::server_id leader{};
  /// The members that answer the leader, and the leader itself.
  std::set<raft::server_id> alive{};
  /// The `rebuilt` of the verdict before.
  raft::server_id rebuilt{};
};

/// Returns whether each member that is alive has reported.
bool has_all_reports(const comparison_facts& x);

/// Decides a comparison. Only reports of the incarnations in the configuration count.
/// A hash is right if a majority of the voters has it; in a joint configuration, of
/// both sets. Against another hash, copies do not count for that majority.
///
/// One member with another hash is rebuilt, provided that such a majority is alive and
/// that no other member is on its way back. The leader goes first, since its snapshots
/// would spread its state.
comparison_verdict judge(const comparison_facts& x);

enum class comparison_result : uint8_t {
  /// A majority has reported, and all hashes are equal.
  equal,
  /// Some members differ from a majority, or are being rebuilt for that reason.
  diverged,
  /// The hashes differ, and none has a majority.
  split,
  /// The hashes are equal, but too few voters have reported.
  incomplete,
};

std::string_view to_string(comparison_result x);

comparison_result conclusion_of(const comparison_verdict& x);

/// Returns the members that a verdict names as diverged.
std::set<raft::server_id> diverged_in(const comparison_verdict& x);

/// Returns a sentence for people.
std::string verdict_text(const comparison_verdict& x);

} // namespace kvnode

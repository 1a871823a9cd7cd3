#pragma once

#include "kvnode/store/change_source.hpp"
#include "kvnode/store/history_limits.hpp"

#include <caf/raft/state_machine.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kvnode::testing {

/// The keys with this prefix are accounts. Their values are numbers.
constexpr std::string_view account_prefix = "account/";
constexpr int64_t number_of_accounts = 5;
constexpr int64_t first_balance = 100;

/// How often each thing has happened that a run must show.
using tally = std::map<std::string, size_t>;

/// Returns all fields as text.
std::string text_of(const key_record& x);

std::string text_of(const key_change& x);

/// @throws std::runtime_error if this is no result.
store_result result_in(raft::bytes_view answer);

/// A copy of the store after each entry, taken from the first member that applies
/// it. It reads only present states, so it is independent of the store's history.
/// Checks everything that must hold from one entry to the next.
class true_history {
public:
  using complaint = std::function<void(const std::string&)>;

  true_history(history_limits limits, tally& seen, complaint complain);

  /// A member has applied an entry.
  /// @param request Null for the switch, and for the commands of version 1.
  void applied(raft::state_machine& store, const raft::entry_info& entry,
               const store_request* request, const store_result& result,
               raft::time_point now);

  /// A member has heard of the leader of this term.
  void elected(raft::term_t term, raft::time_point now);

  bool has_leader_in(raft::term_t term) const {
    return elections_.contains(term);
  }

  /// A client asks to compact to this revision, whatever its age.
  void allow_compaction(version_t revision) {
    allowed_.insert(revision);
  }

  version_t newest() const {
    return states_.empty() ? version_t{} : states_.rbegin()->first;
  }

  /// The last entry that any member has applied.
  raft::index_t last_entry() const {
    return last_;
  }

  version_t compacted() const {
    return compacted_;
  }

  size_t leases() const {
    return leases_.size();
  }

  bool has_lease(lease_id id) const {
    return leases_.contains(id);
  }

  std::optional<key_record> find(std::string_view key,
                                 version_t revision) const;

  /// Returns the present key of a range that was created first; empty if it has none.
  std::string_view oldest_key(key_range keys) const;

  /// Returns the keys of a range at a revision, in order.
  std::vector<std::string> range_at(key_range keys, version_t revision) const;

  /// Returns the first revision from `first` on that changes this range.
  std::optional<version_t> next_change(key_range keys, version_t first) const;

  /// Returns the changes of one revision in this range, ordered by key.
  std::vector<std::string> changes_at(key_range keys, version_t revision) const;

private:
  struct state {
    raft::time_point since;
    /// The records point into this.
    raft::bytes answer{};
    std::map<std::string_view, key_record> keys{};
    std::map<std::string_view, key_change> changes{};
  };

  struct lease_time {
    /// When the grant or the last renewal was applied; it was acknowledged later.
    raft::time_point renewed;
    raft::timespan length;
  };

  bool note_keys(raft::state_machine& store, version_t index,
                 raft::time_point now);
  void compare(const state& before, state& after, version_t index);
  void check_sum(const state& x);
  void note_leases(raft::state_machine& store, const raft::entry_info& entry,
                   const store_request* request, raft::time_point now);
  void check_end(lease_id id, const raft::entry_info& entry,
                 const store_request* request, raft::time_point now);
  void note_compaction(raft::state_machine& store, raft::time_point now);

  history_limits limits_;
  tally& seen_;
  complaint complain_;
  /// Until another member is ahead of this store, it is not asked.
  const raft::state_machine* damaged_ = nullptr;
  raft::index_t last_{};
  std::map<version_t, state> states_;
  std::map<lease_id, lease_time> leases_;
  std::map<raft::term_t, raft::time_point> elections_;
  version_t compacted_{};
  std::set<version_t> allowed_;
  /// The history was larger than twice its limit at this revision.
  version_t overfull_at_{};
};

} // namespace kvnode::testing

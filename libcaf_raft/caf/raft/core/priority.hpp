#pragma once

#include "caf/raft/settings.hpp"
#include "caf/raft/time.hpp"
#include "caf/raft/types.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

// Which member should lead (`settings::priority`). Elections know nothing of it.
// A follower that is fit to lead offers its priority in its answers to heartbeats,
// and the leader transfers leadership (§3.10) to a higher one that has lasted.

namespace caf::raft::core {

struct leader;

/// Watches whether one index follows another within half an election timeout.
class pace {
public:
  /// Call it at every heartbeat.
  bool keeps_up(index_t reached, index_t newest, time_point now,
                const settings& cfg);

private:
  index_t goal_;
  time_point since_;
};

/// The answers of a follower in one leadership and on one connection.
struct priority_offer {
  /// Zero if it has none, or is not fit to lead.
  uint8_t priority = 0;
  /// Since when it has offered more than the leader has, and has kept up.
  std::optional<time_point> steady_since{};
  pace log{};
  /// A follower that is too slow keeps up for moments, so it counts as lagging until then.
  time_point lags_until{};
};

/// Remembers to whom this member has given leadership for their priority. One that
/// loses it again and again costs an election each time, so it waits ever longer.
class priority_backoff {
public:
  /// For how long an offer must last: 5 election timeouts, doubled by each
  /// transfer, up to 320. Transfers are forgotten 1,000 timeouts after the last.
  timespan patience(server_id id, time_point now, const settings& cfg) const;

  void transferred(server_id id, time_point now, const settings& cfg);

private:
  struct transfers {
    timespan next_patience;
    time_point last;
  };

  std::map<server_id, transfers> by_member_;
};

/// Decides whether another voter should lead for its priority. None does during
/// a transfer or a change of the members. Call it at every heartbeat, and begin
/// the transfer that it returns.
/// @param is_chosen This member leads by a transfer, perhaps an operator's, which
///                  holds for `settings::transfer_hold`.
/// @returns The highest of the voters whose offers have lasted; none to stay.
server_id preferred_successor(leader& self, priority_backoff& backoff,
                              bool is_chosen, time_point now,
                              const settings& cfg);

/// To whom a node may transfer one of its leaderships (cluster/balance.hpp).
struct succession {
  std::vector<server_id> voters;
  time_point not_before{};
  /// For a drain, in case the nodes of all `voters` take no groups: the fit voters of any priority.
  std::vector<server_id> last_resort{};

  bool operator==(const succession&) const = default;
};

/// Returns the voters with the highest priority among those that could take over at
/// once. Unless this node drains, they must sleep and keep up with the log, and
/// their priority must be the leader's own.
/// @param is_chosen As for `preferred_successor`. It does not hold up a drain.
succession succession_of(const leader& self,
                         const std::set<server_id>& connected, bool is_chosen,
                         bool drains, time_point now, const settings& cfg);

} // namespace caf::raft::core

#pragma once

#include "caf/raft/data/deadline.hpp"
#include "caf/raft/data/message.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace caf::raft {

/// The heartbeats between this node and another one have begun, have stopped, or go on
/// by another connection. In each case messages may have been lost, so groups that
/// sleep stop relying on that node.
struct node_heartbeat_changed {
  server_id id;
  /// The number of the connection on which they arrive, as in `admitted`; zero if
  /// they have stopped in either direction.
  uint64_t connection = 0;
  /// When the earlier node heartbeats last passed in both directions.
  time_point last{};

  bool operator==(const node_heartbeat_changed&) const = default;
};

/// Decides with which other nodes node heartbeats pass in both directions. It counts ticks
/// instead of time, so that a node that was held up does not take the others for
/// silent before it has read their node heartbeats.
class node_heartbeat_watch {
public:
  /// Makes the node heartbeats quick enough for a group with these settings.
  void add_group(timespan heartbeat_interval, timespan election_timeout) {
    interval_ = std::min(interval_, heartbeat_interval);
    timeout_ = std::min(timeout_, election_timeout);
  }

  /// The time between two calls of `tick`: the shortest heartbeat interval, and
  /// 100 ms at most, since other nodes may have quicker groups.
  timespan interval() const {
    return interval_;
  }

  /// The shortest election timeout.
  timespan timeout() const {
    return timeout_;
  }

  /// Returns how many groups the other nodes lead. A node is left out until node heartbeats
  /// have passed for five election timeouts, since it may fail again.
  std::map<server_id, size_t> loads(time_point now) const {
    std::map<server_id, size_t> result;
    for (auto& [id, x] : nodes_)
      if (x.steady_on != 0 && (now - x.since) / 5 >= timeout_)
        result[id] = x.leads;
    return result;
  }

  /// Returns whether the heartbeats of a node arrive.
  bool hears(server_id id) const {
    return nodes_.contains(id);
  }

  /// Handles a node heartbeat. It is ignored while others of that node arrive on a newer
  /// connection.
  std::optional<node_heartbeat_changed>
  on_node_heartbeat(server_id id, uint64_t connection, node_heartbeat msg,
                    time_point now) {
    auto& x = nodes_[id];
    if (connection < x.connection)
      return std::nullopt;
    auto is_steady = msg.hears || connection == x.steady_on;
    node_heartbeat_changed result{id, is_steady ? connection : 0, x.last};
    x.connection = connection;
    x.silent = 0;
    x.leads = msg.leads;
    if (msg.hears) {
      x.deaf = 0;
      x.last = now;
    }
    if (std::exchange(x.steady_on, result.connection) == result.connection)
      return std::nullopt;
    x.since = now;
    return result;
  }

  /// Returns the nodes that have been silent, or have not heard this one, for half
  /// of the shortest election timeout. Each is returned once.
  std::vector<node_heartbeat_changed> tick(time_point now) {
    // Ticks and node heartbeats are not in step, so one tick without a node heartbeat
    // means nothing.
    auto limit = std::max<int64_t>(timeout_ / 2 / interval_, 2);
    std::vector<node_heartbeat_changed> result;
    for (auto& [id, x] : nodes_) {
      ++x.silent;
      if (++x.deaf > limit && std::exchange(x.steady_on, 0) != 0)
        result.push_back({id, 0, std::max(x.last, now - x.deaf * interval_)});
    }
    std::erase_if(nodes_, [&](auto& x) { return x.second.silent > limit; });
    return result;
  }

private:
  struct contact {
    uint64_t connection = 0;
    /// The same while node heartbeats pass in both directions, otherwise zero.
    uint64_t steady_on = 0;
    /// The ticks since its last node heartbeat, and since the last one that had `hears`.
    int64_t silent = 0;
    int64_t deaf = 0;
    /// When that one arrived.
    time_point last{};
    /// When `steady_on` last changed.
    time_point since{};
    size_t leads = 0;
  };

  timespan interval_ = std::chrono::milliseconds(100);
  timespan timeout_ = longest_wait;
  std::map<server_id, contact> nodes_;
};

} // namespace caf::raft

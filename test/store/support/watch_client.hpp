#pragma once

#include "store/support/store_cluster.hpp"

#include <memory>
#include <string>

namespace kvnode::testing {

/// Watches a range for ever, as etcd's clients do: at another member it goes on after
/// the last event or progress. Checks all that it gets against the true history.
class watch_client final : public watch_sink {
public:
  watch_client(store_cluster& cluster, size_t number, std::string key,
               std::string end);

  /// From now on it neither stalls nor moves without need.
  void calm_down() {
    is_calm_ = true;
  }

  bool has_all_changes() const {
    return !cluster_.truth.next_change(range(), next_);
  }

  bool has_room() const override {
    return cluster_.sim.now() >= stalls_until_;
  }

  void on_events(event_batch events) override;

  void on_compacted(version_t oldest) override;

  void on_progress() override;

private:
  void act();

  void move();

  void leave();

  key_range range() const {
    return {topic_.key, topic_.end};
  }

  store_cluster& cluster_;
  size_t number_;
  watch_topic topic_;
  version_t next_;
  std::weak_ptr<store_process> process_;
  raft::server_id member_{};
  /// Where the last event came from.
  raft::server_id last_source_{};
  raft::time_point stalls_until_{};
  bool is_calm_ = false;
};

} // namespace kvnode::testing

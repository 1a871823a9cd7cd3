#pragma once

#include "store/support/store_cluster.hpp"

#include <utility>

namespace kvnode::testing {

/// Transfers money, writes and deletes keys, holds leases, and reads the past. Each
/// request goes to any member.
class store_clients {
public:
  explicit store_clients(store_cluster& cluster) : cluster_(cluster) {
    // nop
  }

  /// Opens the accounts, and sends requests until `stop`.
  void start();

  void stop();

private:
  void transfer();
  void write_plain_key();
  void hold_lease();
  void keep_alive(lease_id id, raft::timespan length);
  void race_with_expiry(raft::server_id leader, lease_id id);
  void read_past();
  void compact();

  version_t draw_past();

  void ask(const store_request& x, store_cluster::result_handler then = {}) {
    cluster_.ask(cluster_.any_member(), x, std::move(then));
  }

  store_cluster& cluster_;
  bool is_running_ = false;
  /// The revision that has opened the accounts.
  version_t opened_{};
  /// Makes values and leases unique.
  int64_t last_number_ = 0;
};

} // namespace kvnode::testing

#pragma once

// A simulated cluster with many groups, for the tests of sleep and balance.

#include "sim_fixture.hpp"

#include <algorithm>
#include <vector>

namespace caf::raft::testing {

using namespace std::chrono_literals;

/// Leaderships stay where they are, unless the test sets a `balance_rate`.
inline cluster_settings with_groups(uint64_t count, size_t members = 3) {
  auto result = seeded(3);
  result.members = members;
  result.balance_rate = 0;
  result.groups.clear();
  for (uint64_t id = 1; id <= count; ++id)
    result.groups.emplace_back(id);
  return result;
}

/// The number of messages that members have sent in their groups.
struct message_count {
  cluster_settings counting(cluster_settings cfg) {
    cfg.events = [this](const run_event& x) {
      if (auto* msg = std::get_if<message_sent>(&x.what)) {
        ++sent;
        heartbeats += std::holds_alternative<heartbeat>(msg->body) ? 1 : 0;
        transfers += std::holds_alternative<timeout_now>(msg->body) ? 1 : 0;
      }
    };
    return cfg;
  }

  size_t sent = 0;
  size_t heartbeats = 0;
  size_t transfers = 0;
};

/// A cluster whose groups have leaders, and have had the time to fall asleep.
struct idle_cluster : message_count, sim_cluster {
  explicit idle_cluster(cluster_settings cfg)
    : sim_cluster(counting(std::move(cfg))) {
    start_all();
    REQUIRE(run_until([&] { return all_led_without(server_id{}); }, 30s));
    run_for(3s);
  }

  bool all_led_without(server_id id) const {
    return std::ranges::all_of(groups(), [&](group_id x) {
      return leader(x) && leader(x) != id;
    });
  }

  /// Returns whether no group sends anything for some election timeouts.
  bool sleeps() {
    auto before = sent;
    run_for(5s);
    return sent == before;
  }

  std::vector<term_t> terms_at(server_id id) const {
    std::vector<term_t> result;
    for (auto x : groups())
      result.push_back(view(id, x).term);
    return result;
  }

  size_t led_by(uint64_t id) const {
    auto leads = [&](group_id x) { return leader(x) == server_id{id}; };
    return static_cast<size_t>(std::ranges::count_if(groups(), leads));
  }

  server_id follower() const {
    return server_id{leader().value % 3 + 1};
  }

  /// Sends a request to each group, and returns how many are done within `time`.
  size_t ask_each(server_id at, request_kind kind, timespan time) {
    size_t done = 0;
    auto text = kind == request_kind::command ? "put a 1" : "get a";
    for (auto x : groups())
      submit(at, x, kind, to_bytes(text), time,
             [&](const outcome& y) { done += y.code == errc::none ? 1 : 0; });
    REQUIRE(run_until([&] { return open_requests() == 0; }, time + 1s));
    return done;
  }
};

} // namespace caf::raft::testing

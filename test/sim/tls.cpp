// Simulated clusters whose connections are encrypted.

#include "fixtures/sim_fixture.hpp"

#include "caf/raft/explain.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

/// Three members. Settings apply from the next start of a member on.
struct secured_cluster : sim_cluster {
  explicit secured_cluster(tls_mode mode) : sim_cluster{with(mode)} {
    start_all();
    elected(*this);
  }

  static cluster_settings with(tls_mode mode) {
    cluster_settings result;
    result.seed = 5;
    result.tls = mode;
    return result;
  }

  /// Writes at a member.
  errc write(server_id at) {
    testing::operation x;
    x.kind = op_kind::put;
    x.key = "a";
    x.value = std::to_string(++last_value);
    return outcome_at(*this, at, kind_of(x), payload_of(x), 10s).code;
  }

  /// Restarts a member in order, with another mode.
  void restart(server_id id, tls_mode mode) {
    auto is_down = false;
    set_tls(id, mode);
    shut_down(id, 5s, [&] { is_down = true; });
    REQUIRE(run_until([&] { return is_down; }, 10s));
    start(id);
    elected(*this);
  }

  /// Whether a member explains that a connection is not protected.
  bool misses_tls(server_id id) {
    std::optional<status> found;
    ask_status(
      id, one, [&](const status& x) { found = x; }, true);
    REQUIRE(run_until([&] { return found.has_value(); }, 5s));
    auto findings = explain(*found);
    return std::any_of(findings.begin(), findings.end(),
                       [](auto& x) { return x.code == "not_encrypted"; });
  }

  int last_value = 0;
};

} // namespace

TEST_CASE("a cluster that requires TLS elects, writes and survives failures") {
  secured_cluster sim{tls_mode::required};
  for (auto id : sim.ids())
    CHECK(sim.write(id) == errc::none);
  auto leader = sim.leader();
  sim.crash(leader, crash_kind::power);
  sim.run_for(5s);
  elected(sim);
  sim.start(leader);
  sim.run_for(2s);
  for (auto id : sim.ids())
    CHECK(sim.write(id) == errc::none);
}

TEST_CASE("a cluster changes from plain to TLS and back while it serves") {
  secured_cluster sim{tls_mode::off};
  auto restart_all = [&](tls_mode mode) {
    for (auto id : sim.ids()) {
      sim.restart(id, mode);
      sim.run_for(3s);
      for (auto at : sim.ids())
        CHECK(sim.write(at) == errc::none);
    }
  };
  restart_all(tls_mode::optional);
  for (auto id : sim.ids())
    CHECK(!sim.misses_tls(id));
  restart_all(tls_mode::required);
  restart_all(tls_mode::optional);
  restart_all(tls_mode::off);
}

TEST_CASE("a member says which connections still lack TLS") {
  secured_cluster sim{tls_mode::off};
  sim.restart(server_id{1}, tls_mode::optional);
  sim.run_for(3s);
  CHECK(sim.misses_tls(server_id{1}));
  CHECK(!sim.misses_tls(server_id{2}));
}

TEST_CASE("a member that lost its directory and its TLS options bootstraps no "
          "second cluster") {
  secured_cluster sim{tls_mode::required};
  server_id first{1};
  sim.crash(first, crash_kind::power);
  sim.wipe(first);
  sim.give_addresses(first, {sim.address(first)});
  sim.set_tls(first, tls_mode::off);
  sim.start(first);
  sim.run_for(30s);
  CHECK_FALSE(sim.disk(first).cluster());
  // The options are corrected.
  sim.crash(first, crash_kind::process);
  sim.set_tls(first, tls_mode::required);
  sim.start(first);
  CHECK(sim.write(first) == errc::none);
}

TEST_CASE("a member with the certificate of another one stays out") {
  secured_cluster sim{tls_mode::required};
  auto id = server_id{3};
  sim.replace_certificate(id, server_id{2});
  // Existing connections stay.
  CHECK(sim.write(id) == errc::none);
  sim.crash(id, crash_kind::process);
  sim.start(id);
  sim.run_for(5s);
  CHECK(!sim.view(id).leader);
  CHECK(sim.write(server_id{1}) == errc::none);
  sim.replace_certificate(id, id);
  sim.run_for(5s);
  CHECK(sim.write(id) == errc::none);
}

TEST_CASE("members whose round trip takes almost 2 s connect with TLS") {
  auto cfg = secured_cluster::with(tls_mode::required);
  cfg.network.min_latency = 980ms;
  cfg.network.max_latency = 990ms;
  cfg.group.election_timeout = 6s;
  sim_cluster sim{cfg};
  auto leader = start_and_elect(sim);
  CHECK(outcome_at(sim, leader, request_kind::command, to_bytes("put a 1"), 20s)
          .code
        == errc::none);
}

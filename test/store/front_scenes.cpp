// Situations that random faults do not bring about, through kvnode's real fronts
// (docs/internals/testing.md).

#include "store/support/front_clients.hpp"
#include "store/support/rotting_disks.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

using raft::server_id;
using raft::testing::crash_kind;

struct scene {
  explicit scene(uint64_t seed, const store_options& options = {},
                 size_t max_held_bytes = 16 << 20)
    : members(seed, 3s, {}, options),
      fronts(cluster, max_held_bytes) {
    cluster.repeat(1ms, [this] {
      fronts.turn();
      for (auto& x : clients)
        x->turn();
      return true;
    });
    sim.run_for(2s);
  }

  void finish(client_call& x) {
    auto has_ended = [&] {
      x.read();
      return x.has_ended();
    };
    REQUIRE(sim.run_until(has_ended, 10s));
  }

  /// Returns the status and the body.
  std::string ask(server_id at, std::string_view target,
                  std::string_view body = {}) {
    client_call call{fronts, at, admin_token, target, body};
    finish(call);
    return fmt::format("{} {}", call.status(), call.body());
  }

  comparing_cluster members;
  store_cluster& cluster = members.cluster;
  raft::testing::sim_cluster& sim = cluster.sim;
  sim_fronts fronts;
  std::vector<std::unique_ptr<front_client>> clients;
};

} // namespace

TEST_CASE("a mistyped route below /_api/ writes nothing") {
  scene x{1, {.compares_states = false}};
  auto at = x.sim.leader();
  REQUIRE(x.ask(at, "PUT /_api/kv/a", "v").starts_with("20"));
  CHECK(x.ask(at, "PUT /_api/a", "w").starts_with("404"));
  CHECK(x.ask(at, "GET /kv/a") == "200 v\n");
  CHECK(x.ask(at, "GET /kv/_api/a").starts_with("404"));
}

TEST_CASE("an answer full of zeros takes little more than it counts") {
  scene x{1, {.compares_states = false}};
  const std::string zeros(512 << 10, '\0');
  REQUIRE(x.ask(x.sim.leader(), "PUT /kv/zeros", zeros).starts_with("20"));
  auto answer = x.ask(x.sim.leader(), "POST /txn",
                      R"({"then":{"get":{"prefix":"zeros"}}})");
  CHECK(answer.size() > zeros.size());
  CHECK(answer.size() < 2 * zeros.size());
}

TEST_CASE("large reads wait for memory, until their time is over") {
  scene x{1, {.compares_states = false}, 64 << 10};
  // Only members with even ids look keys up before they ask the store.
  const server_id at{2};
  const std::string value(40 << 10, 'v');
  REQUIRE(x.ask(at, "PUT /kv/large", value).starts_with("20"));
  REQUIRE(x.ask(at, "PUT /kv/small", "v").starts_with("20"));
  pb::RangeRequest range;
  range.set_key("large");
  std::list<client_call> calls;
  for (auto i = 0; i < 6; ++i) {
    calls.emplace_back(x.fronts, at, admin_token, "GET /kv/large", "");
    for (auto is_grpc : {false, true})
      calls.emplace_back(x.fronts, at, admin_token, is_grpc, range_method,
                         range);
  }
  SUBCASE("clients that read get their answers, by each API") {
    for (auto end = x.sim.now() + 1s; x.sim.now() < end; x.sim.run_for(1ms))
      for (auto& call : calls)
        call.read();
    for (auto& call : calls) {
      pb::RangeResponse found;
      CHECK((call.body() == value + "\n"
             || (call.next(found) && found.kvs(0).value() == value)));
    }
  }
  SUBCASE("behind clients that do not read, only small reads succeed") {
    x.sim.run_for(100ms);
    auto start = x.sim.now();
    CHECK(x.ask(at, "GET /kv/small") == "200 v\n");
    CHECK(x.ask(at, "GET /kv/large").starts_with("429"));
    CHECK(x.sim.now() - start > 1500ms);
  }
  SUBCASE("the reads of clients that have gone are not repeated") {
    x.sim.run_for(100ms);
    calls.clear();
    x.sim.run_for(5ms);
    auto before = x.cluster.seen["read repeated"];
    x.sim.run_for(1s);
    CHECK(before <= 2);
    CHECK(x.cluster.seen["read repeated"] == before);
  }
  SUBCASE("a read does not wait in front of answers that take memory") {
    const std::string medium(6000, 'v');
    REQUIRE(x.ask(at, "PUT /kv/medium", medium).starts_with("20"));
    auto socket = x.fronts.connect(at, false);
    for (auto* key : {"large", "medium", "medium"})
      socket->to_member
        += fmt::format("GET /kv/{} HTTP/1.1\r\nHost: "
                       "localhost\r\nAuthorization: Bearer {}\r\n\r\n",
                       key, admin_token);
    x.sim.run_for(200ms);
    CHECK(socket->to_client.starts_with("HTTP/1.1 429"));
  }
  CHECK(x.cluster.seen["read waits for memory"] > 0);
}

TEST_CASE("watchers of a large delete get it in turns, within the budget") {
  scene x{1, {.compares_states = false}, 64 << 10};
  auto at = x.sim.leader();
  const std::string value(40 << 10, 'v');
  REQUIRE(x.ask(at, "PUT /kv/large", value).starts_with("20"));
  pb::WatchRequest request;
  request.mutable_create_request()->set_key("large");
  request.mutable_create_request()->set_prev_kv(true);
  std::list<client_call> calls;
  for (auto i = 0; i < 20; ++i)
    calls.emplace_back(x.fronts, at, admin_token, i % 2 == 0, watch_method,
                       request);
  x.sim.run_for(100ms);
  REQUIRE(x.ask(at, "DELETE /kv/large").starts_with("20"));
  // Nobody reads, and `sim_fronts` checks the budget.
  x.sim.run_for(500ms);
  auto events = 0;
  for (auto end = x.sim.now() + 2s; x.sim.now() < end; x.sim.run_for(1ms))
    for (auto& call : calls) {
      call.read();
      if (pb::WatchResponse found; call.next(found))
        events += found.events_size();
    }
  CHECK(events == 20);
}

TEST_CASE(
  "the clean-up of a Lock leaves the key with which its retry has won") {
  scene x{1};
  auto voters = x.cluster.running_voters();
  REQUIRE(x.ask(voters[0], "POST /leases", R"({"ttl":60,"id":"2"})")
            .starts_with("200"));
  REQUIRE(x.ask(voters[0], "PUT /kv/job/1").starts_with("20"));
  pb::NameRequest request;
  request.set_name("job");
  request.set_lease(2);
  std::optional<client_call> first;
  first.emplace(x.fronts, voters[1], admin_token, true, lock_method, request);
  x.sim.run_for(100ms);
  x.sim.pause(voters[1]);
  client_call retry{x.fronts, voters[0],   admin_token,
                    true,     lock_method, request};
  REQUIRE(x.ask(voters[0], "DELETE /kv/job/1").starts_with("20"));
  x.finish(retry);
  pb::LockResponse won;
  REQUIRE(retry.next(won));
  first.reset();
  x.sim.resume(voters[1]);
  x.sim.run_for(1s);
  CHECK(x.ask(voters[0], "GET /kv/" + won.key()).starts_with("200"));
}

TEST_CASE("a watcher that pauses gets all events") {
  scene x{1, {.kept_garbage = 16 << 20, .compares_states = false}};
  auto at = x.sim.leader();
  pb::WatchRequest request;
  request.mutable_create_request()->set_key("large");
  client_call call{x.fronts, at, admin_token, false, watch_method, request};
  x.sim.run_for(100ms);
  // More than its connection holds, so the last ones wait in the history.
  constexpr auto writes = 12;
  for (auto i = 0; i < writes; ++i)
    REQUIRE(x.ask(at, "PUT /kv/large", std::string(128 << 10, 'v'))
              .starts_with("20"));
  x.cluster.truth.allow_compaction(x.cluster.truth.newest());
  pb::RevisionRequest compaction;
  compaction.set_revision(static_cast<int64_t>(x.cluster.truth.newest().value));
  client_call compact{x.fronts,       at,        admin_token, true,
                      compact_method, compaction};
  x.finish(compact);
  REQUIRE(x.cluster.process(at)->content->present().compacted
          == x.cluster.truth.newest());
  x.sim.run_for(10s);
  auto events = 0;
  for (auto end = x.sim.now() + 2s; x.sim.now() < end; x.sim.run_for(1ms)) {
    call.read();
    if (pb::WatchResponse found; call.next(found))
      events += found.events_size();
  }
  CHECK(events == writes);
}

TEST_CASE("a watch with hasleader ends when the leader is lost") {
  scene x{1};
  auto voters = x.cluster.running_voters();
  pb::WatchRequest request;
  request.mutable_create_request()->set_key("a");
  std::list<client_call> calls;
  for (auto is_grpc : {false, true})
    calls.emplace_back(x.fronts, voters.back(), admin_token, is_grpc,
                       led_watch_method, request);
  x.sim.run_for(1s);
  for (auto& call : calls) {
    call.read();
    CHECK(!call.has_ended());
  }
  for (auto id : {voters[0], voters[1]})
    x.sim.crash(id, crash_kind::process);
  for (auto& call : calls)
    x.finish(call);
}

TEST_CASE("the health check of gRPC fails at a member that cannot serve") {
  scene x{1};
  auto voters = x.cluster.running_voters();
  auto is_serving = [&] {
    client_call call{x.fronts,
                     voters.back(),
                     admin_token,
                     true,
                     {"grpc.health.v1.Health/Check", ""},
                     pb::Empty{}};
    x.finish(call);
    pb::HealthCheckResponse answer;
    REQUIRE(call.next(answer));
    return answer.status() == pb::HealthCheckResponse::SERVING;
  };
  CHECK(is_serving());
  for (auto id : {voters[0], voters[1]})
    x.sim.crash(id, crash_kind::process);
  x.sim.run_for(5s);
  CHECK(!is_serving());
}

TEST_CASE("clusters with the same past give their leases different ids") {
  auto first_id = [](bool is_grpc) {
    scene x{1};
    pb::LeaseGrantRequest request;
    request.set_ttl(10);
    client_call call{x.fronts, x.sim.leader(), admin_token,
                     is_grpc,  grant_method,   request};
    x.finish(call);
    pb::LeaseResponse answer;
    REQUIRE(call.next(answer));
    return answer.id();
  };
  for (auto is_grpc : {false, true}) {
    auto other = first_id(is_grpc);
    CHECK(first_id(is_grpc) != other);
  }
}

TEST_CASE("a leader keeps no more small entries than its memory for them") {
  store_options options;
  options.group.snapshot_entries = 10'000;
  options.group.recent_log_bytes = 64 << 10;
  scene x{1, options};
  auto voters = x.cluster.running_voters();
  auto leader = voters.front();
  auto away = voters.back();
  // With the disk of the leader out of reach, only its memory serves the follower.
  auto catches_up_after = [&](int writes) {
    x.sim.crash(away, crash_kind::process);
    for (auto i = 0; i < writes; ++i)
      REQUIRE(x.ask(leader, "PUT /kv/a").starts_with("20"));
    x.sim.stall_reader(leader);
    x.sim.start(away);
    auto needed = x.sim.view(leader).commit_index;
    auto result = x.sim.run_until(
      [&] { return x.sim.view(away).commit_index >= needed; }, 10s);
    x.sim.release_reader(leader);
    return result;
  };
  CHECK(catches_up_after(100));
  // Their records alone would fit.
  CHECK(!catches_up_after(400));
}

TEST_CASE("a cluster that cannot survive stops, says so, and keeps its files") {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    scene x{seed, {.real_files = true}};
    for (auto i = 0; i < 2; ++i)
      x.clients.push_back(make_writer(x.cluster, x.fronts));
    x.sim.run_for(2s);
    rot_majority(x.cluster);
    auto newest = x.cluster.truth.newest();
    x.sim.run_for(20s);
    for (auto id : x.sim.ids()) {
      CAPTURE(id.value);
      CHECK(x.ask(id, "GET /health").starts_with("503"));
      CHECK(x.ask(id, "PUT /kv/a").starts_with("503"));
      auto explanation = x.ask(id, "GET /explain");
      CHECK_MESSAGE(explanation.find("kvnode recover") != std::string::npos,
                    explanation);
    }
    CHECK(x.cluster.truth.newest() == newest);
  }
}

TEST_CASE("Range gives the same by gRPC as by JSON, which protobuf writes") {
  scene x{1, {.compares_states = false}};
  auto at = x.sim.leader();
  REQUIRE(x.ask(at, "POST /v3/lease/grant", R"({"ID":-7,"TTL":600})")
            .starts_with("200"));
  REQUIRE(x.ask(at, "POST /v3/kv/put", R"({"key":"YQ==","lease":-7})")
            .starts_with("200"));
  for (auto [key, size] :
       {std::pair{"b", 1}, {"b", 200}, {"c", 20'000}, {"d", 30'000}})
    REQUIRE(x.ask(at, fmt::format("PUT /kv/{}", key), std::string(size, *key))
              .starts_with("20"));
  auto answer = [&](uint64_t id, bool is_grpc, const pb::RangeRequest& range) {
    client_call call{x.fronts, raft::server_id{id}, admin_token,
                     is_grpc,  range_method,        range};
    x.finish(call);
    pb::RangeResponse found;
    REQUIRE(call.next(found));
    return found.SerializeAsString();
  };
  for (auto* key : {"a", "b", "c", "missing"})
    for (auto* end : {"", "c", "z"})
      for (auto limit : {0, 1, 3}) {
        pb::RangeRequest range;
        range.set_key(key);
        range.set_range_end(end);
        range.set_limit(limit);
        CAPTURE(range.ShortDebugString());
        // Only members with an even id look up keys themselves.
        for (uint64_t id : {1, 2})
          CHECK((answer(id, true, range) == answer(id, false, range)));
      }
}

TEST_CASE("the store takes no snapshot while it has the whole log as history") {
  raft::settings group{.snapshot_entries = 20, .snapshot_ratio = 2};
  scene x{1, {.group = group, .compares_states = false}};
  auto at = x.sim.leader();
  auto base = [&] {
    return x.sim.disk(at).find(raft::group_id{1})->base.index;
  };
  auto write = [&](int times) {
    for (; times > 0; --times)
      REQUIRE(x.ask(at, "PUT /kv/a", "v").starts_with("20"));
  };
  // At first, the entries of the start are most of the log.
  write(20);
  auto before = base();
  write(100);
  CHECK(base() == before);
  auto newest = x.cluster.process(at)->content->present().newest;
  x.cluster.truth.allow_compaction(newest);
  REQUIRE(x.ask(at, "POST /v3/kv/compaction",
                fmt::format(R"({{"revision":{}}})", newest.value))
            .starts_with("200"));
  CHECK(x.sim.run_until([&] { return base() > before; }, 5s));
}

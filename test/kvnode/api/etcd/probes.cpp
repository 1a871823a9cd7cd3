#include "kvnode/api/etcd/probes.hpp"

#include "kvnode/api/http/route_table.hpp"
#include "kvnode/support/api_fixture.hpp"
#include "kvnode/support/store_fixture.hpp"

using namespace kvnode;
using namespace kvnode::testing;

namespace {

struct probe_fixture : api_fixture {
  probe_fixture() {
    add_routes(options, facts, {}, false);
    etcd::add_probes(options, facts);
    own_copy = &store;
    status.leader = raft::server_id{1};
  }
};

} // namespace

TEST_CASE_FIXTURE(probe_fixture,
                  "a member without a leader is alive, but not ready") {
  CHECK(get("/readyz/linearizable_read?verbose")
        == "200 [+]linearizable_read ok\nok\n");
  CHECK(get("/health").starts_with(R"(200 {"health":"true")"));
  status.leader = {};
  failure = raft::errc::no_leader;
  CHECK(get("/health").starts_with(R"(503 {"health":"false")"));
  CHECK(get("/health?exclude=NOSPACE&serializable=true")
        == R"(200 {"health":"true","reason":""})");
  for (auto* path : {"/health", "/health?serializable=false", "/readyz",
                     "/readyz?exclude=linearizable"})
    CHECK(get(path).starts_with("503 "));
  for (auto* path : {"/livez/serializable_read", "/readyz/serializable_read",
                     "/readyz/data_corruption", "/readyz/non_learner",
                     "/readyz?exclude=x&exclude=linearizable_read"})
    CHECK(get(path) == "200 ok\n");
  CHECK(get("/readyz/linearizable_read")
        == "503 [-]linearizable_read failed: etcdserver: no leader\n");
  status.role = raft::role_name::learner;
  own_copy = nullptr;
  CHECK(get("/readyz/non_learner").starts_with("503 "));
  CHECK(get("/readyz/serializable_read").starts_with("503 "));
  CHECK(get("/livez/serializable_read") == "200 ok\n");
}

TEST_CASE_FIXTURE(probe_fixture,
                  "a key keeps the path of a check for those who may read it") {
  send(request_for(http_method::put, "/readyz/non_learner", "value"));
  CHECK(get("/readyz/non_learner") == "200 value");
  require_tokens({{"all", token_role::admin}});
  CHECK(get("/readyz/non_learner") == "200 ok\n");
}

TEST_CASE_FIXTURE(probe_fixture,
                  "a watch of the health gets each change once") {
  open("/grpc.health.v1.Health/Watch");
  deliver(pb::Empty{});
  for (uint64_t leader : {1, 1, 0, 0, 2}) {
    channel->report.value.leader.value = leader;
    channel->settle();
    running->on_alarm();
  }
  CHECK(channel->sent
        == std::vector<std::string>{"\x08\x01", "\x08\x02", "\x08\x01"});
  running->on_stop();
  CHECK(channel->end == grpc_code::unavailable);
  open("/grpc.health.v1.Health/Watch");
  CHECK(facts->health_watches.exchange(1000) == 0);
  deliver(pb::Empty{});
  CHECK(channel->end == grpc_code::resource_exhausted);
  open("/grpc.health.v1.Health/Check");
  deliver(pb::Empty{});
  channel->settle();
  CHECK(channel->sent == std::vector<std::string>{"\x08\x01"});
  CHECK(channel->end == grpc_code::ok);
}

TEST_CASE_FIXTURE(probe_fixture, "gRPC's health asks all reporters") {
  reporter of_disk{.health = [](auto&, auto& verdict) {
    verdict = ailment{"trouble", "the disk is full"};
  }};
  facts->reporters = {&of_disk, 1};
  open("/grpc.health.v1.Health/Check");
  deliver(pb::Empty{});
  channel->settle();
  CHECK(channel->sent == std::vector<std::string>{"\x08\x02"});
}

TEST_CASE_FIXTURE(probe_fixture,
                  "a member that has diverged has the alarm CORRUPT") {
  store_fixture own;
  auto& table = own.shared->comparisons();
  facts->comparisons = {own.shared, &table};
  SUBCASE("from the majority") {
    own.ask(compare_states{});
    while (table.progress().is_hashing)
      own.ask(hash_piece{});
    own.ask(comparison_verdict{own.last, {}, table.progress().own_hash + 1});
    CHECK(get("/readyz/data_corruption").starts_with("503 [-]data_corruption"));
  }
  SUBCASE("or perhaps the other one has, so both go on serving") {
    table.publish({.verdict = {raft::index_t{7},
                               {{raft::server_id{1}, 5}, {facts->member, 6}}}});
    CHECK(get("/readyz/data_corruption") == "200 ok\n");
  }
  failure = raft::errc::no_leader;
  open("/etcdserverpb.Maintenance/Alarm");
  deliver(pb::AlarmRequest{});
  pb::AlarmResponse response;
  REQUIRE(response.ParseFromString(channel->sent.at(0)));
  REQUIRE(response.alarms_size() == 1);
  CHECK(response.alarms(0).alarm() == pb::AlarmMember::CORRUPT);
}

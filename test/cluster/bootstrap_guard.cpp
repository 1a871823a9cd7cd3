#include "caf/raft/cluster/bootstrap_guard.hpp"

#include "core/fixture.hpp"

using namespace caf::raft;
using namespace caf::raft::core;
using namespace caf::raft::core::test;

namespace {

constexpr timespan wait = 1s;

hello member_of_a_cluster(uint64_t id) {
  hello result;
  result.cluster = cluster_id{0x77};
  result.id = server_id{id};
  result.incarnation = incarnation_of(id);
  result.address = make_member(id).address;
  result.to = server_id{1};
  return result;
}

std::string address_of(uint64_t id) {
  return make_member(id).address;
}

} // namespace

TEST_CASE(
  "a member on a reachable address listens for one connection attempt longer") {
  auto time = [](std::string_view address, timespan pause = 1s) {
    return bootstrap_guard::listening_time(address, pause, 2s);
  };
  CHECK(time("db-1.example.com:9021") == 3s);
  CHECK(time("192.0.2.7:9021") == 3s);
  CHECK(time("[2001:db8::1]:9021") == 3s);
  // On a loopback address an attempt to connect fails at once.
  CHECK(time("127.0.0.1:9021") == 1s);
  CHECK(time("127.0.1.1:9021") == 1s);
  CHECK(time("[::1]:9021") == 1s);
  CHECK(time("localhost:9021") == 1s);
  // No other member can know this address, or none is expected.
  CHECK(time("127.0.0.1:0") == 0s);
  CHECK(time("192.0.2.7:0") == 0s);
  CHECK(time("192.0.2.7:9021", 0s) == 0s);
}

TEST_CASE(
  "a cluster is bootstrapped when no member has connected for the whole wait") {
  bootstrap_guard x{t0, wait};
  CHECK(x.may_bootstrap_at() == t0 + wait);
  CHECK(x.waiting_for().starts_with("listening for members"));
  CHECK(bootstrap_guard{t0, {}}.may_bootstrap_at() == t0);
}

TEST_CASE("a process that is paused does not listen") {
  bootstrap_guard x{t0, wait};
  auto length = wait;
  SUBCASE("for unknown members") {
    CHECK(x.objection(t0).empty());
  }
  SUBCASE("for the end of the former cluster") {
    x.on_etcd(true, t0);
    length = 4 * wait;
  }
  auto run = [&](time_point from, timespan span) {
    for (auto now = from; now <= from + span;)
      now = x.on_tick(now);
  };
  run(t0, length / 2);
  CHECK(x.may_bootstrap_at() == t0 + length);
  x.on_tick(t0 + length / 2 + 400ms);
  CHECK(x.may_bootstrap_at() == t0 + length + 400ms);
  run(t0 + 10s, length);
  CHECK(x.may_bootstrap_at() == t0 + 10s + length);
  INFO("a pause after the wait changes nothing");
  x.on_tick(t0 + 60s);
  CHECK(x.may_bootstrap_at() == t0 + 10s + length);
}

TEST_CASE("the wait begins when other members can connect") {
  bootstrap_guard x{std::nullopt, wait};
  CHECK_FALSE(x.may_bootstrap_at());
  CHECK(x.waiting_for()
        == "waiting for an address at which other members can "
           "connect");
  // A member that connects before that counts.
  x.on_member(member_of_a_cluster(2), false);
  x.on_listening(t0 + 5s);
  CHECK_FALSE(x.may_bootstrap_at());
  x.on_gone(address_of(2), t0 + 7s);
  CHECK(x.may_bootstrap_at() == t0 + 7s + wait);
  // Listening at another address changes nothing.
  x.on_listening(t0 + 9s);
  CHECK(x.may_bootstrap_at() == t0 + 7s + wait);
}

TEST_CASE("a restored member waits for the end of the former cluster") {
  bootstrap_guard x{t0, wait};
  x.on_member(member_of_a_cluster(2), false);
  x.on_member(member_of_a_cluster(3), false);
  CHECK_FALSE(x.may_bootstrap_at());
  CHECK(x.objection(t0).starts_with(
    "member 2 at host2:9021 belongs to the running cluster 0000000000000077"));
  x.on_gone(address_of(2), t0 + 5s);
  CHECK_FALSE(x.may_bootstrap_at());
  // It may come back: the wait starts again.
  x.on_gone(address_of(3), t0 + 7s);
  CHECK(x.may_bootstrap_at() == t0 + 7s + wait);
  // A node that was never connected as a member changes nothing.
  x.on_gone(address_of(4), t0 + 9s);
  CHECK(x.may_bootstrap_at() == t0 + 7s + wait);
  // A refused member tries again as long as it runs.
  x.on_wrong_id(member_of_a_cluster(2), t0 + 9s, false);
  CHECK(x.may_bootstrap_at() == t0 + 9s + 4 * wait);
  CHECK(x.objection(t0 + 10s).starts_with("member 2 at host2:9021 belongs"));
  CHECK(x.objection(t0 + 14s).empty());
}

TEST_CASE("a caller objects until its address is known to have no cluster") {
  bootstrap_guard x{t0, wait};
  std::string expected = "member 2 at host2:9021 belongs";
  SUBCASE("admitted") {
    x.on_member(member_of_a_cluster(2));
  }
  SUBCASE("admitted, with an answer") {
    expected = "its answer";
    x.on_member(member_of_a_cluster(2));
    x.on_answer(address_of(2), expected);
    x.on_member(member_of_a_cluster(2));
  }
  SUBCASE("refused for our id") {
    x.on_wrong_id(member_of_a_cluster(2), t0);
  }
  x.on_gone(address_of(2), t0 + 1s);
  x.on_unformed(address_of(3), t0 + 2s);
  x.on_all_unformed(t0 + 2s);
  CHECK_FALSE(x.may_bootstrap_at());
  CHECK(x.objection(t0 + 1h).starts_with(expected));
  CHECK(x.objection(t0 + 1h).ends_with("start this member again"));
  x.on_unformed(address_of(2), t0 + 5s);
  CHECK(x.may_bootstrap_at() == t0 + 5s + wait);
}

TEST_CASE("a caller that is connected objects although its successor calls") {
  bootstrap_guard x{t0, wait};
  x.on_member(member_of_a_cluster(2));
  x.on_unformed(address_of(2), t0);
  CHECK_FALSE(x.may_bootstrap_at());
  x.on_gone(address_of(2), t0 + 5s);
  CHECK(x.may_bootstrap_at() == t0 + 5s + wait);
}

TEST_CASE("the wait starts again when somebody cannot say who it is") {
  bootstrap_guard x{t0, wait};
  x.on_misunderstood(t0 + 900ms);
  CHECK(x.may_bootstrap_at() == t0 + 900ms + wait);
  CHECK(x.waiting_for().starts_with("somebody connects"));
  bootstrap_guard y{std::nullopt, wait};
  y.on_misunderstood(t0);
  CHECK_FALSE(y.may_bootstrap_at());
}

TEST_CASE("a lone member does not forget a caller that it cannot understand") {
  for (auto is_alone : {true, false}) {
    bootstrap_guard x{t0, wait};
    x.on_misunderstood(t0, is_alone);
    // That may have been a scan of the ports.
    CHECK(x.may_bootstrap_at());
    x.on_misunderstood(t0, is_alone);
    CHECK(x.may_bootstrap_at().has_value() != is_alone);
  }
}

TEST_CASE("no cluster is bootstrapped while one runs at a listed address") {
  bootstrap_guard x{t0, wait};
  x.on_reached(server_id{2}, "it runs", t0);
  x.on_reached(server_id{3}, "", t0);
  CHECK_FALSE(x.may_bootstrap_at());
  CHECK(x.objection(t0) == "it runs");
  x.on_reached(server_id{2}, "", t0 + 5s);
  CHECK(x.may_bootstrap_at() == t0 + 5s + wait);
}

TEST_CASE("only a restored cluster takes the place of etcd when that stops") {
  bootstrap_guard empty{t0, wait};
  empty.on_etcd(false, t0);
  CHECK_FALSE(empty.may_bootstrap_at());
  CHECK(empty.objection(t0 + 1h).starts_with("a member of etcd"));
  bootstrap_guard restored{t0, wait};
  restored.on_etcd(true, t0 + 5s);
  CHECK(restored.may_bootstrap_at() == t0 + 5s + 4 * wait);
}

TEST_CASE("a doubtful caller is forgotten once all members have no cluster") {
  bootstrap_guard x{t0, wait};
  x.on_etcd(false, t0, false);
  x.on_unformed(address_of(2), t0);
  CHECK_FALSE(x.may_bootstrap_at());
  x.on_all_unformed(t0);
  CHECK(x.may_bootstrap_at());
}

// Network partitions, in one direction or both.

#include "process/support/testing.hpp"

using namespace harness;

namespace {

struct partition_fixture {
  cluster servers;
  size_t leader;
  size_t other;

  explicit partition_fixture(bool secured = false)
    : servers{{.proxied = true, .secured = secured, .args = quick_timing()}} {
    servers.start_all();
    leader = servers.await_leader();
    other = leader % servers.size() + 1;
    write_until_done(servers, "a", "before", leader);
  }

  /// Repairs the network and waits until all members agree.
  void heal() {
    servers.network().heal();
    servers.await_leader();
    servers.await_equal();
  }

  uint64_t term(size_t id) {
    return servers.status(id).value().at("term");
  }
};

/// The same with TLS and tokens.
struct secured_partition_fixture : partition_fixture {
  secured_partition_fixture() : partition_fixture{true} {
    // nop
  }
};

constexpr path cuts[]{path::stalled, path::refused};

} // namespace

TEST_CASE_FIXTURE(secured_partition_fixture,
                  "an isolated leader is replaced and refuses requests") {
  for (auto cut : cuts) {
    leader = servers.await_leader();
    other = leader % servers.size() + 1;
    servers.network().set_outgoing(leader, cut);
    servers.network().set_incoming(leader, cut);
    write_until_done(servers, "a", "after", other);
    auto lost = servers.client(leader).put("/kv/a", "lost");
    CAPTURE(to_string(lost));
    CHECK((lost.status == 503 || lost.status == 504));
    CHECK(servers.client(leader).get("/kv/a").status == 503);
    CHECK(servers.client(leader).get("/kv/a?consistency=local").body != "lost");
    CHECK(servers.client(leader).get("/health").status == 503);
    heal();
    CHECK(read_until_answered(servers, leader, "a").body != "before");
  }
}

TEST_CASE_FIXTURE(partition_fixture, "a leader that cannot send is replaced") {
  servers.network().set_outgoing(leader, path::stalled);
  auto seconds = write_until_done(servers, "a", "after", other);
  MESSAGE("next write after " << seconds << " s");
  heal();
  CHECK(read_until_answered(servers, leader, "a").body == "after");
}

TEST_CASE_FIXTURE(partition_fixture,
                  "a leader that cannot receive is replaced") {
  servers.network().set_incoming(leader, path::stalled);
  auto seconds = write_until_done(servers, "a", "after", other);
  MESSAGE("next write after " << seconds << " s");
  heal();
  CHECK(read_until_answered(servers, leader, "a").body == "after");
}

TEST_CASE_FIXTURE(
  partition_fixture,
  "an isolated follower does not disturb the leader when it returns") {
  for (auto cut : cuts) {
    auto before = term(leader);
    servers.network().set_outgoing(other, cut);
    servers.network().set_incoming(other, cut);
    await("the follower to lose its leader",
          [&] { return servers.status(other)->at("leader").is_null(); });
    for (int i = 0; i < 20; ++i)
      CHECK(servers.client(leader).put("/kv/a", std::to_string(i)).status
            == 204);
    heal();
    CHECK(term(leader) == before);
    CHECK(servers.leader() == leader);
    CHECK(servers.client(other).get("/kv/a").body == "19");
  }
}

TEST_CASE_FIXTURE(partition_fixture,
                  "a follower that cannot send is not ready") {
  auto answers = [&](int status) {
    return servers.client(other).get("/readyz").status == status;
  };
  for (auto cut : cuts) {
    servers.network().set_outgoing(other, cut);
    await("the follower to notice", [&] { return answers(503); });
    heal();
    await("the follower to be ready", [&] { return answers(200); });
  }
}

TEST_CASE_FIXTURE(partition_fixture,
                  "a follower that cannot send does not disturb the leader") {
  auto before = term(leader);
  servers.network().set_outgoing(other, path::stalled);
  for (int i = 0; i < 20; ++i)
    CHECK(servers.client(leader).put("/kv/a", std::to_string(i)).status == 204);
  heal();
  CHECK(term(leader) == before);
}

TEST_CASE_FIXTURE(partition_fixture,
                  "a follower that cannot receive does not depose the leader") {
  auto before = term(leader);
  servers.network().set_incoming(other, path::stalled);
  await("the follower to lose its leader",
        [&] { return servers.status(other)->at("leader").is_null(); });
  // Members that hear the leader refuse its pre-votes.
  auto end = deadline{milliseconds(2000)};
  while (!end.passed())
    CHECK(servers.client(leader).put("/kv/a", "b").status == 204);
  CHECK(term(leader) == before);
  heal();
  CHECK(term(leader) == before);
}

TEST_CASE_FIXTURE(partition_fixture,
                  "writes continue while one link is broken") {
  servers.network().set_both(leader, other, path::stalled);
  auto third = 6 - leader - other;
  auto end = deadline{milliseconds(2000)};
  while (!end.passed())
    write_until_done(servers, "a", "b", third, seconds(10));
  heal();
}

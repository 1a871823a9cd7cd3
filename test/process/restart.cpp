// Restarts: of all members, one at a time, and without a data directory.

#include "process/support/testing.hpp"

#include <filesystem>

using namespace harness;

TEST_CASE("no acknowledged write is lost when all members are killed") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  servers.await_leader();
  workload clients{servers, {.clients = 4, .rest = milliseconds(2)}};
  for (int round = 0; round < (short_run() ? 2 : 5); ++round) {
    auto goal = clients.acknowledged() + 100;
    await("some writes", [&] { return clients.acknowledged() >= goal; });
    servers.kill_all();
    servers.start_all();
  }
  servers.await_leader();
  check_all(servers, clients);
}

TEST_CASE("a rolling restart keeps the cluster serving") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  servers.await_leader();
  workload clients{servers, {.clients = 2, .seed = 2}};
  for (size_t round = 0; round < (short_run() ? 3 : 6); ++round) {
    auto id = round % servers.size() + 1;
    if (round < servers.size())
      CHECK(servers.stop(id).code == 0);
    else
      servers.kill(id);
    auto goal = clients.acknowledged() + 20;
    await("writes while one member is down",
          [&] { return clients.acknowledged() >= goal; });
    servers.start(id);
    await("the member to catch up", [&] {
      auto status = servers.status(id);
      return status && !status->at("leader").is_null();
    });
  }
  check_all(servers, clients);
}

TEST_CASE("a member catches up after a long time") {
  cluster servers;
  servers.start_all();
  auto leader = servers.await_leader();
  auto away = leader % 3 + 1;
  servers.kill(away);
  auto client = servers.client(leader);
  std::string value(1024, 'v');
  size_t count = short_run() ? 500 : 5000;
  for (size_t i = 0; i < count; ++i)
    REQUIRE(client.put("/kv/" + std::to_string(i % 100), value).status == 204);
  servers.start(away);
  auto start = steady::now();
  servers.await_equal();
  MESSAGE(count << " entries caught up in " << seconds_since(start) << " s");
}

TEST_CASE("terms never decrease, not even across restarts") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  std::vector<uint64_t> terms(servers.size() + 1);
  for (int round = 0; round < (short_run() ? 2 : 4); ++round) {
    // This must hold from the first answer on.
    for (size_t id = 1; id <= servers.size(); ++id)
      if (auto status = servers.status(id))
        CHECK(uint64_t{status->at("term")} >= terms[id]);
    servers.await_leader();
    for (size_t id = 1; id <= servers.size(); ++id) {
      uint64_t term = servers.status(id).value().at("term");
      CHECK(term >= terms[id]);
      terms[id] = term;
    }
    servers.kill_all();
    servers.start_all();
  }
}

TEST_CASE("a member that lost its directory does not vote and logs that") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  auto leader = servers.await_leader();
  write_until_done(servers, "a", "b", leader);
  auto wiped = leader % 3 + 1;
  auto third = 6 - leader - wiped;
  servers.kill(wiped);
  servers.wipe(wiped);
  servers.start(wiped);
  await("the member to answer", [&] { return servers.status(wiped); });
  auto status = *servers.status(wiped);
  CAPTURE(status.dump());
  CHECK(status.at("commit_index") == 0);
  auto health = servers.client(wiped).get("/health");
  CHECK(health.status == 503);
  servers.await_in_log(wiped, "lost");
  MESSAGE("its /health: " << servers.client(wiped).get("/health").body);
  // With one more member down no member may win: the wiped one has no vote.
  CHECK(servers.client(third).put("/kv/a", "c").status == 204);
  servers.kill(leader);
  CHECK_FALSE(wait_until([&] { return servers.leader().has_value(); },
                         seconds(short_run() ? 3 : 6)));
  CHECK(servers.client(wiped).get("/kv/a").status == 503);
  servers.start(leader);
  write_until_done(servers, "a", "d", leader);
  CHECK(read_until_answered(servers, third, "a").body == "d");
}

TEST_CASE("member 1 does not bootstrap again after it lost its directory") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  auto leader = servers.await_leader();
  write_until_done(servers, "a", "b", leader);
  servers.kill_all();
  servers.wipe(1);
  servers.start_all();
  write_until_done(servers, "c", "d", 2);
  for (size_t id = 2; id <= 3; ++id)
    CHECK(read_until_answered(servers, id, "a").body == "b");
  CHECK(servers.status(1).value().at("role") != "leader");
}

TEST_CASE("a directory that was found to be an old copy never starts again") {
  namespace fs = std::filesystem;
  // Only the leader that has got the acknowledgement can tell, so it has to stay.
  cluster servers{{.members = 2, .joining = 1}};
  servers.start(1);
  servers.await_leader();
  json learner{{"address",
                "127.0.0.1:" + std::to_string(servers.announced_port(2))},
               {"voter", false}};
  REQUIRE(servers.client(1).post("/members", learner.dump()).status == 200);
  servers.start(2);
  servers.await_equal();
  servers.stop(2);
  auto directory = servers.data_dir(2);
  fs::copy(directory, directory + ".copy", fs::copy_options::recursive);
  servers.start(2);
  REQUIRE(servers.client(1).put("/kv/a", "b").status == 204);
  auto last = servers.status(1).value().at("last_index");
  await("the acknowledgement", [&] {
    return servers.status(1).value().at("peers").at(0).at("match_index")
           >= last;
  });
  servers.kill(2);
  fs::remove_all(directory);
  fs::rename(directory + ".copy", directory);
  auto fails = [&] {
    auto end = process{servers.command_of(2)}.wait(seconds(60));
    return end && end->code == 1;
  };
  REQUIRE(fails());
  servers.kill(1);
  CHECK(fails());
  CHECK(servers.log_of(2).find("OUTDATED says") != std::string::npos);
}

// Reads that say how recent they are.

#include "process/support/testing.hpp"

#include <string>

using namespace harness;

TEST_CASE("every member serves each consistency, and names it") {
  cluster servers;
  servers.start_all();
  auto leader = servers.await_leader();
  write_until_done(servers, "a", "1", leader);
  auto index = servers.client(leader)
                 .get("/kv/a?consistency=linearizable")
                 .header("raft-index");
  REQUIRE(!index.empty());
  for (size_t id = 1; id <= servers.size(); ++id)
    for (auto& asked : {"at-least:" + index, std::string{"lease"},
                        std::string{"at-most:3600000"}, std::string{"local"}})
      // On a busy machine, a lease may lapse for a moment.
      await("a read as " + asked, [&] {
        auto answer = servers.client(id).get("/kv/a?consistency=" + asked);
        return answer.body == "1" && !answer.header("raft-index").empty()
               && answer.header("raft-read")
                    == asked.substr(0, asked.find(':'));
      });
}

TEST_CASE("a member that starts without a majority shows strangers nothing") {
  cluster servers{{.args = quick_timing()}};
  servers.start_all();
  servers.await_leader();
  write_until_done(servers, "a", "old");
  read_until_answered(servers, 2, "a");
  REQUIRE(servers.client(2).post("/snapshot").status == 200);
  write_until_done(servers, "a", "new");
  REQUIRE(read_until_answered(servers, 2, "a").body == "new");
  servers.kill_all();
  servers.start(2);
  await("the member",
        [&] { return servers.client(2).get("/livez").status == 200; });
  auto refusal = servers.client(2).get("/kv/a?consistency=local");
  CHECK(refusal.status == 503);
  for (auto* way : {"at-least:1", "kvnode export", "kvnode recover"})
    CHECK(refusal.body.find(way) != std::string::npos);
  CHECK(servers.client(2).get("/status").body.find(R"("new")")
        == std::string::npos);
  CHECK(servers.client(2).get("/kv/a?consistency=at-least:1").status == 503);
}

TEST_CASE("a member that starts without a majority serves its snapshot for a "
          "token, on request") {
  cluster servers{{.secured = true, .args = quick_timing()}};
  servers.start_all();
  servers.await_leader();
  write_until_done(servers, "a", "old");
  read_until_answered(servers, 2, "a");
  REQUIRE(servers.client(2).post("/snapshot").status == 200);
  write_until_done(servers, "a", "new");
  servers.kill_all();
  servers.start(2);
  http_answer answer;
  await("the snapshot", [&] {
    answer = servers.client(2).get("/kv/a?consistency=at-least:1");
    return answer.status == 200;
  });
  CHECK(answer.body == "old");
  CHECK(servers.client(2).get("/kv?consistency=at-least:1").status == 200);
  CHECK(servers.client(2).get("/kv/a?consistency=local").status == 503);
}

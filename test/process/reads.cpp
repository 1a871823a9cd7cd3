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

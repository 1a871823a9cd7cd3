#include "fixtures/server_fixture.hpp"

using namespace caf::raft;
using namespace net;

TEST_CASE("a leader refuses a forwarded command above its own limit") {
  server_fixture it;
  it.begin();
  auto term = it.lead();
  it.arrive(
    propose{member_of(2), term, {{request_id{9}, 1s, bytes(5'000'000)}}});
  auto answers = it.sent<propose_result>(2);
  REQUIRE(answers.size() == 1);
  REQUIRE(answers[0].results.size() == 1);
  CHECK(answers[0].results[0].code == errc::too_large);
}

TEST_CASE("a leader puts the time in front of each batch of commands") {
  settings cfg;
  cfg.wall_clock = [] { return wall_time{timespan{5}}; };
  server_fixture it{cfg};
  it.begin();
  it.lead();
  for (auto i = 0; i < 2; ++i) {
    it.log.take<store>();
    it.submit(request_kind::command, "put a b");
    auto writes = it.log.take<store>();
    REQUIRE(writes.size() == 1);
    REQUIRE(writes[0].write.append.size() == 2);
    CHECK(writes[0].write.append[0].time());
  }
}

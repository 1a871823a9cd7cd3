#include "server_fixture.hpp"

using namespace caf::raft;
using namespace net;

namespace {

/// A connection to a member of the first release, which does not state the
/// largest body that it accepts.
peer_changed old_member(uint64_t id) {
  return {server_id{id}, true, 4'390'936};
}

struct large_fixture : server_fixture {
  large_fixture() : server_fixture{large_settings()} {
    // nop
  }

  static settings large_settings() {
    settings result;
    result.max_command_bytes = 8 << 20;
    return result;
  }

  std::vector<errc> codes() {
    std::vector<errc> result;
    for (auto& x : client.take<outcome>())
      result.push_back(x.code);
    return result;
  }

  void submit_large() {
    submit(request_kind::command, "put a " + std::string(5'000'000, 'x'));
  }
};

} // namespace

TEST_CASE(
  "a command above the limit of the leader's version is not sent to it") {
  large_fixture it;
  it.tell(it.server, old_member(2));
  it.begin();
  it.follow(2, 1);
  it.submit_large();
  CHECK(it.sent<propose>(2).empty());
  CHECK(it.codes() == std::vector{errc::too_large});
  it.submit(request_kind::command, "put a b");
  CHECK(it.sent<propose>(2).size() == 1);
  // Another leader accepts it.
  it.follow(3, 2);
  it.submit_large();
  CHECK(it.sent<propose>(3).size() == 1);
}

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

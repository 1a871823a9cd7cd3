// A leader appends no command whose client has stopped waiting.

#include "fixtures/role_stage.hpp"
#include "fixtures/server_fixture.hpp"

#include <doctest/doctest.h>

using namespace caf::raft;
using namespace std::chrono_literals;

TEST_CASE("a leader refuses a command that has expired in its mailbox") {
  roles::stage it{roles::role_t::leader};
  auto sent = it.process.sys.now();
  it.process.run_for(10ms);
  it.report();
  auto append = [&](timespan time_left) {
    return it.after(
      append_commands{.origin = roles::peer.id,
                      .commands = {{request_id{1}, time_left, {}}},
                      .since = sent});
  };
  CHECK(append(10ms) == "command overloaded;");
  CHECK(append(11ms).find("command none;") != std::string::npos);
}

TEST_CASE("a leader refuses a forwarded command that has no time left") {
  net::server_fixture it;
  it.begin();
  auto term = it.lead();
  it.arrive(propose{net::member_of(2),
                    term,
                    {{request_id{1}, 0s, to_bytes("put a b")},
                     {request_id{2}, 1s, to_bytes("put a c")}}});
  std::vector<errc> codes;
  for (auto& answer : it.sent<propose_result>(2))
    for (auto& x : answer.results)
      codes.push_back(x.code);
  CHECK(codes == std::vector{errc::overloaded, errc::none});
}

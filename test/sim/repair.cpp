// Members that give up a damaged directory if the rule for repairs allows it.

#include "caf/raft/cluster/admission.hpp"
#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

TEST_CASE("a member that gives up damaged data always gets all of it back") {
  constexpr group_id group{1};
  for (uint64_t seed = 0; seed < 10; ++seed) {
    CAPTURE(seed);
    auto cfg = seeded(seed + 1);
    cfg.members = seed % 5 + 1;
    members_fixture all{cfg};
    auto& sim = all.sim;
    start_and_elect(sim);
    size_t repairs = 0;
    for (auto id : sim.ids()) {
      auto value = "value" + to_string(id);
      auto written = outcome_at(sim, elected(sim), request_kind::command,
                                to_bytes("put k " + value), 10s);
      REQUIRE(written.code == errc::none);
      auto members = newest_members(sim.disk(id), group).value;
      if (!can_be_readmitted(*members, id))
        continue;
      // With half of the seeds, the others lose their power, too.
      for (auto other : sim.ids())
        if (other == id || seed >= 5)
          sim.crash(other, crash_kind::power);
      sim.wipe(id);
      ++repairs;
      for (auto other : sim.ids())
        if (!sim.is_up(other))
          sim.start(other);
      REQUIRE(sim.run_until([&] { return all.votes(id); }, 60s));
      sim.run_for(2s);
      auto read = outcome_at(sim, id, request_kind::query, to_bytes("get k"),
                             10s);
      CHECK(as_text(read.answer).find(value) != std::string_view::npos);
    }
    CHECK(repairs == (cfg.members > 2 ? cfg.members : 0));
  }
}

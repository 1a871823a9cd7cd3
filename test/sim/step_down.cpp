#include "fixtures/sim_fixture.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

/// The outcomes of many requests.
struct answers {
  std::map<errc, size_t> by_code;
  std::vector<size_t> of_each;

  void ask(sim_cluster& sim, server_id at, request_kind kind,
           const std::string& text) {
    auto number = of_each.size();
    of_each.push_back(0);
    sim.submit(at, one, kind, to_bytes(text), 20s,
               [this, number](const outcome& x) {
                 ++by_code[x.code];
                 ++of_each[number];
               });
  }

  size_t count(size_t times) const {
    return static_cast<size_t>(
      std::count(of_each.begin(), of_each.end(), times));
  }
};

} // namespace

TEST_CASE(
  "a leader with a full disk hands over only to a member that has room") {
  auto cfg = seeded(1);
  cfg.group.frees_space = [](bytes_view) { return true; };
  sim_cluster sim{cfg};
  auto leader = start_and_elect(sim);
  server_id next{leader.value % 3 + 1};
  server_id last{next.value % 3 + 1};
  for (auto id : {next, last, leader}) {
    sim.fill_disk(id, 1 << 20);
    sim.run_for(2s);
    (void) outcome_at(sim, leader, request_kind::command, to_bytes("put a 1"),
                      5s);
    sim.run_for(2s);
  }
  auto term = sim.view(leader).term;
  sim.run_for(60s);
  CHECK(sim.leader() == leader);
  CHECK(sim.view(leader).term == term);
  sim.clear_disk(last);
  CHECK(sim.run_until([&] { return sim.leader() == last; }, 10s));
}

TEST_CASE("a leader that steps down with thousands of open requests answers "
          "each once") {
  cluster_settings cfg;
  cfg.seed = 34;
  sim_cluster sim{cfg};
  start_and_elect(sim);
  auto old_leader = sim.leader();
  sim.run_for(1s);
  // Its new entries reach no other member.
  for (auto id : sim.ids())
    if (id != old_leader)
      sim.network().cut(old_leader, id);
  answers found;
  for (int i = 0; i < 6000; ++i) {
    if (i % 3 == 0)
      found.ask(sim, old_leader, request_kind::query, "get a");
    else
      found.ask(sim, old_leader, request_kind::command,
                "put k" + std::to_string(i % 7) + " v");
  }
  // Without a quorum it steps down, and others elect another leader.
  auto replaced = [&] { return sim.leader() && sim.leader() != old_leader; };
  REQUIRE(sim.run_until(replaced, 10s));
  CHECK(found.count(0) == 6000);
  sim.network().mend_all();
  // Other entries replace those in its log.
  answers later;
  for (int i = 0; i < 5000; ++i)
    later.ask(sim, sim.leader(), request_kind::command, "put b v");
  REQUIRE(sim.run_until([&] { return sim.open_requests() == 0; }, 30s));
  CHECK(found.count(1) == 6000);
  CHECK(later.count(1) == 5000);
  // Reads go to the new leader, and so do commands that the old one had not
  // appended. Commands that it had appended are never committed.
  CHECK(found.by_code[errc::none] > 2000);
  CHECK(found.by_code[errc::no_leader] > 1000);
  CHECK(found.by_code[errc::none] + found.by_code[errc::no_leader] == 6000);
}

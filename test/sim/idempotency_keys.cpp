// Commands with idempotency keys in simulated clusters.

#include "seeds.hpp"

#include "caf/raft/data/key_verdict.hpp"
#include "caf/raft/data/operation.hpp"
#include "caf/raft/testing/sim_cluster.hpp"

#include <doctest/doctest.h>

#include <map>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

/// Its answers differ for each command that it gets.
struct ticket_machine {
  using commands = list<uint64_t>;
  using queries = list<>;
  static constexpr bool quick = true;
  static constexpr bool snapshots = true;

  uint64_t apply(index_t, uint64_t) {
    return ++drawn;
  }

  uint64_t drawn = 0;
};

struct keyed_cluster {
  explicit keyed_cluster(const cluster_settings& cfg = settings_with(1))
    : sim{cfg} {
    sim.start_all();
    sim.run_for(5s);
  }

  static cluster_settings settings_with(uint64_t seed) {
    cluster_settings result;
    result.seed = seed;
    result.use<ticket_machine>();
    return result;
  }

  void send(server_id at, uint64_t key,
            const sim_cluster::outcome_handler& then) {
    auto command = typed_machine<ticket_machine>::encode_command(key);
    sim.submit(at, one, request_kind::operation,
               encode_operation({op::keyed{{key, 0}, key, lifetime}, command}),
               2s, then);
  }

  outcome complete(server_id at, uint64_t key) {
    std::optional<outcome> result;
    send(at, key, [&](const outcome& x) { result = x; });
    REQUIRE(sim.run_until([&] { return result.has_value(); }, 10s));
    return *result;
  }

  key_verdict verdict(uint64_t key) {
    auto result = complete(sim.leader(), key);
    REQUIRE(result.code == errc::none);
    return static_cast<key_verdict>(result.answer.back());
  }

  void restart(server_id id) {
    if (sim.is_up(id))
      sim.crash(id, crash_kind::process);
    sim.start(id);
  }

  timespan lifetime = 1h;
  sim_cluster sim;
};

void repeat_under_faults(uint64_t seed) {
  constexpr uint64_t keys = 60;
  std::map<uint64_t, uint64_t> tickets;
  auto note = [&](uint64_t key, const outcome& x) {
    uint64_t ticket = 0;
    if (x.code == errc::none && from_fields(x.answer, ticket))
      CHECK(tickets.emplace(key, ticket).first->second == ticket);
  };
  keyed_cluster cluster{keyed_cluster::settings_with(seed)};
  auto& sim = cluster.sim;
  auto any_member = [&] { return server_id{1 + sim.rng()() % 3}; };
  for (uint64_t step = 0; step < 5 * keys; ++step) {
    auto key = step % 2 == 0 ? step / 5 : sim.rng()() % (step / 5 + 1);
    cluster.send(any_member(), key,
                 [&, key](const outcome& x) { note(key, x); });
    sim.run_for(timespan(sim.rng()() % 3'000'000));
    auto id = any_member();
    if (sim.is_up(id) && sim.rng()() % 25 == 0)
      sim.crash(id, step % 2 == 0 ? crash_kind::power : crash_kind::process);
    else if (!sim.is_up(id) && sim.rng()() % 4 == 0)
      sim.start(id);
    sim.run_for(step % 3 == 0 ? 300ms : 0ms);
  }
  for (auto id : sim.ids())
    cluster.restart(id);
  sim.run_for(20s);
  for (uint64_t key = 0; key <= keys; ++key)
    note(key, cluster.complete(any_member(), key));
  CHECK(tickets.size() == keys + 1);
  CHECK(tickets[keys] == keys + 1);
}

} // namespace

TEST_CASE("a key is applied once through crashes and snapshots") {
  seed_range{"keys", 10}.run(repeat_under_faults);
}

TEST_CASE_FIXTURE(keyed_cluster, "a key expires in a group without a clock") {
  lifetime = 10s;
  CHECK(verdict(1) == key_verdict::applied);
  sim.run_for(9s);
  CHECK(verdict(1) == key_verdict::repeated);
  sim.run_for(2s);
  CHECK(verdict(1) == key_verdict::applied);
}

TEST_CASE_FIXTURE(keyed_cluster,
                  "a skipped command stays so when it is repeated") {
  auto cfg = sim.usual_settings();
  auto first = complete(sim.leader(), 1).entry;
  cfg.skip_entries = to_string(first);
  // The same run, in which no member ever applies that entry.
  auto with_skip = settings_with(1);
  with_skip.group = cfg;
  keyed_cluster again{with_skip};
  CHECK(again.complete(again.sim.leader(), 1).code == errc::rejected);
  CHECK(again.verdict(1) == key_verdict::skipped);
}

TEST_CASE_FIXTURE(keyed_cluster, "keys are refused while a member runs 0.3.0") {
  constexpr server_id old{3};
  auto check_others = [&](errc code) {
    sim.run_for(10s);
    for (auto id : {server_id{1}, server_id{2}})
      CHECK(complete(id, 1).code == code);
  };
  sim.set_release(old, sim_release::previous);
  restart(old);
  check_others(errc::update_pending);
  sim.crash(old, crash_kind::process);
  check_others(errc::update_pending);
  sim.set_release(old, sim_release::current);
  restart(old);
  check_others(errc::none);
}

#include "caf/raft/testing/machine_trial.hpp"
#include "caf/raft/testing/same_everywhere.hpp"
#include "caf/raft/testing/sim/machine_clock.hpp"
#include "caf/raft/testing/swarm_faults.hpp"
#include "caf/raft/typed_machine.hpp"
#include "caf/raft/while_leading.hpp"

#include <doctest/doctest.h>

#include <chrono>
#include <ctime>
#include <map>
#include <random>
#include <stdexcept>
#include <unordered_set>
#include <variant>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id group{1};

struct acquire {
  uint64_t owner = 0;
};

struct holder {};

template <class Archive>
void fields(Archive& ar, acquire& x) {
  ar(x.owner);
}

template <class Archive>
void fields(Archive&, holder&) {
}

class leases {
public:
  using commands = list<acquire>;
  using queries = list<holder>;

  bool apply(index_t, const acquire& x) {
    if (owner_ != 0 && owner_ != x.owner)
      return false;
    owner_ = x.owner;
    ++renewals_;
    return true;
  }

  uint64_t query(const holder&) {
    return owner_ * 1000 + renewals_;
  }

protected:
  uint64_t owner_ = 0;
  uint64_t renewals_ = 0;
};

struct sound_leases : leases {
  template <class Archive>
  friend void fields(Archive& ar, sound_leases& x) {
    ar(x.owner_, x.renewals_);
  }
};

/// Leases that end after a number of renewals, which is not part of the state.
struct short_leases : leases {
  explicit short_leases(uint64_t most_renewals) : renewal_limit(most_renewals) {
    // nop
  }

  bool apply(index_t index, const acquire& x) {
    if (renewals_ >= renewal_limit)
      owner_ = renewals_ = 0;
    return leases::apply(index, x);
  }

  template <class Archive>
  friend void fields(Archive& ar, short_leases& x) {
    ar(x.owner_, x.renewals_);
  }

  uint64_t renewal_limit;
};

/// Answers with the time of each command. Throws if it goes back.
class chronicle {
public:
  using commands = list<acquire>;
  using queries = list<holder>;

  wall_time apply(const entry_info& entry, const acquire&) {
    if (entry.time < last_)
      throw std::logic_error("time has gone back");
    return last_ = entry.time;
  }

  wall_time query(const holder&) {
    return last_;
  }

  template <class Archive>
  friend void fields(Archive& ar, chronicle& x) {
    ar(x.last_);
  }

private:
  wall_time last_{};
};

struct forgetful_leases : leases {
  template <class Archive>
  friend void fields(Archive& ar, forgetful_leases& x) {
    ar(x.owner_);
  }
};

template <class Clock>
struct timed_leases : leases {
  bool apply(index_t index, const acquire& x) {
    auto now = Clock::now();
    if (now >= held_until)
      owner_ = 0;
    if (!leases::apply(index, x))
      return false;
    held_until = now + 30min;
    return true;
  }

  typename Clock::time_point held_until{};
};

struct failing_leases : sound_leases {
  bool apply(index_t index, const acquire& x) {
    if (renewals_ == 20)
      throw std::logic_error("nobody owns it");
    return leases::apply(index, x);
  }
};

struct c_clock {
  using duration = std::chrono::seconds;
  using time_point = std::chrono::time_point<c_clock, duration>;

  static time_point now() {
    return time_point{duration{std::time(nullptr)}};
  }
};

struct deposit {
  uint64_t amount = 0;
};

struct withdraw {
  uint64_t amount = 0;
};

struct balance {};

/// A machine with two commands.
struct account {
  using commands = list<deposit, withdraw>;
  using queries = list<balance>;
  static constexpr bool snapshots = true;

  uint64_t apply(index_t, const deposit& x) {
    return money += x.amount;
  }

  bool apply(index_t, const withdraw& x) {
    auto is_possible = x.amount <= money;
    money -= is_possible ? x.amount : 0;
    return is_possible;
  }

  uint64_t query(const balance&) {
    return money;
  }

  uint64_t money = 0;
};

struct count_of {
  uint64_t owner = 0;
};

/// Its second query inserts what it does not find.
template <bool HasSnapshots>
struct tally {
  using commands = list<acquire>;
  using queries = list<holder, count_of>;
  static constexpr bool snapshots = HasSnapshots;

  size_t apply(index_t, const acquire& x) {
    ++counts[x.owner];
    return counts.size();
  }

  size_t query(const holder&) const {
    return counts.size();
  }

  uint64_t query(const count_of& x) {
    return counts[x.owner];
  }

  std::map<uint64_t, uint64_t> counts;
};

enum class flaw { hash_order, random_answer, random_state, forgotten_member };

/// Has a hash table, whether that is its flaw or not.
template <flaw Flaw>
struct pool {
  using commands = list<acquire>;
  using queries = list<holder>;

  uint64_t apply(index_t index, const acquire&) {
    auto& jobs = queues[0];
    jobs.insert(index.value * 7919 % 1009);
    if (Flaw == flaw::random_state)
      token = std::random_device{}();
    if (Flaw == flaw::random_answer && jobs.size() > 100)
      return std::random_device{}();
    if (Flaw == flaw::forgotten_member)
      return ++unlisted;
    return Flaw == flaw::hash_order ? *jobs.begin() : 0;
  }

  size_t query(const holder&) const {
    return queues.size();
  }

  template <class Archive>
  friend void fields(Archive& ar, pool& x) {
    ar(x.queues, x.token);
  }

  std::map<int, std::unordered_set<uint64_t>> queues;
  uint64_t token = 0;
  uint64_t unlisted = 0;
};

/// Reads the clock until a command has no owner.
template <bool Snapshots>
struct last_seen {
  using commands = list<acquire>;
  using queries = list<holder>;
  static constexpr bool snapshots = Snapshots;

  bool apply(index_t, const acquire& x) {
    time = x.owner == 0 ? 0 : std::time(nullptr);
    return true;
  }

  /// Hides the difference if the state shows it.
  int64_t query(const holder&) const {
    return Snapshots ? 0 : time;
  }

  int64_t time = 0;
};

/// @returns The violated invariant; empty if there is none.
template <class Machine>
std::string trial() {
  try {
    try_machine<Machine>(
      1, [] { return acquire{1}; }, holder{});
  } catch (const invariant_violated& x) {
    return x.what();
  }
  return {};
}

/// Runs a cluster and restarts one of its members.
/// @returns The violated invariant; empty if there is none.
template <class Machine>
std::string run(const cluster_settings& cfg) {
  using machine = typed_machine<Machine>;
  sim_cluster sim{cfg};
  sim.start_all();
  try {
    for (uint64_t i = 0; i < 150; ++i) {
      auto at = server_id{1 + i % 3};
      sim.submit(at, group, request_kind::command,
                 machine::encode_command(acquire{at.value}), 1s,
                 [](const outcome&) {});
      sim.run_for(20ms);
    }
    sim.crash(server_id{1}, crash_kind::power);
    sim.start(server_id{1});
    sim.run_for(5s);
    same_everywhere(sim, group, machine::encode_query(holder{}), sim.ids());
  } catch (const invariant_violated& x) {
    return x.what();
  }
  return {};
}

template <class Machine>
std::string run() {
  cluster_settings cfg;
  cfg.use<Machine>();
  return run<Machine>(cfg);
}

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

} // namespace

TEST_CASE("a deterministic state machine violates no invariant") {
  CHECK(run<sound_leases>() == "");
}

TEST_CASE("a state machine with arguments can be simulated") {
  cluster_settings cfg;
  cfg.use([] { return short_leases{3}; });
  CHECK(run<short_leases>(cfg) == "");
}

TEST_CASE("a trial sends commands of several types, and shows their answers") {
  uint64_t sent = 0;
  auto next = [&]() -> std::variant<deposit, withdraw> {
    if (++sent % 2 == 0)
      return withdraw{1};
    return deposit{3};
  };
  int64_t withdrawals = 0;
  int64_t refusals = 0;
  auto x = try_machine<account>(1, next, balance{},
                                [&](const withdraw&, bool is_done) {
                                  ++(is_done ? withdrawals : refusals);
                                });
  CHECK(withdrawals > 0);
  auto deposits = x.done - withdrawals - refusals;
  auto least = 3 * deposits - withdrawals - x.unknown;
  auto most = 3 * (deposits + x.unknown) - withdrawals;
  CHECK(static_cast<int64_t>(x.answer) >= least);
  CHECK(static_cast<int64_t>(x.answer) <= most);
}

TEST_CASE("the time of a command is the same everywhere and never goes back, "
          "whoever leads") {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    using machine = typed_machine<chronicle>;
    cluster_settings cfg;
    cfg.members = 5;
    cfg.seed = seed;
    cfg.max_clock_offset = 1000s;
    cfg.use<chronicle>();
    auto x = try_commands(
      cfg, [] { return machine::encode_command(acquire{}); },
      machine::encode_query(holder{}));
    CHECK(x.done > 0);
    CHECK(x.answer != to_fields(wall_time{}));
  }
}

TEST_CASE("a leader that adds no times, like one of the first release, does no "
          "harm") {
  cluster_settings cfg;
  cfg.use<chronicle>();
  sim_cluster sim{cfg};
  auto without_times = cfg.group;
  without_times.wall_clock = nullptr;
  sim.set_settings(server_id{1}, without_times);
  sim.start_all();
  auto submit = [&] {
    for (auto id : sim.ids())
      sim.submit(id, group, request_kind::command,
                 typed_machine<chronicle>::encode_command(acquire{}), 1s,
                 [](const outcome& x) { CHECK(x.code == errc::none); });
    sim.run_for(500ms);
  };
  sim.run_for(5s);
  for (uint64_t leader : {1, 2, 1, 3}) {
    sim.transfer(server_id{leader}, group, server_id{leader}, 1s,
                 [](const outcome&) {});
    sim.run_for(2s);
    submit();
  }
  same_everywhere(sim, group, typed_machine<chronicle>::encode_query(holder{}),
                  sim.ids());
}

TEST_CASE(
  "a state machine that reads a clock is detected, and the command is shown") {
  for (auto& found : {run<timed_leases<std::chrono::system_clock>>(),
                      run<timed_leases<std::chrono::steady_clock>>(),
                      run<timed_leases<c_clock>>()}) {
    INFO(found);
    CHECK(has(found, "answers entry"));
    CHECK((has(found, ": false and true") || has(found, ": true and false")));
    CHECK(has(found, "The command is acquire{"));
    CHECK(has(found, "read a clock"));
  }
}

TEST_CASE("a data member that is missing in `fields` is detected, and the "
          "snapshot is named") {
  auto found = run<forgetful_leases>();
  INFO(found);
  CHECK(has(found, "answer a query differently"));
  CHECK(has(found, "The query is holder{}"));
  CHECK(has(found, "has loaded a snapshot up to entry"));
}

TEST_CASE("a state machine that throws is detected, and the command is shown") {
  auto found = run<failing_leases>();
  INFO(found);
  CHECK(has(found, "throws at entry"));
  CHECK(has(found, "nobody owns it. The command is acquire{"));
}

TEST_CASE("a trial runs queries, and names one that changes the state") {
  auto found = trial<tally<true>>();
  CAPTURE(found);
  CHECK(has(found, "a query changes the state"));
  CHECK(has(found, "The query is count_of{0}"));
  auto without_snapshots = trial<tally<false>>();
  CAPTURE(without_snapshots);
  CHECK(has(without_snapshots, "The query count_of{0} changes the state"));
}

TEST_CASE("a trial finds a difference that is gone by its end") {
  auto sent = 0;
  auto next = [&] { return acquire{++sent < 400 ? 1u : 0u}; };
  CHECK_THROWS_WITH(try_machine<last_seen<true>>(1, next, holder{}),
                    doctest::Contains("have different states"));
  sent = 0;
  CHECK_THROWS_WITH(try_machine<last_seen<false>>(1, next, holder{}),
                    doctest::Contains("answer a query differently"));
}

TEST_CASE("a callback may throw, crash its member, and try again at once") {
  cluster_settings cfg;
  cfg.use<sound_leases>();
  sim_cluster sim{cfg};
  sim.start_all();
  sim.run_for(5s);
  server_id at{1};
  auto submit = [&](const std::function<void(const outcome&)>& then) {
    sim.submit(at, group, request_kind::barrier, {}, 5s, then);
  };
  submit([](const outcome&) { throw std::domain_error{"mine"}; });
  CHECK_THROWS_AS(sim.run_for(1s), std::domain_error);
  submit([&](const outcome&) { sim.crash(at, crash_kind::process); });
  sim.run_for(1s);
  REQUIRE(!sim.is_up(at));
  auto is_done = false;
  std::function<void(const outcome&)> insist = [&](const outcome& x) {
    is_done = x.code == errc::none;
    if (!is_done)
      submit(insist);
  };
  submit(insist);
  sim.at(sim.now() + 1s, [&] { sim.start(at); });
  CHECK(sim.run_until([&] { return is_done; }, 10s));
}

TEST_CASE("a plan of faults needs only their kinds") {
  sim_cluster sim{cluster_settings{}};
  fault_plan plan{.kinds = {fault_kind::crash}};
  swarm_faults faults{sim, plan};
  sim.start_all();
  faults.start();
  sim.run_for(10s);
  CHECK(faults.count() > 0);
  plan.longest = {};
  CHECK_THROWS_AS((swarm_faults{sim, plan}), std::invalid_argument);
}

TEST_CASE("a difference is put down to its cause, and to no other") {
  std::string found;
  std::string cause;
  SUBCASE("the order of a hash table") {
    found = trial<pool<flaw::hash_order>>();
    cause = "hash table";
  }
  SUBCASE("a random answer") {
    found = run<pool<flaw::random_answer>>();
    cause = "random number";
  }
  SUBCASE("a random number in the state that no answer shows") {
    found = run<pool<flaw::random_state>>();
    cause = "random number";
    CHECK(has(found, "have different states"));
  }
  SUBCASE("a member that is not in the snapshot") {
    found = run<pool<flaw::forgotten_member>>();
    cause = "whole state";
  }
  CAPTURE(found);
  for (auto* x : {"hash table", "random number", "whole state", "a clock"})
    CHECK(has(found, x) == (x == cause));
}

TEST_CASE("machines that are made for each member are compared") {
  using machine = pool<flaw::random_state>;
  cluster_settings cfg;
  cfg.note_type<machine>();
  cfg.make_machine_of = [](server_id, group_id) {
    return std::make_unique<typed_machine<machine>>();
  };
  CHECK(has(run<machine>(cfg), "have different states"));
}

TEST_CASE("actors and clients see the time that entries get") {
  using std::chrono::system_clock;
  wall_time started;
  wall_time worked;
  wall_time sent;
  wall_time of_entry;
  cluster_settings cfg;
  cfg.use<chronicle>();
  cfg.application = [&](server_id, group_id, const group_actor& member) {
    started = system_clock::now();
    while_leading(member, [&, &sys = member.home_system()](term_t) {
      worked = system_clock::now();
      CHECK(std::time(nullptr) == worked.time_since_epoch() / 1s);
      CHECK((std::chrono::steady_clock::now() == sys.clock().now()));
      return caf::actor{};
    });
    return nullptr;
  };
  sim_cluster sim{cfg};
  auto is_now = [&](wall_time x) {
    return std::chrono::abs(x - sim.wall_clock()) < 200ms;
  };
  sim.start_all();
  CHECK(is_now(started));
  REQUIRE(sim.run_until([&] { return worked != wall_time{}; }, 10s));
  CHECK(is_now(worked));
  sim.at(sim.now(), [&] {
    sent = system_clock::now();
    sim.submit(sim.leader(), group, request_kind::command,
               typed_machine<chronicle>::encode_command(acquire{}), 1s,
               [&](const outcome& x) { from_fields(x.answer, of_entry); });
  });
  sim.run_for(50ms);
  CHECK(is_now(sent));
  CHECK(is_now(of_entry));
  CHECK_FALSE(is_now(system_clock::now()));
}

TEST_CASE("a state machine sees its clock only within a scope") {
  using clock = std::chrono::steady_clock;
  auto before = clock::now();
  machine_clock other{1};
  {
    machine_clock::scope shown{other};
    auto first = clock::now();
    CHECK(clock::now() > first);
    CHECK(other.looks() == 2);
  }
  CHECK(clock::now() - before < 1h);
  CHECK(other.looks() == 2);
}

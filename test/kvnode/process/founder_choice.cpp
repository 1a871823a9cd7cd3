#include "kvnode/process/founder_choice.hpp"

#include <doctest/doctest.h>

#include <optional>
#include <random>
#include <set>
#include <vector>

using namespace kvnode;
using namespace std::chrono_literals;

namespace {

using step = founder_choice::step;

constexpr raft::time_point first_start{1h};
constexpr auto silence = 2200ms;

restored_member restore_at(uint64_t id, uint64_t revision = 17,
                           uint64_t source = 99) {
  return {raft::server_id{id}, restored_id(raft::cluster_id{source},
                                           raft::index_t{revision}, 2 * id)};
}

/// A machine whose directory was restored.
struct restored_machine {
  restored_member self;
  raft::time_point starts_at;
  /// How long it still looks as if it waited, once it has begun.
  raft::timespan loading;
  std::optional<founder_choice> choice{};
  founder_choice::decision outcome{};
  raft::time_point decided_at{};
  raft::time_point dials_at{};
};

/// Lets five machines start within seconds, and try to connect as members do.
std::vector<restored_machine> start_restored(uint64_t seed) {
  std::mt19937_64 rng{seed};
  auto up_to = [&](uint64_t ms) {
    return std::chrono::milliseconds(rng() % ms);
  };
  std::vector<restored_machine> all;
  for (uint64_t id = 1; id <= 5; ++id)
    all.push_back(
      {restore_at(id), first_start + up_to(1 + seed % 8 * 2000), up_to(3000)});
  for (auto now = first_start; now < first_start + 30s; now += 50ms)
    for (auto& x : all) {
      if (now < x.starts_at || x.outcome.next == step::join)
        continue;
      if (!x.choice)
        x.choice.emplace(x.self, now, silence);
      if (x.outcome.next == step::wait) {
        x.outcome = x.choice->decide(now);
        x.decided_at = now;
      }
      if (now < x.dials_at)
        continue;
      x.dials_at = now + 500ms + up_to(500);
      for (auto& y : all)
        if (y.choice && &y != &x)
          y.choice->hear(x.self, now > x.decided_at + x.loading, now);
    }
  return all;
}

} // namespace

TEST_CASE("a restored member that hears of no other begins after the silence") {
  founder_choice x{restore_at(2), first_start, silence};
  SUBCASE("alone") {
  }
  SUBCASE("beside a member of the former cluster") {
    x.hear({raft::server_id{1}, raft::cluster_id{99}}, true, first_start + 1s);
  }
  SUBCASE("beside a restore of another store") {
    x.hear(restore_at(1, 17, 98), true, first_start + 1s);
  }
  CHECK(x.decide(first_start + silence - 1ms).next == step::wait);
  CHECK(x.decide(first_start + silence).next == step::begin);
}

TEST_CASE("a restored member joins one that runs, rather than a lower one") {
  founder_choice x{restore_at(2), first_start, silence};
  x.hear(restore_at(1), false, first_start);
  CHECK(x.decide(first_start).next == step::wait);
  x.hear(restore_at(3), true, first_start + 1s);
  CHECK(x.decide(first_start + 1s).next == step::join);
  CHECK(x.decide(first_start + 1s).other.cluster == restore_at(3).cluster);
}

TEST_CASE("a restore of another revision blocks the start while it is there") {
  founder_choice x{restore_at(2), first_start, silence};
  x.hear(restore_at(1, 18), false, first_start + 2s);
  CHECK(x.decide(first_start + 4s).next == step::conflict);
  CHECK(x.decide(first_start + 5s).next == step::begin);
}

TEST_CASE(
  "a cluster of another revision blocks the start also while it is down") {
  founder_choice x{restore_at(2), first_start, silence};
  x.hear(restore_at(1, 18), true, first_start + 2s);
  CHECK(x.decide(first_start + 1h).next == step::conflict);
  x.hear(restore_at(1), true, first_start + 1h);
  CHECK(x.decide(first_start + 1h).next == step::join);
}

TEST_CASE(
  "one restored member begins and the others join it, whenever they start") {
  std::set<raft::server_id> founders;
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    CAPTURE(seed);
    auto count = 0;
    std::set<raft::cluster_id> clusters;
    for (auto& x : start_restored(seed)) {
      auto begins = x.outcome.next == step::begin;
      count += begins ? 1 : 0;
      clusters.insert(begins ? x.self.cluster : x.outcome.other.cluster);
      if (begins)
        founders.insert(x.self.id);
    }
    REQUIRE(count == 1);
    REQUIRE(clusters.size() == 1);
  }
  CHECK(founders.size() == 5);
}

TEST_CASE("a restored member that needs company does not begin alone") {
  founder_choice x{restore_at(1), first_start, silence, 1};
  x.hear(restore_at(2), false, first_start);
  CHECK(x.decide(first_start + 1h).next == step::wait);
  x.hear(restore_at(3), false, first_start + 1h);
  CHECK(x.decide(first_start + 1h).next == step::begin);
}

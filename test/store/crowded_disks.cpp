// Clusters of kvnode's store whose disks other programs fill and free (README.md).

#include "caf/raft/testing/same_everywhere.hpp"
#include "kvnode/capacity/shares.hpp"
#include "seeds.hpp"
#include "store/support/store_cluster.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <optional>
#include <string>
#include <utility>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

using raft::server_id;

/// Holds the living values and the reserve, but less than the values that may wait in memory.
constexpr uint64_t least_freed = 80'000;

/// The values of all keys, the one that the last write has replaced, and the newest file.
constexpr uint64_t most_after_shrink = 8 * 1000 + 60 * 100 + 1000 + 8192;

store_options options_of(uint64_t seed) {
  store_options result{.compares_states = false,
                       .value_sizes = value_settings{.recent_bytes = 32 << 10,
                                                     .block_bytes = 512,
                                                     .least_file_bytes = 8192}};
  result.group.frees_space = adds_no_data;
  result.group.snapshot_entries = seed % 2 == 0 ? 100 : 100'000;
  return result;
}

class crowded_cluster {
public:
  crowded_cluster(uint64_t seed, tally& seen)
    : cluster_(seed, {.bytes = 4000}, seen, options_of(seed)) {
    sim_.start_all();
    sim_.run_for(5s);
    cluster_.repeat(20ms, [this] {
      if (writes_ && has_short_history())
        write_something();
      return true;
    });
  }

  void fill_and_free() {
    auto id = cluster_.any_member();
    auto& files = cluster_.values_of(id).files;
    writes_ = true;
    sim_.run_for(cluster_.draw(2000) * 1ms);
    files.capacity = files.size() + cluster_.draw(3) * 4000;
    // Then checkpoints fail, too.
    if (cluster_.draw(2) == 0)
      sim_.fill_disk(id, 4 << 20);
    for (auto i = 0; i < 2; ++i) {
      if (cluster_.draw(3) == 0)
        upkeep(id).shrinks.give();
      sim_.run_for(cluster_.draw(3000) * 1ms);
    }
    count_troubles(id);
    sim_.clear_disk(id);
    files.capacity = files.size() + least_freed + cluster_.draw(least_freed);
    sim_.run_for(cluster_.draw(2) * 1s);
    writes_ = false;
    require_recovery(id);
    if (cluster_.draw(2) == 0)
      require_shrink(id);
  }

  void check_states() {
    sim_.run_for(60s);
    same_everywhere(sim_, only_group, encode_request(describe_store{}),
                    cluster_.running_voters());
  }

private:
  value_store& values(server_id id) {
    return *cluster_.process(id)->content->state()->values;
  }

  upkeep_table& upkeep(server_id id) {
    return cluster_.process(id)->content->upkeep();
  }

  void compact_at(server_id id) {
    auto newest = cluster_.truth.newest();
    cluster_.truth.allow_compaction(newest);
    // `ask` would take an equal command of a job for a repetition.
    raft::post_from_outside(
      cluster_.process(id)->group,
      raft::submit{.payload = encode_request(compact_history{newest})});
  }

  /// Clients compact what was applied, and wait for that. So the living values
  /// are few at each place in the log, however slow the disks are.
  bool has_short_history() {
    auto leader = sim_.leader();
    if (!leader)
      return false;
    auto newest = cluster_.truth.newest();
    if (cluster_.draw(4) == 0)
      compact_at(cluster_.any_member());
    // Writes that have failed are never seen.
    if (std::exchange(newest_, newest) != newest
        || sim_.now() > last_write_ + 3s)
      unseen_writes_ = 0;
    return unseen_writes_ < 4 && newest <= cluster_.truth.compacted() + 20
           && sim_.view(leader).commit_index <= cluster_.truth.last_entry() + 4;
  }

  /// Most bytes soon become garbage, and some in each file live for long.
  void write_something() {
    auto is_large = cluster_.draw(4) != 0;
    auto key = is_large ? fmt::format("large/{}", cluster_.draw(8))
                        : fmt::format("small/{}", cluster_.draw(60));
    auto value = fmt::format("{:>{}}", ++last_number_, is_large ? 1000 : 100);
    if (auto at = cluster_.any_member(); values(at).admits(value.size())) {
      cluster_.ask(at, transaction{.success = {put_key{key, value}}});
      ++unseen_writes_;
      last_write_ = sim_.now();
    }
  }

  void count_troubles(server_id id) {
    auto why = values(id).trouble();
    cluster_.seen["values wait in memory"] += why.writing.empty() ? 0 : 1;
    cluster_.seen["cleaner fails"] += why.cleaning.empty() ? 0 : 1;
    cluster_.seen["commands wait"] += values(id).has_room() ? 0 : 1;
  }

  void require_recovery(server_id id) {
    auto require = [&](const char* what, auto holds) {
      auto is_in_time = sim_.run_until(holds, 120s);
      auto why = values(id).trouble();
      REQUIRE_MESSAGE(is_in_time,
                      fmt::format("member {} does not {}: {}; {}", id.value,
                                  what, why.writing, why.cleaning));
    };
    require("catch up", [&, needed = cluster_.truth.newest()] {
      return cluster_.process(id)->content->present().newest >= needed;
    });
    require("admit values", [&] { return values(id).admits(1000); });
    std::optional<raft::errc> result;
    sim_.snapshot(id, only_group, 60s, [&](auto& x) { result = x.code; });
    require("take a checkpoint", [&] { return result == raft::errc::none; });
    auto& shrinks = upkeep(id).shrinks;
    require("end its shrink", [&] { return shrinks.is_done(shrinks.given); });
  }

  /// Leaves the living values, and garbage only in the newest file.
  void require_shrink(server_id id) {
    sim_.run_for(5s);
    compact_at(id);
    sim_.run_for(1s);
    auto& files = cluster_.values_of(id).files;
    auto before = files.size();
    auto& shrinks = upkeep(id).shrinks;
    auto order = shrinks.give();
    REQUIRE(sim_.run_until([&] { return shrinks.is_done(order); }, 120s));
    REQUIRE(upkeep(id).shrink_problem() == "");
    REQUIRE(files.size() <= most_after_shrink);
    cluster_.seen["shrink frees files"] += before > most_after_shrink ? 1 : 0;
  }

  bool writes_ = false;
  uint64_t last_number_ = 0;
  /// The writes that were sent since the store has got to `newest_`.
  int unseen_writes_ = 0;
  version_t newest_;
  raft::time_point last_write_{};
  store_cluster cluster_;
  raft::testing::sim_cluster& sim_ = cluster_.sim;
};

/// The checkpoint of each member lists two files that nothing else needs, and some that are
/// a quarter garbage.
struct littered_cluster {
  littered_cluster() {
    sim.start_all();
    sim.run_for(5s);
    id = sim.leader();
    for (auto i = 0; i < 24; ++i)
      put("replaced");
    for (auto i = 0; i < 48; ++i)
      put(i % 4 == 0 ? "replaced" : std::to_string(i));
    sim.snapshot(id, only_group, 60s, [](auto&) {});
    sim.run_for(1s);
    cluster.truth.allow_compaction(cluster.truth.newest());
    cluster.ask(id, compact_history{cluster.truth.newest()});
    sim.run_for(30s);
    REQUIRE(folder().obsolete_bytes() > 0);
  }

  void put(const std::string& key) {
    auto value = fmt::format("{:>1000}", ++writes);
    cluster.ask(id, transaction{.success = {put_key{key, value}}});
    sim.run_for(50ms);
  }

  value_folder& folder() {
    return *cluster.process(id)->content->folder();
  }

  upkeep_table& upkeep() {
    return cluster.process(id)->content->upkeep();
  }

  /// @returns Why it has failed.
  std::string shrink() {
    auto order = upkeep().shrinks.give();
    REQUIRE(
      sim.run_until([&] { return upkeep().shrinks.is_done(order); }, 60s));
    return upkeep().shrink_problem();
  }

  tally seen;
  store_cluster cluster{1, {}, seen, options_of(1)};
  raft::testing::sim_cluster& sim = cluster.sim;
  server_id id;
  int writes = 0;
};

} // namespace

TEST_CASE_FIXTURE(littered_cluster,
                  "a shrink succeeds only if it has freed the space") {
  auto& files = cluster.values_of(id).files;
  SUBCASE("the cleaner fails, and checkpoints let it try again") {
    files.is_over_quota = true;
    cluster.repeat(40ms, [this] {
      sim.snapshot(id, only_group, 60s, [](auto&) {});
      return cluster.values_of(id).files.is_over_quota;
    });
  }
  SUBCASE("the cleaner waits for checkpoints that fail") {
    sim.fill_disk(id, 4 << 20);
  }
  for (auto i = 0; i < 20; ++i)
    CHECK(shrink() != "");
  files.is_over_quota = false;
  sim.clear_disk(id);
  sim.run_for(1s);
  CHECK(shrink() == "");
  CHECK(files.size() < 40'000);
}

TEST_CASE_FIXTURE(
  littered_cluster,
  "a start needs no file that a scrub or a repair has skipped") {
  auto& damage = cluster.process(id)->content->state()->damage;
  auto repair = [&] {
    damage.add({"a", {}});
    damage.erase({"a", {}});
  };
  uint64_t scrubs = 1;
  SUBCASE("after a scrub") {
    upkeep().scrubs.give();
  }
  SUBCASE("after a repair") {
    repair();
  }
  SUBCASE("after a repair during a scrub") {
    scrubs = upkeep().scrubs.give() + 1;
    repair();
  }
  CHECK(sim.run_until([&] { return folder().obsolete_bytes() == 0; }, 5s));
  // Until then, they may have the last good copy of another value.
  CHECK(upkeep().scrubs.done == scrubs);
}

TEST_CASE_FIXTURE(littered_cluster,
                  "no checkpoint waits for a copy that cannot be made") {
  auto& files = cluster.values_of(id).files;
  for (auto i = 0; i < 24; ++i)
    put("new " + std::to_string(i));
  cluster.process(id)->content->state()->values->begin_flush();
  sim.run_for(1s);
  auto is_blocked = true;
  SUBCASE("the cleaner copies the removed file") {
    is_blocked = false;
  }
  SUBCASE("the cleaner fails") {
    files.is_over_quota = true;
  }
  SUBCASE("the disk is short") {
    files.capacity = 0;
  }
  REQUIRE_FALSE(folder().keeps(files.named.rbegin()->first));
  files.named.erase(files.named.rbegin()->first);
  sim.snapshot(id, only_group, 60s, [](auto&) {});
  sim.run_for(5s);
  std::optional<raft::errc> result;
  sim.snapshot(id, only_group, 60s, [&](auto& x) { result = x.code; });
  sim.run_for(5s);
  CHECK(result == raft::errc::none);
  CHECK(folder().lacks_files() == is_blocked);
}

TEST_CASE("a member goes on when a part of its full disk is freed") {
  seed_range seeds{"space", 6};
  tally seen;
  seeds.run([&](uint64_t seed) {
    crowded_cluster cluster{seed, seen};
    for (auto i = 0; i < 4; ++i)
      cluster.fill_and_free();
    cluster.check_states();
  });
  MESSAGE(summary_of(seen));
  if (seeds.is_representative())
    for (std::string what : {"values wait in memory", "cleaner fails",
                             "commands wait", "shrink frees files"})
      CHECK_MESSAGE(seen[what] > 0, "never seen: ", what);
}

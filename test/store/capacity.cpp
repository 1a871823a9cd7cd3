// Clusters of kvnode's store that reach their limit, or fill their disks.

#include "caf/raft/testing/same_everywhere.hpp"
#include "caf/raft/testing/swarm_faults.hpp"
#include "kvnode/capacity/shares.hpp"
#include "kvnode/jobs/store_jobs.hpp"
#include "kvnode/store/kv_store.hpp"
#include "seeds.hpp"
#include "store/support/store_cluster.hpp"

#include <caf/raft/node.hpp>

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

using raft::server_id;

constexpr key_range everything{{"\0", 1}, {"\0", 1}};

/// Compares each decision with a size and a limit that it works out from queries.
class checked_store : public kv_store {
public:
  using complaint = std::function<void(const std::string&)>;

  checked_store(std::shared_ptr<kv_content> content, store_clock clock,
                std::map<raft::index_t, bool>& decisions, complaint complain)
    : kv_store(std::move(content), false, std::move(clock)),
      decisions_(decisions),
      complain_(std::move(complain)) {
    // nop
  }

  raft::bytes try_apply(const raft::entry_info& entry, raft::bytes_view payload,
                        raft::in_machine::disk_wait&) override {
    auto before = true_size();
    auto limit = true_limit();
    auto result = kv_store::apply_entry(entry, payload);
    auto after = true_size();
    auto is_refused = version_of_command(payload) == 1
                        ? decode_answer(result)->kind
                            == answer::kind_t::no_space
                        : result_in(result).error == store_error::no_space;
    auto check = [&](bool holds, const char* otherwise) {
      if (!holds)
        complain_(
          fmt::format("entry {} {}: {} bytes before, {} after, limit {}",
                      entry.index.value, otherwise, before, after, limit));
    };
    check(after <= std::max(before, limit), "exceeds the limit");
    check(!is_refused || after == before, "is refused, but has an effect");
    check(!is_refused || !adds_no_data(payload),
          "is refused, but adds nothing");
    check(!is_refused || before + payload.size() + 500 > limit,
          "is refused, but fits");
    check(decisions_.try_emplace(entry.index, is_refused).first->second
            == is_refused,
          "is refused only by some members");
    return result;
  }

private:
  uint64_t true_size() {
    auto leases = query(encode_request(list_leases{}));
    auto result = result_in(leases).leases.size() * cost_of_lease;
    auto keys
      = query(encode_request(transaction{.success = {read_keys{everything}}}));
    auto found = result_in(keys);
    for (auto& part : found.transaction.parts)
      for (auto& x : part.records)
        result += cost_of_key + x.key.size() + x.value.size()
                  + (x.lease != 0 ? cost_of_attachment : 0);
    return result;
  }

  uint64_t true_limit() {
    auto result = UINT64_MAX;
    auto described = query(encode_request(describe_store{}));
    for (auto& x : result_in(described).members)
      result = std::min(result, x.limits.max_data);
    return result;
  }

  std::map<raft::index_t, bool>& decisions_;
  complaint complain_;
};

/// Member N has a limit of N times `unit`. Member 3 says that it lacks space.
class limited_cluster {
public:
  limited_cluster(
    uint64_t seed, uint64_t unit,
    const std::function<void(raft::settings&)>& adjust = [](auto&) {})
    : sim(settings_for(seed, unit, adjust)) {
    sim.start_all();
    sim.run_for(5s);
  }

  store_usage usage_at(server_id id) {
    return contents_.at(id)->usage();
  }

  raft::outcome run(server_id at, raft::bytes command) {
    std::optional<raft::outcome> result;
    sim.submit(at, only_group, raft::request_kind::command, std::move(command),
               5s, [&](const raft::outcome& x) { result = x; });
    REQUIRE(sim.run_until([&] { return result.has_value(); }, 10s));
    return *result;
  }

  raft::outcome put(server_id at, const std::string& key, size_t size) {
    auto value = fmt::format("{:>{}}", ++last_number_, size);
    return run(at, encode(command{.key = key, .value = raft::as_bytes(value)}));
  }

  /// Sends any command to any member, more often one that adds data.
  void write_something() {
    auto draw = [this](uint64_t bound) { return sim.rng()() % bound; };
    auto key = fmt::format("k{}", draw(40));
    auto other = key + "/more";
    auto value = fmt::format("{:>{}}", ++last_number_, 1 + draw(400));
    auto seconds = static_cast<int64_t>(2 + draw(3));
    raft::bytes choices[] = {
      encode(command{.key = key, .value = raft::as_bytes(value)}),
      encode(command{.op = command::op_t::del, .key = key}),
      encode_request(grant_lease{last_number_, seconds}),
      encode_request(transaction{.success = {put_key{key, value, 0, seconds}}}),
      encode_request(
        transaction{.success = {put_key{key, value}, delete_keys{{other}}}}),
      encode_request(
        transaction{.success = {put_key{key, value}, put_key{other, value}}})};
    auto ids = sim.ids();
    if (auto at = ids[draw(ids.size())]; sim.is_up(at))
      sim.submit(at, only_group, raft::request_kind::command,
                 choices[draw(std::size(choices))], 2s, [](auto&) {});
  }

  /// By the index of the entry: whether it was refused.
  std::map<raft::index_t, bool> decisions;

private:
  raft::testing::cluster_settings
  settings_for(uint64_t seed, uint64_t unit,
               const std::function<void(raft::settings&)>& adjust) {
    raft::init_global_meta_objects<caf::id_block::kvnode_jobs>();
    raft::testing::cluster_settings result;
    result.seed = seed;
    result.group.snapshot_ratio = 0;
    result.group.frees_space = adds_no_data;
    adjust(result.group);
    result.probe.compares_states = true;
    result.make_machine = [] { return std::make_unique<kv_store>(); };
    result.make_machine_of = [this](server_id id, raft::group_id) {
      contents_[id] = std::make_shared<kv_content>();
      return std::make_unique<checked_store>(
        contents_[id], [this] { return sim.now(); }, decisions,
        [this](const std::string& x) { sim.rules().complain(x); });
    };
    result.application = [this, unit](server_id id, raft::group_id,
                                      const raft::group_actor& group) {
      start_store_jobs(group,
                       {.id = id,
                        .name = "member",
                        .history = {.bytes = 4000},
                        .changes = contents_[id],
                        .limits = [id, unit] {
                          return member_limits{.max_data = id.value * unit,
                                               .by_memory = 1 << 30,
                                               .lacks_space = id.value == 3};
                        }});
      return std::make_shared<raft::group_actor>(group);
    };
    return result;
  }

  std::map<server_id, std::shared_ptr<kv_content>> contents_;
  int64_t last_number_ = 0;

public:
  /// The last member, since its processes use the others until they end.
  raft::testing::sim_cluster sim;
};

/// Leaves snapshots to the lack of space.
void rare_snapshots(raft::settings& x) {
  x.snapshot_entries = 100'000;
  x.snapshot_keep_entries = 10'000;
}

} // namespace

TEST_CASE("under faults, all members refuse just the writes beyond the limit") {
  using raft::testing::fault_kind;
  seed_range seeds{"capacity", 3};
  seeds.run([&](uint64_t seed) {
    limited_cluster cluster{seed, 8000,
                            [](auto& x) { x.snapshot_entries = 40; }};
    auto& sim = cluster.sim;
    auto plan = raft::testing::draw_plan(seed).faults;
    plan.kinds = {fault_kind::crash, fault_kind::isolate};
    raft::testing::swarm_faults faults{sim, plan};
    faults.start();
    auto refusals = [&] {
      return std::ranges::count_if(cluster.decisions,
                                   [](auto& x) { return x.second; });
    };
    // Some plans leave hardly any time with a leader, so the store fills only after them.
    for (int i = 0; i < 600 || (refusals() <= 10 && i < 6000); ++i) {
      cluster.write_something();
      sim.run_for(30ms);
      if (i == 599)
        faults.stop();
    }
    sim.run_for(15s);
    same_everywhere(sim, only_group, encode_request(describe_store{}),
                    faults.sound());
    CHECK(refusals() > 10);
    for (auto id : faults.sound())
      CHECK(cluster.usage_at(id).limit == 8000);
  });
}

TEST_CASE("the limit of a member ends when it is removed") {
  limited_cluster cluster{1, 8000};
  auto& sim = cluster.sim;
  CHECK(cluster.usage_at(server_id{3}).limit == 8000);
  sim.crash(server_id{1}, raft::testing::crash_kind::process);
  sim.run_for(10s);
  CHECK(cluster.usage_at(server_id{3}).limit == 8000);
  sim.change(server_id{2}, only_group,
             {.kind = raft::change_kind::remove,
              .members = {{server_id{1}, ""}}},
             false, 5s, [](auto& x) { CHECK(x.code == raft::errc::none); });
  sim.run_for(5s);
  CHECK(cluster.usage_at(server_id{3}).limit == 16000);
}

TEST_CASE("on full disks, each member takes deletes and refuses puts") {
  limited_cluster cluster{1, 1 << 30, rare_snapshots};
  auto& sim = cluster.sim;
  for (int i = 0; i < 30; ++i)
    REQUIRE(cluster.put(sim.leader(), std::to_string(i), 10).code
            == raft::errc::none);
  for (auto id : sim.ids())
    sim.fill_disk(id, 2 << 20);
  // The members notice it with their next write.
  cluster.put(sim.leader(), "0", 10);
  sim.run_for(2s);
  for (int i = 0; i < 30; ++i) {
    server_id at{1 + static_cast<uint64_t>(i) % 3};
    auto key = std::to_string(i);
    CHECK(cluster.put(at, "more", 10).code == raft::errc::no_space);
    CHECK(cluster.run(at, encode(command{.op = command::op_t::del, .key = key}))
            .code
          == raft::errc::none);
  }
  sim.run_for(1s);
  for (auto id : sim.ids())
    CHECK(cluster.usage_at(id).keys == 0);
}

TEST_CASE("a log that cannot grow keeps no entries, and asks for a snapshot") {
  limited_cluster cluster{1, 1 << 30, rare_snapshots};
  auto& sim = cluster.sim;
  auto write = [&](int count) {
    for (int i = 0; i < count; ++i) {
      REQUIRE(cluster.put(sim.leader(), "key", 100'000).code
              == raft::errc::none);
      sim.run_for(50ms);
    }
  };
  write(20);
  for (auto id : sim.ids())
    sim.snapshot(id, only_group, 5s, [](auto&) {});
  sim.run_for(2s);
  // Without the kept entries, there is room for ten.
  for (auto id : sim.ids())
    sim.fill_disk(id, 4 << 20);
  write(20);
  // A simulated disk that is full refuses all snapshots.
  uint64_t attempts = 0;
  sim.ask_status(sim.leader(), only_group,
                 [&](const raft::status& x) { attempts = x.snapshot.failed; });
  sim.run_for(1s);
  CHECK(attempts > 0);
}

namespace {

/// A follower with a full disk falls behind the leader's log while a client writes.
struct full_follower {
  full_follower() {
    sim.start_all();
    sim.run_for(10s);
    auto voters = cluster.running_voters();
    leader = voters.front();
    follower = voters.back();
    sim.fill_disk(follower, 0);
    cluster.repeat(20ms, [this] {
      if (writes)
        cluster.ask(leader, transaction{.success = {put_key{"a", "b"}}});
      return true;
    });
  }

  /// Looks after each step, since a checkpoint soon replaces a whole snapshot.
  void watch_for(raft::timespan time) {
    sim.run_until(
      [this] {
        if (auto* x = sim.disk(leader).snapshots().newest(only_group);
            x != nullptr && !x->is_checkpoint)
          whole.insert(x->last.index);
        return false;
      },
      time);
  }

  void compact(int times) {
    for (int i = 0; i < times; ++i) {
      raft::post_from_outside(cluster.process(leader)->group,
                              raft::request_snapshot{.replaces_log = true});
      watch_for(5s);
    }
    writes = false;
  }

  bool catches_up() {
    sim.clear_disk(follower);
    auto commit = sim.view(leader).commit_index;
    return sim.run_until(
      [&] { return sim.view(follower).commit_index >= commit; }, 20s);
  }

  tally seen;
  /// The snapshots that the leader has written for the follower.
  std::set<raft::index_t> whole;
  bool writes = true;
  server_id leader;
  server_id follower;
  store_cluster cluster{1, {.age = 2s}, seen};
  raft::testing::sim_cluster& sim = cluster.sim;
};

} // namespace

TEST_CASE_FIXTURE(
  full_follower,
  "a leader writes few snapshots for a follower with a full disk") {
  compact(12);
  CHECK(whole.size() == 1);
  CHECK(catches_up());
}

TEST_CASE_FIXTURE(
  full_follower,
  "a refused snapshot is replaced once after the state has changed") {
  sim.run_for(1s);
  writes = false;
  compact(1);
  REQUIRE(whole.size() == 1);
  cluster.ask(leader, transaction{.success = {put_key{"a", ""}}});
  watch_for(7min);
  CHECK(whole.size() == 2);
  CHECK(catches_up());
}

TEST_CASE_FIXTURE(full_follower,
                  "a leader in doubt does not send even a stored snapshot") {
  sim.run_for(1s);
  writes = false;
  compact(1);
  REQUIRE(whole.size() == 1);
  auto& comparisons = cluster.process(leader)->content->comparisons();
  comparisons.set_in_doubt(true);
  sim.run_for(1s);
  CHECK_FALSE(catches_up());
  comparisons.set_in_doubt(false);
  CHECK(catches_up());
}

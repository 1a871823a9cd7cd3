// A cluster with faults and changes of its voters loses directories. The rest is
// recovered, and runs as a new simulated cluster.

#include "caf/raft/recovery.hpp"
#include "caf/raft/storage/journaled_store.hpp"
#include "caf/raft/storage/snapshot_files.hpp"
#include "caf/raft/wire/configuration_codec.hpp"
#include "fixtures/scratch_directory.hpp"
#include "fixtures/sim_fixture.hpp"
#include "seeds.hpp"

#include <string>
#include <vector>

using namespace caf::raft;
using namespace caf::raft::testing;
using namespace std::chrono_literals;

namespace {

constexpr group_id one{1};

class simulated_survivor : public offline::stopped_member {
public:
  explicit simulated_survivor(sim_disk& disk) {
    id = disk.id();
    incarnation = disk.incarnation();
    cluster = disk.cluster();
    if (auto* found = disk.find(one))
      log_ = *found;
    auto& x = groups.emplace_back();
    x.group = one;
    x.term = log_.state.term;
    x.base = log_.base;
    x.last = log_.log.empty() ? log_.base : log_.log.back().id();
    x.members = newest_members(disk, one).value;
    auto store = disk.snapshots().open();
    auto snapshot = *store->newest(one);
    if (!snapshot)
      return;
    auto& head = snapshot->head();
    REQUIRE(head.ledger_size == 0);
    x.snapshot = head.last;
    // The member has ended before the snapshot replaced its log.
    if (auto* same = log_.find(head.last.index);
        head.last != log_.base
        && (same == nullptr || same->id() != head.last)) {
      x.base = x.last = head.last;
      x.members = head.members;
      log_.log.clear();
    }
    for (uint64_t i = 0; i < head.chunks(); ++i)
      chunks_.push_back(*snapshot->read(i));
  }

  result_of<done>
  read_log(group_id, index_t first,
           const std::function<bool(const entry&)>& each) override {
    for (auto& x : log_.log)
      if (x.index() >= first && !each(x))
        break;
    return done{};
  }

  result_of<done>
  read_snapshot(group_id,
                const std::function<void(bytes_view)>& each) override {
    for (auto& x : chunks_)
      each(x);
    return done{};
  }

private:
  sim_disk::group_log log_;
  std::vector<bytes> chunks_;
};

struct acknowledged_write {
  std::string key;
  index_t index;
  /// The term of the member that has answered.
  term_t term;
};

void disturb(sim_cluster& sim, server_id id) {
  auto& rng = sim.rng();
  auto leader = sim.leader();
  switch (rng() % 8) {
    case 0:
      return sim.network().mend_all();
    case 1:
    case 2:
      for (auto other : sim.ids())
        if (other != id && rng() % 4 != 0) {
          sim.network().cut(id, other);
          sim.network().cut(other, id);
        }
      return;
    case 3:
      sim.crash(id, crash_kind::power);
      return sim.start(id);
    default:
      if (leader)
        sim.change(leader, one,
                   {rng() % 2 == 0 ? change_kind::demote : change_kind::promote,
                    {{id, ""}}},
                   false, 1s, [](auto&) {});
  }
}

void cut_off(sim_cluster& sim, const std::vector<server_id>& ids) {
  sim.network().mend_all();
  for (auto id : ids)
    for (auto other : sim.ids())
      if (std::ranges::count(ids, other) == 0) {
        sim.network().cut(id, other);
        sim.network().cut(other, id);
      }
  // The others elect a leader if they can.
  sim.run_for(5s);
}

/// Ends with all members down. The survivors often miss the last writes.
std::vector<acknowledged_write>
write_with_faults(sim_cluster& sim, const std::vector<server_id>& survivors) {
  std::vector<acknowledged_write> result;
  start_and_elect(sim);
  auto& rng = sim.rng();
  auto misses_end = rng() % 3 != 0;
  for (uint64_t i = 0, steps = 40 + rng() % 60; i < steps; ++i) {
    server_id at{1 + rng() % sim.ids().size()};
    auto key = "k" + std::to_string(i);
    sim.submit(at, one, request_kind::command, to_bytes("put " + key + " v"),
               2s, [&, key, at](const outcome& x) {
                 if (x.code == errc::none)
                   result.push_back({key, x.entry.index, sim.view(at).term});
               });
    if (misses_end && i + 20 == steps)
      cut_off(sim, survivors);
    if ((!misses_end || i + 20 < steps) && (rng() % 6 == 0 || i + 3 == steps))
      disturb(sim, server_id{1 + rng() % sim.ids().size()});
    sim.run_for(std::chrono::milliseconds(rng() % (i + 3 < steps ? 150 : 8)));
  }
  for (auto id : sim.ids())
    sim.crash(id, crash_kind::power);
  sim.network().mend_all();
  return result;
}

/// Puts the first directory of a new cluster on a simulated disk.
void import_directory(const std::string& path, sim_disk& to) {
  storage::store_settings cfg{.directory = path,
                              .id = to.id(),
                              .incarnation = incarnation_t{1},
                              .codec = {&wire::encode_configuration,
                                        &wire::decode_configuration}};
  auto log = storage::open_log_store(cfg).value();
  auto files = storage::open_snapshot_files(path, cfg.codec).value();
  auto found = *log->recover(one, 0);
  auto snapshot = *files->newest(one);
  to.wipe(log->owner().incarnation);
  to.form(log->owner().cluster, log->owner().initial);
  auto store = to.open();
  std::vector<log_write> base{{one, write_id{1}, found.state, index_t{},
                               entries{},
                               log_base{found.base, found.base_configuration,
                                        found.base_configuration_index}}};
  REQUIRE(store->commit(base));
  REQUIRE(store->sync());
  auto snapshots = to.snapshots().open();
  REQUIRE(snapshots->take(one, snapshot->head()));
  for (uint64_t i = 0; i < snapshot->head().chunks(); ++i)
    REQUIRE(snapshots->write(one, *snapshot->read(i)));
  REQUIRE(snapshots->finish(one));
}

/// The invariant of recovery: the new cluster has each acknowledged write that the
/// findings do not call doubtful, and uses no index again.
void check_recovered(cluster_settings cfg, offline::examination from,
                     const std::vector<acknowledged_write>& writes) {
  scratch_directory directory;
  from.directories.assign(from.survivors.size(), directory.path);
  auto found = from.found.groups.at(0);
  std::vector<server_id> ids;
  for (auto& x : from.survivors)
    ids.push_back(x->id);
  REQUIRE(recover(std::move(from), {{one, {cfg.make_machine}}}));
  cfg.formed = false;
  members_fixture next{cfg};
  import_directory(directory.path, next.sim.disk(ids.front()));
  for (auto id : ids)
    next.sim.start(id);
  for (auto id : ids)
    REQUIRE(next.sim.run_until([&] { return next.votes(id); }, 30s));
  auto ask = [&](request_kind kind, const std::string& text) {
    auto result = outcome_at(next.sim, ids.back(), kind, to_bytes(text), 10s);
    REQUIRE(result.code == errc::none);
    return result;
  };
  auto first = ask(request_kind::command, "put new v").entry;
  for (auto& x : writes) {
    INFO(x.key);
    CHECK(x.index < first.index);
    if (found.is_complete
        || (x.index <= found.kept.last.index && x.term <= found.kept.last.term))
      CHECK(as_text(ask(request_kind::query, "get " + x.key).answer)
            == "ok v " + to_string(x.index));
  }
}

} // namespace

TEST_CASE("survivors either elect a leader, or are recovered with all writes "
          "that the findings promise") {
  seed_range seeds{"recovery", 24};
  size_t refused = 0;
  size_t complete = 0;
  size_t doubtful = 0;
  seeds.run([&](uint64_t seed) {
    auto cfg = seeded(seed);
    cfg.members = 4 + seed % 2;
    cfg.group.snapshot_entries = 25;
    sim_cluster sim{cfg};
    std::vector<server_id> ids;
    for (uint64_t i = 0; i < (seed % 6 == 1 ? 3 : 2); ++i)
      ids.emplace_back(1 + (seed / 2 + i) % cfg.members);
    auto writes = write_with_faults(sim, ids);
    offline::examination from;
    for (auto id : ids)
      from.survivors.push_back(
        std::make_unique<simulated_survivor>(sim.disk(id)));
    from.found = compare_survivors(from.survivors).value();
    for (auto& x : from.survivors)
      sim.start(x->id);
    auto lives = sim.run_until([&] { return bool{sim.leader()}; }, 20s);
    REQUIRE(lives == !from.found.refusal.empty());
    ++(lives                              ? refused
       : from.found.groups[0].is_complete ? complete
                                          : doubtful);
    if (!lives)
      check_recovered(cfg, std::move(from), writes);
  });
  MESSAGE(refused << " refused, " << complete << " complete, " << doubtful
                  << " doubtful");
  if (seeds.is_representative())
    CHECK(std::min({refused, complete, doubtful}) > 0);
}

// Each member of a cluster under faults keeps an archive.

#include "caf/raft/testing/swarm_faults.hpp"
#include "kvnode/support/archive_fixture.hpp"
#include "seeds.hpp"
#include "store/support/mixed_archive.hpp"
#include "store/support/store_clients.hpp"

#include <fmt/format.h>

using namespace kvnode;
using namespace kvnode::testing;
using namespace std::chrono_literals;

namespace {

using raft::testing::fault_kind;

/// The archiver of one process.
struct sim_archiver {
  sim_archiver(archive::settings cfg, std::weak_ptr<store_process> of)
    : writer(std::move(cfg)),
      process(std::move(of)) {
    // nop
  }

  archive::writer writer;
  std::weak_ptr<store_process> process;
  raft::cluster_id cluster;
  bool is_fetching = false;
  /// It stands still until then, as on a slow disk.
  raft::time_point busy_until{};
};

/// An export, and the state that must outlive it.
struct base_export {
  std::shared_ptr<kv_content> content;
  kv_export pieces{content->exports};
  /// That of the first query.
  raft::index_t index{};
  raft::bytes bytes{};
};

class sim_archives {
public:
  /// @param rots Whether files are damaged when their writer ends.
  sim_archives(store_cluster& cluster, bool is_shared, bool rots)
    : cluster_(cluster),
      is_shared_(is_shared),
      rots_(rots) {
    cluster.repeat(100ms, [this] {
      for (auto id : cluster_.sim.ids())
        turn(id);
      return true;
    });
    cluster.repeat(3s, [this] {
      copy_one();
      return true;
    });
  }

  /// Returns what was copied from the archives while they were written.
  const std::vector<std::filesystem::path>& copies() const {
    return copies_;
  }

  std::string directory_of(raft::server_id id) const {
    return fmt::format("{}/{}", home_.path, is_shared_ ? 0 : id.value);
  }

  bool has_faults = true;

private:
  void copy_one() {
    auto ids = cluster_.sim.ids();
    auto from = directory_of(ids.at(cluster_.draw(ids.size())));
    if (!std::filesystem::exists(from))
      return;
    copies_.emplace_back(fmt::format("{}/copy-{}", home_.path, copies_.size()));
    copy(from, copies_.back(), std::filesystem::copy_options::recursive);
  }

  void turn(raft::server_id id) {
    auto& sim = cluster_.sim;
    auto& x = running_[id];
    if (x && x->process.expired()) {
      auto has_written = static_cast<bool>(x->writer.next());
      x.reset();
      if (has_written)
        lose_unflushed(id);
      if (has_written && rots_)
        damage_newest_files(id);
    }
    // kvnode exits when it is removed, which unlocks a shared directory.
    if (sim.has_ended(id))
      return x.reset();
    auto process = cluster_.process(id);
    if (!process || sim.is_paused(id))
      return;
    if (!x)
      x = std::make_shared<sim_archiver>(settings_of(id), process);
    if (has_faults && cluster_.draw(300) == 0)
      x->busy_until = sim.now() + 3s;
    if (x->is_fetching || sim.now() < x->busy_until)
      return;
    x->is_fetching = true;
    archive::fetch_page(process->group, x->writer.next(),
                        [this, weak = std::weak_ptr{x}](auto page) {
                          if (auto to = weak.lock()) {
                            to->is_fetching = false;
                            to->cluster = page.cluster;
                            to->writer.take(page, cluster_.sim.wall_clock());
                          }
                        });
    if (auto path = x->writer.begin_base(sim.wall_clock()))
      take_base(id, *path);
  }

  archive::settings settings_of(raft::server_id id) {
    auto say = [this](raft::log_level level, const std::string&) {
      if (level == raft::log_level::warning)
        ++cluster_.seen["gap"];
    };
    return {directory_of(id), {.age = 30s}, {}, say};
  }

  void lose_unflushed(raft::server_id id) {
    for (auto& x : find_archives(directory_of(id)))
      if (!x.files.segments.empty()) {
        auto& last = x.files.segments.back();
        resize_file(last.path, last.size - cluster_.draw(last.size % 1000 + 1));
        ++cluster_.seen["torn segment"];
      }
  }

  void damage_newest_files(raft::server_id id) {
    for (auto& x : find_archives(directory_of(id)))
      for (auto* xs : {&x.files.bases, &x.files.segments})
        if (!xs->empty() && xs->back().size > 0 && cluster_.draw(2) == 0) {
          flip_bit(xs->back().path, cluster_.draw(xs->back().size));
          ++cluster_.seen["damaged file"];
        }
  }

  void take_base(raft::server_id id, const std::filesystem::path& path) {
    ask_for_piece(id, path,
                  std::shared_ptr<base_export>{
                    new base_export{cluster_.process(id)->content}});
  }

  void ask_for_piece(raft::server_id id, const std::filesystem::path& path,
                     const std::shared_ptr<base_export>& base) {
    auto& x = running_[id];
    auto then = [this, id, base, path,
                 weak = std::weak_ptr{x}](const raft::outcome& answer) {
      auto to = weak.lock();
      if (!to)
        return;
      auto piece = base->pieces.take();
      auto now = cluster_.sim.wall_clock();
      if (answer.code != raft::errc::none || !piece)
        return to->writer.end_base(raft::failure{answer.code, "failed"}, now);
      base->index = base->index ? base->index : answer.entry.index;
      base->bytes.insert(base->bytes.end(), piece->content.begin(),
                         piece->content.end());
      if (!piece->is_last)
        return ask_for_piece(id, path, base);
      write_base(path, to->cluster, base->index, base->bytes);
      to->writer.end_base(base->index, now);
    };
    cluster_.sim.submit(id, only_group, raft::request_kind::query,
                        base->pieces.query(), 2s, then,
                        raft::read_as::at_least{x->writer.next() - 1});
  }

  store_cluster& cluster_;
  bool is_shared_;
  bool rots_;
  archive_home home_;
  std::vector<std::filesystem::path> copies_;
  std::map<raft::server_id, std::shared_ptr<sim_archiver>> running_;
};

std::vector<std::string> keys_of(const saved_state& x) {
  std::vector<std::string> result;
  for (auto at = x.store.state().live().from(""); at.get(); at.next())
    result.push_back(text_of(value_reader{}.load(
      x.store.state(), at.get()->newest->record(at.get()->name()))));
  return result;
}

constexpr key_range everything{"a", "z"};

void check_archive(store_cluster& cluster, const std::string& directory) {
  auto& truth = cluster.truth;
  CHECK(keys_of(load_saved_state(directory, {}))
        == truth.range_at(everything, truth.newest()));
  auto first = find_archives(directory).at(0).files.bases.at(0).index;
  first = std::min(std::max(first, version_t{20}), truth.newest());
  for (int i = 0; i < 40; ++i) {
    auto until = first + cluster.draw(truth.newest() - first + 1);
    CAPTURE(until.value);
    try {
      auto restored = load_saved_state(directory, until);
      REQUIRE(keys_of(restored) == truth.range_at(everything, until));
      ++cluster.seen["restored"];
    } catch (const std::runtime_error&) {
      ++cluster.seen["refused"];
    }
  }
}

/// Restores the true state, or refuses.
/// @returns The last entry in that state; zero after a refusal.
raft::index_t try_restore(store_cluster& cluster, const mixed_archive& from,
                          std::optional<raft::index_t> until) {
  try {
    auto restored = load_saved_state(from.path(), until);
    auto last = until.value_or(restored.known_index);
    auto& truth = cluster.truth;
    REQUIRE(keys_of(restored)
            == truth.range_at(everything, std::min(last, truth.newest())));
    ++cluster.seen["restored from a mix"];
    return last;
  } catch (const std::runtime_error&) {
    ++cluster.seen["refused from a mix"];
    return {};
  }
}

/// A restore gives all that the files have. It never passes off an earlier state as the last.
void check_mix(store_cluster& cluster, const mixed_archive& mix) {
  if (auto last = try_restore(cluster, mix, {}))
    REQUIRE(last >= mix.newest());
  else
    REQUIRE(!mix.covers(mix.newest_before_damage()));
  for (int i = 0; i < 4; ++i) {
    auto until = raft::index_t{20} + cluster.draw(mix.newest().value + 1);
    CAPTURE(until.value);
    REQUIRE((try_restore(cluster, mix, until) || !mix.covers(until)));
  }
}

void run(uint64_t seed, tally& seen) {
  store_cluster cluster{seed, {.age = 2s}, seen};
  auto& sim = cluster.sim;
  auto rots = seed % 4 >= 2;
  sim_archives archives{cluster, seed % 2 == 0, rots};
  sim.start_all();
  REQUIRE(sim.run_until([&] { return !!cluster.truth.newest(); }, 10s));
  sim.run_for(1s);
  store_clients clients{cluster};
  clients.start();
  auto plan = raft::testing::draw_plan(seed).faults;
  // The first two can leave no majority. Ages need steady clocks.
  for (auto x : {fault_kind::rot, fault_kind::wipe, fault_kind::clock})
    std::erase(plan.kinds, x);
  plan.kinds.push_back(fault_kind::crash);
  raft::testing::swarm_faults faults{sim, plan};
  faults.start();
  sim.run_for(15s);
  faults.stop();
  archives.has_faults = false;
  sim.run_for(3s);
  clients.stop();
  // Leases end, and a base that has failed is taken again.
  sim.run_for(20s);
  for (auto id : faults.sound())
    check_archive(cluster, archives.directory_of(id));
  // A mix knows only the damage that it does itself.
  for (int i = 0; i < (rots ? 0 : 40); ++i) {
    CAPTURE(i);
    check_mix(cluster, {archives.copies(),
                        [&](uint64_t bound) { return cluster.draw(bound); }});
  }
}

} // namespace

TEST_CASE("an archive gives the true state of a revision, or refuses") {
  seed_range seeds{"archive", 4};
  tally seen;
  seeds.run([&](uint64_t seed) { run(seed, seen); });
  MESSAGE(seen["restored"], " restored, ", seen["refused"], " refused, ",
          seen["gap"], " gaps, ", seen["torn segment"],
          " torn segments; from mixes: ", seen["restored from a mix"],
          " restored, ", seen["refused from a mix"], " refused");
  if (!seeds.is_representative())
    return;
  CHECK(3 * seen["restored"] > seen["refused"]);
  for (std::string what : {"gap", "torn segment", "damaged file", "refused",
                           "restored from a mix", "refused from a mix"})
    CHECK_MESSAGE(seen[what] > 0, "never seen: ", what);
}

#include "store/support/rotting_disks.hpp"

#include "caf/raft/node/repair.hpp"
#include "kvnode/jobs/scrubber.hpp"

#include <doctest/doctest.h>

#include <fmt/format.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <memory>
#include <set>
#include <string>

namespace kvnode::testing {

namespace {

using raft::server_id;
using raft::testing::crash_kind;

/// Runs a scrubber at each member. Its search reads the simulated disk.
class scrubbed_disks : public std::enable_shared_from_this<scrubbed_disks> {
public:
  explicit scrubbed_disks(store_cluster& cluster) : cluster_(cluster) {
    // nop
  }

  void start() {
    for (auto id : sim_.ids())
      if (auto process = cluster_.process(id); process && !sim_.has_ended(id))
        start_at(id, *process);
    cluster_.on_start = [self = shared_from_this(),
                         before = cluster_.on_start](auto id, auto& process) {
      before(id, process);
      self->start_at(id, process);
    };
  }

  void rot(server_id id, bool may_last = true) {
    auto& log = *sim_.disk(id).find(only_group);
    auto applied = sim_.view(id).commit_index;
    if (applied > log.base.index)
      sim_.damage(id, only_group, log.base.index + 1);
    sim_.disk(id).snapshots().damage(only_group);
    if (may_last && cluster_.draw(3) != 0)
      lasting_.insert(id);
  }

  bool is_damaged(server_id id) const {
    auto& disk = sim_.disk(id);
    const auto* log = disk.find(only_group);
    return lasting_.contains(id) || disk.snapshots().has_damage(only_group)
           || (log != nullptr
               && disk.has_damage(only_group, log->base.index + 1,
                                  log->last_index()));
  }

  /// Members that have set their files aside, and may still crash.
  size_t in_repair = 0;

private:
  void start_at(server_id id, store_process& process) {
    auto self = shared_from_this();
    auto search = [self, id]() -> std::optional<search_result> {
      if (self->cluster_.draw(4) != 0)
        return std::nullopt;
      return std::string{self->is_damaged(id) ? "the disk is damaged" : ""};
    };
    start_scrubber(process.group,
                   {.pause = 1s,
                    .search = search,
                    .tell = [](bool) {},
                    .rebuild = [self, id](auto&) { self->rebuild(id); }});
  }

  /// Whether the other voters that have their data and run are a majority.
  bool can_be_spared(server_id id) const {
    auto& members = *newest_members(sim_.disk(id), only_group).value;
    auto helpers = std::ranges::count_if(members.members, [&](auto& x) {
      return x.id != id && std::ranges::count(members.voters, x.id) > 0
             && sim_.is_up(x.id)
             && (!x.incarnation
                 || x.incarnation == sim_.disk(x.id).incarnation());
    });
    return 2 * helpers > std::ssize(members.voters);
  }

  void rebuild(server_id id) {
    if (!lasting_.contains(id))
      cluster_.complain(fmt::format(
        "member {} gives up files that a snapshot would mend", id.value));
    if (!can_be_spared(id))
      cluster_.complain(fmt::format(
        "member {} gives up its files while the others need it", id.value));
    ++cluster_.seen["rebuild by the scrubber"];
    ++in_repair;
    auto restart = [self = shared_from_this(), id](bool is_first) {
      auto& sim = self->sim_;
      sim.crash(id, is_first ? crash_kind::process : crash_kind::power);
      if (is_first)
        sim.wipe(id);
      else
        --self->in_repair;
      self->lasting_.erase(id);
      sim.start(id);
    };
    sim_.at(sim_.now(), [restart] { restart(true); });
    sim_.at(sim_.now() + (1 + cluster_.draw(300)) * 1ms,
            [restart] { restart(false); });
  }

  store_cluster& cluster_;
  raft::testing::sim_cluster& sim_ = cluster_.sim;
  /// Members with damage that no snapshot replaces, as in the record of their vote.
  std::set<server_id> lasting_;
};

std::string content_of(const std::string& path) {
  std::ifstream file{path, std::ios::binary};
  return {std::istreambuf_iterator<char>{file}, {}};
}

/// Flips more bits of the entry than a checksum corrects.
/// @returns False if the file does not have it.
bool spoil_entry_in(const std::string& path, const raft::entry& x) {
  auto image = content_of(path);
  auto at = image.rfind(raft::as_text(x.record()));
  if (at == std::string::npos)
    return false;
  std::fstream file{path, std::ios::in | std::ios::out | std::ios::binary};
  file.seekp(static_cast<std::streamoff>(at));
  return file.put(static_cast<char>(~image[at])).good();
}

/// Does to the directory what a start with `--repair on` does.
/// @returns Whether its files were set aside.
bool repair(raft::testing::sim_cluster& sim, server_id id) {
  raft::node_settings cfg;
  cfg.id = id;
  cfg.data_dir = sim.disk(id).directory();
  cfg.repair = true;
  for (auto member : sim.ids())
    cfg.members.push_back(sim.present_address(member));
  auto repairs = raft::offline::repair_directory(cfg, {});
  REQUIRE_MESSAGE(repairs, repairs.error().text);
  return *repairs > 0;
}

} // namespace

void replace_disks(store_cluster& cluster, const std::set<server_id>& damaged) {
  auto& sim = cluster.sim;
  for (auto id : damaged) {
    if (sim.is_up(id))
      sim.crash(id, crash_kind::process);
    sim.wipe(id);
    sim.start(id);
    ++cluster.seen["rot among other faults"];
  }
  if (!damaged.empty())
    cluster.running_voters();
}

void rot_all_disks(comparing_cluster& in) {
  auto& sim = in.sim;
  auto voters = in.cluster.running_voters();
  if (voters.size() < 3)
    return;
  auto disks = std::make_shared<scrubbed_disks>(in.cluster);
  disks->start();
  auto is_mended = [&] {
    return disks->in_repair == 0 && std::ranges::none_of(voters, [&](auto id) {
             return disks->is_damaged(id);
           });
  };
  for (auto id : voters)
    disks->rot(id, false);
  CHECK_MESSAGE(sim.run_until(is_mended, 60s), "no snapshot mends the damage");
  // New damage before their next search would look as if it had outlasted the snapshot.
  sim.run_for(3s);
  auto away = voters.back();
  sim.crash(away, crash_kind::process);
  for (auto id : voters)
    if (id != away)
      disks->rot(id);
  sim.run_for(12s);
  sim.start(away);
  sim.run_for(3s);
  disks->rot(away);
  CHECK_MESSAGE(sim.run_until(is_mended, 180s), "damage stays on a disk");
  ++in.seen["all disks rotten"];
}

void rot_end_of_journal(store_cluster& cluster) {
  auto& sim = cluster.sim;
  auto voters = cluster.running_voters();
  if (voters.size() < 3)
    return;
  auto id = voters[cluster.draw(voters.size())];
  // A start draws the size of the journal, which may be none.
  for (auto attempt = 0; attempt < 5; ++attempt) {
    for (auto other : sim.ids())
      if (other != id)
        sim.network().cut(other, id);
    // A leader first has to notice that it is alone.
    sim.run_for(4s);
    auto last = sim.disk(id).find(only_group)->last_index();
    sim.run_for(1s);
    sim.crash(id, crash_kind::process);
    sim.network().mend_all();
    auto& disk = sim.disk(id);
    auto& log = disk.find(only_group)->log;
    // Without check_quorum it writes on, and damage in the last half second before a crash
    // looks like an interrupted write (docs/operate/damage.md).
    auto is_spoiled = !log.empty() && log.back().index() == last
                      && spoil_entry_in(disk.directory() + "/journal",
                                        log.back());
    auto is_repaired = repair(sim, id);
    REQUIRE((is_spoiled || !is_repaired));
    // Otherwise the simulation checks at the start that no entry is missing.
    if (is_repaired)
      sim.wipe(id);
    sim.start(id);
    if (is_repaired) {
      ++cluster.seen["end of a journal repaired"];
      return;
    }
    sim.run_for(3s);
  }
}

void rot_majority(store_cluster& cluster) {
  auto& sim = cluster.sim;
  auto ids = sim.ids();
  for (auto id : ids)
    sim.crash(id, crash_kind::process);
  auto first = cluster.draw(ids.size());
  for (size_t i = 0; 2 * i < ids.size(); ++i) {
    auto id = ids[(first + i) % ids.size()];
    auto directory = sim.disk(id).directory();
    auto damaged = content_of(directory + "/log/data.mdb");
    // Also the copies in pages that are free.
    constexpr std::string_view key = "identity";
    for (size_t at = 0; (at = damaged.find(key, at)) != damaged.npos;)
      damaged[at] = '?';
    std::ofstream{directory + "/log/data.mdb", std::ios::binary} << damaged;
    REQUIRE(repair(sim, id));
    auto is_kept = content_of(directory + "/damaged-1/log/data.mdb") == damaged;
    CHECK_MESSAGE(is_kept, "a repair loses or changes the damaged log");
    sim.wipe(id);
  }
  sim.start_all();
}

} // namespace kvnode::testing

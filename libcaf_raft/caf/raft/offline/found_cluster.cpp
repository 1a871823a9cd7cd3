#include "caf/raft/offline/found_cluster.hpp"

#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/core/ledger/messages_in_doubt.hpp"
#include "caf/raft/node_address.hpp"
#include "caf/raft/offline/first_snapshots.hpp"
#include "caf/raft/offline/stored_codec.hpp"
#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/journaled_store.hpp"
#include "caf/raft/storage/snapshot_files.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <random>
#include <set>

// Dereferencing a failure throws it, and `storage::guarded` returns it again.

namespace caf::raft::offline {

namespace {

using std::filesystem::directory_iterator;
using std::filesystem::path;

uint64_t draw_identity() {
  std::random_device device;
  return (uint64_t{device()} << 32) | device() | 1;
}

configuration first_members(const first_member& cfg, incarnation_t own) {
  configuration result{.members = {}, .voters = {cfg.id}};
  for (server_id id{1}; id.value <= cfg.members.size(); ++id)
    if (auto& address = cfg.members[id.value - 1]; address.empty())
      result.removed.push_back(id);
    else
      result.members.push_back({id, *parse_address(address),
                                id == cfg.id ? own : incarnation_t{},
                                id != cfg.id});
  return result;
}

void write_directory(const path& where, const first_member& cfg,
                     const founded_cluster& identity,
                     const std::vector<first_state>& groups) {
  storage::store_settings disk{.directory = where,
                               .id = cfg.id,
                               .incarnation = incarnation_t{draw_identity()},
                               .codec = stored_codec};
  auto members = std::make_shared<const configuration>(
    first_members(cfg, disk.incarnation));
  auto log = storage::open_log_store(disk).value();
  log->bootstrap(identity.cluster, members).value();
  auto snapshots = storage::open_snapshot_files(where, disk.codec,
                                                storage::usual_snapshot_limit,
                                                {log->owner()})
                     .value();
  auto bases = write_first_snapshots(*snapshots, identity.first, members,
                                     groups);
  log->commit(bases).value();
  log->sync().value();
  for (auto& x : groups)
    storage::keep_types(where, x.group, x.machine->describe_types(), false,
                        groups.front().group)
      .value();
}

std::string doubts_among(const std::vector<first_state>& states) {
  std::map<core::group_address, core::summarized_group> groups;
  for (auto& x : states)
    groups[x.group] = {summary_of(core::load_ledger(x.ledger).value().messages),
                       true};
  std::string result;
  for (auto& line : messages_in_doubt(groups))
    result += line + "\n";
  return result;
}

} // namespace

result_of<entry_id> first_entry(const first_member& cfg) {
  using namespace std::chrono;
  constexpr sys_days epoch{2020y / 1 / 1};
  if (cfg.now < epoch)
    return failure{errc::invalid_argument,
                   "the first revision follows from the time, and the clock of "
                   "this machine shows a year before 2020. Correct it"};
  timespan age = cfg.now - epoch;
  entry_id result{std::max(term_t(age / 1s), cfg.known.term + 1),
                  index_t(age / cfg.time_per_entry)};
  if (result.index > cfg.known.index)
    return result;
  auto missing = static_cast<double>(cfg.known.index.value - result.index.value)
                 * std::chrono::duration<double>{cfg.time_per_entry};
  return failure{
    errc::invalid_argument,
    fmt::format("the first revision follows from the time, and the clock of "
                "this machine is {} s behind revision {}. If the clock and "
                "that revision are right, wait that long",
                duration_cast<seconds>(missing).count() + 1,
                cfg.known.index.value)};
}

result_of<founded_cluster>
found_cluster(const first_member& cfg, const std::vector<first_state>& groups) {
  return found_cluster_as(cluster_id{draw_identity()}, cfg, groups);
}

result_of<founded_cluster>
found_cluster_as(cluster_id id, const first_member& cfg,
                 const std::vector<first_state>& groups) {
  if (!id)
    return failure{errc::invalid_argument, "cluster id 0 is invalid"};
  if (!cfg.id || cfg.id.value > cfg.members.size()
      || cfg.members[cfg.id.value - 1].empty())
    return failure{errc::invalid_argument,
                   fmt::format("member {} is not in the list", cfg.id.value)};
  return storage::guarded([&]() -> result_of<founded_cluster> {
    std::set<std::string> seen;
    for (auto& x : cfg.members)
      if (!x.empty() && !seen.insert(*parse_address(x)).second)
        return failure{errc::invalid_argument,
                       fmt::format("the list of members contains {} twice", x)};
    founded_cluster result{id, *first_entry(cfg), {}};
    auto locked = storage::directory::open(cfg.data_dir);
    path directory = locked.path();
    auto unfinished = directory / storage::unfinished_cluster;
    storage::settle_unfinished_cluster(directory);
    // An attempt by 0.3.0 has ended between its last two steps.
    if (exists(unfinished / "log") && !exists(unfinished / "snapshots")
        && !exists(directory / "log") && !cfg.sets_aside)
      remove_all(directory / "snapshots");
    for (auto& x : directory_iterator{directory})
      if (std::string name = x.path().filename();
          !cfg.sets_aside && name != "LOCK" && name != "lost+found"
          && name != storage::unfinished_cluster
          && !name.starts_with(storage::before_recovery.prefix))
        return failure{errc::invalid_argument,
                       "the data directory is not empty"};
    if (cfg.on_locked)
      cfg.on_locked();
    // The folder stays, so that no member starts here meanwhile.
    create_directory(unfinished);
    for (auto& x : directory_iterator{unfinished})
      remove_all(x);
    write_directory(unfinished, cfg, result, groups);
    result.in_doubt = doubts_among(groups);
    if (cfg.on_written)
      cfg.on_written(unfinished);
    for (auto& x : std::filesystem::recursive_directory_iterator{unfinished})
      storage::give_to_owner_of(directory, x.path());
    storage::give_to_owner_of(directory, directory / "LOCK");
    // After a crash, the member finishes the installation.
    storage::give_to_owner_of(directory, unfinished);
    result.set_aside = storage::install_unfinished_cluster(directory);
    locked.make_durable();
    return result;
  });
}

result_of<std::string> set_aside(const std::string& data_dir) {
  return storage::guarded([&] {
    auto locked = storage::directory::open(data_dir);
    storage::settle_unfinished_cluster(locked.path());
    return storage::set_aside(locked.path(), storage::before_recovery);
  });
}

} // namespace caf::raft::offline

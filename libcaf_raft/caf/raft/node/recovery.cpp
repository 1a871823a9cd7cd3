#include "caf/raft/recovery.hpp"

#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/data/announcement.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/net/tcp_socket.hpp"
#include "caf/raft/node_address.hpp"
#include "caf/raft/server/applier_actor.hpp"
#include "caf/raft/storage/journaled_store.hpp"
#include "caf/raft/storage/snapshot_files.hpp"
#include "caf/raft/storage/storage_error.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <random>
#include <sys/stat.h>
#include <unistd.h>

// Dereferencing a failure throws it, and `storage::guarded` returns it again.

namespace caf::raft::offline {

namespace {

/// @returns A refusal that names the members that still answer; empty if none does.
std::string still_running(const findings& found,
                          const std::set<server_id>& lost) {
  constexpr int patience_ms = 2000;
  std::map<std::string, std::future<result_of<std::vector<std::string>>>> tried;
  for (auto& group : found.groups)
    for (auto& x : group.kept.members->members)
      if (!lost.contains(x.id))
        tried[fmt::format("member {} at {}", x.id.value, x.address)]
          = std::async(std::launch::async, find_open_address, patience_ms,
                       x.address);
  std::string result;
  for (auto& [name, answers] : tried)
    if (answers.get())
      result += name + " still answers. ";
  if (!result.empty())
    result += "A member that runs may complete a majority, or know more. Stop "
              "it, and add its directory if it has one of this cluster";
  return result;
}

first_state replay_group(examination& from, const group_findings& found,
                         const group_programs& groups) {
  auto group = found.kept.group;
  if (!groups.contains(group))
    throw storage::unusable("no program is given for group "
                            + to_string(group));
  auto& [make, cfg] = groups.at(group);
  auto machine = make();
  std::ifstream file{
    fmt::format("{}/{}.types", from.directories[found.best], group.value)};
  std::string types{std::istreambuf_iterator{file}, {}};
  auto conflict = detail::type_conflict(machine->describe_types(), types,
                                        detail::types_of::stored_data);
  if (cfg.check_types && !conflict.empty())
    throw storage::unusable("the state machine does not fit: " + conflict);
  auto env = std::make_shared<server_setup>();
  env->group = group;
  env->make_machine = [&] { return std::move(machine); };
  env->fatal = &throw_failure;
  env->skipped = parse_entry_ids(cfg.skip_entries).value();
  return applier_state{nullptr, env, {}}.replay(*from.survivors[found.best],
                                                found.kept);
}

result_of<std::vector<first_state>> replay_all(examination& from,
                                               const group_programs& groups) {
  if (!from.found.refusal.empty())
    return failure{errc::rejected, from.found.refusal};
  return storage::guarded([&] {
    std::vector<first_state> result;
    for (auto& x : from.found.groups)
      result.push_back(replay_group(from, x, groups));
    return result;
  });
}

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

void write_snapshot(storage::snapshot_store& to, snapshot_head head,
                    const first_state& x) {
  auto ledger = core::load_ledger(x.ledger).value();
  ledger.is_used = ledger.is_used || x.version > 1 || !x.skipped.empty();
  if (std::exchange(ledger.version, x.version) != x.version)
    ledger.version_since = head.last.index;
  ledger.skipped.insert(x.skipped.begin(), x.skipped.end());
  auto content = core::save(ledger);
  head.ledger_size = content.size();
  head.time = x.time;
  auto view = x.machine->view();
  if (!view)
    throw storage::unusable("the state machine needs snapshots for this");
  *to.take(x.group, head);
  for (auto more = true; more || !content.empty();) {
    while (more && content.size() < snapshot_chunk_bytes)
      more = view->read(content, snapshot_chunk_bytes - content.size());
    auto size = std::min(content.size(), snapshot_chunk_bytes);
    if (size > 0)
      *to.write(x.group, bytes_view{content}.first(size));
    content.erase(content.begin(), content.begin() + size);
  }
  *to.finish(x.group);
}

void write_directory(const path& where, const first_member& cfg,
                     const founded_cluster& identity,
                     const std::vector<first_state>& groups) {
  storage::store_settings disk{.directory = where,
                               .id = cfg.id,
                               .incarnation = incarnation_t{draw_identity()},
                               .codec = {&wire::encode_configuration,
                                         &wire::decode_configuration}};
  auto members = std::make_shared<const configuration>(
    first_members(cfg, disk.incarnation));
  auto log = storage::open_log_store(disk).value();
  auto snapshots = storage::open_snapshot_files(where, disk.codec).value();
  auto first = identity.first;
  std::vector<log_write> bases;
  for (auto& x : groups) {
    write_snapshot(*snapshots, {first, members, first.index}, x);
    bases.push_back({x.group, write_id{1}, hard_state{first.term, server_id{}},
                     index_t{}, entries{},
                     log_base{first, members, first.index}});
  }
  *log->bootstrap(identity.cluster, members);
  *log->commit(bases);
  *log->sync();
}

/// If root has written the files, the member's user could not read them.
void give_to_owner_of(const path& directory, const path& files) {
  struct stat info = {};
  if (geteuid() != 0 || stat(directory.c_str(), &info) != 0)
    return;
  for (auto& x : std::filesystem::recursive_directory_iterator{files})
    std::ignore = chown(x.path().c_str(), info.st_uid, info.st_gid);
  std::ignore = chown((directory / "LOCK").c_str(), info.st_uid, info.st_gid);
}

} // namespace

result_of<examination> examine(const std::vector<std::string>& directories,
                               const std::set<server_id>& lost) {
  survivor_list survivors;
  for (auto& x : directories) {
    auto opened = stopped_member::open(x);
    if (!opened)
      return opened.error();
    survivors.push_back(std::move(*opened));
  }
  auto found = compare_survivors(survivors);
  if (!found)
    return found.error();
  if (found->refusal.empty())
    found->refusal = still_running(*found, lost);
  return examination{directories, std::move(survivors), std::move(*found)};
}

result_of<founded_cluster> recover(examination from,
                                   const group_programs& groups) {
  auto states = replay_all(from, groups);
  if (!states)
    return states.error();
  first_member first{from.directories.front(), from.survivors.front()->id,
                     from.found.members, from.found.known,
                     std::chrono::system_clock::now()};
  first.sets_aside = true;
  from.survivors.front().reset();
  return found_cluster(first, *states);
}

result_of<done> dry_run(actor_system& sys, examination& from,
                        const group_programs& groups,
                        const std::string& scratch, const group_check& check) {
  first_member first{scratch,
                     server_id{1},
                     {trial_address},
                     from.found.known,
                     std::chrono::system_clock::now()};
  if (auto states = replay_all(from, groups); !states)
    return states.error();
  else if (auto made = found_cluster(first, *states); !made)
    return made.error();
  return try_out(sys, scratch, groups, check);
}

result_of<done> try_out(actor_system& sys, const std::string& data_dir,
                        const group_programs& groups,
                        const group_check& check) {
  return storage::guarded([&]() -> result_of<done> {
    auto here = node::start(sys,
                            {.members = {trial_address}, .data_dir = data_dir})
                  .value();
    for (auto& [id, x] : groups) {
      auto group = *here->spawn_group(x.make, x.cfg, id);
      auto served = await_outcome(group, request_kind::barrier);
      if (served.code != errc::none)
        return failure{served.code, served.text};
      if (check)
        *check(id, group);
    }
    return done{};
  });
}

outcome await_outcome(const group_actor& group, request_kind kind,
                      bytes payload) {
  // A large state takes long to load.
  constexpr auto patience = std::chrono::minutes(10);
  scoped_actor self{group.home_system()};
  post_from_outside(group, submit{request_id{1}, kind, std::move(payload),
                                  patience, actor_cast<client_actor>(self)});
  outcome result;
  self->receive([&](outcome& x) { result = std::move(x); });
  return result;
}

result_of<entry_id> first_entry(const first_member& cfg) {
  using namespace std::chrono;
  auto age = std::max(cfg.now - sys_days{2020y / 1 / 1}, timespan{});
  entry_id result{std::max(term_t(age / 1s), cfg.known.term + 1),
                  index_t(age / cfg.time_per_entry)};
  if (result.index <= cfg.known.index)
    return failure{errc::invalid_argument,
                   "the clock of this machine is behind the data: set it"};
  return result;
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
    founded_cluster result{id, *first_entry(cfg), {}};
    auto locked = storage::directory::open(cfg.data_dir);
    path directory = locked.path();
    auto unfinished = directory / "unfinished-cluster";
    remove_all(unfinished);
    for (auto& x : directory_iterator{directory})
      if (std::string name = x.path().filename();
          !cfg.sets_aside && name != "LOCK" && name != "lost+found"
          && !name.starts_with(storage::before_recovery.prefix))
        return failure{errc::invalid_argument, "it is not empty"};
    write_directory(unfinished, cfg, result, groups);
    give_to_owner_of(directory, unfinished);
    result.set_aside = storage::set_aside(directory, storage::before_recovery);
    // No member starts with a log whose snapshot is missing.
    storage::move_files({"log", "snapshots"}, unfinished, directory);
    remove_all(unfinished);
    locked.make_durable();
    return result;
  });
}

result_of<std::string> set_aside(const std::string& data_dir) {
  return storage::guarded([&] {
    auto locked = storage::directory::open(data_dir);
    return storage::set_aside(locked.path(), storage::before_recovery);
  });
}

} // namespace caf::raft::offline

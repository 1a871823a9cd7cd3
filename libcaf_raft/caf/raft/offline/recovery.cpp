#include "caf/raft/offline/recovery.hpp"

#include "caf/raft/data/announcement.hpp"
#include "caf/raft/detail/type_tree.hpp"
#include "caf/raft/server/applier_actor.hpp"
#include "caf/raft/storage/storage_error.hpp"
#include "caf/raft/support/tcp_socket.hpp"

#include <fmt/format.h>

#include <fstream>
#include <future>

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

} // namespace caf::raft::offline

#include "caf/raft/recovery.hpp"

#include "caf/raft/compat/waiting_actor.hpp"
#include "caf/raft/entry_ids.hpp"
#include "caf/raft/offline/replayed_group.hpp"
#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

// Dereferencing a failure throws it, and `storage::guarded` returns it again.

namespace caf::raft::offline {

namespace {

first_state replay_group(examination& from, const group_findings& found,
                         const group_programs& groups) {
  auto group = found.kept.group;
  if (!groups.contains(group))
    throw storage::unusable("no program is given for group "
                            + to_string(group));
  auto& [make, cfg] = groups.at(group);
  auto machine = make();
  if (cfg.check_types)
    check_stored_types(from.directories[found.best], group, *machine);
  return replay(*from.survivors[found.best], found.kept, std::move(machine),
                parse_entry_ids(cfg.skip_entries).value());
}

result_of<std::vector<first_state>> replay_all(examination& from,
                                               const group_programs& groups) {
  if (!from.found.refusal.empty())
    return failure{errc::rejected, from.found.refusal};
  if (auto id = from.survivors.front()->id.value;
      id == 0 || id > from.found.members.size()
      || from.found.members[id - 1].empty())
    return failure{
      errc::invalid_argument,
      fmt::format("the first directory is that of member {}, which the cluster "
                  "does not list. Name another one first, or put its address "
                  "into findings::members",
                  id)};
  return storage::guarded([&] {
    std::vector<first_state> result;
    result.reserve(from.found.groups.size());
    for (auto& x : from.found.groups)
      result.push_back(replay_group(from, x, groups));
    return result;
  });
}

/// `still_running` can only look for the members that a survivor knows.
std::string unknown_members(const survivor_list& survivors,
                            const findings& found,
                            const std::set<server_id>& lost) {
  for (auto& x : found.groups)
    if (auto& best = *survivors[x.best];
        is_newcomer(best, x.kept) && !lost.contains(best.id))
      return fmt::format(
        "member {0} was still catching up, so the cluster may have members "
        "that it does not know. If those are a majority, start member {0} "
        "again. Otherwise stop them, and add their directories. If none is "
        "left, name member {0} as lost",
        best.id.value);
  return {};
}

} // namespace

result_of<examination> examine(const std::vector<std::string>& directories,
                               const std::set<server_id>& lost) {
  return examine_with(directories, lost, [](stopped_member&) {});
}

result_of<examination>
examine_with(const std::vector<std::string>& directories,
             const std::set<server_id>& lost,
             const std::function<void(stopped_member&)>& inspect) {
  survivor_list survivors;
  for (auto& x : directories) {
    auto settled = storage::guarded([&] {
      if (storage::is_half_installed(x))
        storage::settle_unfinished_cluster(storage::directory::open(x).path());
    });
    if (!settled)
      return settled.error();
    auto opened = stopped_member::open(x);
    if (!opened)
      return opened.error();
    inspect(**opened);
    survivors.push_back(std::move(*opened));
  }
  auto found = compare_survivors(survivors);
  if (!found)
    return found.error();
  if (found->refusal.empty())
    found->refusal = still_running(*found, lost);
  if (found->refusal.empty())
    found->refusal = unknown_members(survivors, *found, lost);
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
        check(id, group).value();
    }
    return done{};
  });
}

outcome await_outcome(const group_actor& group, request_kind kind,
                      bytes payload) {
  // A large state takes long to load.
  constexpr auto patience = std::chrono::minutes(10);
  detail::waiting_actor waiter{group.home_system()};
  auto& self = waiter.self;
  post_from_outside(group, submit{request_id{1}, kind, std::move(payload),
                                  patience, actor_cast<client_actor>(self)});
  outcome result;
  self->receive([&](outcome& x) { result = std::move(x); });
  return result;
}

} // namespace caf::raft::offline

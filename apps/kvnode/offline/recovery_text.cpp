#include "kvnode/offline/recovery_text.hpp"

#include "kvnode/text.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace kvnode {

namespace {

using raft::offline::examination;
using raft::offline::stopped_member;

std::string time_of_last_write(const stopped_member& x) {
  auto time = std::chrono::floor<std::chrono::seconds>(x.last_write);
  return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC",
                     fmt::gmtime(std::chrono::system_clock::to_time_t(time)));
}

/// "member 1", or "members 1, 2"
std::string members_in_words(const std::vector<raft::server_id>& ids) {
  std::vector<uint64_t> numbers;
  numbers.reserve(ids.size());
  for (auto id : ids)
    numbers.push_back(id.value);
  return fmt::format("member{} {}", ids.size() == 1 ? "" : "s",
                     fmt::join(numbers, ", "));
}

/// Whether a log ends with entries that the kept one does not have.
bool has_other_entries(const examination& x, raft::entry_id last) {
  auto& found = x.found.groups.front();
  if (last.index <= found.kept.snapshot.index)
    return false;
  auto is_kept = false;
  auto compare = [&](const raft::entry& y) {
    is_kept = y.id() == last;
    return false;
  };
  return !x.survivors[found.best]->read_log(found.kept.group, last.index,
                                            compare)
         || !is_kept;
}

std::string describe_survivor(const examination& x, size_t position) {
  auto& member = *x.survivors[position];
  auto result = fmt::format(
    "  {}: member {}", on_one_line(x.directories[position]), member.id.value);
  // The snapshots of 0.3.0 name no cluster.
  if (!member.cluster && !member.groups.empty()
      && member.groups.front().snapshot.index)
    return fmt::format(
      "  {}: not used, since its cluster is unknown. `kvnode export` reads its "
      "snapshot, up to revision {}\n",
      on_one_line(x.directories[position]),
      member.groups.front().snapshot.index.value);
  if (!member.cluster || member.groups.empty())
    return result + ", no data\n";
  auto& group = member.groups.front();
  result += fmt::format(", up to revision {} of term {}, last used {}\n",
                        group.last.index.value, group.last.term.value,
                        time_of_last_write(member));
  for (auto& text : group.damage)
    result += fmt::format("    damaged, so it counts as lost: {}\n",
                          on_one_line(text));
  for (auto& text : member.remarks)
    result += fmt::format("    {}\n", on_one_line(text));
  if (position != x.found.groups.front().best
      && has_other_entries(x, group.last))
    result
      += fmt::format("    its last entries {} and are not kept; `kvnode log "
                     "dump` shows them\n",
                     group.last.term < x.found.groups.front().kept.last.term
                       ? "are of an older term"
                       : "lack the state before them,");
  return result;
}

} // namespace

std::string describe_findings(const examination& x) {
  auto& found = x.found.groups.front();
  auto result = fmt::format("These directories of cluster {} are left:\n",
                            to_string(x.found.cluster));
  for (size_t i = 0; i < x.survivors.size(); ++i)
    result += describe_survivor(x, i);
  if (!found.lost.empty())
    result += fmt::format("Voters without an intact directory: {}.\n",
                          members_in_words(found.lost));
  auto& best = *x.survivors[found.best];
  auto last = found.kept.last;
  result
    += fmt::format("Member {} knows most: up to revision {}. Its directory was "
                   "last used {}; that revision may be much older.\n",
                   best.id.value, last.index.value, time_of_last_write(best));
  if (found.is_complete)
    return result
           + "No acknowledged write is missing, unless a directory is an old "
             "copy: each majority includes one of them.\n";
  return result
         + fmt::format(
           "Acknowledged writes may be missing: those after revision {}, and "
           "those of a leader after term {}. The lost voters could "
           "acknowledge writes by themselves.\n",
           last.index.value, last.term.value);
}

std::string describe_plan(const examination& x,
                          const new_cluster_settings& cfg) {
  std::string members;
  for (size_t i = 0; i < cfg.members.size(); ++i)
    if (!cfg.members[i].empty())
      members += fmt::format("      member {} at {}\n", i + 1,
                             on_one_line(cfg.members[i]));
  return fmt::format(
    "\nThe plan:\n"
    "  - Keep all entries of member {}. The last ones may be writes that were "
    "never acknowledged.\n"
    "  - Give all keys a new, higher revision: earlier ETags and watches are "
    "refused.\n"
    "  - Set the data in {} aside, and begin a cluster with a new id there, as "
    "member {}.\n"
    "  - Its voters will be:\n{}",
    x.survivors[x.found.groups.front().best]->id.value,
    on_one_line(cfg.data_dir), cfg.id.value, members);
}

std::string
describe_next_steps(const new_cluster_settings& cfg, const new_cluster& made,
                    const std::map<raft::server_id, std::string>& others) {
  auto cluster = to_string(made.cluster);
  auto result = fmt::format("\nCluster {} begins at revision {}.\n", cluster,
                            made.revision.value);
  if (!made.set_aside.empty())
    result += fmt::format("The former data is in {}.\n",
                          on_one_line(made.set_aside));
  result += fmt::format(
    "Start each member as follows, and add its other options as before (ports, "
    "TLS, tokens).\nThe certificates stay valid unless an address has "
    "changed.{}"
    "\n\nMember {}, on this machine; it serves at once:\n{}",
    std::ranges::count(cfg.members, "") > 0
      ? " In the list, a member's own\naddress stands in for the lost ones."
      : "",
    cfg.id.value, how_to_start(cfg, made.cluster, cfg.id, cfg.data_dir));
  size_t voters = 1;
  for (raft::server_id id{1}; id.value <= cfg.members.size(); ++id) {
    if (id == cfg.id || cfg.members[id.value - 1].empty())
      continue;
    ++voters;
    auto is_given = others.contains(id);
    auto directory = is_given ? others.at(id)
                              : fmt::format("kvnode-{}", id.value);
    result += fmt::format("\nMember {}, on the machine of {}", id.value,
                          on_one_line(cfg.members[id.value - 1]));
    result += is_given
                ? fmt::format(". If {0} is a copy, name the member's own "
                              "directory instead (the service has "
                              "/var/lib/kvnode):\n"
                              "    kvnode recover --set-aside-for {1} {0}\n"
                              "  Then start it:\n",
                              shell_word(directory), cluster)
                : ", with an empty directory:\n";
    result += how_to_start(cfg, made.cluster, id, directory);
  }
  result
    += "\nMembers with etcd's flags start with their former flags instead. One "
       "with an empty\ndirectory needs --initial-cluster-state existing.\n";
  if (voters < 3)
    result += "\nWith fewer than three voters, none may fail. Add more: "
              "kvctl member add ADDRESS\n";
  return result
         + "\nThe new cluster refuses the lost members. But if a majority of "
           "them comes back, they serve\nthe old data among themselves: take "
           "their addresses from clients and proxies.\n";
}

} // namespace kvnode

#include "kvnode/api/http/command_view.hpp"
#include "kvnode/commands/commands.hpp"
#include "kvnode/commands/private_output.hpp"
#include "kvnode/offline/damaged_values.hpp"
#include "kvnode/offline/restored_start.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/admin/json_views.hpp>
#include <caf/raft/offline/found_cluster.hpp>
#include <caf/raft/offline/stopped_member.hpp>
#include <caf/raft/offline/survivors.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <limits>

namespace kvnode {

namespace {

using raft::offline::stopped_member;
using raft::offline::stored_group;

constexpr int exit_damaged = 2;

void print_extent(const stored_group& x) {
  fmt::print("group {}, term {}\n", x.group.value, x.term.value);
  if (x.snapshot.index)
    fmt::print("  snapshot: up to entry {}, which is committed\n",
               to_string(x.snapshot));
  if (x.last.index > x.base.index)
    fmt::print("  log: entries {} to {}\n", x.base.index.value + 1,
               to_string(x.last));
  if (x.written > x.last.index)
    fmt::print("  damage hides entries {} to {}\n", x.last.index.value + 1,
               x.written.value);
  if (x.written > x.snapshot.index)
    fmt::print("  only the other members can tell whether the entries after {} "
               "are committed\n",
               x.snapshot.index.value);
}

/// @param is_only_values The log and the snapshot are intact.
void print_findings(const stopped_member& member, bool is_only_values) {
  if (!member.incarnation)
    fmt::print("damage hides whose directory this is\n");
  else
    fmt::print("member {} of {}\n", member.id.value,
               member.cluster ? "cluster " + to_string(member.cluster)
                              : "no cluster");
  for (auto& x : member.groups)
    print_extent(x);
  for (auto& x : member.remarks)
    fmt::print("note: {}\n", on_one_line(x));
  for (auto& x : member.damage)
    fmt::print("{}\n", on_one_line(x));
  fmt::print(
    "{}\n",
    member.damage.empty() ? "no damage"
    : is_only_values
      ? "If other members run, start this one: it gets the "
        "values from them\nwhen they are read, or at its next scrub. With "
        "KVNODE_SCRUB_EVERY=10s, that comes soon.\n"
        "Otherwise kvnode export prints all other keys."
      : "If the other members are a majority, start this one: "
        "it gets the data from them.\nIf it refuses to start, move its "
        "directory aside first.\n"
        "Without that majority, use kvnode recover, or restore a backup.");
}

raft::result_of<raft::done> print_entries(stopped_member& member,
                                          raft::index_t from, uint64_t limit) {
  for (auto& x : member.remarks)
    complain(x);
  for (auto& x : member.damage)
    complain(x);
  if (member.groups.empty())
    return raft::done{};
  make_output_private();
  auto& group = member.groups.front();
  return member.read_log(group.group, std::max(from, group.base.index + 1),
                         [&](const raft::entry& x) {
                           return std::puts(entry_json(x, command_view).c_str())
                                    >= 0
                                  && --limit > 0;
                         });
}

} // namespace

int run_log(const argument_list& args) {
  auto dumps = false;
  std::string directory;
  raft::index_t from;
  constexpr uint64_t most = std::numeric_limits<int64_t>::max();
  auto limit = most;
  option_rows rows{
    {"ACTION", one_of(dumps, {{true, {"dump"}}, {false, {"verify"}}}),
     "dump: print each entry as a line of JSON; verify: check all files"},
    {"DIR", any_text(directory, ""), "The data directory"},
    {"--from", number_between(from.value, 1, most, "INDEX"),
     "The first entry to dump [the oldest]"},
    {"--limit", number_between(limit, 1, most),
     "Dump at most so many entries [all]"},
  };
  read_arguments({"kvnode log",
                  "Reads the directory of a stopped member, and changes "
                  "nothing. Exits with 2 if it is damaged.",
                  rows},
                 args);
  auto member = stopped_member::open(folder_with_data(directory));
  if (!member) {
    complain(member.error().text);
    return member.error().code == raft::errc::storage_failed ? exit_damaged
                                                             : EXIT_FAILURE;
  }
  if (!dumps) {
    auto& damage = (*member)->damage;
    auto of_values = verify_values(**member);
    auto is_only_values = damage.empty();
    damage.insert(damage.end(), of_values.begin(), of_values.end());
    print_findings(**member, is_only_values);
  } else if (auto ok = print_entries(**member, from, limit); !ok) {
    return complain(ok.error().text);
  }
  if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0)
    return complain("cannot write the output");
  return (*member)->damage.empty() ? EXIT_SUCCESS : exit_damaged;
}

} // namespace kvnode

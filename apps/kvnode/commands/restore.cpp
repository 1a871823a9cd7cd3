#include "kvnode/commands/restore.hpp"

#include "kvnode/commands/commands.hpp"
#include "kvnode/commands/source_options.hpp"
#include "kvnode/offline/new_cluster.hpp"
#include "kvnode/offline/restored_start.hpp"
#include "kvnode/offline/saved_state.hpp"
#include "kvnode/options/member_values.hpp"
#include "kvnode/options/option_rules.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <limits>

namespace kvnode {

namespace {

bool has_other_files(const std::string& directory) {
  if (!std::filesystem::exists(directory)
      || std::filesystem::is_empty(directory))
    return false;
  for (auto& x : std::filesystem::directory_iterator{directory}) {
    auto name = x.path().filename();
    if (name.stem() == restore_note_name)
      continue;
    // A restore that has failed leaves the last two, and maybe its snapshot.
    if (name != "lost+found" && name != "LOCK" && name != "unfinished-cluster"
        && (name != "snapshots"
            || !std::filesystem::exists(directory + "/unfinished-cluster/log")))
      return true;
  }
  return false;
}

option_rows restore_rows(restore_options& to) {
  return {
    {"source", any_text(to.source, "FILE|DIR"),
     "A backup, a snapshot of etcd, or an --archive-dir; - reads a backup from "
     "stdin"},
    {.name = "--data-dir",
     .value = directory_name(to.data_dir),
     .help = "The directory of a member; missing or empty",
     .is_required = true},
    {"--id", number_between(to.node.id.value, 1, raft::max_member_id),
     "That member's position in --cluster"},
    {"--cluster", member_addresses(to.node.members),
     "Raft addresses of all new members in order of id [127.0.0.1:9021]"},
    {"--on-every-member", flag_for(to.on_every_member),
     "The other members are restored from the same file, and a majority of "
     "them begins the cluster. Otherwise this member begins it alone"},
    until_option(to.until),
    {"--above",
     number_between(to.above, 0, std::numeric_limits<int64_t>::max(),
                    "REVISION"),
     "Begin above this revision, which clients may have seen; needed if the "
     "store was restored or recovered by 0.2.0 after the backup [none]"},
    skip_hash_option(to.skips_hash),
  };
}

} // namespace

int run_restore(const argument_list& args) {
  restore_options asked;
  read_arguments({"kvnode restore",
                  "Begins a new cluster with the keys of a backup, an archive "
                  "or a snapshot of etcd",
                  restore_rows(asked)},
                 args);
  if (asked.on_every_member && asked.node.members.size() == 1)
    throw invalid_option{
      "--on-every-member needs --cluster with the addresses of all members. "
      "For a single member, leave it out"};
  fmt::print("{}", restore(asked));
  return EXIT_SUCCESS;
}

std::string restore(const restore_options& asked) {
  auto& node = asked.node;
  auto& data_dir = asked.data_dir;
  // Fail before a long replay, not after it.
  check_own_place(node);
  if (has_other_files(data_dir))
    throw std::runtime_error(fmt::format(
      "{} is not empty. Name another directory, or move this one aside",
      data_dir));
  auto saved = load_saved_state(asked.source, asked.until, !asked.skips_hash,
                                data_dir);
  auto keeps_revisions = asked.keeps_revisions || saved.of_etcd;
  auto made
    = create_cluster(
        saved.store,
        {.data_dir = data_dir,
         .id = node.id,
         .members = node.members,
         .known_index = std::max(saved.known_index, raft::index_t{asked.above}),
         .now = std::chrono::system_clock::now(),
         .restored_from = std::max(saved.source, raft::cluster_id{1}),
         .keeps_revisions = keeps_revisions,
         .on_every_member = asked.on_every_member})
        .value();
  for (auto& x : saved.findings)
    fmt::print("{}\n", on_one_line(x));
  const auto* of_keys = keeps_revisions ? "The keys have kept their revisions."
                                        : "All earlier ETags are void.";
  auto has_others = node.members.size() > 1;
  if (has_others && asked.on_every_member)
    fmt::print("Restored. The cluster begins when a majority of its members "
               "has started with this state. {}\n",
               of_keys);
  else
    fmt::print("Restored as cluster {}, at revision {}. {}\n",
               to_string(made.cluster), made.revision.value, of_keys);
  fmt::print("Stop all members of the former cluster.\n");
  if (has_others && !asked.on_every_member)
    fmt::print("Warning: this member will serve alone, so restore on no other "
               "machine. Two such members that cannot reach each other become "
               "two clusters. To restore on every machine, use "
               "--on-every-member.\n");
  return made.instructions;
}

} // namespace kvnode

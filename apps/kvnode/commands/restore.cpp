#include "kvnode/commands/commands.hpp"
#include "kvnode/commands/until_option.hpp"
#include "kvnode/offline/new_cluster.hpp"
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
    // A restore that has failed leaves the last two.
    if (name != "lost+found" && name != "LOCK" && name != "unfinished-cluster")
      return true;
  }
  return false;
}

} // namespace

int run_restore(const argument_list& args) {
  std::string source;
  std::string data_dir;
  raft::node_settings node;
  std::optional<moment> until;
  uint64_t above = 0;
  option_rows rows{
    {"source", any_text(source, "FILE|DIR"),
     "A backup, or an --archive-dir; - reads a backup from stdin"},
    {.name = "--data-dir",
     .value = directory_name(data_dir),
     .help = "The directory of the first member; missing or empty",
     .is_required = true},
    {"--id", number_between(node.id.value, 1, raft::max_member_id),
     "That member's position in --cluster"},
    {"--cluster", member_addresses(node.members),
     "Raft addresses of all new members in order of id [127.0.0.1:9021]"},
    until_option(until),
    {"--above",
     number_between(above, 0, std::numeric_limits<int64_t>::max(), "REVISION"),
     "Begin above this revision, which clients may have seen; needed if the "
     "store was restored or recovered by 0.2.0 after the backup [none]"},
  };
  read_arguments(
    {"kvnode restore",
     "Begins a new cluster with the keys of a backup or an archive", rows},
    args);
  // Fail before a long replay, not after it.
  check_own_place(node);
  if (has_other_files(data_dir))
    return complain(fmt::format(
      "{} is not empty. Name another directory, or move this one aside",
      data_dir));
  auto saved = load_saved_state(source, until);
  auto made = create_cluster(
    saved.store,
    {.data_dir = data_dir,
     .id = node.id,
     .members = node.members,
     .known_index = std::max(saved.known_index, raft::index_t{above}),
     .now = std::chrono::system_clock::now(),
     .restored_from = saved.source});
  if (!made)
    return complain(made.error().text);
  for (auto& x : saved.findings)
    fmt::print("{}\n", on_one_line(x));
  fmt::print("Restored as cluster {}, at revision {}. All earlier ETags are "
             "void.\nStop all members of the former cluster.\n{}",
             to_string(made->cluster), made->revision.value,
             made->instructions);
  return EXIT_SUCCESS;
}

} // namespace kvnode

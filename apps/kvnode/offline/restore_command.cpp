#include "kvnode/offline/restore_command.hpp"

#include "kvnode/offline/new_cluster.hpp"
#include "kvnode/offline/offline_commands.hpp"
#include "kvnode/offline/saved_state.hpp"
#include "kvnode/options/cli.hpp"
#include "kvnode/options/option_values.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/requests/json_fields.hpp"

#include <caf/raft/data/announcement.hpp>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace kvnode {

namespace {

/// The exit status of an export that lacks what was damaged.
constexpr int exported_in_part = 2;

void add_until_option(CLI::App& app, std::optional<moment>& to) {
  auto parse = [&to](const std::string& text) {
    to = parse_moment(text);
    if (!to)
      throw CLI::ValidationError{fmt::format(
        "--until: '{}' is not valid. Expected a revision, or a time with its "
        "zone such as 2030-01-31T14:05:00Z or 2030-01-31T15:05:00+01:00",
        text)};
  };
  app
    .add_option_function<std::string>(
      "--until", parse,
      "The last revision or time of an archive to include [its end]")
    ->type_name("TIME|REVISION");
}

void print_findings(std::FILE* to, const std::vector<std::string>& lines) {
  for (auto& x : lines)
    fmt::print(to, "{}\n", on_one_line(x));
}

/// @param is_damaged Set if the directory has more than the result.
saved_state load_stopped_member(const std::string& path,
                                const std::set<raft::entry_id>& skipped,
                                bool& is_damaged) {
  auto member = raft::offline::stopped_member::open(path).value();
  saved_state result{replayed_store{skipped}, {}, {}};
  for (auto& x : member->damage)
    fmt::print(stderr, "Damaged: {}\n", on_one_line(x));
  is_damaged = !member->damage.empty();
  *result.store.load(*member);
  auto& state = result.store.state();
  result.findings = {fmt::format(
    "Member {} of cluster {}, last written at {}: revision {}, {} keys.",
    member->id.value, to_string(member->cluster),
    exact_time(member->last_write), state.history.bounds().newest.value,
    state.live().size())};
  for (auto& x : member->groups)
    if (x.last.index > x.snapshot.index && x.members
        && x.members->members.size() > 1)
      result.findings.push_back(fmt::format(
        "Entries {} to {} are included, but are not known to be committed: the "
        "last ones may never have been acknowledged. Other members may have "
        "later ones.",
        x.snapshot.index.value + 1, x.last.index.value));
  return result;
}

/// @returns False if the output has failed.
bool print_keys(const kv_state& from, const std::string& prefix) {
  // Some characters beyond ASCII control terminals.
  auto only_ascii = isatty(STDOUT_FILENO) != 0;
  for (auto at = from.live().from(prefix);
       at.get() != nullptr && at.get()->name().starts_with(prefix); at.next()) {
    auto record = at.get()->newest->record(at.get()->name());
    json fields;
    set_text(fields, "key", record.key);
    set_text(fields, "value", record.value);
    set_numbers(fields, record);
    auto line = fields.dump(-1, ' ', only_ascii) + '\n';
    if (std::fwrite(line.data(), 1, line.size(), stdout) != line.size())
      return false;
  }
  return std::fflush(stdout) == 0;
}

} // namespace

int run_restore(const std::vector<std::string>& args) {
  CLI::App app{"Begins a new cluster with the keys of a backup or an archive",
               "kvnode restore"};
  std::string source;
  std::string data_dir;
  std::string id = "1";
  std::string cluster = raft::node_settings{}.members.front();
  std::optional<moment> until;
  app
    .add_option("source", source,
                "A backup, or an --archive-dir; - reads a backup from stdin")
    ->type_name("FILE|DIR")
    ->required();
  app
    .add_option("--data-dir", data_dir,
                "The directory of the first member; missing or empty")
    ->type_name("DIR")
    ->transform(path_of("a directory"))
    ->required();
  app.add_option("--id", id, "That member's position in --cluster [1]")
    ->type_name("N");
  app
    .add_option("--cluster", cluster,
                "Raft addresses of all new members in order of id [" + cluster
                  + "]")
    ->type_name("URL[,URL...]");
  add_until_option(app, until);
  uint64_t above = 0;
  app
    .add_option(
      "--above", above,
      "Begin above this revision, which clients may have seen; needed if the "
      "store was restored or recovered by 0.2.0 after the backup")
    ->type_name("REVISION");
  if (auto status = parse_arguments(app, args))
    return *status;
  // Fail before a long replay, not after it.
  auto parsed = parse_command_line({"--id", id, "--cluster", cluster}).value();
  auto& node = std::get<options>(parsed).node;
  if (std::filesystem::exists(data_dir) && !std::filesystem::is_empty(data_dir))
    for (auto& x : std::filesystem::directory_iterator{data_dir})
      // A restore that has failed leaves the last two.
      if (auto name = x.path().filename(); name != "lost+found"
                                           && name != "LOCK"
                                           && name != "unfinished-cluster")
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
  print_findings(stdout, saved.findings);
  fmt::print("Restored as cluster {}, at revision {}. All earlier ETags are "
             "void.\nStop all members of the former cluster.\n{}",
             to_string(made->cluster), made->revision.value,
             made->instructions);
  return EXIT_SUCCESS;
}

int run_export(const std::vector<std::string>& args) {
  CLI::App app{"Prints keys and values, one JSON object on each line",
               "kvnode export"};
  std::string source;
  std::string prefix;
  std::string skip;
  std::optional<moment> until;
  app
    .add_option("source", source,
                "The data directory of a stopped member, a backup, or an "
                "--archive-dir")
    ->type_name("DIR|FILE")
    ->required();
  app.add_option("--prefix", prefix, "Only the keys that begin with this")
    ->type_name("TEXT");
  add_until_option(app, until);
  app.add_option("--skip-entries", skip, "As the stopped member had it")
    ->type_name("INDEX@TERM,...");
  if (auto status = parse_arguments(app, args))
    return *status;
  auto skipped = raft::parse_entry_ids(skip);
  if (!skipped)
    return complain("--skip-entries: expected a list such as 17@3,25@4");
  auto is_member = std::filesystem::is_directory(source) && !until
                   && find_archives(source).empty();
  auto is_damaged = false;
  auto saved = is_member ? load_stopped_member(source, *skipped, is_damaged)
                         : load_saved_state(source, until);
  make_output_private();
  if (!print_keys(saved.store.state(), prefix))
    return complain(
      fmt::format("cannot write the keys: {}", std::strerror(errno)));
  print_findings(stderr, saved.findings);
  return is_damaged ? exported_in_part : EXIT_SUCCESS;
}

} // namespace kvnode

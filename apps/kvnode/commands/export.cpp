#include "kvnode/api/http/json_fields.hpp"
#include "kvnode/commands/commands.hpp"
#include "kvnode/commands/private_output.hpp"
#include "kvnode/commands/source_options.hpp"
#include "kvnode/offline/aside_folders.hpp"
#include "kvnode/offline/damaged_values.hpp"
#include "kvnode/offline/new_cluster.hpp"
#include "kvnode/offline/restored_start.hpp"
#include "kvnode/offline/saved_state.hpp"
#include "kvnode/process/log_output.hpp"

#include <caf/raft/entry_ids.hpp>
#include <caf/raft/offline/survivors.hpp>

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

/// @param is_damaged Set if the directory has more than the result.
saved_state load_stopped_member(const std::string& path,
                                const std::set<raft::entry_id>& skipped,
                                bool& is_damaged) {
  auto member
    = raft::offline::stopped_member::open(folder_with_data(path)).value();
  auto has_entries = [](auto& x) { return static_cast<bool>(x.last.index); };
  if (member->damage.empty()
      && std::ranges::none_of(member->groups, has_entries)) {
    auto text = path
                + " has no keys to export: its member has not joined a cluster "
                  "yet, or has received nothing";
    for (auto& x : unused_folders({path}))
      text += ". Its former data is in " + x;
    throw std::runtime_error{text};
  }
  saved_state result{replayed_store{skipped}, {}, {}};
  for (auto& x : member->damage)
    fmt::print(stderr, "Damaged: {}\n", on_one_line(x));
  is_damaged = !member->damage.empty();
  auto loaded = result.store.load(*member);
  auto& state = result.store.state();
  if (loaded || state.damage.size() == 0)
    loaded.value();
  else
    fmt::print(stderr, "Damaged, and left out with all later entries: {}\n",
               on_one_line(loaded.error().text));
  auto lost = find_damaged_values(state, false);
  for (auto& x : lost)
    fmt::print(stderr, "Damaged, and left out: {}\n", describe_value(x));
  is_damaged = is_damaged || !loaded || !lost.empty();
  result.store.leave_out(lost);
  result.findings = {fmt::format(
    "{}, last used at {}: revision {}, {} keys.",
    member->cluster ? fmt::format("Member {} of cluster {}", member->id.value,
                                  to_string(member->cluster))
                    : "A member of an unknown cluster",
    exact_time(member->last_write), state.history.bounds().newest.value,
    state.live().size())};
  for (auto& x : member->groups)
    if (loaded && x.last.index > x.snapshot.index && x.members
        && x.members->members.size() > 1)
      result.findings.push_back(fmt::format(
        "Entries {} to {} are included, but are not known to be committed: the "
        "last ones may never have been acknowledged. Other members may have "
        "later ones.",
        x.snapshot.index.value + 1, x.last.index.value));
  for (auto& x : member->groups)
    if (x.members && raft::offline::is_newcomer(*member, x))
      result.findings.emplace_back(
        "This member was still catching up. Other members have later entries.");
  return result;
}

/// @returns False if the output has failed.
bool print_keys(const kv_state& from, const std::string& prefix) {
  // Some characters beyond ASCII control terminals.
  auto only_ascii = isatty(STDOUT_FILENO) != 0;
  for (auto at = from.live().from(prefix);
       at.get() != nullptr && at.get()->name().starts_with(prefix); at.next()) {
    value_reader reader;
    auto record = reader.load(from, at.get()->newest->record(at.get()->name()));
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

/// The same as a snapshot of etcd. It begins where a restore would, since the cluster
/// may have gone on after this state.
bool print_snapshot(saved_state& from, const std::string& prefix) {
  new_cluster_settings cfg;
  cfg.known_index = from.known_index;
  cfg.now = std::chrono::system_clock::now();
  auto revision = first_revision(from.store, cfg).value();
  etcd::write_snapshot(from.store.state(), prefix, revision,
                       [](std::string_view x) {
                         if (!x.empty())
                           std::fwrite(x.data(), 1, x.size(), stdout);
                       });
  from.findings.push_back(fmt::format(
    "etcd will begin at revision {}, {} authentication.", revision.value,
    from.store.state().users.is_enabled() ? "with" : "without"));
  from.findings.emplace_back(
    "Restore this one file for all members. Each export begins at another "
    "revision, and members of etcd do not notice that they differ.");
  return std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
}

} // namespace

int run_export(const argument_list& args) {
  std::string source;
  std::string prefix;
  std::string skip;
  std::optional<moment> until;
  auto is_for_etcd = false;
  auto skips_hash = false;
  option_rows rows{
    {"source", any_text(source, "DIR|FILE"),
     "The data directory of a stopped member, a backup, a snapshot of etcd, or "
     "an --archive-dir"},
    {"--format", one_of(is_for_etcd, {{false, {"json"}}, {true, {"etcd"}}}),
     "json: an object on each line; etcd: a snapshot that etcd can restore"},
    {"--prefix", any_text(prefix, "TEXT"),
     "Only the keys that begin with this"},
    until_option(until),
    {"--skip-entries", any_text(skip, "INDEX@TERM,..."),
     "As the stopped member had it"},
    skip_hash_option(skips_hash),
  };
  read_arguments({"kvnode export", "Prints keys and values", rows}, args);
  if (is_for_etcd && isatty(STDOUT_FILENO) != 0)
    return complain("a snapshot is not text. Add >FILE");
  auto skipped = raft::parse_entry_ids(skip);
  if (!skipped)
    return complain("--skip-entries: expected a list such as 17@3,25@4");
  auto is_member = std::filesystem::is_directory(source) && !until
                   && find_archives(source).empty();
  auto is_damaged = false;
  auto saved = is_member ? load_stopped_member(source, *skipped, is_damaged)
                         : load_saved_state(source, until, !skips_hash);
  make_output_private();
  if (!(is_for_etcd ? print_snapshot(saved, prefix)
                    : print_keys(saved.store.state(), prefix)))
    return complain(
      fmt::format("cannot write the keys: {}", std::strerror(errno)));
  for (auto& x : saved.findings)
    fmt::print(stderr, "{}\n", on_one_line(x));
  return is_damaged ? exported_in_part : EXIT_SUCCESS;
}

} // namespace kvnode

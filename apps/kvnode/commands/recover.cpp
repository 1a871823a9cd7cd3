#include "kvnode/commands/commands.hpp"
#include "kvnode/offline/aside_folders.hpp"
#include "kvnode/offline/damaged_values.hpp"
#include "kvnode/offline/recovery_text.hpp"
#include "kvnode/offline/restored_start.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/process/origin_note.hpp"
#include "kvnode/text.hpp"

#include <caf/raft/entry_ids.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <sstream>
#include <stdexcept>
#include <unistd.h>

namespace kvnode {

namespace {

struct recover_options {
  std::vector<std::string> directories;
  bool yes = false;
  bool dry_run = false;
  bool without_damaged = false;
  std::set<raft::server_id> lost;
  std::vector<std::string> addresses;
  std::string skip_entries;
  std::string set_aside_for;
};

option_value member_ids(std::set<raft::server_id>& to) {
  auto take = [&to](const std::string& list) {
    std::istringstream items{list};
    for (std::string item; std::getline(items, item, ',');)
      if (!item.empty())
        to.emplace(read_number(item, 0, raft::max_member_id));
  };
  return {.type = "ID,...", .take = take, .may_repeat = true};
}

int set_aside_to_join(const recover_options& xs) {
  auto& directory = xs.directories.front();
  if (xs.directories.size() > 1 || !std::filesystem::is_directory(directory))
    return complain("--set-aside-for needs one directory that exists");
  if (xs.set_aside_for.size() != 16
      || xs.set_aside_for.find_first_not_of("0123456789abcdef")
           != std::string::npos)
    return complain("--set-aside-for: expected the id that the recovery has "
                    "printed, 16 hexadecimal digits");
  // A damaged directory is set aside, too.
  if (auto found = raft::offline::stopped_member::open(directory);
      found && to_string((*found)->cluster) == xs.set_aside_for)
    return complain(directory
                    + " already belongs to that cluster. Start its member");
  raft::cluster_id cluster{std::stoull(xs.set_aside_for, nullptr, 16)};
  // The directory must never be merely empty. An earlier note stays until the data is gone.
  if (!exists(std::filesystem::path{directory} / restore_note_name))
    mark_as_joining(directory, cluster);
  auto where = raft::offline::set_aside(directory);
  if (!where)
    return complain(
      fmt::format("cannot set {} aside: {}", directory, where.error().text));
  mark_as_joining(directory, cluster);
  if (where->empty())
    fmt::print("The directory has no data.\n");
  else
    fmt::print("The former data is in {}.\n", on_one_line(*where));
  return EXIT_SUCCESS;
}

void change_address(std::vector<std::string>& members,
                    const std::string& text) {
  auto equals = text.find('=');
  auto id = parse_number(text.substr(0, equals)).value_or(0);
  auto address = raft::parse_address(text.substr(equals + 1));
  if (id == 0 || id > raft::max_member_id || !address
      || address->ends_with(":0"))
    throw std::runtime_error{
      fmt::format("--address: '{}' is not valid. Expected ID=HOST:PORT", text)};
  members.resize(std::max<size_t>(members.size(), id));
  members[id - 1] = *address;
}

new_cluster_settings plan_recovery(const recover_options& xs,
                                   const raft::offline::examination& from) {
  auto skipped = raft::parse_entry_ids(xs.skip_entries);
  if (!skipped)
    throw std::runtime_error{"--skip-entries: expected INDEX@TERM,..."};
  new_cluster_settings result{
    .data_dir = std::filesystem::absolute(xs.directories.front()),
    .id = from.survivors.front()->id,
    .members = from.found.members,
    .known_index = from.found.known.index,
    .now = std::chrono::system_clock::now(),
    .known_term = from.found.known.term,
    .skipped = *skipped,
    .sets_aside = true};
  auto& members = result.members;
  for (auto& x : xs.addresses)
    change_address(members, x);
  for (auto& x : members)
    if (!x.empty() && std::ranges::count(members, x) > 1)
      throw std::runtime_error{"--address: two members would be at " + x};
  if (!result.id)
    throw std::runtime_error{
      "damage hides whose the first directory is. Name another one first"};
  if (result.id.value > members.size() || members[result.id.value - 1].empty())
    throw std::runtime_error{fmt::format(
      "the first directory is that of member {0}, which the cluster does not "
      "have. Name another one first, or add --address {0}=HOST:PORT",
      result.id.value)};
  return result;
}

/// Checks that a running store has the keys of `expected`, and takes a write.
raft::result_of<raft::done> check_trial(const raft::group_actor& group,
                                        replayed_store& expected) {
  using raft::offline::await_outcome;
  request_sender by{.is_trusted = expected.changes().needs_users()};
  auto question = encode_request(hash_store{}, by);
  auto wanted = expected.store().query(question);
  auto found = await_outcome(group, raft::request_kind::query, question);
  auto result = decode_result(found.answer);
  if (!result || result->hash != decode_result(wanted)->hash)
    return raft::failure{raft::errc::rejected, "it has other keys"};
  auto written = await_outcome(
    group, raft::request_kind::command,
    encode_request(transaction{.success = {put_key{"dry-run"}}}, by));
  if (written.code != raft::errc::none)
    return raft::failure{written.code, "a write has failed: " + written.text};
  return raft::done{};
}

int try_recovery(replayed_store& store, new_cluster_settings cfg) {
  namespace fs = std::filesystem;
  cfg.data_dir = make_trial_directory();
  cfg.id = raft::server_id{1};
  cfg.members = {raft::offline::trial_address};
  cfg.skipped = {};
  raft::result_of<raft::done> result = raft::done{};
  if (auto made = create_cluster(store, cfg); !made) {
    result = made.error();
  } else {
    caf::actor_system_config actors;
    raft::configure(actors);
    caf::actor_system sys{actors};
    auto make = [] { return std::make_unique<kv_store>(); };
    result = raft::offline::try_out(
      sys, cfg.data_dir, {{raft::group_id{1}, {make}}},
      [&](auto, auto& group) { return check_trial(group, store); });
  }
  fs::remove_all(cfg.data_dir);
  if (!result)
    return complain("the dry run has failed: " + result.error().text);
  fmt::print("\nDry run: a member has started with the result, had all {} keys "
             "and taken a write.\nNothing was changed. To recover, repeat the "
             "command with --yes instead of --dry-run.\n",
             store.store().size());
  return EXIT_SUCCESS;
}

/// Throws if a member knew of users that the recovered store would not have.
void refuse_to_drop_users(const std::vector<std::string>& directories) {
  for (auto& x : directories)
    if (auto mark = users_mark_in(x); std::filesystem::exists(mark))
      throw std::runtime_error{fmt::format(
        "this store had users enabled, but the data that is left has not, so "
        "the new cluster would let everybody in. To recover nevertheless, "
        "remove {}, and enable users before clients can reach it",
        mark)};
  // A member that was still catching up has no mark.
  fmt::print("\nThe recovered store does not ask for users. If the former "
             "store did, enable them again before clients can reach it.\n");
}

/// Loads the member that knows most. Its damaged values come from the other directories,
/// or from files that were set aside.
replayed_store load_best(const raft::offline::examination& from,
                         const new_cluster_settings& cfg,
                         bool without_damaged) {
  auto best = from.found.groups.front().best;
  replayed_store result{cfg.skipped, cfg.data_dir};
  result.load(*from.survivors[best]).value();
  auto damaged = find_damaged_values(result.state(), false);
  std::string unread;
  auto note_unread = [&](const std::string& path, const raft::failure& why) {
    unread += fmt::format(" The values of {} could not be read: {}.",
                          on_one_line(path), on_one_line(why.text));
  };
  auto mend_from = [&](raft::offline::stopped_member& member) {
    replayed_store other{cfg.skipped, cfg.data_dir};
    if (auto ok = other.load(member))
      damaged = mend_values(result.state(), damaged, other.state());
    else
      note_unread(member.path, ok.error());
  };
  for (size_t i = 0; i < from.survivors.size() && !damaged.empty(); ++i)
    if (i != best)
      mend_from(*from.survivors[i]);
  for (auto& x : unused_folders(from.directories)) {
    if (damaged.empty())
      break;
    if (auto member = raft::offline::stopped_member::open(x))
      mend_from(**member);
    else
      note_unread(x, member.error());
  }
  if (damaged.empty())
    return result;
  if (!without_damaged)
    throw std::runtime_error{
      fmt::format("no directory has a good copy of {} of the values: {}.{} "
                  "Nothing was changed. Add another directory, or restore a "
                  "backup. To go on without these keys, add --without-damaged",
                  damaged.size(), describe_value(damaged.front()), unread)};
  for (auto& x : damaged)
    fmt::print("Left out: {}\n", describe_value(x));
  if (!unread.empty())
    fmt::print("Good copies may still exist.{}\n", unread);
  result.leave_out(damaged);
  return result;
}

bool operator_agrees() {
  if (isatty(STDIN_FILENO) == 0 || isatty(STDOUT_FILENO) == 0)
    return false;
  fmt::print("\nType yes to recover: ");
  std::fflush(stdout);
  std::string answer;
  return std::getline(std::cin, answer) && trimmed(answer) == "yes";
}

int recover_from(const recover_options& xs) {
  auto from = examine_with_folders(xs.directories, xs.lost).value();
  auto& first = xs.directories.front();
  if (auto home = home_of(first); !equivalent(home, first))
    return complain(fmt::format(
      "the new cluster cannot begin in {}. Name the data directory {} first",
      first, home.string()));
  auto& found = from.found.groups.front();
  // The log of a restore names its member as the only voter, which looks like a majority.
  // A majority is refused anyway, so a wrong guess bars no recovery.
  if (auto unused = std::ranges::find_if(from.directories, is_unused_restore);
      found.can_live && unused != from.directories.end())
    return complain(fmt::format(
      "recovery is refused: {} has only the data of a restore, and none of the "
      "writes since. If no cluster has run since, start all members. Otherwise "
      "leave it out. If no other directory is left, restore a backup",
      *unused));
  fmt::print("{}", describe_findings(from));
  std::fflush(stdout);
  if (auto& why = from.found.refusal; !why.empty())
    return complain(
      fmt::format("recovery is refused: {}{}", why,
                  why.ends_with("as lost") ? ", with --lost ID" : ""));
  if (!found.kept.last.index && !found.is_complete)
    return complain("recovery is refused: these members had not received any "
                    "data yet. Restore a backup");
  auto cfg = plan_recovery(xs, from);
  fmt::print("{}", describe_plan(from, cfg));
  if (!xs.yes && !xs.dry_run && !operator_agrees()) {
    fmt::print("\nNothing was changed. Add --dry-run to try the plan, or --yes "
               "to recover.\n");
    return EXIT_SUCCESS;
  }
  std::fflush(stdout);
  auto store = load_best(from, cfg, xs.without_damaged);
  if (!store.state().users.is_enabled() && !found.is_complete)
    refuse_to_drop_users(xs.directories);
  if (xs.dry_run)
    return try_recovery(store, cfg);
  std::map<raft::server_id, std::string> others;
  for (size_t i = 1; i < xs.directories.size(); ++i)
    others.emplace(from.survivors[i]->id, home_of(xs.directories[i]));
  from.survivors.front().reset();
  auto made = create_cluster(store, cfg).value();
  fmt::print("{}", describe_next_steps(cfg, made, others));
  return EXIT_SUCCESS;
}

} // namespace

int run_recover(const argument_list& args) {
  recover_options xs;
  option_rows rows{
    {"DIR", each_text(xs.directories, ""),
     "The data directories that are left. The first is that of the member on "
     "this machine; the others may be copies"},
    {"--yes", flag_for(xs.yes), "Recover without asking"},
    {.name = "--dry-run",
     .value = flag_for(xs.dry_run),
     .help = "Start the result in a temporary directory, and check it; change "
             "nothing",
     .excludes = {"--yes"}},
    {"--address", each_text(xs.addresses, "ID=HOST:PORT"),
     "Give a member of the new cluster another address, or add one that starts "
     "empty"},
    {"--lost", member_ids(xs.lost),
     "These members are lost, although something answers at their addresses, "
     "or although they had not caught up and may not know all members"},
    {"--without-damaged", flag_for(xs.without_damaged),
     "Leave out the keys whose values are damaged in all directories"},
    {"--skip-entries", any_text(xs.skip_entries, "INDEX@TERM,..."),
     "As the members were started"},
    {.name = "--set-aside-for",
     .value = text_of(xs.set_aside_for, "CLUSTER-ID",
                      "the id that the recovery has printed"),
     .help = "Only set the data in DIR aside, so that its member can join this "
             "new cluster",
     .excludes = {"--yes", "--dry-run"}},
  };
  read_arguments({"kvnode recover",
                  "Makes a new cluster of the directories that are left when "
                  "the majority is lost for good.",
                  rows},
                 args);
  return xs.set_aside_for.empty() ? recover_from(xs) : set_aside_to_join(xs);
}

} // namespace kvnode

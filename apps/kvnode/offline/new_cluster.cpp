#include "kvnode/offline/new_cluster.hpp"

#include "kvnode/offline/restored_start.hpp"
#include "kvnode/process/origin_note.hpp"
#include "kvnode/text.hpp"
#include "kvnode/values/value_disk.hpp"

#include <caf/raft/offline/found_cluster.hpp>
#include <caf/raft/offline/stopped_member.hpp>
#include <caf/raft/offline/survivors.hpp>
#include <caf/raft/restored_state.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <random>
#include <stdexcept>

namespace kvnode {

namespace {

/// Without this line, the service would start from its former directory.
std::string line_for_directory(const new_cluster_settings& cfg) {
  auto path = on_one_line(std::filesystem::absolute(cfg.data_dir).string());
  return fmt::format("    data-dir = {1}{0}{1}\n", path,
                     shell_word(path) == path ? "" : "\"");
}

std::string instructions_for_all(const new_cluster_settings& cfg,
                                 raft::cluster_id cluster) {
  auto result = fmt::format(
    "Start member {} with this directory, and with your other options:\n{}",
    cfg.id.value, how_to_start(cfg, cluster, cfg.id, cfg.data_dir));
  for (raft::server_id id{1}; id.value <= cfg.members.size(); ++id)
    if (id != cfg.id && !cfg.members[id.value - 1].empty())
      result += fmt::format(
        "Start member {} with an empty directory:\n{}", id.value,
        how_to_start(cfg, cluster, id, fmt::format("kvnode-{}", id.value)));
  return result;
}

std::string instructions_for_one(const new_cluster_settings& cfg) {
  auto addresses = fmt::format("{}", fmt::join(cfg.members, ","));
  return fmt::format(
    "Restore the same file for each other member, with its --id. Start this "
    "one with your other options, but without --join and --cluster-id:\n"
    "    kvnode --id {0} --cluster {1} --data-dir {2}\n"
    "  With systemd, remove join and cluster-id from /etc/kvnode.conf, set "
    "these, then `systemctl start kvnode`:\n"
    "    id = {0}\n    cluster = {3}\n{4}",
    cfg.id.value, shell_word(addresses), shell_word(cfg.data_dir), addresses,
    line_for_directory(cfg));
}

/// Returns a cluster id by which the members can tell whether their states are the same.
/// @pre `begin_anew` was called with this revision.
raft::cluster_id id_for_restored(replayed_store& from, version_t revision,
                                 uint64_t source) {
  // Each restore has another first revision.
  from.move_beginning(version_t{uint64_t{1} << 62});
  auto digest = from.digest(source);
  from.move_beginning(revision);
  return raft::in_machine::restored_cluster_id(digest, std::random_device{}());
}

/// @returns A line for the operator if the note could not be written.
std::string note_origin(const new_cluster_settings& cfg,
                        raft::cluster_id cluster,
                        const change_source::bounds& source) {
  try {
    leave_origin_note(cfg.data_dir,
                      fmt::format("begin {} with {} keys of revision {}",
                                  cfg.on_every_member && cfg.members.size() > 1
                                    ? "a cluster"
                                    : "cluster " + to_string(cluster),
                                  source.keys, source.newest.value),
                      cfg.now);
    return {};
  } catch (const std::runtime_error& x) {
    return fmt::format("The member cannot log who has made this cluster: {}\n",
                       on_one_line(x.what()));
  }
}

raft::offline::first_member first_member_of(const replayed_store& from,
                                            const new_cluster_settings& cfg) {
  raft::offline::first_member member{
    .data_dir = cfg.data_dir,
    .id = cfg.id,
    .members = cfg.members,
    .known = {cfg.known_term,
              std::max(cfg.known_index, from.state().history.bounds().newest)},
    .now = cfg.now,
    .sets_aside = cfg.sets_aside,
    // Revisions then have 14 digits until 2051, the most that Lua's JSON writes.
    .time_per_entry = std::chrono::microseconds{10}};
  // The source may be ahead of that: 0.2.0 has counted microseconds.
  constexpr uint64_t least_with_15_digits = 100'000'000'000'000;
  if (member.known.index.value >= least_with_15_digits)
    member.time_per_entry = std::chrono::microseconds{1};
  return member;
}

} // namespace

raft::offline::first_state
first_state_of(const std::shared_ptr<replayed_store>& from) {
  // A large store must not wait for absent members until it may exceed the memory. This much
  // fits into a member with 128 MiB.
  constexpr uint64_t most_for_older_release = 32 << 20;
  // Never version 2, in which leases have no owners and users cannot be enabled.
  return {.machine = {from, &from->store()},
          .version = from->state().size().data > most_for_older_release ? 4U
                                                                        : 3U};
}

std::string shell_word(const std::string& text) {
  auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0
           || std::string_view{"/.,:_-+@"}.find(c) != std::string_view::npos;
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain))
    return text;
  std::string result = "'";
  for (auto c : text)
    result += c == '\'' ? std::string{"'\\''"} : std::string{c};
  return result + "'";
}

std::string how_to_start(const new_cluster_settings& cfg,
                         raft::cluster_id cluster, raft::server_id id,
                         const std::string& data_dir) {
  // The position of an id that was left out needs an address, too. With `--join`,
  // it may be the member's own, so that it looks for no lost member.
  auto list = cfg.members;
  while (list.back().empty())
    list.pop_back();
  std::ranges::replace(list, std::string{}, cfg.members[id.value - 1]);
  auto addresses = fmt::format("{}", fmt::join(list, ","));
  return fmt::format(
    "    kvnode --id {0} --cluster {1} --join --cluster-id {2} --data-dir {3}\n"
    "  With systemd, set these in /etc/kvnode.conf, then `systemctl start "
    "kvnode`:\n"
    "    id = {0}\n    cluster = {4}\n    join = true\n    cluster-id = "
    "{2}\n{5}",
    id.value, shell_word(addresses), to_string(cluster), shell_word(data_dir),
    addresses, id == cfg.id ? line_for_directory(cfg) : "");
}

raft::result_of<version_t> first_revision(const replayed_store& from,
                                          const new_cluster_settings& cfg) {
  auto first = first_entry(first_member_of(from, cfg));
  if (!first)
    return first.error();
  return first->index;
}

std::string make_trial_directory() {
  auto folder = temporary_folder();
  auto result = folder + "/kvnode-dry-run-XXXXXX";
  if (mkdtemp(result.data()) == nullptr)
    throw std::runtime_error{"cannot create a directory in " + folder
                             + ". Set TMPDIR"};
  return result;
}

raft::result_of<new_cluster> create_cluster(replayed_store& from,
                                            const new_cluster_settings& cfg) {
  auto member = first_member_of(from, cfg);
  auto first = first_entry(member);
  if (!first)
    return first.error();
  auto source = from.changes().present();
  source.keys = from.state().live().size();
  from.begin_anew(first->index, cfg.keeps_revisions);
  // The pointer does not own the store.
  std::vector groups{first_state_of({std::shared_ptr<void>{}, &from})};
  groups.front().skipped = cfg.skipped;
  auto is_offer = static_cast<bool>(cfg.restored_from);
  raft::cluster_id id;
  if (is_offer) {
    id = id_for_restored(from, first->index,
                         cfg.restored_from.value + source.newest.value
                           + member.time_per_entry.count());
    mark_as_restored(member, id, cfg.on_every_member);
  }
  auto made = is_offer ? found_cluster_as(id, member, groups)
                       : found_cluster(member, groups);
  if (!made)
    return raft::failure{made.error().code,
                         fmt::format("cannot begin a cluster in {}: {}",
                                     on_one_line(cfg.data_dir),
                                     made.error().text)};
  if (!is_offer)
    forget_restore(cfg.data_dir);
  auto warning = note_origin(cfg, made->cluster, source);
  return new_cluster{made->cluster, first->index,
                     warning
                       + (cfg.on_every_member && cfg.members.size() > 1
                            ? instructions_for_one(cfg)
                            : instructions_for_all(cfg, made->cluster)),
                     made->set_aside};
}

} // namespace kvnode

#include "kvnode/offline/restored_start.hpp"

#include "kvnode/offline/new_cluster.hpp"
#include "kvnode/process/log_output.hpp"
#include "kvnode/process/origin_note.hpp"

#include <caf/raft/backup/new_file.hpp>
#include <caf/raft/offline/found_cluster.hpp>
#include <caf/raft/offline/stopped_member.hpp>
#include <caf/raft/offline/survivors.hpp>
#include <caf/raft/restored_state.hpp>

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <memory>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <utility>

namespace kvnode {

namespace {

// The stages of a restored directory. Each is durable before the member acts on it.

/// The data is where the restore has written it.
constexpr std::string_view waits = "waits";
/// It is in its own folder.
constexpr std::string_view offers = "offers";
/// The member has a cluster, and needs that folder no more.
constexpr std::string_view joins = "joins";
/// Only 0.3.0 writes this: the data is to be set aside, and the member joins another.
constexpr std::string_view yields = "yields";
/// Likewise: the member has begun its cluster with the data in place.
constexpr std::string_view began = "began";

/// 0.3.0 takes a directory whose data has moved to the state folder for an empty one. It
/// accepts any stage, but refuses a note that has this word where it expects a number.
constexpr std::string_view needs_this_release = "needs-kvnode-0.4.0";

struct restore_note {
  std::string stage;
  /// The id that the restore has printed.
  raft::cluster_id own;
  /// The cluster that the member has joined.
  raft::cluster_id joined{};
  bool needs_majority = false;
  /// Whether `needs_this_release` follows the stage.
  bool bars_older_release = false;
};

std::string note_in(const std::string& data_dir) {
  return fmt::format("{}/{}", data_dir, restore_note_name);
}

/// It moves with the log, so a member that has a cluster has none.
std::string mark_in(const std::string& data_dir) {
  return data_dir + "/log/needs-note";
}

std::string state_folder_in(const std::string& data_dir) {
  return data_dir + "/restored-state";
}

std::string aside_folder_in(const std::string& data_dir, int number) {
  return fmt::format("{}/before-recovery-{}", data_dir, number);
}

void save_note(const std::string& data_dir, const restore_note& x) {
  auto stage = x.bars_older_release
                 ? fmt::format("{} {}", x.stage, needs_this_release)
                 : x.stage;
  write_for_member(note_in(data_dir),
                   fmt::format("{} {:016x} {:016x} {}\n", stage, x.own.value,
                               x.joined.value,
                               x.needs_majority ? "majority" : "alone"));
}

std::optional<restore_note> load_note(const std::string& data_dir) {
  auto path = note_in(data_dir);
  auto has_state = member_has(state_folder_in(data_dir))
                   || member_has(mark_in(data_dir));
  if (!has_state && !member_has(path))
    return std::nullopt;
  restore_note x;
  std::ifstream file{path};
  if (!file && errno == EACCES)
    throw std::system_error{errno, std::generic_category(),
                            "cannot read " + path};
  std::string word;
  auto after_stage = (file >> x.stage).tellg();
  x.bars_older_release = file >> word && word == needs_this_release;
  if (!x.bars_older_release)
    file.seekg(after_stage);
  auto is_whole = !(file >> std::hex >> x.own.value >> x.joined.value).fail();
  // 0.3.0 has not written this.
  std::string begins = "alone";
  file >> begins;
  x.needs_majority = begins == "majority";
  // With a word that means nothing, the member would serve the restored data alone.
  if (!is_whole || (!x.needs_majority && begins != "alone")
      || (x.stage != waits && x.stage != offers && x.stage != joins
          && x.stage != yields && x.stage != began))
    throw std::runtime_error{
      fmt::format("cannot read {}. {}", path,
                  has_state || has_origin_note(data_dir)
                    ? "Move the data directory aside, and restore again"
                    : "If this member has served before, remove that file")};
  return x;
}

/// Can be repeated after a crash.
void move_to_state_folder(const std::string& data_dir) {
  namespace fs = std::filesystem;
  auto folder = state_folder_in(data_dir);
  if (!fs::exists(folder)) {
    auto is_whole = !fs::exists(data_dir + "/unfinished-cluster")
                    || fs::exists(data_dir + "/log");
    if (is_whole)
      std::ignore = raft::offline::set_aside(data_dir).value();
    // That is the newest of these folders, also if the process before has made it.
    std::string aside;
    for (int i = 1; fs::exists(aside_folder_in(data_dir, i)); ++i)
      aside = aside_folder_in(data_dir, i);
    if (!is_whole || aside.empty() || !fs::exists(aside + "/log"))
      throw std::runtime_error{"a restore into " + data_dir
                               + " has not finished. Repeat that"};
    fs::rename(aside, folder);
  }
  raft::in_backup::flush_name(folder);
}

/// Returns the note, once the data is where its stage needs it.
std::optional<restore_note> settle_note(const std::string& data_dir) {
  auto note = load_note(data_dir);
  // Both stages move the log away.
  if (note && (note->stage == waits || note->stage == yields))
    if (auto stored = raft::offline::membership_of(data_dir);
        stored && stored->cluster != note->own)
      throw std::runtime_error{fmt::format(
        "{} has files of a restore, but the log of another cluster. Move it "
        "aside, and restore again. To go on with that log instead, remove {}",
        data_dir, note_in(data_dir))};
  if (note && note->stage == waits) {
    note->bars_older_release = true;
    save_note(data_dir, *note);
    move_to_state_folder(data_dir);
    note->stage = offers;
    save_note(data_dir, *note);
  } else if (note && note->stage == yields) {
    std::ignore = raft::offline::set_aside(data_dir).value();
    note->stage = joins;
    save_note(data_dir, *note);
  } else if (note && note->stage == began) {
    if (auto stored = raft::offline::membership_of(data_dir);
        stored && stored->cluster == note->own)
      std::filesystem::remove(mark_in(data_dir));
  } else if (note && note->stage == offers) {
    if (auto stored = raft::offline::membership_of(data_dir);
        stored && stored->cluster
        && raft::state_of_cluster(stored->cluster)
             != raft::state_of_cluster(note->own))
      throw std::runtime_error{fmt::format(
        "{} has joined a cluster without its restored data. Move it aside, and "
        "restore again. To go on with that cluster instead, remove {} and {}",
        data_dir, note_in(data_dir), state_folder_in(data_dir))};
  }
  refuse_unsettled_restore(data_dir);
  return note;
}

void remove_state_folder(const std::string& data_dir) {
  std::error_code ignored;
  std::filesystem::remove_all(state_folder_in(data_dir), ignored);
}

/// If this fails, the next start does it again.
void note_joined(const std::string& data_dir, restore_note note,
                 raft::cluster_id cluster) {
  note.stage = joins;
  note.joined = cluster;
  note.bars_older_release = false;
  try {
    save_note(data_dir, note);
    remove_state_folder(data_dir);
  } catch (const std::exception& x) {
    tell(STDERR_FILENO, raft::log_level::warning, x.what());
  }
}

/// The list of the start counts, since it may correct that of the restore.
void warn_of_other_addresses(const raft::configuration& meant,
                             const std::vector<std::string>& given) {
  for (auto& x : meant.members)
    if (x.id.value <= given.size() && given[x.id.value - 1] != x.address)
      tell(STDERR_FILENO, raft::log_level::warning,
           fmt::format(
             "the restore had member {0} at {1}, but --cluster has {2}, "
             "which the new cluster may record. If that is wrong, correct "
             "--cluster. If `kvctl member list` shows it already, also "
             "change it with POST /members/{0}",
             x.id.value, x.address, given[x.id.value - 1]));
}

raft::in_machine::restored_state open_restored(const raft::node_settings& cfg,
                                               const restore_note& note) {
  const auto& data_dir = cfg.data_dir;
  std::shared_ptr source
    = raft::offline::stopped_member::open(state_folder_in(data_dir)).value();
  if (!source->damage.empty() || source->groups.empty())
    throw std::runtime_error{fmt::format(
      "the restored state is damaged: {}. Move {} aside, and restore again",
      source->damage.empty() ? "it has no keys" : source->damage.front(),
      data_dir)};
  // The members compare their states by the id in the note.
  if (source->cluster != note.own)
    throw std::runtime_error{
      fmt::format("{} has files of two different restores. Move it aside, and "
                  "restore again",
                  data_dir)};
  // With the default list, at the start or at the restore, each machine would be a
  // majority.
  const auto& meant = source->groups.front().members;
  if (auto count = meant ? meant->members.size() : 0;
      cfg.members.size() < count
      || (count == 1 && cfg.members.size() > 1 && !note.needs_majority))
    throw std::runtime_error{fmt::format(
      "{} was restored for a list of {}, but --cluster has {}. Start it with "
      "the "
      "list of the restore, or move it aside and restore again with this list",
      data_dir, count, cfg.members.size())};
  // A list of one may be the default.
  if (meant && meant->members.size() > 1)
    warn_of_other_addresses(*meant, cfg.members);
  auto load = [source, data_dir](raft::entry_id first)
    -> raft::result_of<std::vector<raft::offline::first_state>> {
    auto store = std::make_shared<replayed_store>(std::set<raft::entry_id>{},
                                                  data_dir);
    if (auto ok = store->load(*source); !ok)
      return ok.error();
    store->move_beginning(first.index);
    return std::vector{first_state_of(store)};
  };
  // The I/O thread waits for the disk only if no other thread can be started.
  auto on_joined = [data_dir, note](raft::cluster_id cluster) {
    try {
      std::thread{note_joined, data_dir, note, cluster}.detach();
    } catch (const std::system_error&) {
      note_joined(data_dir, note, cluster);
    }
  };
  return {.cluster = note.own,
          .first = source->groups.front().snapshot,
          .load = load,
          // Then the cluster gets the id that the restore has printed.
          .may_begin_alone = cfg.members.size() == 1,
          .on_joined = on_joined};
}

} // namespace

void mark_as_restored(raft::offline::first_member& member,
                      raft::cluster_id cluster, bool needs_majority) {
  // The note of a restore that has failed would keep the directory from counting as empty.
  member.sets_aside = true;
  member.on_locked = [=, data_dir = member.data_dir] {
    // A member, or another restore, may have used it while the source was being read.
    if (std::filesystem::exists(data_dir + "/log")
        || std::filesystem::exists(state_folder_in(data_dir)))
      throw std::runtime_error{"it is not empty"};
    // 0.3.0 knows nothing of the majority, and would begin alone.
    save_note(data_dir, {.stage = std::string{waits},
                         .own = cluster,
                         .needs_majority = needs_majority,
                         .bars_older_release = needs_majority});
  };
  member.on_written = [](const std::string& folder) {
    write_for_member(mark_in(folder), "");
  };
}

void refuse_unsettled_restore(const std::string& data_dir) {
  if (member_has(mark_in(data_dir)))
    throw std::runtime_error{
      fmt::format("{} has restored data, but no matching file `restored`. If "
                  "the restore has only just ended, start again. Otherwise "
                  "move the directory aside, and restore again",
                  data_dir)};
}

void forget_restore(const std::string& data_dir) {
  std::error_code ignored;
  std::filesystem::remove(note_in(data_dir), ignored);
  remove_state_folder(data_dir);
}

void mark_as_joining(const std::string& data_dir, raft::cluster_id cluster) {
  save_note(data_dir, {std::string{joins}, cluster, cluster});
}

std::optional<std::string> folder_of_restored(const std::string& data_dir) {
  auto note = settle_note(data_dir);
  if (!note || note->stage != offers)
    return std::nullopt;
  return state_folder_in(data_dir);
}

std::string folder_with_data(const std::string& data_dir) {
  if (!member_has(state_folder_in(data_dir)))
    return data_dir;
  auto own = raft::offline::membership_of(data_dir);
  if (!own || !own->initial)
    return state_folder_in(data_dir);
  // A crash may have come between the founding and the first snapshot.
  auto opened = raft::offline::stopped_member::open(data_dir);
  auto is_empty = opened
                  && std::ranges::none_of((*opened)->groups, [](auto& x) {
                       return static_cast<bool>(x.last.index);
                     });
  return is_empty ? state_folder_in(data_dir) : data_dir;
}

bool is_unused_restore(const std::string& directory) {
  std::string stage;
  std::ifstream{note_in(directory)} >> stage;
  // 0.3.0 writes no mark, and leaves ours in place when it serves.
  return stage == waits || (stage != began && member_has(mark_in(directory)));
}

void offer_restored_state(raft::node_settings& cfg) {
  auto note = settle_note(cfg.data_dir);
  if (!note)
    return;
  // The line that the restore has printed stays valid, whichever cluster comes of it.
  auto is_as_printed = !cfg.cluster || cfg.cluster == note->own;
  if (note->stage == joins) {
    // A recovery was interrupted between its changes to the log and to the note.
    if (auto stored = raft::offline::membership_of(cfg.data_dir);
        stored && stored->cluster && note->joined
        && stored->cluster != note->joined)
      return forget_restore(cfg.data_dir);
    remove_state_folder(cfg.data_dir);
    cfg.cluster = is_as_printed ? note->joined : cfg.cluster;
    cfg.join = true;
  }
  if (note->stage != offers)
    return;
  if (cfg.cluster
      && raft::state_of_cluster(cfg.cluster)
           != raft::state_of_cluster(note->own))
    throw std::runtime_error{fmt::format(
      "{} was restored for a new cluster, which cannot have the --cluster-id "
      "{}. Remove that option",
      cfg.data_dir, to_string(cfg.cluster))};
  auto state = open_restored(cfg, *note);
  if (cfg.members.size() > 1 && !note->needs_majority
      && (!cfg.bootstrap_by_majority || cfg.cluster)) {
    state.may_begin_alone = true;
    // Other restores must have time to connect, however little this member was told to wait.
    cfg.bootstrap_wait = std::max<raft::timespan>(
      cfg.bootstrap_wait, 2 * raft::usual_bootstrap_wait);
  }
  cfg.restored = std::make_shared<const raft::in_machine::restored_state>(
    std::move(state));
  if (is_as_printed) {
    cfg.cluster = {};
    cfg.join = false;
  }
}

} // namespace kvnode

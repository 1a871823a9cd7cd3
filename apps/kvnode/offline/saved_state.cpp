#include "kvnode/offline/saved_state.hpp"

#include "backup_file/backup_file.hpp"
#include "kvnode/archive/archive_check.hpp"
#include "kvnode/archive/archive_rules.hpp"

#include <boost/interprocess/file_mapping.hpp>
#include <boost/interprocess/mapped_region.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <fstream>
#include <stdexcept>
#include <utility>

namespace kvnode {

namespace {

[[noreturn]] void not_covered(const archived_cluster& from,
                              const std::string& reason) {
  throw std::runtime_error{
    fmt::format("{}. 'kvnode archive {}' shows what the archive covers", reason,
                from.path.string())};
}

backup_file::summary read_backup(const std::filesystem::path& path,
                                 replayed_store& to) {
  auto loader = to.store().loader();
  // Damage is the likelier cause of wrong content, and shows only at the end.
  std::exception_ptr refusal;
  auto result = backup_file::read(path.string(), [&](std::string_view x) {
    try {
      if (!refusal)
        loader->write(raft::as_bytes(x));
    } catch (const std::runtime_error&) {
      refusal = std::current_exception();
    }
  });
  if (refusal)
    std::rethrow_exception(refusal);
  loader->finish();
  return result;
}

std::optional<raft::cluster_id>
cluster_named(const std::filesystem::path& path) {
  auto name = path.filename().string();
  raft::cluster_id id;
  std::from_chars(name.data(), name.data() + name.size(), id.value, 16);
  return name == to_string(id) ? std::optional{id} : std::nullopt;
}

void add_if_archive(std::vector<archived_cluster>& to,
                    const std::filesystem::path& path) {
  // A link may have the name of the cluster, or lead to it.
  auto id = cluster_named(path.has_filename() ? path : path.parent_path());
  if (id && is_symlink(path) && !exists(path))
    throw std::runtime_error{path.string() + " is a link that leads nowhere"};
  if (!id)
    id = cluster_named(weakly_canonical(path));
  if (!id || !is_directory(path))
    return;
  // Skip a link to an archive that is already in the list.
  if (std::ranges::any_of(to,
                          [&](auto& x) { return equivalent(x.path, path); }))
    return;
  if (auto files = archive::list(path);
      !files.bases.empty() || !files.segments.empty() || !files.gaps.empty())
    to.push_back({*id, path, std::move(files)});
}

/// Finds where an archive passes a time. The leaders' times count most. The others come from the
/// clock of the archiving member, and an entry may be much older than its archiving.
struct time_search {
  raft::wall_time until;
  /// The last entry up to `until`, and its time.
  raft::index_t last{};
  raft::wall_time reached{};
  /// The command after `last`; not set if entries are missing in between.
  std::optional<archive::timed_entry> later{};
  bool has_gap = false;
  /// A leader has dated a command after `until`.
  bool has_passed = false;
  /// The last place that is dated up to `until`, although a clock has gone back.
  raft::index_t last_after_jump{};
  /// With right clocks, no further entry is dated before this by a leader, or by its archiving.
  raft::wall_time least_appended{};
  raft::wall_time least_archived{};

  /// For a base that no log leads to. Later entries may be archived before it is finished.
  void add(const archive::file& base) {
    has_gap = true;
    if (base.time > until || has_passed)
      return;
    if (base.time < least_archived)
      last_after_jump = base.index;
    else
      reach(base.index, base.time);
  }

  void add(const archive::timed_entry& x) {
    auto least = x.has_leaders_time ? least_appended : least_archived;
    if (x.time > until) {
      has_passed = has_passed || x.has_leaders_time;
      least_archived = std::max(least_archived, x.time);
      if (!later && !has_gap)
        later = x;
    } else if (!has_passed && x.time >= least) {
      reach(x.entry.index(), x.time);
      least_archived = x.time;
      if (x.has_leaders_time)
        least_appended = x.time;
    } else if (!has_passed || x.has_leaders_time) {
      last_after_jump = x.entry.index();
    }
  }

  void reach(raft::index_t index, raft::wall_time time) {
    last = index;
    reached = time;
    later.reset();
    has_gap = false;
    last_after_jump = {};
  }
};

/// Returns the last revision up to a time. Reads the whole log, since a clock may have jumped.
raft::index_t revision_at(const archived_cluster& from, raft::wall_time until,
                          std::vector<std::string>& findings) {
  time_search found{until};
  auto look_at = [&](const archive::timed_entry& x) {
    if (x.entry.kind() == raft::entry_kind::command)
      found.add(x);
    return true;
  };
  for (raft::index_t next; auto& base : from.files.bases)
    if (base.index >= next) {
      found.add(base);
      next = archive::read_log(from.files, from.id, base.index + 1, look_at);
    }
  auto& first = from.files.bases.front();
  if (found.last_after_jump)
    not_covered(
      from,
      fmt::format(
        "a clock has jumped, so the log does not tell when that time was. "
        "Choose a revision from --until {} to --until {}",
        std::max(found.last, first.index).value, found.last_after_jump.value));
  if (found.reached == raft::wall_time{})
    not_covered(from, "the archive begins at " + time_including(first.time));
  auto& later = found.later;
  if (!later)
    not_covered(from, fmt::format("the archive does not tell what happened "
                                  "between {} and that time. For the state "
                                  "before, use --until {}",
                                  exact_time(found.reached), found.last.value));
  findings.push_back(
    fmt::format("The first command that is left out is entry {}, {} at {}.",
                later->entry.index().value,
                later->has_leaders_time ? "appended" : "archived",
                exact_time(later->time)));
  return found.last;
}

/// Replays from the newest intact base that is not after `until`.
replayed_store replay(const archived_cluster& from, raft::index_t until,
                      std::vector<std::string>& findings,
                      const std::string& scratch) {
  auto& bases = from.files.bases;
  std::string damage;
  for (auto base = bases.rbegin(); base != bases.rend(); ++base) {
    if (base->index > until)
      continue;
    auto result = load_base(from, *base, scratch);
    if (!result) {
      damage += result.error().text + ". ";
      findings.push_back("Passed over " + result.error().text + ".");
      continue;
    }
    auto next = archive::read_log(from.files, from.id, base->index + 1,
                                  [&](auto& x) {
                                    if (x.entry.index() > until)
                                      return false;
                                    result->apply(x.entry).value();
                                    return true;
                                  });
    if (next <= until)
      not_covered(from, fmt::format("{}entry {} is missing or damaged. For the "
                                    "state before it, use --until {}",
                                    damage, next.value, next.value - 1));
    return std::move(*result);
  }
  not_covered(from, fmt::format("{}the archive has no base up to revision {}",
                                damage, until.value));
}

saved_state load_archive(archived_cluster from,
                         const std::optional<moment>& until,
                         const std::string& scratch) {
  from.files = archive::without_covered_segments(from.files, from.id);
  saved_state result;
  result.source = from.id;
  result.known_index = std::max(archive::last_index(from.files, from.id),
                                from.files.bases.back().index);
  auto last = result.known_index;
  if (auto* time = until ? std::get_if<raft::wall_time>(&*until) : nullptr)
    last = revision_at(from, *time, result.findings);
  else if (until)
    last = std::get<raft::index_t>(*until);
  else if (archive::has_entries_after_damage(from.files, from.id))
    not_covered(from, fmt::format("entry {} is damaged, and later ones follow. "
                                  "For the state before it, use --until {}",
                                  last.value + 1, last.value));
  if (last > result.known_index)
    not_covered(from, fmt::format("the archive ends with entry {}",
                                  result.known_index.value));
  result.store = replay(from, last, result.findings, scratch);
  auto& state = result.store.state();
  result.findings.insert(
    result.findings.begin(),
    fmt::format("Archive of cluster {}, up to entry {} of {}: revision {}, {} "
                "keys.",
                to_string(from.id), last.value, result.known_index.value,
                state.history.bounds().newest.value, state.live().size()));
  if (auto text = until ? "" : describe_unread_end(from); !text.empty())
    result.findings.push_back(text);
  return result;
}

saved_state load_backup(const std::filesystem::path& path,
                        const std::string& scratch) {
  saved_state result{replayed_store{{}, scratch}, {}, {}};
  auto about = read_backup(path, result.store);
  result.source = raft::cluster_id{about.cluster};
  result.known_index = raft::index_t{std::max(about.index, about.revision)};
  result.findings = {fmt::format(
    "Backup of cluster {}, taken at {}: revision {}, {} keys.",
    to_string(raft::cluster_id{about.cluster}),
    exact_time(raft::wall_time{std::chrono::microseconds{about.time}}),
    about.revision, about.keys)};
  return result;
}

/// Does not read from a pipe, which would lose its first bytes.
bool is_snapshot_of_etcd(const std::filesystem::path& path) {
  if (path == "-" || !is_regular_file(path))
    return false;
  std::string head(64, '\0');
  std::ifstream{path}.read(head.data(), std::ssize(head));
  return etcd::is_snapshot(head);
}

saved_state load_snapshot_of_etcd(const std::filesystem::path& path,
                                  bool needs_hash, const std::string& scratch) {
  using namespace boost::interprocess;
  mapped_region file{file_mapping{path.c_str(), read_only}, read_only};
  saved_state result{replayed_store{{}, scratch}, {}, {}};
  auto& state = result.store.state();
  auto& about = result.of_etcd.emplace(etcd::read_snapshot(
    {static_cast<const char*>(file.get_address()), file.get_size()}, needs_hash,
    state));
  result.source = about.cluster;
  result.known_index = about.revision;
  result.findings = {fmt::format(
    "Snapshot of etcd: revision {}, {} keys, {} leases. Its "
    "largest value has {} bytes. All of it counts as {} bytes "
    "for --max-data.",
    about.revision.value, state.live().size(), state.leases.all().size(),
    about.largest_value, state.size().data)};
  if (!needs_hash)
    result.findings.emplace_back("The database of a member that was not "
                                 "stopped cleanly may lack its last writes.");
  if (about.lost_leases > 0)
    result.findings.push_back(fmt::format(
      "{} keys name a lease that does not exist, and will not expire.",
      about.lost_leases));
  return result;
}

} // namespace

std::vector<archived_cluster> find_archives(const std::filesystem::path& path) {
  std::vector<archived_cluster> result;
  if (!is_directory(path))
    return result;
  add_if_archive(result, path);
  for (auto& x : std::filesystem::directory_iterator{path})
    add_if_archive(result, x.path());
  std::ranges::sort(result, {}, [](const archived_cluster& x) {
    return x.files.bases.empty() ? raft::wall_time::max()
                                 : x.files.bases[0].time;
  });
  return result;
}

raft::result_of<replayed_store> load_base(const archived_cluster& from,
                                          const archive::file& base,
                                          const std::string& scratch) {
  try {
    replayed_store result{{}, scratch};
    archive::check_base(read_backup(base.path, result), base, from.id);
    return result;
  } catch (const cannot_store_values&) {
    throw;
  } catch (const std::runtime_error& ex) {
    return raft::failure{raft::errc::storage_failed,
                         fmt::format("the base at entry {}: {}",
                                     base.index.value, ex.what())};
  }
}

bool has_expired(const archived_cluster& x) {
  return archive::has_expired(x.files, archive::list(x.path));
}

std::string describe_unread_end(const archived_cluster& of) {
  auto end = archive::unreplaced_end(of.files, of.id);
  if (!end)
    return {};
  return fmt::format("The last {} bytes of {} are unfinished or damaged.",
                     end->bytes, end->path.string());
}

saved_state load_saved_state(const std::filesystem::path& path,
                             const std::optional<moment>& until,
                             bool needs_hash, const std::string& scratch) {
  if (!is_directory(path)) {
    if (until)
      throw std::runtime_error{fmt::format(
        "--until needs the directory of an archive, which {} is not",
        path.string())};
    try {
      return is_snapshot_of_etcd(path)
               ? load_snapshot_of_etcd(path, needs_hash, scratch)
               : load_backup(path, scratch);
    } catch (const std::runtime_error& ex) {
      throw std::runtime_error{path.string() + ": " + ex.what()};
    }
  }
  auto found = find_archives(path);
  if (found.empty() || found.front().files.bases.empty())
    throw std::runtime_error{fmt::format(
      "{} is neither a backup nor an archive with a base. For the data "
      "directory of a member, see 'kvnode recover --help'",
      path.string())};
  if (found.size() == 1)
    return load_archive(found.front(), until, scratch);
  std::string choice;
  for (auto& x : found)
    choice += fmt::format("{} {} ({})", choice.empty() ? ":" : ",",
                          x.path.string(),
                          x.files.bases.empty()
                            ? "without a base"
                            : "from " + time_including(x.files.bases[0].time));
  throw std::runtime_error{
    "the archive has several clusters. Name the directory of one" + choice};
}

} // namespace kvnode

#include "caf/raft/offline/stopped_member.hpp"

#include "caf/raft/core/ledger/ledger.hpp"
#include "caf/raft/offline/stored_codec.hpp"
#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/examination.hpp"
#include "caf/raft/storage/member_note.hpp"
#include "caf/raft/storage/snapshot_file.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <algorithm>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>

namespace caf::raft::offline {

namespace {

/// A repair that has run out of space leaves all data in one of its folders.
std::string advice_on_folders(const std::string& directory) {
  std::error_code ignored;
  std::string result;
  for (auto& x : std::filesystem::directory_iterator{directory, ignored})
    if (x.path().filename().string().starts_with(storage::before_repair.prefix))
      result += (result.empty() ? ". Name its former data instead: " : " ")
                + x.path().string();
  return result;
}

class examined_member : public stopped_member {
public:
  explicit examined_member(const std::string& directory) : path_(directory) {
    namespace fs = std::filesystem;
    if (storage::is_half_installed(path_))
      throw storage::unusable(
        "a restore or a recovery into it has not finished. Repeat that");
    if (!storage::has_member_data(path_))
      throw storage::unusable("it is no data directory of a member"
                              + advice_on_folders(path_));
    // A copy may lack this file, and may be on a medium that is read-only.
    auto is_free = true;
    if (fs::exists(path_ + "/LOCK")) {
      lock_ = storage::file::open(path_ + "/LOCK", O_RDONLY);
      is_free = flock(lock_.descriptor(), LOCK_SH | LOCK_NB) == 0;
      if (auto code = errno; !is_free && code != EWOULDBLOCK)
        throw storage::storage_error::from_errno(code, "cannot lock it");
    }
    if (!is_free || storage::is_open_elsewhere(path_))
      throw storage::unusable("it is in use: stop its member first");
    found_ = storage::examine(path_, stored_codec);
    path = path_;
    id = found_.owner.id;
    incarnation = found_.owner.incarnation;
    cluster = found_.owner.cluster;
    damage = found_.damage;
    remarks = found_.remarks;
    // Without a log, the data is as old as its snapshots.
    for (auto* name : {"/log/data.mdb",
                       fs::exists(path_ + "/log") ? "/journal" : "/snapshots"})
      if (fs::exists(path_ + name))
        last_write = std::max<wall_time>(
          last_write,
          std::chrono::file_clock::to_sys(fs::last_write_time(path_ + name)));
    // The application may have deleted a part of their state.
    for (auto group : storage::half_dropped_groups(path_))
      if (found_.groups.erase(group) > 0)
        remarks.push_back("group " + to_string(group)
                          + " is left out, since its deletion has begun");
    for (auto& x : found_.groups) {
      groups.push_back(x.second.summary);
      if (x.second.has_intact_snapshot)
        read_ledger(x.second, groups.back());
      else
        groups.back().lacks_snapshot = x.second.summary.snapshot.index
                                       || x.second.summary.base.index;
    }
  }

  result_of<done>
  read_log(group_id group, index_t first,
           const std::function<bool(const entry&)>& each) override {
    return storage::guarded([&]() -> result_of<done> {
      auto& found = found_.groups[group];
      if (first <= found.summary.base.index)
        return failure{errc::compacted,
                       "the log begins after entry "
                         + to_string(found.summary.base.index)};
      storage::read_examined(path_, found, first, stored_codec, each);
      return done{};
    });
  }

  result_of<done>
  read_snapshot(group_id group,
                const std::function<void(bytes_view)>& each) override {
    return storage::guarded([&]() -> result_of<done> {
      auto& found = found_.groups[group];
      if (!found.summary.snapshot.index)
        return done{};
      if (!found.has_intact_snapshot)
        throw storage::damage(found.snapshot_path + " is damaged");
      storage::snapshot_file from{found.snapshot_path, stored_codec};
      read_range(from, from.head().ledger_size, from.head().size, each);
      return done{};
    });
  }

private:
  static void read_range(const storage::snapshot_file& from, uint64_t begin,
                         uint64_t end,
                         const std::function<void(bytes_view)>& each) {
    while (begin < end) {
      auto chunk = *from.read(begin / snapshot_chunk_bytes);
      auto rest = bytes_view{chunk}.subspan(begin % snapshot_chunk_bytes);
      each(rest.first(std::min<uint64_t>(rest.size(), end - begin)));
      begin += rest.size();
    }
  }

  void read_ledger(const storage::examined_group& group, stored_group& to) {
    storage::snapshot_file from{group.snapshot_path, stored_codec};
    read_range(from, 0, from.head().ledger_size, [&](bytes_view x) {
      to.ledger.insert(to.ledger.end(), x.begin(), x.end());
    });
    auto ledger = core::load_ledger(to.ledger);
    if (!ledger)
      throw storage::unusable(group.snapshot_path + " has a newer format");
    to.version = ledger->version;
    to.time = from.head().time;
    if (from.head().is_checkpoint)
      with_checkpoint.insert(to.group);
  }

  std::string path_;
  storage::file lock_;
  storage::examination found_;
};

} // namespace

result_of<std::unique_ptr<stopped_member>>
stopped_member::open(const std::string& directory) {
  auto result = storage::guarded([&]() -> std::unique_ptr<stopped_member> {
    return std::make_unique<examined_member>(directory);
  });
  if (!result)
    return failure{errc::rejected,
                   "cannot read " + directory + ": " + result.error().text};
  auto has_snapshot = [](auto& x) {
    return x.snapshot.index && !x.lacks_snapshot;
  };
  if (!(*result)->id && std::ranges::none_of((*result)->groups, has_snapshot))
    return failure{errc::storage_failed, "cannot tell whose directory this is: "
                                           + (*result)->damage.at(0)};
  return result;
}

std::optional<stored_membership> membership_of(const std::string& directory) {
  auto owner = storage::read_owner(directory, stored_codec);
  // The answer must be that of the repair, which has further ways to find the owner.
  std::ignore = storage::guarded([&] {
    if (!owner.id && storage::has_member_data(directory))
      owner = storage::examine(directory, stored_codec).owner;
  });
  if (!owner.id)
    return std::nullopt;
  auto newest = owner.initial;
  if (auto note = storage::read_member_note(directory, stored_codec);
      note && note->owner.incarnation == owner.incarnation
      && !note->groups.empty())
    newest = note->groups.begin()->second.value;
  return stored_membership{owner.id, owner.cluster, owner.initial, newest};
}

result_of<std::string> find_damage(const std::string& directory,
                                   const std::function<bool(size_t)>& go_on) {
  return storage::guarded(
    [&] { return storage::scrub(directory, stored_codec, go_on); });
}

result_of<done> distrust(const std::string& directory,
                         const std::string& reason) {
  return storage::guarded([&] { storage::write_distrust(directory, reason); });
}

} // namespace caf::raft::offline

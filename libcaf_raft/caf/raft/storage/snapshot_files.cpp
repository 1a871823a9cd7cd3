#include "caf/raft/storage/snapshot_files.hpp"

#include "caf/raft/storage/directory.hpp"
#include "caf/raft/storage/snapshot_file.hpp"
#include "caf/raft/storage/storage_error.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace caf::raft::storage {

namespace fs = std::filesystem;

namespace {

// -- names --------------------------------------------------------------------

enum class snapshot_state { complete, received, taken };

/// The parts of a file name.
struct snapshot_name {
  group_id group;
  snapshot_state state = snapshot_state::complete;
  /// Unset if the snapshot is being taken.
  entry_id last{};
  /// Only if the snapshot is being received, as is `boot`.
  uint64_t checksum = 0;
  uint64_t boot = 0;
};

std::string file_name(const snapshot_name& x) {
  if (x.state == snapshot_state::taken)
    return fmt::format("{}.new", x.group.value);
  auto stem = fmt::format("{}-{}-{}", x.group.value, x.last.term.value,
                          x.last.index.value);
  if (x.state == snapshot_state::received)
    return fmt::format("{}-{}-{}.part", stem, x.checksum, x.boot);
  return stem + ".snapshot";
}

/// @returns `nullopt` if `text` is not the name of a snapshot.
std::optional<snapshot_name> parse_file_name(std::string_view text) {
  snapshot_name x;
  if (text.ends_with(".part"))
    x.state = snapshot_state::received;
  else if (text.ends_with(".new"))
    x.state = snapshot_state::taken;
  auto* at = text.data();
  auto* end = at + text.size();
  for (auto* number : {&x.group.value, &x.last.term.value, &x.last.index.value,
                       &x.checksum, &x.boot}) {
    at = std::from_chars(at, end, *number).ptr;
    if (at != end && *at == '-')
      ++at;
  }
  // Rejects other names, and other spellings such as leading zeros.
  return file_name(x) == text ? std::optional{x} : std::nullopt;
}

/// The id of the current boot; zero if the kernel does not tell.
uint64_t this_boot() {
  // A random UUID: hexadecimal digits and dashes. Half of it is enough.
  std::string text;
  std::ifstream{"/proc/sys/kernel/random/boot_id"} >> text;
  std::erase(text, '-');
  uint64_t result = 0;
  auto digits = std::string_view{text}.substr(0, 16);
  std::from_chars(digits.data(), digits.data() + digits.size(), result, 16);
  return result;
}

/// Returns whether the snapshot of entry `x` is older than that of entry `y`.
bool is_older(const entry_id& x, const entry_id& y) {
  return std::pair{x.index, x.term} < std::pair{y.index, y.term};
}

std::vector<snapshot_name> names_in(const std::string& path) {
  std::vector<snapshot_name> result;
  for (auto& x : fs::directory_iterator{path})
    if (auto name = parse_file_name(x.path().filename().string()))
      result.push_back(*name);
  return result;
}

// -- the store ----------------------------------------------------------------

class snapshot_files : public snapshot_store {
public:
  /// Finds the newest snapshots and removes files that are not needed.
  snapshot_files(const std::string& data_directory,
                 const configuration_codec& codec, size_t limit,
                 snapshot_owner owner)
    : path_(data_directory + "/snapshots"),
      codec_(codec),
      limit_(limit),
      owner_(std::move(owner)) {
    if (auto log = data_directory + "/log/data.mdb"; fs::exists(log))
      log_ = file::open(log, O_PATH);
    create_folder();
    // An earlier process may have died after it renamed a file and before that
    // was durable.
    sync_directory(path_);
    auto names = names_in(path_);
    std::sort(names.begin(), names.end(), [](const auto& x, const auto& y) {
      return x.last == y.last ? x.state < y.state : is_older(y.last, x.last);
    });
    for (auto& x : names) {
      auto& known = groups_[x.group];
      if (x.state == snapshot_state::complete)
        load(x);
      // A complete snapshot that is newer has come before this one.
      else if (can_resume(x) && !known.newest && known.part.empty())
        known.part = path_of(x);
      else
        removals_.remove(path_of(x));
    }
  }

  ~snapshot_files() override {
    for (auto& [group, unused] : groups_)
      snapshot_files::abandon(group);
  }

  result_of<snapshot_reader_ptr> newest(group_id group) override {
    auto& known = groups_[group];
    if (known.damage)
      return *known.damage;
    return snapshot_reader_ptr{known.newest};
  }

  result_of<done> take(group_id group, const snapshot_head& head) override {
    return guarded([&] {
      begin({group, snapshot_state::taken}, head, limit_);
    });
  }

  result_of<uint64_t> receive(group_id group,
                              const snapshot_head& head) override {
    return guarded([&]() -> result_of<uint64_t> {
      if (head.size > limit_)
        return failure{
          errc::too_large,
          fmt::format("the snapshot has {} bytes, but the limit is {}",
                      head.size, limit_)};
      auto& known = groups_[group];
      if (!known.announced || !known.announced->is_same(head)) {
        begin({group, snapshot_state::received, head.last, head.checksum,
               boot_},
              head, head.size);
        known.announced = head;
      }
      return known.unfinished->stored().chunks();
    });
  }

  result_of<done> write(group_id group, bytes_view chunk) override {
    return go_on(group, [&](snapshots& known) -> result_of<done> {
      auto& stored = known.unfinished->stored();
      auto wanted = known.announced
                      ? known.announced->size_of_chunk(stored.chunks())
                      : std::min(chunk.size(), snapshot_chunk_bytes);
      if (chunk.empty() || chunk.size() != wanted
          || stored.size % snapshot_chunk_bytes != 0)
        return failure{errc::invalid_argument, "the chunk has the wrong size"};
      known.unfinished->add(chunk);
      return done{};
    });
  }

  result_of<snapshot_head> finish(group_id group) override {
    return go_on(group, [&](snapshots& known) -> result_of<snapshot_head> {
      auto head = known.unfinished->stored();
      if (known.announced && !known.announced->is_same(head)) {
        give_up(group);
        return failure{errc::invalid_argument,
                       "the snapshot does not match its head"};
      }
      auto path = known.unfinished->complete();
      remove_unfinished(group, path);
      publish(path, {group, snapshot_state::complete, head.last});
      return head;
    });
  }

  void abandon(group_id group) override {
    if (auto& known = groups_[group]; known.unfinished && !known.announced)
      give_up(group);
  }

  result_of<done> drop(group_id group) override {
    return guarded([&] {
      remove_unfinished(group, {});
      auto& known = groups_[group];
      if (known.newest || known.damage) {
        auto held = known.newest ? removals::hold(known.newest->path())
                                 : file{};
        for (auto& x : names_in(path_))
          if (x.group == group)
            fs::remove(path_of(x));
        sync_directory(path_);
        removals_.take_over(std::move(held), known.newest);
      }
      // Only now, so that the call can be repeated after a failure.
      groups_.erase(group);
      return keep_types(fs::path{path_}.parent_path(), group, {}, false);
    });
  }

  std::map<group_id, result_of<done>> restore_removed_files() override {
    std::map<group_id, result_of<done>> result;
    std::error_code code;
    auto changed = fs::last_write_time(path_, code);
    if ((!code && changed == complete_at_) || !is_beside_its_log())
      return result;
    for (auto& [group, known] : groups_)
      if (auto x = known.newest; x && is_missing(x->path()))
        result.emplace(group, guarded([&] { restore(*x); }));
    // Two changes within a moment may give the folder the same time.
    if (!code && result.empty()
        && fs::file_time_type::clock::now() - changed > std::chrono::seconds(2))
      complete_at_ = changed;
    return result;
  }

  bool free_some() override {
    return removals_.free_some();
  }

private:
  /// The snapshots of one group.
  struct snapshots {
    /// Null if there is none or if it is damaged.
    std::shared_ptr<snapshot_file> newest;
    std::optional<failure> damage;
    std::optional<unfinished_snapshot> unfinished;
    /// The head of `unfinished` if that is being received.
    std::optional<snapshot_head> announced;
    /// The path of an unfinished file, which may be of an earlier process.
    std::string part;
  };

  std::string path_of(const snapshot_name& name) const {
    return path_ + "/" + file_name(name);
  }

  const identity& owner() {
    if (!owner_.stored.cluster && owner_.joined)
      owner_.stored.cluster = owner_.joined();
    return owner_.stored;
  }

  /// If not, the directory at our path is being removed, or is somebody else's.
  bool is_beside_its_log() const {
    return !log_ || !log_->has_lost_its_name();
  }

  /// Makes sure that new files go where the next start looks for them.
  void create_folder() const {
    if (!is_beside_its_log())
      throw unusable("the log was removed or replaced");
    std::error_code code;
    auto is_new = fs::create_directory(path_, code);
    check_code(code, "cannot create " + path_);
    if (is_new)
      sync_directory(fs::path{path_}.parent_path());
  }

  /// The open file still has the content.
  void restore(const snapshot_file& x) {
    create_folder();
    // No start resumes a file with this name.
    auto copy = path_of({x.group(), snapshot_state::received, x.head().last});
    try {
      x.copy_to(copy);
      if (!snapshot_file{copy, codec_}.head().is_same(x.head()))
        throw damage("another snapshot was written over it");
    } catch (const std::exception&) {
      removals_.remove(copy);
      throw;
    }
    publish(copy, {x.group(), snapshot_state::complete, x.head().last});
  }

  bool can_resume(const snapshot_name& name) const {
    return name.state == snapshot_state::received && boot_ != 0
           && name.boot == boot_;
  }

  /// Loads a complete snapshot, or removes it if a newer one is loaded.
  void load(const snapshot_name& name) {
    auto& known = groups_[name.group];
    auto path = path_of(name);
    if (known.newest)
      return removals_.remove(path);
    // If the newest snapshot is damaged, older ones are left alone.
    if (known.damage)
      return;
    try {
      auto found = std::make_shared<snapshot_file>(path, codec_);
      if (found->group() != name.group || found->head().last != name.last)
        throw damage("its content does not match its name");
      known.newest = std::move(found);
    } catch (const storage_error& x) {
      auto is_of_process = x.code() == EMFILE || x.code() == ENFILE
                           || x.code() == ENOMEM || x.code() == EACCES;
      known.damage = is_of_process ? x.why() : bad_snapshot(path, x.why().text);
    }
    if (known.newest)
      refuse_foreign(path, known.newest->record(), owner());
  }

  /// Makes this snapshot the unfinished one of its group.
  void begin(const snapshot_name& name, const snapshot_head& head,
             uint64_t limit) {
    auto& known = groups_[name.group];
    if (known.newest && is_older(head.last, known.newest->head().last))
      throw storage_error{
        {errc::invalid_argument, "there is a newer snapshot, of entry "
                                   + to_string(known.newest->head().last)}};
    create_folder();
    auto path = path_of(name);
    remove_unfinished(name.group, can_resume(name) ? path : std::string{});
    known.part = path;
    snapshot_record record{name.group, head, false, owner().cluster};
    try {
      known.unfinished.emplace(path, record, limit, codec_);
    } catch (const storage_error&) {
      // No part of the file can be used.
      removals_.remove(path);
      known.unfinished.emplace(path, record, limit, codec_);
    }
  }

  /// Calls `f` for a group that has an unfinished snapshot. After
  /// `storage_failed`, the content of its file is unknown, and it is removed.
  template <class F>
  std::invoke_result_t<F, snapshots&> go_on(group_id group, F f) {
    auto& known = groups_[group];
    if (!known.unfinished)
      return failure{errc::invalid_argument, "the snapshot was discarded"};
    auto result = guarded([&] { return f(known); });
    if (!result && result.error().code == errc::storage_failed)
      give_up(group);
    return result;
  }

  /// Closes the unfinished snapshot of a group, and removes it unless it is the file
  /// `kept`.
  void remove_unfinished(group_id group, const std::string& kept) {
    auto& known = groups_[group];
    known.unfinished.reset();
    known.announced.reset();
    if (!known.part.empty() && known.part != kept)
      removals_.remove(known.part);
  }

  void give_up(group_id group) {
    try {
      remove_unfinished(group, {});
    } catch (const std::exception&) {
      // The file is removed when the next snapshot begins.
    }
  }

  /// Gives a durable file its final name and removes the snapshot that it
  /// replaces.
  void publish(const std::string& path, const snapshot_name& name) {
    std::error_code code;
    auto& known = groups_[name.group];
    auto to = path_of(name);
    auto replaced = known.newest ? removals::hold(known.newest->path())
                                 : file{};
    give_name(path, to);
    // Until then a power failure may leave only the old snapshot.
    sync_directory(path_);
    auto old = std::exchange(known.newest,
                             std::make_shared<snapshot_file>(to, codec_));
    known.damage.reset();
    if (old && old->path() != to)
      fs::remove(old->path(), code);
    // Readers of the old file can continue. If it cannot be removed, the next
    // start removes it.
    if (old && !code)
      removals_.take_over(std::move(replaced), old);
  }

  std::string path_;
  configuration_codec codec_;
  size_t limit_;
  snapshot_owner owner_;
  uint64_t boot_ = this_boot();
  /// `nullopt` in a directory that has no log yet.
  std::optional<file> log_;
  /// The time of the folder when it was last seen to have all its files.
  fs::file_time_type complete_at_ = fs::file_time_type::min();
  removals removals_;
  std::map<group_id, snapshots> groups_;
};

} // namespace

std::map<group_id, listed_snapshot>
list_snapshots(const std::string& data_directory) {
  std::map<group_id, listed_snapshot> result;
  if (auto path = data_directory + "/snapshots"; fs::exists(path))
    for (auto& x : names_in(path))
      if (x.state == snapshot_state::complete
          && !is_older(x.last, result[x.group].last))
        result[x.group] = {x.last, path + "/" + file_name(x)};
  return result;
}

result_of<std::unique_ptr<snapshot_store>>
open_snapshot_files(const std::string& data_directory,
                    const configuration_codec& codec, size_t limit,
                    snapshot_owner owner) {
  return guarded([&]() -> std::unique_ptr<snapshot_store> {
    // An absolute path, since the working directory of the process may change.
    auto above = fs::canonical(data_directory).string();
    auto result = std::make_unique<snapshot_files>(above, codec, limit,
                                                   std::move(owner));
    // An earlier process may have died just after it had created the folder.
    sync_directory(above);
    return result;
  });
}

} // namespace caf::raft::storage

#pragma once

#include "caf/raft/data/log_write.hpp"
#include "caf/raft/data/member_identity.hpp"
#include "caf/raft/error.hpp"
#include "caf/raft/testing/sim_snapshots.hpp"
#include "caf/raft/testing/sim_system.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace caf::raft::storage {

class log_store;

struct identity;

} // namespace caf::raft::storage

namespace caf::raft::testing {

class disk_files;

class sim_disk;

/// Receives what is written to a simulated disk.
class disk_observer {
public:
  virtual ~disk_observer();

  /// A write is about to be stored.
  virtual void on_store(const sim_disk& disk, const log_write& write) = 0;

  /// The disk was opened, possibly after a crash that lost writes.
  virtual void on_opened(const sim_disk& disk) = 0;

  /// The directory was used wrongly, or its real files do not contain what was
  /// stored.
  /// @param text A sentence about it.
  virtual void on_difference(const sim_disk& disk, const std::string& text);
};

/// The data directory of a member. It gives the guarantees of LMDB and no
/// others: commits are atomic, and are durable only after the next commit or a
/// sync. Outlives the stores that are opened on it.
///
/// This is a model in memory. The invariants read it after every message, and
/// the real store is compared with it (`use_files`).
class sim_disk {
public:
  /// The stored state of one group. The first entry follows `base`.
  struct group_log {
    hard_state state;
    entry_id base;
    configuration_ptr base_configuration;
    index_t base_configuration_index;
    entries log;

    index_t last_index() const {
      return base.index + log.size();
    }

    /// Null if there is no such entry.
    const entry* find(index_t index) const;
  };

  sim_disk(server_id id, incarnation_t incarnation);

  ~sim_disk();

  sim_disk(const sim_disk&) = delete;

  sim_disk& operator=(const sim_disk&) = delete;

  void observe(disk_observer* observer) {
    observer_ = observer;
  }

  // -- lifecycle --------------------------------------------------------------

  /// Opens the directory and makes its content durable. Stores that were opened
  /// before fail from then on.
  std::shared_ptr<storage::log_store> open();

  /// The process ends, but the machine stays up. Nothing is lost.
  void kill();

  /// The machine loses power. If the newest commit is not durable, chance
  /// decides whether it survives.
  void lose_power(random_source& rng);

  /// Replaces the directory by an empty one.
  void wipe(incarnation_t incarnation);

  // -- faults -----------------------------------------------------------------

  /// The next commit or sync fails.
  void fail_next() {
    failing_ = true;
  }

  /// Leaves space for this many bytes of records until `clear_space`.
  /// `reclaim_space` frees none meanwhile.
  void fill(size_t bytes);

  /// Ends `fill`.
  void clear_space();

  /// The log keeps space ready for this many bytes of records; at first 64 MiB.
  void set_reserve(size_t bytes);

  /// The reserve cannot be raised any more, as if the log had reached `max_log_bytes`.
  void limit_reserve() {
    is_limited_ = true;
  }

  bool is_full() const {
    return full_;
  }

  /// Cancels `fail_next` if the failure has not happened yet.
  void mend() {
    failing_ = false;
  }

  /// Makes every later commit durable when it returns, as with a journal.
  void write_through() {
    write_through_ = true;
  }

  /// From the next `open` on, also keeps the log in real files with the store
  /// of production. Members then get the answers of that store.
  /// @param journal_bytes The size of its journal; zero: no journal. May differ
  ///                      at each start. `write_through` follows it.
  void use_files(size_t journal_bytes) {
    journal_of_files_ = journal_bytes;
  }

  /// Pretends from now on that everything is durable, as drives that ignore
  /// flushes do. Plants a bug that the invariants must find.
  void lie() {
    lying_ = true;
  }

  /// Makes an entry fail its checksum.
  void damage(group_id group, index_t index);

  /// Returns whether an entry from `first` to `last` fails its checksum.
  bool has_damage(group_id group, index_t first, index_t last) const;

  // -- content ----------------------------------------------------------------

  server_id id() const {
    return id_;
  }

  incarnation_t incarnation() const {
    return incarnation_;
  }

  /// The identity of its member of a group.
  member_identity identity_in(group_id group) const {
    auto i = joined_.find(group);
    return identity_in_group({id_, incarnation_},
                             i == joined_.end() ? index_t{} : i->second);
  }

  void set_joined(group_id group, index_t joined) {
    joined_[group] = joined;
  }

  /// Unset until the member belongs to a cluster.
  cluster_id cluster() const {
    return cluster_;
  }

  /// The initial configuration; null until the member belongs to a cluster.
  const configuration_ptr& initial() const {
    return initial_;
  }

  /// The same for one group, which may begin with members of its own.
  const configuration_ptr& initial(group_id group) const {
    auto i = own_initials_.find(group);
    return i == own_initials_.end() ? initial_ : i->second;
  }

  /// Lets a group begin with these members. An application knows them at each
  /// start, so `wipe` keeps them.
  void set_initial(group_id group, configuration_ptr members) {
    own_initials_[group] = std::move(members);
  }

  /// Stores the initial configuration, as the bootstrap of a cluster does.
  void form(cluster_id cluster, configuration_ptr initial);

  /// Sets the stored state of a group. Everything is durable afterwards.
  void put(group_id group, hard_state state, entries log);

  /// Where the real files are; empty if there are none.
  std::string directory() const;

  /// Null if nothing was ever written for the group.
  const group_log* find(group_id group) const;

  const std::map<group_id, group_log>& groups() const {
    return groups_;
  }

  /// What is certain to survive a loss of power.
  hard_state durable_state(group_id group) const;

  index_t durable_index(group_id group) const;

  /// The snapshots in the same directory. They are lost together with it.
  sim_snapshot_disk& snapshots() {
    return snapshots_;
  }

  const sim_snapshot_disk& snapshots() const {
    return snapshots_;
  }

  /// The number of commits and syncs, including earlier starts.
  uint64_t operations() const {
    return operations_;
  }

  /// The size of all commits, including earlier starts.
  uint64_t bytes_written() const {
    return bytes_written_;
  }

  /// Returns whether a member has ever given up the way back to the release before.
  bool has_newest_format() const {
    return has_newest_format_;
  }

private:
  class store;

  /// Shared by the stores of one `open`. `disk` is null after that process has
  /// ended.
  struct mount {
    sim_disk* disk = nullptr;
  };

  /// The newest commit, while it is not durable.
  struct unsafe_commit {
    std::vector<log_write> writes;
    /// For each group in it, the last index up to which the log is the same with
    /// and without the commit.
    std::map<group_id, index_t> kept;
  };

  void make_durable();
  void open_files(const storage::identity& owner);
  void differs(const std::string& text);
  void complain(const std::string& text);

  server_id id_;
  incarnation_t incarnation_;
  cluster_id cluster_;
  configuration_ptr initial_;
  bytes founding_;
  std::map<group_id, configuration_ptr> own_initials_;
  std::map<group_id, index_t> joined_;
  std::map<group_id, group_log> groups_;
  /// The same without the unsafe commit.
  std::map<group_id, group_log> durable_;
  std::optional<unsafe_commit> unsafe_;
  uint64_t operations_ = 0;
  uint64_t bytes_written_ = 0;
  size_t free_space_;
  size_t reserve_;
  bool is_limited_ = false;
  bool full_ = false;
  bool failing_ = false;
  bool write_through_ = false;
  bool lying_ = false;
  bool has_newest_format_ = false;
  std::set<std::pair<group_id, index_t>> damaged_;
  sim_snapshot_disk snapshots_;
  std::optional<size_t> journal_of_files_;
  /// Null if there are no real files.
  std::unique_ptr<disk_files> files_;
  std::shared_ptr<mount> mount_;
  disk_observer* observer_ = nullptr;
};

/// The newest configuration of the group on this disk; null before the
/// bootstrap.
placed_configuration newest_members(const sim_disk& disk, group_id group);

} // namespace caf::raft::testing

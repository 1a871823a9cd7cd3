#pragma once

#include "caf/raft/bytes.hpp"
#include "caf/raft/data/snapshot.hpp"
#include "caf/raft/testing/sim_system.hpp"
#include "caf/raft/types.hpp"

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace caf::raft::storage {

class snapshot_store;

} // namespace caf::raft::storage

namespace caf::raft::testing {

/// The snapshots in the data directory of a member. It gives the guarantees of
/// `snapshot_store` and no others: a finished snapshot is durable, one being
/// taken is lost when the process ends, and of one being received a loss of
/// power leaves a few chunks at most. Outlives the stores that are opened on
/// it.
class sim_snapshot_disk {
public:
  sim_snapshot_disk() = default;

  ~sim_snapshot_disk();

  sim_snapshot_disk(const sim_snapshot_disk&) = delete;

  sim_snapshot_disk& operator=(const sim_snapshot_disk&) = delete;

  // -- lifecycle --------------------------------------------------------------

  /// Opens the directory. Stores that were opened before, and their
  /// readers, fail from then on.
  std::unique_ptr<storage::snapshot_store> open();

  /// From the next `open` on, keeps snapshots in files below this directory, as
  /// in production. Then no store may outlive the process that opened it.
  /// @param complain Called with a description if the files do not contain the
  ///                 newest finished snapshot.
  void use_files(std::string directory,
                 std::function<void(const std::string&)> complain) {
    directory_ = std::move(directory);
    complain_ = std::move(complain);
  }

  /// Whether the store that was opened last still exists.
  bool is_open() const {
    return !in_use_.expired();
  }

  /// The process ends, but the machine stays up.
  void kill();

  /// The machine loses power. Of a snapshot that is being received, only a
  /// random number of its first chunks survive.
  void lose_power(random_source& rng);

  /// Deletes all snapshots.
  void wipe();

  // -- faults -----------------------------------------------------------------

  /// Makes every write fail for lack of space until `clear_space`.
  void fill() {
    full_ = true;
  }

  /// Ends `fill`.
  void clear_space() {
    full_ = false;
  }

  /// The chunks of the newest snapshot, if there is one, fail their checksums.
  void damage(group_id group);

  bool has_damage(group_id group) const;

  // -- content ----------------------------------------------------------------

  /// The head of the newest complete snapshot; null if there is none.
  const snapshot_head* newest(group_id group) const;

  /// The number of chunks of the unfinished snapshot that was being received.
  uint64_t received(group_id group) const;

  /// The number of chunks received from other members since the start.
  uint64_t chunks_written() const {
    return written_;
  }

  /// The number of `free_some` calls needed to free the space of deleted
  /// snapshots.
  uint64_t to_free() const {
    return to_free_;
  }

private:
  class store;

  class reader;

  class files;

  /// Belongs to the store that is open.
  using use_token = std::shared_ptr<const void>;

  struct snapshot {
    snapshot_head head;
    bytes content;
    mutable bool is_damaged = false;
  };

  struct snapshots {
    std::shared_ptr<const snapshot> newest;
    /// The snapshot being received, complete or not.
    std::optional<snapshot> part;
  };

  /// Shared by the stores of one `open`. `disk` is null after that process has
  /// ended.
  struct mount {
    sim_snapshot_disk* disk = nullptr;
  };

  /// @returns Null if the files cannot be opened; `complain_` was called then.
  std::unique_ptr<storage::snapshot_store> open_files(use_token use);

  std::map<group_id, snapshots> groups_;
  std::shared_ptr<mount> mount_;
  std::weak_ptr<const void> in_use_;
  bool full_ = false;
  uint64_t written_ = 0;
  uint64_t to_free_ = 0;
  /// Empty if there are no real files.
  std::string directory_;
  std::function<void(const std::string&)> complain_;
  bool lost_power_ = false;
};

} // namespace caf::raft::testing

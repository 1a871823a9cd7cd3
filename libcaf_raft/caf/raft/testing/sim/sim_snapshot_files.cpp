// The snapshots of a simulated member in real files, as in production.

#include "caf/raft/storage/snapshot_files.hpp"
#include "caf/raft/testing/sim_snapshots.hpp"
#include "caf/raft/wire/configuration_codec.hpp"

#include <filesystem>
#include <set>
#include <utility>

namespace caf::raft::testing {

namespace fs = std::filesystem;

namespace {

constexpr size_t largest_snapshot = 64 << 20;

failure files_are_full() {
  return {errc::no_space, "no space left on device"};
}

/// Deletes what a loss of power takes: unfinished snapshots were never flushed.
void remove_unfinished(const fs::path& snapshots) {
  std::error_code code;
  for (auto& x : fs::directory_iterator{snapshots, code})
    if (x.path().extension() != ".snapshot")
      fs::remove_all(x.path());
}

} // namespace

/// Adds the faults of the simulated disk, and tells it of finished snapshots.
class sim_snapshot_disk::files : public storage::snapshot_store {
public:
  files(sim_snapshot_disk& disk, std::unique_ptr<storage::snapshot_store> store,
        use_token use)
    : disk_(disk),
      store_(std::move(store)),
      use_(std::move(use)) {
    // nop
  }

  result_of<storage::snapshot_reader_ptr> newest(group_id group) override {
    auto found = store_->newest(group);
    auto* known = disk_.newest(group);
    auto is_there = found && *found != nullptr;
    if (is_there != (known != nullptr)
        || (is_there && !(*found)->head().is_same(*known)))
      disk_.complain_("the newest snapshot file is not the last finished one");
    return found;
  }

  result_of<done> take(group_id group, const snapshot_head& head) override {
    received_.erase(group);
    return store_->take(group, head);
  }

  result_of<uint64_t> receive(group_id group,
                              const snapshot_head& head) override {
    auto result = store_->receive(group, head);
    if (result)
      received_.insert(group);
    return result;
  }

  result_of<done> write(group_id group, bytes_view chunk) override {
    if (disk_.full_)
      return files_are_full();
    auto result = store_->write(group, chunk);
    if (result && received_.contains(group))
      ++disk_.written_;
    return result;
  }

  result_of<snapshot_head> finish(group_id group) override {
    if (disk_.full_)
      return files_are_full();
    auto result = store_->finish(group);
    if (result)
      disk_.groups_[group].newest
        = std::make_shared<const snapshot>(snapshot{*result, {}});
    return result;
  }

  void abandon(group_id group) override {
    store_->abandon(group);
  }

  result_of<done> drop(group_id group) override {
    received_.erase(group);
    disk_.groups_.erase(group);
    return store_->drop(group);
  }

  bool free_some() override {
    return store_->free_some();
  }

private:
  sim_snapshot_disk& disk_;
  std::unique_ptr<storage::snapshot_store> store_;
  use_token use_;
  /// The groups whose unfinished snapshot comes from another member.
  std::set<group_id> received_;
};

std::unique_ptr<storage::snapshot_store>
sim_snapshot_disk::open_files(use_token use) {
  if (std::exchange(lost_power_, false))
    remove_unfinished(directory_ + "/snapshots");
  auto store = storage::open_snapshot_files(
    directory_, {&wire::encode_configuration, &wire::decode_configuration},
    largest_snapshot);
  if (!store) {
    complain_(store.error().text);
    return nullptr;
  }
  return std::make_unique<files>(*this, std::move(*store), std::move(use));
}

} // namespace caf::raft::testing

#include "caf/raft/testing/sim_snapshots.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/detail/crc32c.hpp"
#include "caf/raft/storage/snapshot_store.hpp"

#include <algorithm>
#include <utility>

namespace caf::raft::testing {

namespace {

failure gone() {
  return {errc::storage_failed, "the directory was closed"};
}

failure no_space() {
  return {errc::no_space, "no space left on device"};
}

uint64_t chunks_in(const bytes& content) {
  snapshot_head head;
  head.size = content.size();
  return head.chunks();
}

} // namespace

// -- interface for the actors -------------------------------------------------

class sim_snapshot_disk::reader : public storage::snapshot_reader {
public:
  reader(std::shared_ptr<mount> in, std::shared_ptr<const snapshot> source)
    : mount_(std::move(in)),
      source_(std::move(source)) {
    // nop
  }

  const snapshot_head& head() const override {
    return source_->head;
  }

  std::optional<timespan> age() const override {
    return std::nullopt;
  }

  result_of<bytes> read(uint64_t number) const override {
    CAF_RAFT_ASSERT(number < head().chunks());
    if (mount_->disk == nullptr)
      return gone();
    if (source_->is_damaged)
      return failure{.code = errc::storage_failed,
                     .text = "a chunk fails its checksum",
                     .cause = failure_cause::damage};
    auto chunk = bytes_view{source_->content}.subspan(
      number * snapshot_chunk_bytes, head().size_of_chunk(number));
    return bytes{chunk.begin(), chunk.end()};
  }

private:
  std::shared_ptr<mount> mount_;
  std::shared_ptr<const snapshot> source_;
};

class sim_snapshot_disk::store : public storage::snapshot_store {
public:
  store(std::shared_ptr<mount> in, use_token use)
    : mount_(std::move(in)),
      use_(std::move(use)) {
    // nop
  }

  result_of<storage::snapshot_reader_ptr> newest(group_id group) override {
    if (mount_->disk == nullptr)
      return gone();
    storage::snapshot_reader_ptr result;
    if (auto& found = of(group).newest)
      result = std::make_shared<reader>(mount_, found);
    return result;
  }

  result_of<done> take(group_id group, const snapshot_head& head) override {
    if (auto why = refuse_to_begin(group, head))
      return *why;
    of(group).part.reset();
    taken_[group] = {head, {}};
    return done{};
  }

  result_of<uint64_t> receive(group_id group,
                              const snapshot_head& head) override {
    if (auto why = refuse_to_begin(group, head))
      return *why;
    taken_.erase(group);
    auto& part = of(group).part;
    if (!part || !part->head.is_same(head))
      part = snapshot{head, {}};
    return chunks_in(part->content);
  }

  result_of<done> write(group_id group, bytes_view chunk) override {
    if (auto why = refuse_to_write(group))
      return *why;
    auto& part = of(group).part;
    auto& content = part ? part->content : taken_.at(group).content;
    auto wanted = part ? part->head.size_of_chunk(chunks_in(content))
                       : std::min(chunk.size(), snapshot_chunk_bytes);
    if (chunk.empty() || chunk.size() != wanted
        || content.size() % snapshot_chunk_bytes != 0)
      return failure{errc::invalid_argument, "the chunk has the wrong size"};
    content.insert(content.end(), chunk.begin(), chunk.end());
    if (part)
      ++mount_->disk->written_;
    return done{};
  }

  result_of<snapshot_head> finish(group_id group) override {
    if (auto why = refuse_to_write(group))
      return *why;
    auto part = std::exchange(of(group).part, std::nullopt);
    auto result = part ? *part : std::move(taken_.extract(group).mapped());
    result.head.size = result.content.size();
    result.head.checksum = crc32c(0, result.content);
    if (part && !result.head.is_same(part->head))
      return failure{errc::invalid_argument,
                     "the snapshot does not match its head"};
    auto& newest = of(group).newest;
    if (newest)
      mount_->disk->to_free_ += 2;
    newest = std::make_shared<const snapshot>(std::move(result));
    return newest->head;
  }

  void abandon(group_id group) override {
    taken_.erase(group);
  }

  result_of<done> drop(group_id group) override {
    if (mount_->disk == nullptr)
      return gone();
    taken_.erase(group);
    mount_->disk->groups_.erase(group);
    return done{};
  }

  bool free_some() override {
    if (mount_->disk == nullptr || mount_->disk->to_free_ == 0)
      return false;
    return --mount_->disk->to_free_ > 0;
  }

private:
  snapshots& of(group_id group) {
    return mount_->disk->groups_[group];
  }

  std::optional<failure> refuse_to_begin(group_id group,
                                         const snapshot_head& head) {
    if (mount_->disk == nullptr)
      return gone();
    auto& newest = of(group).newest;
    if (newest && head.last.index < newest->head.last.index)
      return failure{errc::invalid_argument, "there is a newer snapshot"};
    return std::nullopt;
  }

  std::optional<failure> refuse_to_write(group_id group) {
    if (mount_->disk == nullptr)
      return gone();
    if (!of(group).part && !taken_.contains(group))
      return failure{errc::invalid_argument, "the snapshot was discarded"};
    if (mount_->disk->full_)
      return no_space();
    return std::nullopt;
  }

  std::shared_ptr<mount> mount_;
  use_token use_;
  /// The snapshots that are being taken; they end with the process.
  std::map<group_id, snapshot> taken_;
};

// -- lifecycle ----------------------------------------------------------------

sim_snapshot_disk::~sim_snapshot_disk() {
  kill();
}

std::unique_ptr<storage::snapshot_store> sim_snapshot_disk::open() {
  kill();
  use_token use = std::make_shared<char>();
  in_use_ = use;
  if (!directory_.empty())
    if (auto result = open_files(use))
      return result;
  mount_ = std::make_shared<mount>();
  mount_->disk = this;
  return std::make_unique<store>(mount_, std::move(use));
}

void sim_snapshot_disk::kill() {
  if (mount_)
    mount_->disk = nullptr;
  mount_ = nullptr;
  to_free_ = 0;
}

void sim_snapshot_disk::lose_power(random_source& rng) {
  kill();
  lost_power_ = true;
  for (auto& [id, group] : groups_) {
    if (!group.part)
      continue;
    auto& content = group.part->content;
    auto kept = rng() % (chunks_in(content) + 1);
    content.resize(
      std::min<size_t>(content.size(), kept * snapshot_chunk_bytes));
  }
}

void sim_snapshot_disk::wipe() {
  kill();
  groups_.clear();
}

void sim_snapshot_disk::damage(group_id group) {
  if (auto i = groups_.find(group); i != groups_.end() && i->second.newest)
    i->second.newest->is_damaged = true;
}

bool sim_snapshot_disk::has_damage(group_id group) const {
  auto i = groups_.find(group);
  return i != groups_.end() && i->second.newest && i->second.newest->is_damaged;
}

// -- content ------------------------------------------------------------------

const snapshot_head* sim_snapshot_disk::newest(group_id group) const {
  auto i = groups_.find(group);
  if (i == groups_.end() || !i->second.newest)
    return nullptr;
  return &i->second.newest->head;
}

uint64_t sim_snapshot_disk::received(group_id group) const {
  auto i = groups_.find(group);
  if (i == groups_.end() || !i->second.part)
    return 0;
  return chunks_in(i->second.part->content);
}

} // namespace caf::raft::testing

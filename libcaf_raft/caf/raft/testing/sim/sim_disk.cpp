#include "caf/raft/testing/sim_disk.hpp"

#include "caf/raft/assert.hpp"
#include "caf/raft/storage/log_store.hpp"
#include "caf/raft/testing/sim/disk_files.hpp"

#include <algorithm>

namespace caf::raft::testing {

namespace {

constexpr size_t usual_space = 64 << 20;

constexpr size_t free_space_step = 4 << 20;

failure not_open() {
  return {errc::storage_failed, "the directory was closed"};
}

failure bad_checksum() {
  return {.code = errc::storage_failed,
          .text = "an entry fails its checksum",
          .cause = failure_cause::damage};
}

/// The effect of a write on a log.
struct log_change {
  /// The last index before the appended entries. If a new base replaced the log,
  /// the last index at which the old log may have the same entry.
  index_t kept;
  /// The size of the entries that a new base removed.
  size_t freed = 0;
};

log_change apply_to(sim_disk::group_log& to, const log_write& write) {
  log_change result;
  std::optional<index_t> kept_of_replaced;
  if (write.base && write.base->id != to.base) {
    auto id = write.base->id;
    CAF_RAFT_ASSERT(id.index > to.base.index);
    auto end = to.log.end();
    if (auto* same = to.find(id.index); same != nullptr && same->id() == id)
      end = to.log.begin() + (id.index - to.base.index);
    else
      kept_of_replaced = std::min(to.last_index(), id.index - 1);
    result.freed = size_in_bytes({to.log.begin(), end});
    to.log.erase(to.log.begin(), end);
    to.base = id;
    to.base_configuration = write.base->members;
    to.base_configuration_index = write.base->members_index;
  }
  if (write.base && !write.base->id.index && !to.state.term)
    to.base_configuration = write.base->members;
  if (write.state)
    to.state = *write.state;
  if (write.truncate_from && write.truncate_from <= to.last_index()) {
    CAF_RAFT_ASSERT(write.truncate_from > to.base.index);
    to.log.resize(write.truncate_from - to.base.index - 1);
  }
  result.kept = kept_of_replaced.value_or(to.last_index());
  for (auto& x : write.append) {
    CAF_RAFT_ASSERT(x.index() == to.last_index() + 1);
    to.log.push_back(x);
  }
  return result;
}

log_change apply_to(std::map<group_id, sim_disk::group_log>& groups,
                    const log_write& write) {
  if (!write.drops)
    return apply_to(groups[write.group], write);
  auto freed = size_in_bytes(groups[write.group].log);
  groups.erase(write.group);
  return {index_t{}, freed};
}

storage::recovered_log as_recovered(const sim_disk::group_log& from,
                                    size_t max_recent_bytes) {
  storage::recovered_log result;
  result.state = from.state;
  result.base = from.base;
  result.base_configuration = from.base_configuration;
  result.base_configuration_index = from.base_configuration_index;
  result.last_index = from.last_index();
  auto left = size_in_bytes(from.log);
  for (auto& x : from.log) {
    result.add(x);
    if (left <= max_recent_bytes)
      result.recent.push_back(x);
    left -= x.record().size();
  }
  return result;
}

} // namespace

disk_observer::~disk_observer() {
  // nop
}

void disk_observer::on_difference(const sim_disk&, const std::string&) {
  // nop
}

const entry* sim_disk::group_log::find(index_t index) const {
  if (index <= base.index || index > last_index())
    return nullptr;
  return &log[index - base.index - 1];
}

// -- the store through which actors use the disk ------------------------------

// With real files, the model decides whether a call fails, and the real store
// gives the answer.

class sim_disk::store : public storage::log_store {
public:
  store(std::shared_ptr<mount> in, storage::identity owner)
    : mount_(std::move(in)),
      owner_(std::move(owner)) {
    // nop
  }

  ~store() override {
    // From now on another process may open the directory.
    if (auto* disk = mount_->disk; disk && disk->snapshots_.is_open())
      disk->complain("was closed while somebody could write its snapshots");
  }

  const storage::identity& owner() const override {
    return owner_;
  }

  bool use_newest_format() override {
    auto* disk = mount_->disk;
    if (disk == nullptr)
      return false;
    if (disk->files_)
      disk->files_->log().use_newest_format();
    return !std::exchange(disk->has_newest_format_, true);
  }

  result_of<done> bootstrap(cluster_id cluster,
                            configuration_ptr initial) override {
    auto* disk = mount_->disk;
    if (disk == nullptr)
      return not_open();
    if (disk->files_) {
      if (auto ok = disk->files_->log().bootstrap(cluster, initial); !ok)
        return ok;
      disk->make_durable();
    }
    owner_.cluster = cluster;
    owner_.initial = initial;
    disk->form(cluster, std::move(initial));
    return done{};
  }

  result_of<done> store_founding(bytes record) override {
    auto* disk = mount_->disk;
    if (disk == nullptr)
      return not_open();
    ++disk->operations_;
    if (disk->files_) {
      if (auto ok = disk->files_->log().store_founding(record); !ok)
        return ok;
      disk->make_durable();
    }
    owner_.founding = disk->founding_ = std::move(record);
    return done{};
  }

  std::vector<group_id> groups() const override {
    std::vector<group_id> result;
    if (mount_->disk != nullptr)
      for (auto& [id, log] : mount_->disk->groups())
        result.push_back(id);
    return result;
  }

  result_of<storage::recovered_log> recover(group_id group,
                                            size_t max_recent) override {
    if (auto ok = sync(); !ok)
      return ok.error();
    auto& disk = *mount_->disk;
    const group_log empty;
    auto& log = disk.find(group) ? *disk.find(group) : empty;
    for (auto& [damaged_group, index] : disk.damaged_)
      if (damaged_group == group && log.find(index) != nullptr)
        return bad_checksum();
    auto known = as_recovered(log, max_recent);
    if (!disk.files_)
      return known;
    auto found = disk.files_->log().recover(group, max_recent);
    if (!found)
      disk.differs(found.error().text);
    else if (auto how = difference(known, *found, log.log))
      disk.differs("found " + *how);
    return found;
  }

  result_of<done> commit(std::span<const log_write> batch) override {
    auto* disk = mount_->disk;
    if (disk == nullptr)
      return not_open();
    ++disk->operations_;
    if (disk->failing_ || is_broken_)
      return failed();
    auto size = storage::appended_bytes(batch);
    if (size > disk->free_space_)
      return failure{errc::no_space, "no space left on device"};
    if (disk->files_)
      if (auto ok = disk->files_->commit(batch); !ok)
        return ok;
    disk->free_space_ -= size;
    disk->bytes_written_ += size;
    unsafe_commit newest{{batch.begin(), batch.end()}, {}};
    for (auto& x : batch) {
      if (disk->observer_ != nullptr)
        disk->observer_->on_store(*disk, x);
      auto change = apply_to(disk->groups_, x);
      disk->free_space_ = std::min(reserve(), disk->free_space_ + change.freed);
      auto& kept = newest.kept.try_emplace(x.group, change.kept).first->second;
      kept = std::min(kept, change.kept);
    }
    ++commits_;
    // The flush of this commit has made the previous one durable.
    disk->make_durable();
    disk->unsafe_ = std::move(newest);
    if (disk->write_through_)
      disk->make_durable();
    return done{};
  }

  uint64_t durable_commits() const override {
    auto* disk = mount_->disk;
    if (disk == nullptr)
      return 0;
    if (disk->files_)
      return disk->files_->log().durable_commits();
    return disk->unsafe_ && !disk->lying_ ? commits_ - 1 : commits_;
  }

  result_of<done> sync() override {
    auto* disk = mount_->disk;
    if (disk == nullptr)
      return not_open();
    if (is_broken_)
      return failed();
    if (disk->unsafe_ && !disk->lying_) {
      ++disk->operations_;
      if (disk->failing_)
        return failed();
      disk->make_durable();
    }
    return disk->files_ ? disk->files_->log().sync() : done{};
  }

  bool needs_seal() const override {
    auto* disk = mount_->disk;
    return disk != nullptr && !is_broken_ && disk->files_
           && disk->files_->log().needs_seal();
  }

  result_of<done> seal() override {
    return needs_seal() ? mount_->disk->files_->log().seal() : done{};
  }

  size_t free_space() const override {
    return mount_->disk == nullptr ? 0 : mount_->disk->free_space_;
  }

  bool reclaim_space() override {
    auto* disk = mount_->disk;
    if (disk == nullptr)
      return true;
    auto is_all = !disk->files_ || disk->files_->log().reclaim_space();
    if (disk->full_)
      return is_all;
    auto& space = disk->free_space_;
    space = std::min(reserve(), space + free_space_step);
    return is_all && space == reserve();
  }

  void raise_reserve(size_t bytes) override {
    if (mount_->disk != nullptr && !mount_->disk->is_limited_)
      raise_limit(bytes);
  }

  void raise_limit(size_t bytes) override {
    raised_reserve_ = std::max(raised_reserve_, bytes);
  }

  size_t reserve() const {
    return std::max(mount_->disk->reserve_, raised_reserve_);
  }

  result_of<entries> read(group_id group, index_t first, index_t last,
                          size_t max_bytes) const override {
    auto* disk = mount_->disk;
    if (disk == nullptr)
      return not_open();
    auto* log = disk->find(group);
    if (log == nullptr || log->find(first) == nullptr)
      return failure{errc::compacted, "there is no such entry"};
    entries result;
    size_t bytes = 0;
    for (auto i = first; i < last && i <= log->last_index(); ++i) {
      if (disk->damaged_.contains({group, i}))
        return bad_checksum();
      bytes += log->find(i)->record().size();
      if (!result.empty() && bytes > max_bytes)
        break;
      result.push_back(*log->find(i));
    }
    if (disk->files_)
      return disk->files_->log().read(group, first, last, max_bytes);
    return result;
  }

private:
  failure failed() {
    is_broken_ = true;
    return {errc::storage_failed, "input/output error"};
  }

  std::shared_ptr<mount> mount_;
  storage::identity owner_;
  uint64_t commits_ = 0;
  size_t raised_reserve_ = 0;
  bool is_broken_ = false;
};

// -- lifecycle ----------------------------------------------------------------

sim_disk::sim_disk(server_id id, incarnation_t incarnation)
  : id_(id),
    incarnation_(incarnation),
    free_space_(usual_space),
    reserve_(usual_space) {
  // nop
}

sim_disk::~sim_disk() {
  kill();
}

std::shared_ptr<storage::log_store> sim_disk::open() {
  kill();
  make_durable();
  failing_ = false;
  storage::identity owner{id_, incarnation_, cluster_, initial_, founding_};
  if (journal_of_files_)
    open_files(owner);
  mount_ = std::make_shared<mount>();
  mount_->disk = this;
  if (observer_ != nullptr)
    observer_->on_opened(*this);
  return std::make_shared<store>(mount_, std::move(owner));
}

void sim_disk::open_files(const storage::identity& owner) {
  if (!files_)
    files_ = std::make_unique<disk_files>();
  write_through_ = *journal_of_files_ != 0;
  if (auto ok = files_->open(owner, *journal_of_files_); !ok) {
    differs(ok.error().text);
    files_ = nullptr;
    return;
  }
  snapshots_.use_files(files_->path(),
                       [this](const std::string& text) { differs(text); });
}

void sim_disk::kill() {
  if (mount_)
    mount_->disk = nullptr;
  mount_ = nullptr;
  if (files_)
    files_->close();
  snapshots_.kill();
}

void sim_disk::lose_power(random_source& rng) {
  kill();
  snapshots_.lose_power(rng);
  if (rng() % 2 == 0 && unsafe_) {
    if (files_)
      files_->take_back_newest();
    for (auto& x : unsafe_->writes)
      groups_[x.group] = durable_[x.group];
    unsafe_ = std::nullopt;
  }
  make_durable();
}

void sim_disk::wipe(incarnation_t incarnation) {
  kill();
  snapshots_.wipe();
  if (files_)
    files_->wipe();
  incarnation_ = incarnation;
  cluster_ = cluster_id{};
  initial_ = nullptr;
  founding_.clear();
  groups_.clear();
  durable_.clear();
  unsafe_ = std::nullopt;
  damaged_.clear();
}

// -- faults -------------------------------------------------------------------

void sim_disk::fill(size_t bytes) {
  full_ = true;
  free_space_ = std::min(free_space_, bytes);
}

void sim_disk::set_reserve(size_t bytes) {
  reserve_ = bytes;
  free_space_ = std::min(free_space_, bytes);
}

void sim_disk::clear_space() {
  full_ = false;
}

void sim_disk::damage(group_id group, index_t index) {
  damaged_.emplace(group, index);
}

bool sim_disk::has_damage(group_id group, index_t first, index_t last) const {
  auto i = damaged_.lower_bound({group, first});
  return i != damaged_.end() && i->first == group && i->second <= last;
}

// -- content ------------------------------------------------------------------

void sim_disk::form(cluster_id cluster, configuration_ptr initial) {
  ++operations_;
  cluster_ = cluster;
  initial_ = std::move(initial);
}

void sim_disk::put(group_id group, hard_state state, entries log) {
  make_durable();
  auto& to = groups_[group];
  to.state = state;
  to.log = std::move(log);
  durable_[group] = to;
}

std::string sim_disk::directory() const {
  return files_ ? files_->path() : std::string{};
}

const sim_disk::group_log* sim_disk::find(group_id group) const {
  auto i = groups_.find(group);
  return i == groups_.end() ? nullptr : &i->second;
}

hard_state sim_disk::durable_state(group_id group) const {
  auto i = durable_.find(group);
  return i == durable_.end() ? hard_state{} : i->second.state;
}

index_t sim_disk::durable_index(group_id group) const {
  auto* found = find(group);
  auto result = found == nullptr ? index_t{} : found->last_index();
  if (unsafe_ && unsafe_->kept.contains(group))
    result = std::min(result, unsafe_->kept.at(group));
  return result;
}

void sim_disk::make_durable() {
  if (unsafe_)
    for (auto& x : unsafe_->writes)
      apply_to(durable_, x);
  unsafe_ = std::nullopt;
}

void sim_disk::differs(const std::string& text) {
  complain("does not contain what was stored: " + text);
}

void sim_disk::complain(const std::string& text) {
  if (observer_ != nullptr)
    observer_->on_difference(*this, "the directory of member " + to_string(id_)
                                      + " " + text);
}

} // namespace caf::raft::testing

#include "kvnode/values/value_folder.hpp"

#include "kvnode/values/cleaning_rule.hpp"

#include <algorithm>
#include <system_error>
#include <utility>
#include <vector>

namespace kvnode {

value_folder::value_folder(std::unique_ptr<value_disk> disk, value_settings cfg)
  : disk_(std::move(disk)),
    cfg_(std::move(cfg)),
    fetches_(std::make_shared<fetch_table>(cfg_.runner, cfg_.recent_bytes)) {
  reserve_for(0, 0);
}

value_file_ptr value_folder::open(uint64_t number) {
  list_once();
  auto result = disk_->open(number);
  std::lock_guard guard{mutex_};
  return files_[number] = result;
}

value_file_ptr value_folder::create() {
  list_once();
  std::unique_lock guard{mutex_};
  auto number = ++last_number_;
  auto is_first = !std::exchange(knows_checkpoint_, true);
  guard.unlock();
  if (is_first)
    sweep();
  auto result = disk_->create(number);
  guard.lock();
  return files_[number] = result;
}

bool value_folder::keep_also(const std::vector<value_file_ptr>& files) {
  // `is_lost` also notices shortened files, so it comes before `cut_files`.
  auto lost = std::ranges::find_if(files, [this](auto& x) {
    return !keeps(x->number) && x->is_lost();
  });
  std::lock_guard guard{mutex_};
  // Waiting is of no use if a start would fail anyway.
  auto waits = lost != files.end() && expects_copy_ && !lacks_files_;
  awaited_ = waits ? (*lost)->number : 0;
  if (awaited_ != 0 || disk_->cut_files() > handled_cuts_)
    return false;
  for (auto& x : files)
    kept_.insert(x->number);
  return true;
}

bool value_folder::awaits_copy() {
  std::lock_guard guard{mutex_};
  auto found = files_.find(awaited_);
  return found != files_.end() && found->second.use_count() > 1;
}

void value_folder::keep_only(const number_set& numbers) {
  {
    std::lock_guard guard{mutex_};
    // Files without a name free their space only when they are closed.
    kept_ = disk_->is_lasting() ? numbers : number_set{};
    knows_checkpoint_ = true;
  }
  expects_checkpoint_ = expects_copy_ = true;
  sweep();
}

bool value_folder::keeps(uint64_t number) {
  std::lock_guard guard{mutex_};
  return kept_.contains(number);
}

void value_folder::sweep() {
  ++sweeps_;
  auto task = [self = shared_from_this()] {
    try {
      self->remove_unneeded();
    } catch (const std::system_error&) {
      // The next start finds the files that are left.
    }
    self->check_names();
    --self->sweeps_;
  };
  if (cfg_.runner)
    cfg_.runner(disk_lane::clean, task);
  else
    task();
}

/// Not in the constructor: a repair may still move the files away then.
void value_folder::list_once() {
  std::call_once(listed_, [this] {
    auto found = disk_->list();
    std::lock_guard guard{mutex_};
    for (auto number : found) {
      files_[number] = nullptr;
      last_number_ = std::max(last_number_, number);
    }
  });
}

void value_folder::remove_unneeded() {
  std::unique_lock guard{mutex_};
  auto may_remove = knows_checkpoint_;
  guard.unlock();
  measure_space();
  if (!may_remove)
    return;
  list_once();
  guard.lock();
  std::map<uint64_t, value_file_ptr> unneeded;
  std::vector<value_file_ptr> obsolete;
  for (auto i = files_.begin(); i != files_.end();) {
    auto at = i++;
    if (at->second.use_count() > 1)
      continue;
    if (!kept_.contains(at->first))
      unneeded.insert(files_.extract(at));
    else if (at->second)
      obsolete.push_back(at->second);
  }
  guard.unlock();
  uint64_t bytes = 0;
  for (auto& x : obsolete)
    bytes += x->size();
  for (auto& [number, file] : unneeded) {
    disk_->remove(number);
    file = nullptr;
  }
  // In this order, or the member would refuse values for a moment.
  measure_space();
  obsolete_bytes_ = bytes;
}

void value_folder::reserve_for(uint64_t checkpoint_bytes,
                               uint64_t value_bytes) {
  // For a copy of the cleaner, and for the values that are under way.
  constexpr uint64_t spare_files = 3;
  auto file = full_file_size(value_bytes, cfg_.least_file_bytes);
  // Each command comes here.
  reserve_.store(checkpoint_bytes + spare_files * file,
                 std::memory_order_relaxed);
  least_free_.store(checkpoint_bytes + file, std::memory_order_relaxed);
}

std::shared_ptr<void> value_folder::promise(uint64_t bytes) {
  promised_ += bytes;
  return {nullptr, [self = shared_from_this(), bytes](void*) {
            self->promised_ -= bytes;
          }};
}

void value_folder::measure_space() {
  free_ = disk_->free_bytes().value_or(UINT64_MAX);
}

void value_folder::check_names() {
  std::vector<std::pair<value_file_ptr, bool>> kept;
  {
    std::lock_guard guard{mutex_};
    for (auto& [number, file] : files_)
      if (auto is_used = file.use_count() > 1; file && kept_.contains(number))
        kept.emplace_back(file, is_used);
  }
  std::erase_if(kept, [](auto& x) { return !x.first->is_lost(); });
  uses_missing_files_ = std::ranges::any_of(kept,
                                            [](auto& x) { return x.second; });
  lacks_files_ = !kept.empty();
}

} // namespace kvnode

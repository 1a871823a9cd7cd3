#include "kvnode/values/value_folder.hpp"

#include <algorithm>
#include <system_error>
#include <utility>
#include <vector>

namespace kvnode {

value_folder::value_folder(std::unique_ptr<value_disk> disk, value_settings cfg)
  : disk_(std::move(disk)),
    cfg_(std::move(cfg)),
    fetches_(std::make_shared<fetch_table>(cfg_.runner, cfg_.recent_bytes)) {
  // nop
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

void value_folder::keep_also(const number_set& numbers) {
  std::lock_guard guard{mutex_};
  kept_.insert(numbers.begin(), numbers.end());
}

void value_folder::keep_only(const number_set& numbers) {
  {
    std::lock_guard guard{mutex_};
    // Files without a name free their space only when they are closed.
    kept_ = disk_->is_lasting() ? numbers : number_set{};
    knows_checkpoint_ = true;
  }
  sweep();
}

void value_folder::sweep() {
  ++sweeps_;
  auto task = [self = shared_from_this()] {
    try {
      self->remove_unneeded();
    } catch (const std::system_error&) {
      // The next start finds the files that are left.
    }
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
  if (!knows_checkpoint_)
    return;
  guard.unlock();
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
  obsolete_bytes_ = bytes;
  for (auto& [number, file] : unneeded) {
    disk_->remove(number);
    file = nullptr;
  }
}

} // namespace kvnode

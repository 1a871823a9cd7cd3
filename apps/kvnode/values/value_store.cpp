#include "kvnode/values/value_store.hpp"

#include <caf/raft/assert.hpp>

#include <fmt/format.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <cstring>
#include <stdexcept>
#include <utility>

namespace kvnode {

namespace {

/// The cleaner hears of released values in batches of so many, or of a quarter of a file.
constexpr size_t releases_in_batch = 1024;

/// While the disk is full, so many times the usual memory may wait for it.
constexpr uint64_t memory_on_full_disk = 4;

/// Not a CRC: all values of one size that end with their own CRC have the same one, and the
/// checksum stands for its value in comparisons.
uint32_t checksum_of(raft::bytes_view x) {
  // An empty value has no place, and its `value_ref` is all zeros.
  return x.empty() ? 0 : static_cast<uint32_t>(XXH3_64bits(x.data(), x.size()));
}

/// Takes the values that a file has from the front of a sorted list.
extent_list take_living(const extent_list& listed,
                        std::deque<value_range>& living) {
  extent_list result;
  for (auto& x : listed)
    while (!living.empty() && living.front().position < x.end()) {
      auto& next = living.front();
      if (next.position < x.position)
        throw std::runtime_error{"it lists no file for a value"};
      // A range may go on in the next extent.
      auto size
        = static_cast<uint32_t>(std::min(next.end(), x.end()) - next.position);
      append(result,
             {next.position,
              x.offset + static_cast<uint32_t>(next.position - x.position),
              size});
      next = {next.position + size, next.size - size};
      if (next.size == 0)
        living.pop_front();
    }
  result.shrink_to_fit();
  return result;
}

} // namespace

bool is_intact(const value_ref& x, raft::bytes_view content) {
  return content.size() == x.size && checksum_of(content) == x.checksum;
}

value_store::value_store(std::shared_ptr<value_folder> folder)
  : folder_(std::move(folder)) {
  // nop
}

std::shared_ptr<value_store>
value_store::make(std::shared_ptr<value_folder> folder) {
  std::shared_ptr<value_store> result{new value_store{std::move(folder)}};
  auto task = [&](disk_lane lane, bool (value_store::*step)()) {
    return std::make_shared<stepwise_task>(
      result->cfg_.runner, lane, [weak = std::weak_ptr{result}, step] {
        auto self = weak.lock();
        return self && (*self.*step)();
      });
  };
  result->writer_ = task(disk_lane::write, &value_store::write_step);
  result->cleaner_ = task(disk_lane::clean, &value_store::clean_step);
  return result;
}

value_store::~value_store() {
  segments_.clear();
  copying_.reset();
  tail_ = nullptr;
  folder_->sweep();
}

// -- for the store's thread ---------------------------------------------------

value_ref value_store::add(std::string_view value) {
  if (value.empty())
    return {};
  CAF_RAFT_ASSERT(value.size() <= INT32_MAX);
  if (end_ + value.size() > last_block_.position + last_block_.capacity)
    begin_block(value.size());
  auto from = raft::as_bytes(value);
  // No other thread reads these bytes before it has got the result.
  // Not ranges::copy, which g++ 12 turns into a loop over single bytes.
  std::memcpy(last_block_.content.get() + (end_ - last_block_.position),
              from.data(), from.size());
  return {std::exchange(end_, end_ + value.size()),
          static_cast<uint32_t>(value.size()), checksum_of(from)};
}

void value_store::begin_block(uint64_t least_size) {
  auto capacity = std::max(least_size, cfg_.block_bytes);
  last_block_ = {end_,
                 capacity,
                 {new std::byte[capacity], std::default_delete<std::byte[]>{}}};
  {
    std::lock_guard guard{mutex_};
    recent_.push_back(last_block_);
    recent_bytes_ += capacity;
  }
  end_of_full_blocks_ = end_;
  // Most stores outside of a member never need a file.
  if (folder_->disk().is_lasting() || end_ > cfg_.recent_bytes)
    writer_->wake();
}

void value_store::release(const value_ref& x) {
  if (x.size == 0)
    return;
  just_released_.push_back({x.position, x.size});
  just_released_bytes_ += x.size;
  if (just_released_.size() >= releases_in_batch
      || just_released_bytes_ >= cfg_.least_file_bytes / 4)
    hand_over_released();
}

void value_store::hand_over_released() {
  {
    std::lock_guard guard{mutex_};
    released_.insert(released_.end(), just_released_.begin(),
                     just_released_.end());
  }
  just_released_.clear();
  just_released_bytes_ = 0;
  cleaner_->wake();
}

bool value_store::has_room() {
  if (last_block_.position < written_ + cfg_.recent_bytes)
    return true;
  // The writer rests if the disk is full.
  auto is_full = !trouble().writing.empty();
  writer_->wake();
  // No new values are admitted then, and those that were must not hold up the deletes.
  return is_full
         && last_block_.position
              < written_ + memory_on_full_disk * cfg_.recent_bytes;
}

bool value_store::takes_commands() {
  auto end = last_block_.position;
  return has_room() && !is_freeing_space(end - std::min(end, written_.load()));
}

bool value_store::is_freeing_space(uint64_t unwritten) const {
  return folder_->lacks_space(unwritten)
         && (!cleaner_->is_resting() || folder_->is_sweeping()
             || folder_->awaits_checkpoint(unwritten));
}

void value_store::tidy() {
  hand_over_released();
  look_after_files();
}

void value_store::shrink() {
  {
    std::lock_guard guard{mutex_};
    released_.insert(released_.end(), just_released_.begin(),
                     just_released_.end());
    wanted_flush_ = end_;
    wants_new_tail_ = true;
    trouble_ = {};
    ++round_;
  }
  just_released_.clear();
  writer_->wake();
}

void value_store::heal(const value_ref& x, raft::bytes content) {
  // Only files are overwritten. Until the value is in one, its repair has to be repeated.
  if (x.position >= last_block_.position)
    begin_block(0);
  auto task = [self = shared_from_this(), x, content = std::move(content)] {
    self->overwrite(x, content);
  };
  if (cfg_.runner)
    cfg_.runner(disk_lane::clean, task);
  else
    task();
}

// -- checkpoints --------------------------------------------------------------

uint64_t value_store::begin_flush() {
  {
    std::lock_guard guard{mutex_};
    wanted_flush_ = end_;
    // The writer and the cleaner try again.
    trouble_ = {};
  }
  writer_->wake();
  return end_;
}

std::optional<std::vector<listed_file>> value_store::list_files(uint64_t end) {
  CAF_RAFT_ASSERT(has_flushed(end));
  std::vector<listed_file> result;
  // These keep the files, which the cleaner may be about to drop.
  std::vector<value_file_ptr> files;
  std::unique_lock guard{mutex_};
  // A later file may not be durable, and a start would not open it.
  for (auto& [position, x] : segments_)
    if (position < end) {
      result.push_back({x.file->number, x.extents});
      files.push_back(x.file);
    }
  guard.unlock();
  if (!folder_->keep_also(files))
    return std::nullopt;
  return result;
}

void value_store::open(uint64_t end, const std::vector<listed_file>& files,
                       std::deque<value_range> living) {
  CAF_RAFT_ASSERT(end_ == 0);
  std::sort(living.begin(), living.end());
  segment_map found;
  value_folder::number_set numbers;
  for (auto& x : files) {
    auto extents = take_living(*x.extents, living);
    if (extents.empty())
      continue;
    auto file = folder_->open(x.number);
    auto size = file->size();
    auto needed = uint64_t{extents.back().offset} + extents.back().size;
    if (size < needed)
      missing_file_
        = fmt::format("{} is missing or has only {} of its {} bytes",
                      file->name(), size, needed);
    if (size < needed && folder_->disk().is_lasting())
      throw std::runtime_error{missing_file_};
    auto position = extents.front().position;
    auto stored = bytes_in(extents);
    found[position] = {file, std::make_shared<extent_list>(std::move(extents)),
                       std::max(size, needed), stored};
    numbers.insert(x.number);
  }
  if (!living.empty())
    throw std::runtime_error{"it lists no file for a value"};
  {
    std::lock_guard guard{mutex_};
    segments_ = std::move(found);
    written_ = flushed_ = wanted_flush_ = last_block_.position = end_ = end;
  }
  folder_->keep_only(numbers);
}

// -- for all threads ----------------------------------------------------------

/// @pre The mutex is locked, and a block has this position.
std::deque<value_store::block>::const_iterator
value_store::block_at(uint64_t position) const {
  return std::prev(
    std::ranges::upper_bound(recent_, position, {}, &block::position));
}

void value_store::look_after_files() {
  {
    std::lock_guard guard{mutex_};
    checks_names_ = true;
  }
  if (!trouble().writing.empty())
    writer_->wake();
  cleaner_->wake();
  folder_->sweep();
}

value_place value_store::locate(const value_ref& x, bool prefers_disk) const {
  std::lock_guard guard{mutex_};
  if (!recent_.empty()
      && x.position
           >= (prefers_disk ? written_.load() : recent_.front().position)) {
    auto& found = *block_at(x.position);
    return {.memory = {found.content,
                       found.content.get() + (x.position - found.position)}};
  }
  auto after = segments_.upper_bound(x.position);
  if (after == segments_.begin())
    return {};
  auto& found = std::prev(after)->second;
  auto offset = offset_of(*found.extents, {x.position, x.size});
  return offset ? value_place{.on_disk = {found.file, *offset, x.size}}
                : value_place{};
}

std::optional<std::string> value_store::end_of_shrink() const {
  std::lock_guard guard{mutex_};
  auto& why = trouble_.writing.empty() ? trouble_.cleaning : trouble_.writing;
  if (why.empty() && finished_round_ != round_)
    return std::nullopt;
  return why;
}

std::string value_store::refusal() const {
  std::unique_lock guard{mutex_};
  auto result = last_failure_;
  guard.unlock();
  if (result.empty() && folder_->lacks_space() && !is_copying_
      && !folder_->awaits_checkpoint())
    return "the disk has no more room than it needs to free old values";
  return result;
}

/// Leaves out the block that still grows.
uint64_t value_store::unwritten_bytes() const {
  uint64_t end = end_of_full_blocks_;
  return end - std::min(end, written_.load());
}

bool value_store::admits(uint64_t bytes) const {
  return folder_->can_promise(unwritten_bytes() + bytes) && refusal().empty();
}

value_store::troubles value_store::trouble() const {
  std::lock_guard guard{mutex_};
  return trouble_;
}

} // namespace kvnode

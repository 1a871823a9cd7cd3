#include "kvnode/values/cleaning_rule.hpp"
#include "kvnode/values/value_store.hpp"

#include <caf/raft/assert.hpp>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>

// The part of a value_store that frees the space of released values. It copies bytes without
// checking them: damage stays damage, and is found by the checksums in the state.
//
// Only the cleaner removes segments, or changes any but the tail. So it may keep pointers to
// them while the mutex is free.

namespace kvnode {

namespace {

/// One step reads so many blocks of a file.
constexpr uint64_t blocks_in_step = 4;

} // namespace

bool value_store::clean_step() {
  note_released();
  if (try_to_clean())
    return true;
  if (cleaned_.exchange(noted_written_) != noted_written_ && cfg_.runner)
    writer_->wake();
  return false;
}

/// @returns False if there is nothing to do, or if it has failed.
bool value_store::try_to_clean() {
  try {
    if (!copying_) {
      note_lost_files();
      is_copying_ = choose_sources();
      if (!is_copying_)
        return false;
    }
    if (copying_->next_source < copying_->sources.size())
      copy_piece();
    else
      replace_sources();
    return true;
  } catch (const std::system_error& x) {
    folder_->measure_space();
    free_at_failure_ = folder_->free_bytes();
    size_of_failed_copy_ = copying_ ? copying_->size : 0;
    // The sources are still there.
    copying_.reset();
    is_copying_ = false;
    folder_->sweep();
    std::lock_guard guard{mutex_};
    trouble_.cleaning = x.what();
    return false;
  }
}

void value_store::note_released() {
  std::vector<value_range> xs;
  std::vector<std::pair<uint64_t, segment*>> all;
  uint64_t written = 0;
  {
    std::lock_guard guard{mutex_};
    xs.swap(released_);
    written = written_;
    noted_round_ = wants_new_tail_ ? noted_round_ : round_;
    for (auto& [position, x] : segments_)
      all.emplace_back(position, &x);
  }
  if (std::exchange(noted_written_, written) != written) {
    xs.insert(xs.end(), released_early_.begin(), released_early_.end());
    released_early_.clear();
  }
  for (auto& x : xs) {
    if (x.position >= written) {
      released_early_.push_back(x);
      continue;
    }
    auto after = std::ranges::upper_bound(
      all, x.position, {}, &std::pair<uint64_t, segment*>::first);
    CAF_RAFT_ASSERT(after != all.begin());
    auto& owner = *std::prev(after)->second;
    owner.dead.push_back(x);
    owner.dead_bytes += x.size;
  }
}

void value_store::note_lost_files() {
  std::vector<std::pair<segment*, value_file_ptr>> all;
  {
    std::lock_guard guard{mutex_};
    if (std::exchange(checks_names_, false))
      for (auto& [position, x] : segments_)
        all.emplace_back(&x, x.file);
  }
  for (auto& [x, file] : all)
    x->is_lost = file->is_lost();
}

/// Takes the dead values out of the extents of a segment that is not the tail.
void value_store::drop_dead(uint64_t position) {
  std::unique_lock guard{mutex_};
  auto& x = segments_.at(position);
  guard.unlock();
  if (x.dead.empty())
    return;
  std::ranges::sort(x.dead);
  std::shared_ptr<const extent_list> rest
    = std::make_shared<extent_list>(without(*x.extents, x.dead));
  x.dead = std::vector<value_range>{};
  guard.lock();
  x.extents.swap(rest);
}

/// Returns whether more was freed since the last failure than the failed copy has left.
bool value_store::has_gained_space() const {
  auto free = folder_->free_bytes();
  auto gained = free - std::min(free, free_at_failure_);
  return gained > size_of_failed_copy_ + blocks_in_step * cfg_.block_bytes;
}

/// @returns False if there is nothing to do.
bool value_store::choose_sources() {
  std::vector<uint64_t> positions;
  std::vector<file_usage> files;
  std::vector<uint64_t> untidy;
  uint64_t live = 0;
  std::unique_lock guard{mutex_};
  auto round = noted_round_;
  // A copy takes space, and frees that of listed sources only after a checkpoint. That
  // checkpoint needs the space for all values that wait.
  auto spares_listed = folder_->lacks_space(unwritten_bytes())
                       && folder_->obsolete_bytes() > 0;
  if (has_gained_space())
    trouble_.cleaning = {};
  auto has_failed = !trouble_.cleaning.empty();
  // Files before this one are only dropped when they are empty.
  size_t first_to_copy = 0;
  auto is_tight = folder_->is_tight();
  auto ends_tail = false;
  for (auto& [position, x] : segments_) {
    file_usage usage{x.size, x.stored_bytes - x.dead_bytes, x.is_lost,
                     x.dead.size() * sizeof(value_range)};
    live += usage.live;
    if (position == tail_position_) {
      ends_tail = must_end_tail(usage, live, cfg_.least_file_bytes, is_tight);
      continue;
    }
    auto shrinks = round > std::max(x.round, finished_round_);
    usage.must_go = must_replace(usage, is_tight, shrinks);
    positions.push_back(position);
    files.push_back(usage);
    if (has_failed || (spares_listed && folder_->keeps(x.file->number)))
      first_to_copy = files.size();
    // This bounds the memory by the number of living values, at a constant cost for each.
    if (x.dead.size() > x.extents->size() / 4)
      untidy.push_back(position);
  }
  wants_new_tail_ = wants_new_tail_ || ends_tail;
  guard.unlock();
  live_bytes_ = live;
  if (ends_tail)
    writer_->wake();
  for (auto position : untidy)
    drop_dead(position);
  auto run = next_to_clean(files, full_file_size(live, cfg_.least_file_bytes),
                           first_to_copy);
  if (run.first == run.end) {
    guard.lock();
    finished_round_ = has_failed || spares_listed ? finished_round_ : round;
    return false;
  }
  copying_ = {.sources = {positions.begin() + static_cast<ptrdiff_t>(run.first),
                          positions.begin() + static_cast<ptrdiff_t>(run.end)},
              .round = round};
  for (auto position : copying_->sources)
    drop_dead(position);
  return true;
}

void value_store::copy_piece() {
  auto& to = copying_.value();
  std::unique_lock guard{mutex_};
  auto& from = segments_.at(to.sources[to.next_source]);
  guard.unlock();
  auto& all = *from.extents;
  // The parts of the extents that begin within one stretch of the file.
  extent_list parts;
  for (uint64_t end = 0; to.next_extent < all.size();) {
    auto& x = all[to.next_extent];
    extent rest{x.position + to.copied_bytes, x.offset + to.copied_bytes,
                x.size - to.copied_bytes};
    end = parts.empty() ? rest.offset + blocks_in_step * cfg_.block_bytes : end;
    if (rest.offset >= end)
      break;
    rest.size
      = static_cast<uint32_t>(std::min<uint64_t>(rest.size, end - rest.offset));
    parts.push_back(rest);
    to.copied_bytes = (to.copied_bytes + rest.size) % x.size;
    to.next_extent += to.copied_bytes == 0 ? 1 : 0;
  }
  if (parts.empty()) {
    // Only a flush tells that a write has failed, so that the copy has wrong bytes.
    if (!all.empty())
      from.file->flush();
    ++to.next_source;
    to.next_extent = 0;
    return;
  }
  auto first = parts.front().offset;
  raft::bytes content(parts.back().offset + parts.back().size - first);
  // A bad sector among the garbage does no harm.
  auto has_all = from.file->read(first, content, value_file::source::any);
  size_t size = 0;
  for (auto& x : parts) {
    auto place = std::span{content}.subspan(size, x.size);
    if (has_all)
      std::memmove(place.data(), &content[x.offset - first], x.size);
    else if (!from.file->read(x.offset, place, value_file::source::any))
      throw std::system_error{EIO, std::generic_category(),
                              "cannot read " + from.file->name()};
    append(to.extents,
           {x.position, static_cast<uint32_t>(to.size + size), x.size});
    size += x.size;
  }
  if (!to.file)
    to.file = folder_->create();
  to.file->write(to.size, raft::bytes_view{content}.first(size));
  to.size += size;
}

void value_store::replace_sources() {
  auto& copy = copying_.value();
  segment next{.file = copy.file,
               .size = copy.size,
               .stored_bytes = copy.size,
               .round = copy.round};
  // Any checkpoint may list it from now on.
  if (copy.file) {
    copy.file->flush();
    folder_->disk().flush_names();
    copy.extents.shrink_to_fit();
    next.extents = std::make_shared<extent_list>(std::move(copy.extents));
  }
  segment_map sources;
  {
    std::lock_guard guard{mutex_};
    for (auto position : copy.sources) {
      auto& x = sources.insert(segments_.extract(position)).position->second;
      // These were released while they were being copied.
      next.dead.insert(next.dead.end(), x.dead.begin(), x.dead.end());
    }
    for (auto& x : next.dead)
      next.dead_bytes += x.size;
    if (next.file)
      segments_[copy.sources.front()] = std::move(next);
  }
  sources.clear();
  copying_.reset();
  folder_->sweep();
}

void value_store::overwrite(const value_ref& x, raft::bytes_view content) {
  // That copy may have the damage.
  copying_.reset();
  try {
    if (auto place = locate(x, true).on_disk; place.file) {
      place.file->write(place.offset, content);
      place.file->flush();
      // Otherwise the memory may have the last good copies of other values.
      if (auto copy = locate(x).memory;
          copy && !is_intact(x, {copy.get(), x.size}))
        forget_written_blocks(x.position + x.size);
    }
  } catch (const std::system_error& why) {
    // The value is checked again, and stays listed as damaged.
    cannot_heal_ = why.code() == std::errc::io_error;
  }
  cleaner_->wake();
}

} // namespace kvnode

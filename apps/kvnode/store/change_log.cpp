#include "kvnode/store/change_log.hpp"

#include <algorithm>
#include <array>
#include <memory>

namespace kvnode {

namespace {

uint64_t bytes_of_change(const stored_change& x) {
  constexpr uint64_t of_version = 32;
  auto result = sizeof(stored_change);
  if (auto* old = x.version->older; is_live(old))
    result += of_version + old->value().size;
  // The mark, the key, and its places in the indexes.
  if (x.version->is_delete())
    result += 2 * of_version + sizeof(stored_key) + x.key->name().size();
  return result;
}

stored_key_change describe_change(const stored_change& x,
                                  const kv_state& owner) {
  auto name = x.key->name();
  auto* old = x.version->older;
  return {x.version->record(name),
          is_live(old) ? old->record(name) : stored_record{.key = name},
          &owner};
}

} // namespace

void change_log::set_bounds(const change_source::bounds& x) {
  std::lock_guard guard{mutex_};
  bounds_ = x;
  newest_ = x.newest;
  oldest_readable_ = x.compacted;
}

void change_log::append(std::span<const stored_change> xs) {
  std::lock_guard guard{mutex_};
  for (auto& x : xs) {
    if (end() % group_size == 0)
      groups_.emplace_back();
    changes_.push_back(x);
    auto bytes = bounds_.has_history ? bytes_of_change(x) : 0;
    auto of_name = bounds_.has_history ? x.key->name().size() : 0;
    groups_.back().bytes += bytes;
    groups_.back().name_bytes += of_name;
    bytes_ += bytes;
    name_bytes_ += of_name;
  }
  bounds_.newest = std::max(bounds_.newest, xs.back().version->modified());
  newest_.store(bounds_.newest, std::memory_order_release);
  if (!bounds_.has_history)
    begin_ = end();
}

void change_log::compact(version_t revision) {
  std::lock_guard guard{mutex_};
  bounds_.compacted = revision;
  auto all_bytes = bytes_ + garbage_bytes_;
  for (auto stop = position_of(revision); begin_ < stop;) {
    if (begin_ % group_size == 0 && begin_ + group_size <= stop) {
      auto& group = groups_[begin_ / group_size - first_ / group_size];
      bytes_ -= group.bytes;
      name_bytes_ -= group.name_bytes;
      begin_ += group_size;
    } else {
      name_bytes_ -= at(begin_).key->name().size();
      bytes_ -= bytes_of_change(at(begin_++));
    }
  }
  garbage_bytes_ = all_bytes - bytes_;
}

uint64_t change_log::pin() {
  std::lock_guard guard{mutex_};
  return *pins_.insert(begin_);
}

void change_log::unpin(uint64_t position) const {
  std::lock_guard guard{mutex_};
  pins_.erase(pins_.find(position));
}

std::optional<stored_change> change_log::take_garbage(uint64_t kept_bytes,
                                                      version_t kept_from) {
  if (first_ == begin_)
    return std::nullopt;
  // Changes of a store without history count nothing.
  if (garbage_bytes_ > 0 && garbage_bytes_ <= kept_bytes
      && (!kept_from || changes_.front().version->modified() >= kept_from))
    return std::nullopt;
  std::lock_guard guard{mutex_};
  if (!pins_.empty() && *pins_.begin() <= first_)
    return std::nullopt;
  auto result = changes_.front();
  changes_.pop_front();
  garbage_bytes_ -= std::min(garbage_bytes_, bytes_of_change(result));
  oldest_readable_ = std::max(oldest_readable_, result.version->modified() + 1);
  if (++first_ % group_size == 0)
    groups_.pop_front();
  return result;
}

change_source::bounds change_log::present() const {
  std::lock_guard guard{mutex_};
  return bounds_;
}

change_source::progress
change_log::read(const kv_state& owner, version_t first,
                 const std::function<void(const stored_key_change&)>& each,
                 const std::function<bool()>& go_on) const {
  std::unique_lock guard{mutex_};
  if (!bounds_.has_history || first > bounds_.newest)
    return {.next = first};
  if (first < std::min(oldest_readable_, bounds_.compacted))
    return {.next = first, .compacted = bounds_.compacted};
  auto newest = bounds_.newest;
  auto stop = end();
  auto position = position_of(first);
  auto release = [pinned = *pins_.insert(position)](const change_log* log) {
    log->unpin(pinned);
  };
  guard.unlock();
  std::unique_ptr<const change_log, decltype(release)> pinning{this, release};
  version_t given;
  std::array<stored_change, 64> batch;
  while (position < stop) {
    auto some = std::span{batch}.first(
      std::min<uint64_t>(batch.size(), stop - position));
    guard.lock();
    for (auto& x : some)
      x = at(position++);
    guard.unlock();
    for (auto& x : some) {
      if (given && x.version->modified() != given && !go_on())
        return {.next = version_t{given.value + 1}};
      given = x.version->modified();
      each(describe_change(x, owner));
    }
  }
  if (given)
    go_on();
  return {.next = version_t{newest.value + 1}};
}

uint64_t change_log::position_of(version_t revision) const {
  auto found = std::ranges::partition_point(changes_, [&](auto& x) {
    return x.version->modified() < revision;
  });
  return first_ + static_cast<uint64_t>(found - changes_.begin());
}

} // namespace kvnode

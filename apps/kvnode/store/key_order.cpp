#include "kvnode/store/key_order.hpp"

#include <algorithm>
#include <iterator>
#include <span>

namespace kvnode {

namespace {

/// Blocks have only two capacities. With more, the allocator's gaps cost more than
/// the blocks save.
constexpr size_t max_block_size = 128;
constexpr size_t small_block_size = 16;

std::vector<stored_key*> block_with(std::span<stored_key* const> keys) {
  std::vector<stored_key*> result;
  result.reserve(keys.size() < small_block_size ? small_block_size
                                                : max_block_size);
  result.assign(keys.begin(), keys.end());
  return result;
}

template <class Map>
auto block_for(Map& blocks, std::string_view name) {
  return std::prev(blocks.upper_bound(name));
}

auto place_in(const std::vector<stored_key*>& block, std::string_view name) {
  return std::partition_point(block.begin(), block.end(),
                              [&](auto* x) { return x->name() < name; });
}

} // namespace

void key_order::cursor::next() {
  // Keys and their versions lie anywhere in memory.
  constexpr size_t ahead = 4;
  auto& keys = block_->second;
  if (++place_ + 2 * ahead < keys.size())
    __builtin_prefetch(keys[place_ + 2 * ahead]);
  if (place_ + ahead < keys.size())
    __builtin_prefetch(keys[place_ + ahead]->newest);
  leave_finished_block();
}

void key_order::cursor::next_in_history() {
  // Each link of a key is asked for a few keys after the one that leads to it.
  constexpr size_t ahead = 3;
  constexpr size_t versions = 4;
  auto& keys = block_->second;
  if (auto i = ++place_ + (versions + 1) * ahead; i < keys.size())
    __builtin_prefetch(keys[i]);
  for (size_t depth = 0; depth < versions; ++depth) {
    auto i = place_ + (versions - depth) * ahead;
    auto* x = i < keys.size() ? keys[i]->newest : nullptr;
    for (auto left = depth; left > 0 && x != nullptr; --left)
      x = x->older;
    if (x != nullptr)
      __builtin_prefetch(x);
  }
  leave_finished_block();
}

void key_order::cursor::leave_finished_block() {
  if (place_ < block_->second.size())
    return;
  ++block_;
  place_ = 0;
}

std::string_view key_order::last() const {
  return size_ == 0 ? "" : blocks_.rbegin()->second.back()->name();
}

key_order::cursor key_order::from(std::string_view name) const {
  cursor result;
  result.block_ = block_for(blocks_, name);
  result.end_ = blocks_.end();
  auto& keys = result.block_->second;
  result.place_ = static_cast<size_t>(place_in(keys, name) - keys.begin());
  result.leave_finished_block();
  return result;
}

size_t key_order::count(const key_range& keys, size_t most) const {
  if (!keys.contains(keys.key))
    return 0;
  auto first = from(keys.key);
  auto end = keys.is_open() ? cursor{} : from(keys.end);
  auto last_block = keys.is_open() ? blocks_.end() : end.block_;
  auto result = end.place_;
  for (auto i = first.block_; i != last_block; ++i) {
    result += i->second.size();
    if (result - first.place_ > most)
      break;
  }
  return result - first.place_;
}

void key_order::insert(stored_key* key) {
  auto at = block_for(blocks_, key->name());
  auto& keys = at->second;
  if (keys.size() == keys.capacity())
    keys = block_with(keys);
  // Keys often come in order.
  auto is_last = keys.empty() || keys.back()->name() < key->name();
  keys.insert(is_last ? keys.end() : place_in(keys, key->name()), key);
  ++size_;
  if (keys.size() == max_block_size)
    split(at, is_last ? max_block_size - small_block_size : max_block_size / 2);
}

void key_order::erase(const stored_key* key) {
  auto at = block_for(blocks_, key->name());
  auto& keys = at->second;
  // Faster than a binary search, which reads names from all over the memory.
  keys.erase(std::find(keys.begin(), keys.end(), key));
  --size_;
  if (keys.empty() && at != blocks_.begin())
    blocks_.erase(at);
  else if (keys.size() <= small_block_size / 2
           && keys.capacity() > small_block_size)
    keys = block_with(keys);
}

void key_order::split(block_map::iterator full, size_t at) {
  auto& keys = full->second;
  auto low = keys[at - 1]->name();
  auto high = keys[at]->name();
  auto differs = std::mismatch(low.begin(), low.end(), high.begin()).second;
  blocks_.emplace_hint(std::next(full), std::string{high.begin(), differs + 1},
                       block_with(std::span{keys}.subspan(at)));
  keys.resize(at);
}

} // namespace kvnode

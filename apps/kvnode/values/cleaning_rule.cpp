#include "kvnode/values/cleaning_rule.hpp"

#include <algorithm>

namespace kvnode {

namespace {

constexpr uint64_t files_of_store = 64;
constexpr uint64_t largest_full_file = 256 << 20;

/// Beyond this number, small files are joined even without garbage. Each start begins a file.
constexpr size_t many_files = 2 * files_of_store;

/// A shrink leaves a file alone whose garbage is less than this part of it.
constexpr uint64_t negligible_part = 32;

/// While the disk is tight, the cleaner does so with this part.
constexpr uint64_t tolerated_part = 8;

double fullness(const file_usage& x) {
  return static_cast<double>(x.live)
         / static_cast<double>(std::max<uint64_t>(x.size, 1));
}

/// Adds neighbors that are small or mostly garbage, so that files do not get ever smaller.
file_run with_neighbors(std::span<const file_usage> files, size_t chosen,
                        uint64_t full_size) {
  file_run result{chosen, chosen + 1};
  auto live = files[chosen].live;
  auto takes = [&](const file_usage& x) {
    if ((x.live > full_size / 8 && fullness(x) > 0.5)
        || live + x.live > full_size)
      return false;
    live += x.live;
    return true;
  };
  while (result.first > 0 && takes(files[result.first - 1]))
    --result.first;
  while (result.end < files.size() && takes(files[result.end]))
    ++result.end;
  return result;
}

} // namespace

uint64_t full_file_size(uint64_t live_bytes, uint64_t least) {
  return std::max(least,
                  std::min(live_bytes / files_of_store, largest_full_file));
}

bool must_replace(const file_usage& x, bool is_tight, bool shrinks) {
  auto garbage = x.size - x.live;
  return x.must_go || (is_tight && garbage > x.size / tolerated_part)
         || (shrinks && garbage > x.size / negligible_part);
}

bool must_end_tail(const file_usage& x, uint64_t live_bytes, uint64_t least,
                   bool is_tight) {
  auto garbage = x.size - x.live;
  // Only a file that has ended gets rid of that list, which may be far larger than the values.
  if (x.list_of_dead > least)
    return true;
  // After a large delete, the tail may be larger than all that is left.
  return x.must_go || (is_tight && garbage > least / 4)
         || (garbage > x.live && garbage > 2 * least
             && x.size > 2 * full_file_size(live_bytes, 0));
}

file_run next_to_clean(std::span<const file_usage> files, uint64_t full_size,
                       size_t first_to_copy) {
  auto place = [&](auto i) { return static_cast<size_t>(i - files.begin()); };
  // These cost no copying.
  if (auto i = std::ranges::find(files, uint64_t{0}, &file_usage::live);
      i != files.end())
    return {place(i), place(i) + 1};
  if (first_to_copy > 0) {
    auto run = next_to_clean(files.subspan(first_to_copy), full_size);
    return {run.first + first_to_copy, run.end + first_to_copy};
  }
  if (auto i = std::ranges::find(files, true, &file_usage::must_go);
      i != files.end())
    return with_neighbors(files, place(i), full_size);
  uint64_t size = 0;
  uint64_t live = 0;
  for (auto& x : files) {
    size += x.size;
    live += x.live;
  }
  if (size - live > live / 2 + full_size)
    return with_neighbors(
      files, place(std::ranges::min_element(files, {}, fullness)), full_size);
  for (size_t i = 1; files.size() > many_files && i < files.size(); ++i)
    if (std::max(files[i - 1].live, files[i].live) <= full_size / 8)
      return with_neighbors(files, i, full_size);
  return {};
}

} // namespace kvnode

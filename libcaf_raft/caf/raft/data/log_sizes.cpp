#include "caf/raft/data/log_sizes.hpp"

#include "caf/raft/assert.hpp"

#include <algorithm>

namespace caf::raft {

void log_sizes::add(index_t index, uint64_t bytes) {
  CAF_RAFT_ASSERT(index > (marks_.empty() ? index_t{} : marks_.back().index));
  if (marks_.empty() || marks_.back().index != index - 1)
    marks_.push_back({index - 1, total_at(index)});
  mark next{index, marks_.back().total + bytes};
  if (marks_.size() > 1 && next.total - marks_.end()[-2].total <= run_bytes)
    marks_.back() = next;
  else
    marks_.push_back(next);
}

void log_sizes::remove_from(index_t first) {
  if (marks_.empty() || first > marks_.back().index)
    return;
  mark end{first - 1, total_at(first - 1)};
  marks_.erase(std::ranges::lower_bound(marks_, end.index, {}, &mark::index),
               marks_.end());
  marks_.push_back(end);
}

void log_sizes::remove_up_to(index_t last) {
  if (marks_.empty() || last <= marks_.front().index)
    return;
  mark begin{last, total_at(last)};
  auto after = std::ranges::upper_bound(marks_, last, {}, &mark::index);
  *marks_.erase(marks_.begin(), std::prev(after)) = begin;
}

uint64_t log_sizes::bytes_between(index_t base, index_t last) const {
  CAF_RAFT_ASSERT(base <= last);
  return total_at(last) - total_at(base);
}

uint64_t log_sizes::entries_within(uint64_t bytes, index_t last) const {
  uint64_t fitting = 0;
  for (auto most = last.value; fitting < most;) {
    auto tried = most - (most - fitting) / 2;
    if (bytes_between(last - tried, last) <= bytes)
      fitting = tried;
    else
      most = tried - 1;
  }
  return fitting;
}

uint64_t log_sizes::total_at(index_t index) const {
  auto end = std::ranges::lower_bound(marks_, index, {}, &mark::index);
  if (end == marks_.end())
    return marks_.empty() ? 0 : marks_.back().total;
  if (end == marks_.begin() || end->index == index)
    return end->total;
  auto& begin = *std::prev(end);
  return begin.total
         + (end->total - begin.total) * (index - begin.index)
             / (end->index - begin.index);
}

} // namespace caf::raft

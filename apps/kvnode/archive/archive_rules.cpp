#include "kvnode/archive/archive_rules.hpp"

#include <algorithm>

namespace kvnode::archive {

namespace {

constexpr int bases_within_limits = 4;

/// One of them may be damaged, or newer than the accident.
constexpr size_t least_bases = 2;

/// A base that is dated in the future is at least as old as the next one. None is older
/// than those before it, although a machine that boots without a time may say so.
raft::wall_time time_of_base(const listing& xs, size_t i, raft::wall_time now) {
  while (xs.bases[i].time > now && i + 1 < xs.bases.size())
    ++i;
  auto result = xs.bases[i].time;
  for (size_t before = 0; before < i; ++before)
    if (xs.bases[before].time <= now)
      result = std::max(result, xs.bases[before].time);
  return result;
}

} // namespace

bool has_current_base(const listing& xs) {
  return !xs.bases.empty()
         && (xs.gaps.empty() || xs.gaps.back().index <= xs.bases.back().index);
}

bool is_base_due(const listing& xs, const limits& kept, raft::index_t last,
                 raft::wall_time now) {
  if (!has_current_base(xs))
    return true;
  auto& base = xs.bases.back();
  uint64_t grown = 0;
  for (auto& x : xs.segments)
    grown += x.index > base.index ? x.size : 0;
  // A clock that was ahead may have dated the base in the future.
  return last > base.index
         && (abs(now - base.time) >= kept.age / bases_within_limits
             || grown >= std::max(kept.bytes / bases_within_limits, base.size));
}

std::vector<file> expired_files(const listing& xs, const limits& kept,
                                raft::wall_time now) {
  std::vector<file> result;
  auto bytes = xs.bytes();
  auto remove = [&](const file& x) {
    result.push_back(x);
    bytes -= x.size;
  };
  size_t segment = 0;
  size_t gap = 0;
  for (size_t base = 0; base < xs.bases.size(); ++base) {
    auto oldest = xs.bases[base].index;
    // Somebody else has removed the base of these segments, and may bring it back.
    auto is_spared = [&] {
      return base == 0 && bytes <= kept.bytes
             && now - xs.segments[segment + 1].time <= kept.age;
    };
    for (; segment + 1 < xs.segments.size()
           && xs.segments[segment + 1].index <= oldest + 1 && !is_spared();
         ++segment)
      remove(xs.segments[segment]);
    for (; gap < xs.gaps.size() && xs.gaps[gap].index < oldest; ++gap)
      result.push_back(xs.gaps[gap]);
    // A base is needed for all moments before the next one.
    if (xs.bases.size() - base <= least_bases
        || (bytes <= kept.bytes
            && now - time_of_base(xs, base + 1, now) <= kept.age))
      break;
    remove(xs.bases[base]);
  }
  return result;
}

bool has_expired(const listing& before, const listing& now) {
  return !before.bases.empty() && !now.bases.empty()
         && now.bases.front().index > before.bases.front().index;
}

} // namespace kvnode::archive

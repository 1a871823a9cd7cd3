#include "caf/raft/core/requests/latencies.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

namespace caf::raft::core {

using std::chrono::microseconds;

/// Below `steps` each microsecond has its own bucket. Above, the three bits
/// after the highest one select the bucket.
size_t latencies::bucket_of(uint64_t us) {
  if (us < steps)
    return us;
  auto octave = static_cast<size_t>(std::bit_width(us)) - 4;
  auto step = (us >> octave) & (steps - 1);
  return std::min((octave + 1) * steps + step, steps * octaves - 1);
}

/// The largest duration in a bucket, in microseconds.
uint64_t latencies::upper_bound(size_t bucket) {
  if (bucket < steps)
    return bucket;
  auto octave = bucket / steps - 1;
  return ((steps + bucket % steps + 1) << octave) - 1;
}

void latencies::add(timespan x) {
  auto us = std::chrono::duration_cast<microseconds>(x).count();
  ++buckets_[bucket_of(static_cast<uint64_t>(std::max<int64_t>(us, 0)))];
  ++count_;
  largest_ = std::max(largest_, x);
  sum_ += std::max(x, timespan{});
}

std::array<uint64_t, latency_bounds> latencies::below() const {
  std::array<uint64_t, latency_bounds> result{};
  uint64_t seen = 0;
  size_t bucket = 0;
  for (size_t i = 0; i < latency_bounds; ++i) {
    // Each bound is a power of two of microseconds, where a bucket begins.
    auto us = std::chrono::duration_cast<microseconds>(latency_bound(i));
    for (auto end = bucket_of(static_cast<uint64_t>(us.count())); bucket < end;
         ++bucket)
      seen += buckets_[bucket];
    result[i] = seen;
  }
  return result;
}

timespan latencies::percentile(double fraction) const {
  auto wanted
    = static_cast<uint64_t>(std::ceil(fraction * static_cast<double>(count_)));
  uint64_t seen = 0;
  for (size_t i = 0; i < buckets_.size(); ++i) {
    seen += buckets_[i];
    if (seen > 0 && seen >= wanted)
      return std::min<timespan>(microseconds(upper_bound(i) + 1), largest_);
  }
  return {};
}

} // namespace caf::raft::core

#include "caf/raft/core/requests/stages.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <utility>

namespace caf::raft::core {

namespace {

/// If a member applies nothing for a while, the oldest releases are dropped.
constexpr size_t max_releases = 4096;

constexpr std::string_view stage_names[]{"queue",  "forward", "append",
                                         "quorum", "apply",   "total"};

/// Zero if either stage was not reached.
timespan between(time_point from, time_point to) {
  if (from == time_point{} || to <= from)
    return {};
  return to - from;
}

} // namespace

void releases::add(const release& x) {
  // Entries that an earlier release covers keep its times.
  if (!all_.empty() && x.last <= all_.back().last)
    return;
  if (all_.size() == max_releases)
    forget_up_to(all_.front().last);
  all_.push_back(x);
}

std::optional<release> releases::find(index_t index) const {
  auto i = std::ranges::lower_bound(all_, index, {}, &release::last);
  return i == all_.end() ? std::nullopt : std::optional{*i};
}

void releases::forget_behind(index_t index) {
  while (!all_.empty() && all_.back().last > index)
    all_.pop_back();
}

void releases::forget_up_to(index_t index) {
  all_.erase(all_.begin(),
             std::ranges::upper_bound(all_, index, {}, &release::last));
}

stage_times command_stages(const stamps& from, const std::optional<release>& by,
                           time_point now) {
  stage_times result;
  result.queue = between(from.arrived, from.sent);
  result.forward = between(from.sent, from.accepted);
  if (by) {
    result.append = between(from.accepted, by->stored);
    result.quorum = between(from.accepted, by->committed);
    result.apply = between(std::max(from.accepted, by->committed), now);
  }
  return result;
}

stage_times query_stages(const stamps& from, time_point now) {
  // A local query has been with the state machine from the beginning.
  return {.queue = between(from.arrived, from.sent),
          .quorum = between(from.sent, from.accepted),
          .apply = between(std::max(from.arrived, from.accepted), now)};
}

void stage_account::add(const stage_times& x) {
  const std::array spans{x.queue,  x.forward, x.append,
                         x.quorum, x.apply,   x.total()};
  all_.resize(spans.size());
  for (size_t i = 0; i < spans.size(); ++i)
    if (spans[i].count() > 0)
      all_[i].add(spans[i]);
}

void stage_account::describe(std::string_view request,
                             std::vector<stage_status>& to) const {
  for (size_t i = 0; i < all_.size(); ++i)
    if (all_[i].count() > 0)
      to.push_back(all_[i].describe(request, stage_names[i]));
}

using std::chrono::microseconds;

/// Below `steps` each microsecond has its own bucket. Above, the three bits
/// after the highest one select the bucket.
size_t latencies::bucket_of(timespan x) {
  auto us = static_cast<uint64_t>(std::max(x, timespan{}) / microseconds(1));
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
  auto bucket = bucket_of(x);
  if (buckets_.empty())
    first_ = bucket;
  if (bucket < first_)
    buckets_.insert(buckets_.begin(), std::exchange(first_, bucket) - bucket,
                    0);
  else if (bucket - first_ >= buckets_.size())
    buckets_.resize(bucket - first_ + 1);
  ++buckets_[bucket - first_];
  ++count_;
  largest_ = std::max(largest_, x);
  sum_ += std::max(x, timespan{});
}

stage_status latencies::describe(std::string_view request,
                                 std::string_view stage) const {
  stage_status result{request, stage, count_, percentile(0.5),
                      percentile(0.99)};
  result.largest = largest_;
  result.sum = sum_;
  // Each bound is a power of two of microseconds, where a bucket begins.
  for (size_t i = 0; i < latency_bounds; ++i) {
    auto end = bucket_of(latency_bound(i));
    for (size_t j = 0; j < buckets_.size() && first_ + j < end; ++j)
      result.below[i] += buckets_[j];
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
      return std::min<timespan>(microseconds(upper_bound(first_ + i) + 1),
                                largest_);
  }
  return {};
}

} // namespace caf::raft::core

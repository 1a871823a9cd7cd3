#include "caf/raft/core/requests/stages.hpp"

#include <algorithm>
#include <bit>
#include <cmath>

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
    all_.pop_front();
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
  while (!all_.empty() && all_.front().last <= index)
    all_.pop_front();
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
  stage_times result;
  // A local query has been with the state machine from the beginning.
  result.queue = between(from.arrived, from.sent);
  result.quorum = between(from.sent, from.accepted);
  result.apply = between(std::max(from.arrived, from.accepted), now);
  return result;
}

stage_status describe(std::string_view request, std::string_view stage,
                      const latencies& all) {
  return {request,
          stage,
          all.count(),
          all.percentile(0.5),
          all.percentile(0.99),
          all.largest(),
          all.sum(),
          all.below()};
}

void stage_account::add(const stage_times& x) {
  const std::array<timespan, stages> spans{x.queue,  x.forward, x.append,
                                           x.quorum, x.apply,   x.total()};
  for (size_t i = 0; i < stages; ++i)
    if (spans[i].count() > 0)
      all_[i].add(spans[i]);
}

void stage_account::describe(std::string_view request,
                             std::vector<stage_status>& to) const {
  for (size_t i = 0; i < stages; ++i)
    if (all_[i].count() > 0)
      to.push_back(core::describe(request, stage_names[i], all_[i]));
}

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

#include "kvnode/capacity/capacity_watch.hpp"

#include "kvnode/capacity/shares.hpp"

#include <algorithm>
#include <utility>

namespace kvnode {

namespace raft = caf::raft;

namespace {

constexpr auto time_of_growth = std::chrono::minutes(5);

/// A replaced snapshot may keep its blocks for a minute, although it has no name any
/// more. So a loss of that much space counts only when it has lasted longer.
constexpr auto time_of_shortage = std::chrono::seconds(75);

constexpr auto pause_between_mentions = std::chrono::minutes(1);

growth_rates growth_between(const capacity_report& old,
                            const capacity_report& now, raft::timespan time) {
  auto seconds = std::max(std::chrono::duration<double>{time}.count(), 1.0);
  auto rate = [&](uint64_t from, uint64_t to) {
    return (static_cast<double>(to) - static_cast<double>(from)) / seconds;
  };
  return {.keys = rate(old.store.keys, now.store.keys),
          .data = rate(old.store.data_bytes, now.store.data_bytes),
          .memory = rate(old.used_memory, now.used_memory),
          .disk = rate(now.disk.free, old.disk.free)};
}

} // namespace

capacity_watch::capacity_watch(member_limits own, uint64_t usable_memory,
                               std::function<store_usage()> store)
  : store_(std::move(store)),
    last_{.own = own, .usable_memory = usable_memory} {
  // nop
}

std::vector<raft::finding> capacity_watch::note(raft::time_point now,
                                                const disk_usage& disk,
                                                uint64_t used_memory) {
  max_log_bytes_ = log_share(disk);
  std::lock_guard guard{mutex_};
  last_.store = store_();
  last_.disk = disk;
  last_.used_memory = used_memory;
  // Loading the state at the start does not count as growth.
  while (!samples_.empty()
         && (samples_.front().time + time_of_growth < now
             || (samples_.front().values.store.limit == UINT64_MAX
                 && last_.store.limit != UINT64_MAX)))
    samples_.pop_front();
  samples_.push_back({now, last_});
  auto& oldest = samples_.front();
  last_.growth = growth_between(oldest.values, last_, now - oldest.time);
  last_.own.by_disk = 0;
  for (auto& x : samples_)
    if (x.time + time_of_shortage >= now)
      last_.own.by_disk = std::max(last_.own.by_disk,
                                   data_share(x.values.disk));
  // Any larger loss counts at once, or writes through other members would fill this disk.
  auto at_best = disk;
  at_best.free += last_.store.data_bytes + last_.store.history_bytes
                  + disk.snapshots;
  last_.own.by_disk = std::min(last_.own.by_disk, data_share(at_best));
  return news_of({now, last_});
}

capacity_report capacity_watch::report() const {
  std::lock_guard guard{mutex_};
  auto result = last_;
  result.store = store_();
  return result;
}

std::vector<raft::finding> capacity_watch::news_of(const sample& x) {
  std::vector<raft::finding> result;
  auto findings = findings_of(x.values);
  for (auto& old : logged_)
    old.second.lasts = old.second.lasts
                       && std::ranges::any_of(findings, [&](auto& y) {
                            return y.code == old.first;
                          });
  for (auto& y : findings) {
    auto old = logged_.find(y.code);
    auto is_worse = old != logged_.end() && y.level < old->second.level;
    if (old != logged_.end() && !is_worse
        && (old->second.lasts
            || x.time < old->second.time + pause_between_mentions))
      continue;
    logged_[y.code] = {x.time, y.level};
    owes_all_clear_ = true;
    result.push_back(y);
  }
  if (findings.empty() && std::exchange(owes_all_clear_, false))
    result.push_back({"", raft::log_level::info, "The store has room again."});
  return result;
}

} // namespace kvnode

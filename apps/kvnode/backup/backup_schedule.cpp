#include "kvnode/backup/backup_schedule.hpp"

#include <algorithm>
#include <functional>
#include <string_view>
#include <utility>

namespace kvnode {

raft::timespan pause_after(raft::wall_time last, raft::wall_time now,
                           raft::timespan every) {
  if (last > now || now - last >= every)
    return {};
  return every - (now - last);
}

raft::timespan pause_after_failures(unsigned count, raft::timespan every) {
  // From one second to about four minutes.
  constexpr unsigned max_doublings = 8;
  std::chrono::seconds pause{1 << std::min(count - 1, max_doublings)};
  return std::min<raft::timespan>(pause, every);
}

void sort_newest_first(std::vector<raft::wall_time>& times,
                       raft::wall_time now) {
  std::ranges::sort(times, std::greater{}, [now](raft::wall_time x) {
    return std::pair{x <= now, x};
  });
}

std::optional<raft::finding> backup_finding(const backup_report& from) {
  // A large store takes a while, however often it is saved.
  constexpr auto time_for_backup = std::chrono::minutes(10);
  auto& schedule = from.schedule;
  if (!from.problem.empty())
    return raft::finding{
      "backups_fail", raft::log_level::warning,
      "The regular backups of this member fail: " + from.problem + ".",
      "A backup needs a leader and intact values. The directory "
        + schedule.directory
        + " must exist, be writable, and have free space. The member tries "
          "again by itself."};
  auto since = std::max(from.started,
                        from.newest ? from.newest->time : raft::wall_time{});
  if (schedule.directory.empty()
      || from.now - since <= schedule.every + time_for_backup)
    return std::nullopt;
  return raft::finding{"backup_overdue", raft::log_level::warning,
                       "A regular backup of this member is overdue.",
                       "Check whether the file system of " + schedule.directory
                         + " hangs."};
}

std::vector<raft::metric> backup_metrics(const backup_report& from) {
  auto count = [](const char* to, const char* result, uint64_t x) {
    return raft::metric_sample{{{"to", to}, {"result", result}},
                               static_cast<double>(x)};
  };
  std::vector<raft::metric> result{
    {"kvnode_backups_total",
     "Backups by their destination and their result.",
     raft::metric_kind::counter,
     {count("client", "whole", from.sent),
      count("client", "failed", from.not_sent),
      count("directory", "whole", from.saved),
      count("directory", "failed", from.not_saved)}}};
  if (from.schedule.directory.empty())
    return result;
  auto add = [&](std::string_view name, std::string_view help, double x) {
    result.push_back({name, help, raft::metric_kind::gauge, {{{}, x}}});
  };
  using seconds = std::chrono::duration<double>;
  auto since = from.newest && from.newest->time <= from.now ? from.newest->time
                                                            : from.started;
  add("kvnode_backup_interval_seconds", "The value of --backup-every.",
      seconds{from.schedule.every}.count());
  add("kvnode_backup_age_seconds",
      "Time since the newest backup in the directory, or else since the start.",
      seconds{from.now - since}.count());
  if (from.newest)
    add("kvnode_backup_bytes", "Size of that backup.",
        static_cast<double>(from.newest->bytes));
  return result;
}

} // namespace kvnode
